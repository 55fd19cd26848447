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
