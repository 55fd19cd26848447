//! Hold, mute and signalling packets must not lower the quality figures of a CDR.

use super::*;

/// Alice sends these packets, each at its time in a stream with a ptime of 20 ms.
fn send(relay: &mut Relay, sequences: impl IntoIterator<Item = u16>) {
    for sequence in sequences {
        relayed(relay, u64::from(sequence) * 20, A, alice(), header(sequence));
    }
}

/// The lost packets and the longest gap of Alice's stream.
fn loss_and_gap(relay: &Relay, ms: u64) -> (u64, u64) {
    let received = relay.counters(ms * 1000, A).expect("an end").received;
    (received.lost, received.longest_gap_ms)
}

fn on_hold() -> MediaPlan {
    MediaPlan { detect_media_timeout: false, ..plan() }
}

#[test]
fn the_packets_of_a_muted_party_are_not_lost() {
    // The longer mute exceeds the largest step of a sequence number.
    for last in [500, 4_000] {
        let mut relay = session(2);
        send(&mut relay, 0..10);
        let mut muted = on_hold();
        muted.ends[0].may_send = false;
        relay.apply(190_000, &muted);
        send(&mut relay, 10..last);
        let resumed_ms = u64::from(last) * 20;
        relay.apply(resumed_ms * 1000, &plan());
        send(&mut relay, last..last + 5);
        assert_eq!(loss_and_gap(&relay, resumed_ms + 80), (0, 20));
        send(&mut relay, [last + 7]);
        assert_eq!(loss_and_gap(&relay, resumed_ms + 140), (2, 60));
    }
}

#[test]
fn comfort_noise_that_was_not_negotiated_is_not_lost() {
    for (from, octets, lost) in [(alice(), 1, 0), (alice(), 160, 1), (bob(), 1, 1)] {
        let (mut relay, mut mapped) = (session(2), plan());
        mapped.ends[0].payloads = vec![PayloadType::new(8, "PCMA", 8000)];
        relay.apply(0, &mapped);
        send(&mut relay, 0..2);
        let noise = packet(Header { payload_type: 13, ..header(2) });
        assert!(relay.handle_rtp(40_000, A, from, &noise[..HEADER_LEN + octets]).is_none());
        send(&mut relay, [3]);
        assert_eq!(loss_and_gap(&relay, 60).0, lost, "{octets} octets from {from}");
    }
}

#[test]
fn a_phone_that_holds_with_sendonly_and_falls_silent_has_no_gap() {
    let mut relay = session(2);
    send(&mut relay, 0..2);
    relay.apply(30_000, &on_hold());
    send(&mut relay, [2]);
    assert_eq!(loss_and_gap(&relay, 9_000), (0, 20));
    relay.apply(9_000_000, &plan());
    relayed(&mut relay, 9_100, A, alice(), header(3));
    assert_eq!(loss_and_gap(&relay, 9_100), (0, 20));
    // A session refresh does not hide a gap.
    relay.apply(9_200_000, &plan());
    assert_eq!(loss_and_gap(&relay, 9_400), (0, 300));
}

#[test]
fn each_party_of_a_reused_end_has_its_own_loss() {
    let (mut relay, mut named) = (session(2), plan());
    named.ends[0].expected.party = 1;
    relay.apply(0, &named);
    send(&mut relay, [0, 1, 2, 5]);
    named.ends[0].expected.party = 2;
    relay.apply(110_000, &named);
    send(&mut relay, 6..9);
    let all = relay.former_counters().iter().copied().chain(relay.counters(170_000, A));
    let own = all
        .map(EndCounters::of_party)
        .map(|one| (one.evidence.party, one.received.packets, one.received.lost));
    assert_eq!(own.collect::<Vec<_>>(), [(1, 4, 2), (2, 3, 0)]);
}
