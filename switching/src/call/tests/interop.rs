//! Tests of calls with peers that lack a codec or a DTMF method, require an extension, or lose their connection.

use tandem_media::plan::MediaPlan;
use tandem_sip::method::Method;

use super::harness::Harness;
use crate::call::{Effect, Input, Output};

/// Plays transcript events, and returns the outputs of the last one.
fn play(harness: &mut Harness, events: &str) -> String {
    let outputs: Vec<Vec<String>> = events.lines().map(|line| harness.line(line)).collect();
    outputs.last().unwrap().join("\n")
}

#[test]
fn a_421_that_asks_for_100rel_is_retried_once() {
    for start in ["0 start sdp whole", "0 start sdp whole carrier"] {
        let mut harness = Harness::new();
        let retry = play(&mut harness, &format!("{start}\n5 log create ok\n50 102a > 421 Require:100rel"));
        assert!(retry.contains("102a < INVITE") && retry.contains("Require: 100rel"), "{retry}");
        let second = play(&mut harness, "60 102a > 421 Require:100rel");
        assert!(second.contains("close media") && !second.contains("102a < INVITE"), "{second}");
    }
    let other = play(&mut Harness::new(), "0 start sdp\n5 log create ok\n50 102a > 421 Require:precondition");
    assert!(!other.contains("102a < INVITE"), "{other}");
}

/// The events of a call that 102a answers, with the kinds of the two phones' SDP.
fn answered(offer: &str, answer: &str) -> String {
    format!(
        "0 start beside=103a sdp={offer}\n5 log create ok\n100 102a > 200 sdp={answer}\n110 log answer ok\n\
         120 101 > ACK"
    )
}

#[test]
fn a_transport_error_fails_a_relayed_request_and_keeps_the_call() {
    for (method, body) in [(Method::Invite, "sdp=sendonly"), (Method::Info, "body=Signal=1")] {
        let mut harness = Harness::new();
        play(&mut harness, &format!("{}\n1000 101 > {method} {body}", answered("sendrecv", "sendrecv")));
        let leg = harness.phones[1].leg;
        harness.input(Input::TransportError { leg, method, cseq: 65_538 });
        let outputs = play(&mut harness, "1010 wait");
        assert!(outputs.contains("101 < SIP/2.0 500") && !outputs.contains("BYE"), "{outputs}");
    }
}
