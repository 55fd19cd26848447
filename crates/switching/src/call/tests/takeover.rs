//! Tests of a takeover that depend on when the previous owner was last seen.

use tandem_state::{CallEpoch, ClusterTime};

use super::harness::Harness;
use crate::endpoint::dialog::OwnsDialogs;
use crate::failover::authority::RequestOrigin;

/// Takes over, at 5 s, a call that was answered at 0.2 s. Returns the outputs.
fn taken_over(harness: &mut Harness, last_seen_ms: u64, how: &str) -> String {
    let answered = ["0 start sdp moves", "10 log create ok", "200 102a > 200 sdp", "210 log answer ok"];
    for line in answered.into_iter().chain(["220 101 > ACK"]) {
        harness.line(line);
    }
    harness.record.as_mut().unwrap().call.owner_lost_at = Some(ClusterTime(last_seen_ms));
    harness.line(&format!("5000 moved {how}")).join("\n")
}

#[test]
fn the_callers_reinvite_waits_only_if_the_dead_owner_may_not_have_repeated_its_200() {
    for (last_seen_ms, how, waits) in
        [(1_200, "proven", false), (1_199, "proven", true), (4_000, "silent", true)]
    {
        let mut harness = Harness::new();
        let at_once = taken_over(&mut harness, last_seen_ms, how);
        let (_, after_200) = at_once.split_once("101 < SIP/2.0 200 OK").unwrap();
        let later = harness.line("5250 wait").join("\n");
        let reinvites = (after_200.contains("101 < INVITE"), later.contains("101 < INVITE"));
        assert_eq!(reinvites, (!waits, waits), "{at_once}\n{later}");
    }
}

#[test]
fn a_caller_that_lacks_an_old_200_gets_it_again_and_then_another_reinvite() {
    let mut harness = Harness::new();
    taken_over(&mut harness, 4_000, "proven");
    harness.line("5010 101 > 481");
    let later = harness.line("6100 wait").join("\n");
    let (_, after_200) = later.split_once("101 < SIP/2.0 200 OK").unwrap();
    assert!(after_200.contains("101 < INVITE") && !later.contains("BYE"), "{later}");
}

#[test]
fn a_reinvite_that_has_not_left_is_withdrawn_when_the_phone_has_a_new_connection() {
    let mut harness = Harness::new();
    taken_over(&mut harness, 4_000, "proven");
    let leg = harness.phones[harness.phone_at("102a")].leg;
    let is_blocked = |harness: &Harness, cseq| {
        let origin = RequestOrigin { leg, epoch: CallEpoch(2), invite_cseq: Some(cseq) };
        harness.call.as_ref().unwrap().blocks_request(&origin)
    };
    assert!(!is_blocked(&harness, 131_073));
    harness.register_again("102a");
    assert_eq!([131_073, 131_074].map(|cseq| is_blocked(&harness, cseq)), [true, false]);
}
