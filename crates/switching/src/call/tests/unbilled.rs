//! Tests of the time that is not billed, because the parties could not talk.

use tandem_media::relay::EndCounters;
use tandem_state::event::AddressMove;
use tandem_state::{EventKind, NodeId, State};

use super::harness::Harness;
use crate::call::{Input, Outage};

/// Plays transcript events, and returns all outputs.
fn play(harness: &mut Harness, events: &str) -> String {
    events.lines().flat_map(|line| harness.line(line)).collect::<Vec<_>>().join("\n")
}

#[test]
fn a_paid_call_that_is_silent_after_its_takeover_ends_at_its_last_evidence() {
    let mut harness = Harness::new();
    play(&mut harness, "0 start sdp carrier paid\n5 log create ok\n200 102a > 200 sdp\n210 log answer ok");
    play(&mut harness, "220 101 > ACK\n10000 wait");
    let lost = harness.now().cluster;
    harness.record.as_mut().unwrap().call.owner_lost_at = Some(lost);
    play(&mut harness, "12000 moved proven\n42000 wait");
    harness.input(Input::MediaTimeout { since_ms: 30_000 });
    let end = play(&mut harness, "42100 media figures");
    assert!(end.contains("answered 200 ended 10000 NoMedia"), "{end}");
}

#[test]
fn a_paid_call_runs_from_the_callees_answer_however_late_the_commits_are() {
    let mut harness = Harness::new();
    play(&mut harness, "0 start sdp carrier paid\n5 log create ok\n200 102a > 200 sdp\n3200 log answer ok");
    let end = play(&mut harness, "3210 101 > ACK\n5200 101 > BYE\n8000 media figures");
    assert!(end.contains("answered 200 ended 5200 NormalClearing"), "{end}");
}

/// A paid call that was answered at 200 ms.
fn paid_call() -> Harness {
    let mut harness = Harness::new();
    play(&mut harness, "0 start sdp carrier paid\n5 log create ok\n200 102a > 200 sdp\n210 log answer ok");
    play(&mut harness, "220 101 > ACK");
    harness
}

/// The end of the bill after a hang-up at `at_ms`, if the caller last sent RTP and any packet at these times.
fn billed_until(mut harness: Harness, at_ms: u64, last_ms: [u64; 2], outage: Option<Outage>) -> u64 {
    let [silent_ms, idle_ms] = last_ms.map(|last_ms| Some(at_ms - last_ms));
    let talking = EndCounters { silent_ms: Some(10), idle_ms: Some(10), ..EndCounters::default() };
    harness.input(Input::LateHangup {
        ends: vec![EndCounters { silent_ms, idle_ms, ..talking }, talking],
        outage,
    });
    let end = play(&mut harness, &format!("{at_ms} media figures"));
    let ended =
        end.split_once("answered 200 ended ").and_then(|(_, rest)| rest.split_once(" NormalClearing"));
    ended.unwrap_or_else(|| panic!("{end}")).0.parse().unwrap()
}

/// Like `billed_until`, for the caller's BYE after the loss of another node, which was last up at 10 s.
fn billed_after_loss(down_ms: u64, bye_ms: u64, last_ms: [u64; 2]) -> u64 {
    let mut harness = paid_call();
    play(&mut harness, &format!("{down_ms} wait"));
    let outage = Outage::of_loss(harness.now(), down_ms - 10_000);
    play(&mut harness, &format!("{bye_ms} 101 > BYE"));
    billed_until(harness, bye_ms, last_ms, Some(outage))
}

#[test]
fn a_bye_after_a_failover_ends_the_call_with_the_rtp_that_stopped_in_the_outage() {
    assert_eq!(billed_after_loss(12_000, 18_000, [10_500; 2]), 10_500);
    assert_eq!(billed_after_loss(12_000, 18_000, [10_500, 17_000]), 14_000, "its RTCP went on");
    assert_eq!(billed_after_loss(12_000, 18_000, [17_700; 2]), 18_000, "nothing has delayed it");
    assert_eq!(billed_after_loss(50_000, 51_000, [10_500; 2]), 19_000, "no BYE is repeated for longer");
}

#[test]
fn a_held_or_muted_call_ends_as_early_as_the_outage_can_have_delayed_its_bye() {
    assert_eq!(billed_after_loss(12_000, 13_500, [1_000; 2]), 10_000);
    assert_eq!(billed_after_loss(12_000, 20_000, [1_000; 2]), 16_000);
    assert_eq!(billed_after_loss(14_000, 17_500, [1_000; 2]), 10_000, "three retransmissions were lost");
    assert_eq!(billed_after_loss(12_000, 30_000, [1_000; 2]), 30_000, "the outage is long over");
}

#[test]
fn in_a_cloud_a_held_call_can_have_ended_at_any_time_in_the_outage() {
    for (last_rtcp_ms, ended) in [(1_000, 10_000), (19_000, 16_000)] {
        let mut harness = paid_call();
        play(&mut harness, "12000 wait");
        let outage = Outage::of_loss(harness.now(), 2_000).in_cloud();
        play(&mut harness, "20000 101 > BYE");
        assert_eq!(billed_until(harness, 20_000, [1_000, last_rtcp_ms], Some(outage)), ended);
    }
}

#[test]
fn a_service_address_that_moves_prolongs_an_outage_or_begins_one() {
    let moved = AddressMove { address: [192, 0, 2, 9].into(), from: NodeId(1), to: NodeId(2) };
    for (moved_ms, ended) in [(20_000, 10_500), (30_000, 30_000)] {
        let mut harness = paid_call();
        play(&mut harness, "12000 wait");
        let loss = Outage::of_loss(harness.now(), 2_000);
        play(&mut harness, &format!("{moved_ms} wait"));
        let event = EventKind::AddressMoved(moved);
        let outage = Outage::after(Some(loss), &State::default(), harness.now(), &event);
        play(&mut harness, "32000 101 > BYE");
        assert_eq!(billed_until(harness, 32_000, [10_500; 2], outage), ended);
    }
}

#[test]
fn a_held_call_ends_with_the_node_of_its_phone_unless_the_phone_accepts_a_refresh() {
    for (events, ended) in [("30000 101 > 481", 10_000), ("12100 101 > 200 sdp\n30000 101 > BYE", 30_000)] {
        let mut harness = paid_call();
        play(&mut harness, &format!("12000 101 loses its flow\n{events}"));
        assert_eq!(billed_until(harness, 30_000, [1_000; 2], None), ended, "{events}");
    }
}

#[test]
fn a_call_ends_with_its_owner_however_late_the_next_one_learns_of_the_hangup() {
    let mut harness = paid_call();
    play(&mut harness, "10000 wait");
    let lost = harness.now().cluster;
    harness.record.as_mut().unwrap().call.owner_lost_at = Some(lost);
    play(&mut harness, "12000 moved proven\n30000 101 > 481");
    assert_eq!(billed_until(harness, 30_000, [0; 2], None), 10_000);
}

#[test]
fn a_paid_call_is_not_billed_for_silence_that_its_node_has_caused() {
    for (idle_ms, fault_ms, ended) in
        [(40_000, 43_000, 5_000), (40_000, 10_000, 35_000), (20, 43_000, 45_000)]
    {
        let mut harness = paid_call();
        play(&mut harness, "45000 wait");
        harness.input(Input::MediaTimeout { since_ms: 40_000 });
        let ends = vec![EndCounters { idle_ms: Some(idle_ms), ..EndCounters::default() }; 2];
        harness.input(Input::OwnSilence { ends, fault_ms });
        let end = play(&mut harness, "45000 media figures");
        assert!(end.contains(&format!("answered 200 ended {ended} NoMedia")), "{end}");
    }
}

/// The outputs of a paid call in which the carrier makes the offer, and the caller sends this ACK.
fn late_offer(offer: &str, ack: &str) -> String {
    let start = format!("0 start carrier paid\n5 log create ok\n200 102a > 200 {offer}\n210 log answer ok");
    let mut harness = Harness::new();
    play(&mut harness, &start);
    play(&mut harness, &format!("220 101 > {ack}\n300 media figures"))
}

#[test]
fn a_late_offer_call_without_a_common_codec_is_free() {
    for (offer, ack) in [("sdp", "ACK sdp=g729"), ("sdp=g729", "ACK sdp=pcmu"), ("sdp", "ACK")] {
        let end = late_offer(offer, ack);
        assert!(end.contains("102a < BYE") && end.contains("from 0 ended 220 MediaNotAcceptable"), "{end}");
    }
    let transcoded = late_offer("sdp", "ACK sdp=g722");
    assert!(transcoded.contains("102a < ACK") && !transcoded.contains("BYE"), "{transcoded}");
}
