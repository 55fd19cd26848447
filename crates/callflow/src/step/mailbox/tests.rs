use tandem_encoding::{ApplyVersion, encode};

use super::*;
use crate::prompt::{Prompt, shipped};
use crate::step::Event::{MailboxReply, NextMessage, Played, Started, TimerExpired, Unanswered};

struct Caller {
    step: Mailbox,
    state: StepState,
}

impl Caller {
    fn at(step: Mailbox) -> Caller {
        Caller { step, state: StepState::default() }
    }

    fn at_login() -> Caller {
        let mut caller = Caller::at(Mailbox { login: true, of: String::new() });
        assert_eq!(caller.gets(Started), "enter-mailbox");
        caller
    }

    fn at_message() -> Caller {
        let mut caller = Caller::at(Mailbox::default());
        assert_eq!(caller.gets(Started), r#"Open("")"#);
        assert_eq!(caller.gets(NextMessage(true)), "first-message, the message, message-menu");
        caller
    }

    /// The step's actions in words, without timers and checkpoints.
    fn gets(&mut self, event: Event) -> String {
        let name = |prompt: &Prompt| shipped(prompt.name()).map(|_| prompt.name().to_owned()).unwrap();
        let actions = self.step.handle_event(&mut self.state, event, &Then::new());
        let words = actions.iter().flat_map(|action| match action {
            Action::Play(prompts) => prompts.iter().map(name).collect(),
            Action::PlayMessage(before, after) => vec![name(before), "the message".to_owned(), name(after)],
            Action::Mailbox(MailboxAction::Ask(MailboxRequest::LogIn { mailbox, pin })) => {
                vec![format!("log in to {mailbox} with {pin}")]
            }
            Action::Mailbox(MailboxAction::Ask(request)) => vec![format!("{request:?}")],
            Action::Mailbox(action) => vec![format!("{action:?}")],
            Action::Dial { to, .. } => vec![format!("dial {}", to.join(" "))],
            Action::SetTimer(_) | Action::Checkpoint | Action::StopPlayback => Vec::new(),
            other => vec![format!("{other:?}")],
        });
        words.collect::<Vec<String>>().join(", ")
    }

    /// The result of the last key.
    fn presses(&mut self, keys: &str) -> String {
        keys.chars().fold(String::new(), |_, key| self.gets(Event::Digit(key)))
    }
}

fn reply(value: &str) -> Event {
    MailboxReply(Some(value.to_owned()))
}

const OPTIONS: &str = "message-options, message-call-back";

#[test]
fn messages_play_in_order_and_keys_save_or_delete_them() {
    let mut caller = Caller::at_message();
    assert_eq!(caller.presses("1"), "beep, the message, message-menu");
    assert_eq!(caller.gets(Played), format!("MarkHeard, {OPTIONS}"));
    assert_eq!([caller.gets(Played), caller.gets(TimerExpired)], ["", "Next"]);
    for (key, result) in [("3", "Delete, message-deleted"), ("4", "MarkHeard, message-kept")] {
        assert_eq!(caller.gets(NextMessage(true)), "next-message, the message, message-menu");
        assert_eq!([caller.presses(key), caller.gets(Played)], [result, "Next"]);
    }
    assert_eq!(caller.gets(NextMessage(false)), "mailbox-end, greeting-offer");
    assert_eq!([caller.gets(TimerExpired), caller.gets(Played)], ["goodbye", r#"End("done")"#]);
}

#[test]
fn a_message_is_forwarded_and_its_call_is_returned() {
    let mut caller = Caller::at_message();
    assert_eq!([caller.presses("5"), caller.presses("290#")], ["enter-mailbox", r#"Forward("290")"#]);
    assert_eq!(caller.presses("3"), "", "keys wait for the reply");
    assert_eq!(caller.gets(reply("")), format!("message-forwarded, {OPTIONS}"));
    assert_eq!(caller.presses("6"), "MarkHeard, CallBack");
    assert_eq!(caller.gets(MailboxReply(None)), format!("not-possible, {OPTIONS}"));
    caller.presses("6");
    assert_eq!(caller.gets(reply("102")), "dial 102");
    assert_eq!(caller.gets(Unanswered("busy")), format!("not-available, {OPTIONS}"));
}

#[test]
fn only_an_accepted_pin_opens_the_mailbox_also_after_a_takeover() {
    let mut caller = Caller::at_login();
    assert_eq!(caller.presses("290#"), "enter-pin");
    assert_eq!(caller.presses("4711#"), "log in to 290 with 4711");
    assert_eq!(caller.gets(Started), "enter-mailbox");
    caller.presses("290#4711#");
    assert_eq!(caller.gets(reply("")), "invalid-entry, enter-mailbox", "the reply to another request");
    caller.presses("290#4711#");
    assert_eq!([caller.gets(reply("290")), caller.gets(Started)], [r#"Open("290")"#; 2]);
}

#[test]
fn the_third_wrong_pin_ends_the_step() {
    let mut caller = Caller::at_login();
    let results = [(); 3].map(|()| {
        caller.presses("290#1#");
        caller.gets(MailboxReply(None))
    });
    assert_eq!(results[1..], ["invalid-entry, enter-mailbox", "invalid-entry, goodbye"]);
    assert_eq!([caller.presses("*"), caller.gets(Started)], ["", r#"End("done")"#]);
}

#[test]
fn a_greeting_is_recorded_and_a_takeover_continues_it() {
    let mut caller = Caller::at_message();
    assert_eq!([caller.presses("0"), caller.gets(reply(""))], [r#"EditGreetings("")"#, "greeting-menu"]);
    assert_eq!(caller.presses("2"), "greeting-record, beep");
    assert_eq!([caller.gets(Played), caller.gets(Started)], [r#"RecordGreeting("", Busy)"#; 2]);
    assert_eq!(caller.presses("#"), "StopRecording, greeting-saved, greeting-menu");
    assert_eq!(caller.presses("5"), r#"ToggleAway("")"#);
    assert_eq!(caller.gets(reply("switched-on")), "switched-on, greeting-menu");
    assert_eq!([caller.presses("6"), caller.gets(Played)], [r#"PlayGreeting("")"#, "greeting-menu"]);
}

#[test]
fn before_version_5_the_state_is_that_of_a_step_that_has_just_begun() {
    let mut state = Caller::at_message().state;
    state.downgrade(ApplyVersion(4)).unwrap();
    assert_eq!(state, StepState::default());
    assert_eq!(encode(&state).len(), encode(&StepState::Listening).len(), "it has no field");
}

#[test]
fn the_debug_form_of_a_login_has_no_pin() {
    let request = MailboxRequest::LogIn { mailbox: "290".into(), pin: "4711".into() };
    assert_eq!(format!("{request:?}"), r#"LogIn { mailbox: "290", .. }"#);
}
