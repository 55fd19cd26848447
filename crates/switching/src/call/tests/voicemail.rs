//! Tests the prompts that a mailbox plays.

use tandem_callflow::Event;

use super::harness::Harness;
use crate::call::Input;

/// A caller who hears the greeting of 102.
fn at_greeting() -> Harness {
    let mut harness = Harness::new();
    for line in ["0 start flow sdp targets=102a,103a", "5 log create ok", "20 101 > ACK", "1000 pressed 3"] {
        harness.line(line);
    }
    harness.line("1010 log shape ok");
    harness
}

#[test]
fn a_busy_reception_does_not_change_the_greeting() {
    let mut harness = at_greeting();
    harness.line("2000 pressed 0");
    harness.input(Input::FlowEvent(Event::MailboxReply(Some("103".into()))));
    harness.line("2010 found 103=103a");
    let heard = harness.line("2100 103a > 486").join("\n");
    assert!(heard.contains("plays not-available and greeting standard 102 and beep"), "{heard}");
}

#[test]
fn a_message_that_is_too_short_to_keep_is_not_announced_as_saved() {
    for (line, prompt) in [("4999 pressed #", "plays goodbye"), ("5000 pressed #", "plays message-saved")] {
        let mut harness = at_greeting();
        harness.line("4000 played");
        let heard = harness.line(line).join("\n");
        assert!(heard.contains(prompt), "{heard}");
    }
}

#[test]
fn a_recording_without_audio_is_not_announced_as_saved() {
    let mut harness = at_greeting();
    harness.line("4000 played");
    harness.line("9000 pressed #");
    let heard = harness.line("9010 recorded nothing").join("\n");
    assert!(heard.contains("plays not-possible"), "{heard}");
}
