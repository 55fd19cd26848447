//! Tests of the time that is not billed, because the parties could not talk.

use super::harness::Harness;
use crate::call::Input;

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

#[test]
fn a_bye_that_a_failover_has_delayed_ends_the_call_with_its_rtp_but_at_most_32_s_earlier() {
    for (bye_ms, silent_ms, ended) in [(10_000, 7_500, 2_500), (40_000, 39_000, 8_000), (1_000, 900, 200)] {
        let mut harness = Harness::new();
        play(
            &mut harness,
            "0 start sdp carrier paid\n5 log create ok\n200 102a > 200 sdp\n210 log answer ok",
        );
        play(&mut harness, &format!("220 101 > ACK\n{bye_ms} 101 > BYE"));
        harness.input(Input::LateHangup { silent_ms });
        let end = play(&mut harness, &format!("{bye_ms} media figures"));
        assert!(end.contains(&format!("answered 200 ended {ended} NormalClearing")), "{end}");
    }
}

#[test]
fn a_paid_call_is_not_billed_for_silence_that_its_node_has_caused() {
    let mut harness = Harness::new();
    play(&mut harness, "0 start sdp carrier paid\n5 log create ok\n200 102a > 200 sdp\n210 log answer ok");
    play(&mut harness, "220 101 > ACK\n45000 wait");
    harness.input(Input::MediaTimeout { since_ms: 40_000 });
    harness.input(Input::OwnSilence { silent_ms: 40_000 });
    let end = play(&mut harness, "45000 media figures");
    assert!(end.contains("answered 200 ended 5000 NoMedia"), "{end}");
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
