//! Tests that each leg's faults reach the right CDR.

use tandem_media::relay::Evidence;
use tandem_state::FaultFinding::{self, *};
use tandem_state::phones::PartyMedia;

use super::harness::Harness;
use crate::call::Input;

const TRANSFER: &str = include_str!("../../../../../tests/data/flows/transfer_by_the_callee.txt");

/// Plays the events of a call up to its media statistics, in which the `silent` phones have sent no RTP. Returns each
/// fault with its attempt, and whether it is the callee's.
fn faults(transcript: &str, silent: &[&str]) -> Vec<(u32, bool, FaultFinding)> {
    let mut harness = Harness::new();
    let events = transcript.lines().filter(|line| line.starts_with(|first: char| first.is_ascii_digit()));
    for line in events.take_while(|line| !line.contains("media figures")) {
        harness.line(line);
    }
    let phones = harness.phones.iter().filter(|phone| silent.contains(&phone.name.as_str()));
    let parties = phones.map(|phone| u64::try_from(phone.leg.0).unwrap());
    let evidence =
        parties.map(|party| Evidence { party, expected_ms: 5_000, ..Evidence::default() }).collect();
    harness.input(Input::MediaEvidence(evidence));
    let faults = harness.call.unwrap().record().final_change().faults.into_iter();
    faults
        .flat_map(|(number, all)| all.into_iter().map(move |one| (number, one.is_callee, one.finding)))
        .collect()
}

#[test]
fn after_a_transfer_each_callee_has_its_own_cdr_and_the_caller_has_the_last() {
    assert_eq!(faults(TRANSFER, &[]), []);
    assert_eq!(faults(TRANSFER, &["102a"]), [(1, true, NoRtp)]);
    assert_eq!(faults(TRANSFER, &["103a"]), [(2, true, NoRtp)]);
    assert_eq!(faults(TRANSFER, &["101"]), [(2, false, NoRtp)]);
}

#[test]
fn a_rejected_offer_is_a_fault_only_if_it_ends_the_attempt() {
    let rejected = "0 start sdp\n5 log create ok\n50 102a > 488\n";
    assert_eq!(faults(&format!("{rejected}60 102a > 488"), &[]), [(1, true, CodecsRejected)]);
    assert_eq!(faults(&format!("{rejected}60 102a > 486"), &[]), []);
    let both = "0 start sdp tls\n5 log create ok\n50 102a > 488\n60 102a > 488\n70 102a > 488";
    assert_eq!(faults(both, &[]), [(1, true, CodecsRejected)], "it has rejected RTP and SRTP");
}

#[test]
fn an_unusable_answer_and_an_offer_that_a_call_flow_cannot_decode_are_faults() {
    let plain = "0 start sdp tls\n5 log create ok\n50 102a > 488\n60 102a > 488\n70 102a > 200 sdp";
    assert_eq!(faults(plain, &[]), [(1, true, SrtpNotAnswered)]);
    let other_codec = "0 start sdp carrier\n5 log create ok\n50 102a > 200 sdp=g729";
    assert_eq!(faults(other_codec, &[]), [(1, true, CodecsNotAnswered)]);
    assert_eq!(faults("0 start flow sdp=g729\n5 log create ok", &[]), [(1, false, CodecsUnsupported)]);
}

#[test]
fn the_fault_of_a_transferor_counts_for_no_other_party() {
    let mut harness = Harness::new();
    let events = TRANSFER.lines().filter(|line| line.starts_with(|first: char| first.is_ascii_digit()));
    for line in events.take_while(|line| !line.contains("media figures")) {
        harness.line(line);
    }
    let parties =
        ["101", "102a", "103a"].map(|name| PartyMedia::key(harness.phones[harness.phone_at(name)].leg));
    let silent = Evidence { party: parties[1], expected_ms: 5_000, ..Evidence::default() };
    harness.input(Input::MediaEvidence(vec![silent]));
    harness
        .input(Input::PartyMedia(parties.map(|party| PartyMedia { party, ..PartyMedia::default() }).into()));
    let media = harness.call.unwrap().record().final_change().media;
    assert_eq!(media.iter().map(|one| one.has_fault).collect::<Vec<_>>(), [false, true, false]);
}
