//! The menus of the `mailbox` step: the login, the messages and the greetings.

use tandem_encoding::Record;

use super::{GreetingKind, Mailbox, MailboxAction, MailboxRequest};
use crate::dtmf_input::DtmfInput;
use crate::duration::Span;
use crate::prompt::Prompt;
use crate::step::{Action, Event};

/// How long to wait for a key after a menu, and for the next digit.
const TIMEOUT: Span = Span::seconds(5);
const LOGIN_TRIES: u32 = 3;
const GREETING_MAX: Span = Span::seconds(120);
const NAME_MAX: Span = Span::seconds(10);

/// A caller's visit to a mailbox. After a takeover it continues with the first message.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Session {
    /// The mailbox that the caller has entered, or empty for the caller's own.
    #[n(1)]
    mailbox: String,
    #[n(2)]
    stage: Stage,
    #[n(3)]
    input: DtmfInput,
}

/// A stage that waits for a reply ignores keys, so that no reply reaches another stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
enum Stage {
    #[n(1)]
    AskingMailbox,
    #[n(2)]
    AskingPin,
    #[n(3)]
    CheckingPin,
    #[n(4)]
    Opening,
    #[n(5)]
    Listening,
    /// Offering the further options for the message.
    #[n(6)]
    Choosing,
    /// The next message follows the prompt.
    #[n(7)]
    Confirming,
    #[n(8)]
    AskingRecipient,
    #[n(9)]
    Forwarding,
    #[n(10)]
    CallingBack,
    /// No message is left.
    #[n(11)]
    AtEnd,
    /// The greetings menu follows the reply.
    #[n(12)]
    EnteringMenu,
    #[n(13)]
    GreetingsMenu,
    #[n(14)]
    Previewing,
    #[n(15)]
    Announcing(#[n(1)] GreetingKind),
    #[n(16)]
    Recording(#[n(1)] GreetingKind),
    #[n(17)]
    Leaving,
}

fn prompts(names: &[&str]) -> Vec<Prompt> {
    names.iter().copied().filter(|name| !name.is_empty()).map(Prompt::built_in).collect()
}

fn done() -> Vec<Action> {
    vec![Action::End("done".to_owned())]
}

impl Session {
    pub(super) fn new(step: &Mailbox) -> Session {
        let (stage, mailbox) = match (step.login, step.of.is_empty()) {
            (false, _) => (Stage::Opening, String::new()),
            (true, true) => (Stage::AskingMailbox, String::new()),
            (true, false) => (Stage::AskingPin, step.of.clone()),
        };
        Session { mailbox, stage, input: DtmfInput::default() }
    }

    pub(super) fn handle_event(&mut self, step: &Mailbox, event: Event) -> Vec<Action> {
        match (self.stage, event) {
            (Stage::AskingMailbox | Stage::AskingPin | Stage::CheckingPin, event) => self.log_in(step, event),
            (Stage::Leaving, Event::Started | Event::Played) => done(),
            (Stage::Recording(kind), Event::Started) => self.record(kind),
            (_, Event::Started) => self.open(),
            (Stage::AskingRecipient | Stage::Forwarding, event) => self.forward(event),
            (Stage::CallingBack, event) => self.call_back(event),
            (
                Stage::Opening | Stage::Listening | Stage::Choosing | Stage::Confirming | Stage::AtEnd,
                event,
            ) => self.listen(event),
            (_, event) => self.edit_greetings(event),
        }
    }

    fn play(&mut self, stage: Stage, names: &[&str]) -> Vec<Action> {
        self.stage = stage;
        vec![Action::Play(prompts(names))]
    }

    fn ask(&mut self, stage: Stage, request: MailboxRequest) -> Vec<Action> {
        self.stage = stage;
        vec![Action::Mailbox(MailboxAction::Ask(request))]
    }

    fn open(&mut self) -> Vec<Action> {
        self.stage = Stage::Opening;
        vec![Action::Mailbox(MailboxAction::Open(self.mailbox.clone()))]
    }

    fn log_in(&mut self, step: &Mailbox, event: Event) -> Vec<Action> {
        match (self.stage, event) {
            (_, Event::Started) => {
                self.input.take();
                let question = self.restart_login(step);
                vec![Action::Play(prompts(&[question]))]
            }
            (Stage::CheckingPin, Event::MailboxReply(Some(opened))) if opened == self.mailbox => {
                [vec![Action::Checkpoint], self.open()].concat()
            }
            (Stage::CheckingPin, Event::MailboxReply(_)) => self.retry_login(step, "invalid-entry"),
            (Stage::CheckingPin, _) => Vec::new(),
            (_, Event::Played) => vec![Action::SetTimer(TIMEOUT)],
            (_, Event::Digit('*')) => done(),
            (_, Event::Digit('#') | Event::TimerExpired) if self.input.digits().is_empty() => {
                self.retry_login(step, "")
            }
            (Stage::AskingMailbox, Event::Digit('#') | Event::TimerExpired) => {
                self.mailbox = self.input.take();
                self.play(Stage::AskingPin, &["enter-pin"])
            }
            (_, Event::Digit('#') | Event::TimerExpired) => {
                let request = MailboxRequest::LogIn { mailbox: self.mailbox.clone(), pin: self.input.take() };
                self.ask(Stage::CheckingPin, request)
            }
            (_, Event::Digit(digit)) => self.input.push_secret(digit, TIMEOUT),
            _ => Vec::new(),
        }
    }

    /// Returns the first question. A step that has lost its `login` during the call still asks.
    fn restart_login(&mut self, step: &Mailbox) -> &'static str {
        self.mailbox.clone_from(&step.of);
        let (stage, question) = match step.of.is_empty() {
            true => (Stage::AskingMailbox, "enter-mailbox"),
            false => (Stage::AskingPin, "enter-pin"),
        };
        self.stage = stage;
        question
    }

    fn retry_login(&mut self, step: &Mailbox, complaint: &str) -> Vec<Action> {
        let question = self.restart_login(step);
        let again = self.input.missed(LOGIN_TRIES, "done", prompts(&[complaint, question]));
        if again == done() { self.play(Stage::Leaving, &[complaint, "goodbye"]) } else { again }
    }

    fn listen(&mut self, event: Event) -> Vec<Action> {
        let is_first = self.stage == Stage::Opening;
        match (self.stage, event) {
            (_, Event::Digit('*')) => done(),
            (_, Event::NextMessage(true)) => {
                self.play_message(if is_first { "first-message" } else { "next-message" })
            }
            (_, Event::NextMessage(false)) => self.play(
                Stage::AtEnd,
                &[if is_first { "mailbox-empty" } else { "mailbox-end" }, "greeting-offer"],
            ),
            (Stage::Listening, Event::Played) => {
                [vec![Action::Mailbox(MailboxAction::MarkHeard)], self.offer_options("")].concat()
            }
            (Stage::Choosing | Stage::AtEnd, Event::Played) => vec![Action::SetTimer(TIMEOUT)],
            (Stage::Choosing, Event::TimerExpired) | (Stage::Confirming, Event::Played | Event::Digit(_)) => {
                vec![Action::Mailbox(MailboxAction::Next)]
            }
            (Stage::AtEnd, Event::TimerExpired) => self.play(Stage::Leaving, &["goodbye"]),
            (Stage::Listening | Stage::Choosing | Stage::AtEnd, Event::Digit('0')) => {
                self.ask(Stage::EnteringMenu, MailboxRequest::EditGreetings(self.mailbox.clone()))
            }
            (Stage::Listening | Stage::Choosing, Event::Digit(key)) => self.choose(key),
            _ => Vec::new(),
        }
    }

    fn play_message(&mut self, before: &str) -> Vec<Action> {
        self.stage = Stage::Listening;
        vec![Action::PlayMessage(Prompt::built_in(before), Prompt::built_in("message-menu"))]
    }

    fn offer_options(&mut self, result: &str) -> Vec<Action> {
        self.play(Stage::Choosing, &[result, "message-options", Mailbox::CALL_BACK_PROMPT])
    }

    fn choose(&mut self, key: char) -> Vec<Action> {
        let (first, then) = match key {
            '1' => return self.play_message("beep"),
            '2' | '#' => (MailboxAction::MarkHeard, vec![Action::Mailbox(MailboxAction::Next)]),
            '3' => (MailboxAction::Delete, self.play(Stage::Confirming, &["message-deleted"])),
            '4' => (MailboxAction::MarkHeard, self.play(Stage::Confirming, &["message-kept"])),
            '5' => {
                self.input.take();
                return self.play(Stage::AskingRecipient, &["enter-mailbox"]);
            }
            '6' => (MailboxAction::MarkHeard, self.ask(Stage::CallingBack, MailboxRequest::CallBack)),
            _ => return Vec::new(),
        };
        [vec![Action::Mailbox(first)], then].concat()
    }

    fn forward(&mut self, event: Event) -> Vec<Action> {
        match (self.stage, event) {
            (Stage::Forwarding, Event::MailboxReply(Some(_))) => self.offer_options("message-forwarded"),
            (Stage::Forwarding, Event::MailboxReply(None)) => self.offer_options("not-possible"),
            (Stage::Forwarding, _) => Vec::new(),
            (_, Event::Played) => vec![Action::SetTimer(TIMEOUT)],
            (_, Event::Digit('*')) => self.offer_options(""),
            (_, Event::Digit('#') | Event::TimerExpired) => match self.input.take() {
                to if to.is_empty() => self.offer_options(""),
                to => self.ask(Stage::Forwarding, MailboxRequest::Forward(to)),
            },
            (_, Event::Digit(digit)) => self.input.push_secret(digit, TIMEOUT),
            _ => Vec::new(),
        }
    }

    fn call_back(&mut self, event: Event) -> Vec<Action> {
        match event {
            Event::MailboxReply(Some(number)) => {
                vec![Action::Dial { to: vec![number], ring: None, is_screened: false, plays_ringback: true }]
            }
            Event::MailboxReply(None) => self.offer_options("not-possible"),
            Event::Unanswered(_) => self.offer_options("not-available"),
            _ => Vec::new(),
        }
    }

    fn edit_greetings(&mut self, event: Event) -> Vec<Action> {
        match (self.stage, event) {
            (Stage::EnteringMenu, Event::MailboxReply(Some(result))) => self.offer_greetings(&result),
            (Stage::EnteringMenu, Event::MailboxReply(None)) => {
                self.play(Stage::Confirming, &["not-possible"])
            }
            (Stage::GreetingsMenu, Event::Played) => vec![Action::SetTimer(TIMEOUT)],
            (Stage::GreetingsMenu, Event::TimerExpired) => self.play(Stage::Leaving, &["goodbye"]),
            (Stage::GreetingsMenu, Event::Digit(key)) => self.choose_greeting(key),
            (Stage::Previewing, Event::Played | Event::Digit(_))
            | (Stage::Announcing(_), Event::Digit('*')) => self.offer_greetings(""),
            (Stage::Announcing(kind), Event::Played) => {
                [self.record(kind), vec![Action::Checkpoint]].concat()
            }
            (Stage::Recording(_), Event::Digit(_) | Event::TimerExpired) => [
                vec![Action::StopRecording],
                self.offer_greetings("greeting-saved"),
                vec![Action::Checkpoint],
            ]
            .concat(),
            _ => Vec::new(),
        }
    }

    fn offer_greetings(&mut self, result: &str) -> Vec<Action> {
        self.play(Stage::GreetingsMenu, &[result, "greeting-menu"])
    }

    fn choose_greeting(&mut self, key: char) -> Vec<Action> {
        let kind = match key {
            '1' => GreetingKind::Standard,
            '2' => GreetingKind::Busy,
            '3' => GreetingKind::Away,
            '4' => GreetingKind::Name,
            '5' => return self.ask(Stage::EnteringMenu, MailboxRequest::ToggleAway(self.mailbox.clone())),
            '6' => {
                self.stage = Stage::Previewing;
                return vec![Action::Mailbox(MailboxAction::PlayGreeting(self.mailbox.clone()))];
            }
            '*' => return self.open(),
            _ => return self.offer_greetings("invalid-choice"),
        };
        self.play(Stage::Announcing(kind), &["greeting-record", "beep"])
    }

    fn record(&mut self, kind: GreetingKind) -> Vec<Action> {
        self.stage = Stage::Recording(kind);
        let longest = if kind == GreetingKind::Name { NAME_MAX } else { GREETING_MAX };
        vec![
            Action::Mailbox(MailboxAction::RecordGreeting(self.mailbox.clone(), kind)),
            Action::SetTimer(longest),
        ]
    }
}
