//! The `mailbox` step: voicemail retrieval, like Asterisk's VoiceMailMain.

mod session;
#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use self::session::Session;
use super::{Action, Event, Kind, ResourceRef};
use crate::graph::Then;

/// Plays the voicemail of the calling extension, new messages first. The caller presses 1 to repeat a message, 2 or `#`
/// for the next one, 3 to delete it, 4 to save it, 5 to forward it, 6 to call back, 0 to record greetings, and `*` to
/// leave. A PSTN caller has no mailbox without `login`, and can never call back.
///
/// Outcome:
///
/// - `done`: there are no more messages, the caller pressed `*`, or the login failed three times.
///
/// Example: `{}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Mailbox {
    /// Ask for a PIN. The caller enters a mailbox and its PIN. A PSTN caller can open only a mailbox that has
    /// `remote_access`.
    #[n(100, since = 5)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub login: bool,
    /// Mailbox. With `login`, the step asks only for the PIN of this mailbox. Example: `"290"`.
    #[n(101, since = 5)]
    #[serde(skip_serializing_if = "String::is_empty")]
    pub of: String,
}

/// A recording of a mailbox: the `standard`, `busy` or `away` greeting, or the spoken `name`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum GreetingKind {
    /// Plays unless another greeting applies.
    #[n(1)]
    Standard,
    /// Plays if the called party was busy.
    #[n(2)]
    Busy,
    /// Plays while the mailbox's `away` is on.
    #[n(3)]
    Away,
    /// Plays in the directory, and if the mailbox has no greeting.
    #[n(4)]
    Name,
}

impl GreetingKind {
    pub const ALL: [GreetingKind; 4] = [Self::Standard, Self::Busy, Self::Away, Self::Name];

    pub fn name(self) -> &'static str {
        match self {
            Self::Standard => "standard",
            Self::Busy => "busy",
            Self::Away => "away",
            Self::Name => "name",
        }
    }

    pub fn named(name: &str) -> Option<GreetingKind> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// An operation on a mailbox. An empty number is the calling extension's own mailbox.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MailboxAction {
    /// Lists the mailbox, and advances to its first message. [`Event::NextMessage`] follows. Must be the last action in
    /// the list.
    Open(String),
    /// Like [`MailboxAction::Open`], for the next message.
    Next,
    /// Marks the current message as heard.
    MarkHeard,
    /// Deletes the current message.
    Delete,
    /// Like [`Action::Play`], with the greeting that the mailbox's callers hear.
    PlayGreeting(String),
    /// Records until [`Action::StopRecording`], or continues the recording that another node started.
    RecordGreeting(String, GreetingKind),
    /// [`Event::MailboxReply`] follows.
    Ask(MailboxRequest),
}

/// A request that needs the replicated state. A refused one has the reply `None`.
#[derive(Clone, PartialEq, Eq)]
pub enum MailboxRequest {
    /// Checks and counts a PIN. The reply is the mailbox's number.
    LogIn { mailbox: String, pin: String },
    /// Copies the current message to this mailbox.
    Forward(String),
    /// The reply is the number that left the current message, if the caller may dial it.
    CallBack,
    /// Asks whether greetings can be recorded for this mailbox.
    EditGreetings(String),
    /// Switches the away greeting of this mailbox. The reply is the prompt that announces the result.
    ToggleAway(String),
    /// The reply is the target to which this key leads during the mailbox's greeting.
    FindExit { mailbox: String, key: char },
}

/// Omits the PIN.
impl std::fmt::Debug for MailboxRequest {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            MailboxRequest::LogIn { mailbox, .. } => {
                out.debug_struct("LogIn").field("mailbox", mailbox).finish_non_exhaustive()
            }
            MailboxRequest::Forward(to) => out.debug_tuple("Forward").field(to).finish(),
            MailboxRequest::CallBack => out.write_str("CallBack"),
            MailboxRequest::EditGreetings(of) => out.debug_tuple("EditGreetings").field(of).finish(),
            MailboxRequest::ToggleAway(of) => out.debug_tuple("ToggleAway").field(of).finish(),
            MailboxRequest::FindExit { mailbox, key } => {
                out.debug_struct("FindExit").field("mailbox", mailbox).field("key", key).finish()
            }
        }
    }
}

/// The replicated state of a `mailbox` step.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum StepState {
    /// Without a session, the step starts from its beginning.
    #[n(1)]
    Running(#[n(100, since = 5)] Option<Box<Session>>),
    /// Only a node of an earlier release writes this and the following variants.
    #[n(2)]
    Listening,
    #[n(3)]
    Deleted,
    #[n(4)]
    Leaving,
}

impl Default for StepState {
    fn default() -> Self {
        StepState::Running(None)
    }
}

impl Mailbox {
    /// The prompt that offers to call back, which only an extension may.
    pub const CALL_BACK_PROMPT: &'static str = "message-call-back";
}

impl Kind for Mailbox {
    type StepState = StepState;

    const OUTCOMES: &'static str = "done";

    fn references(&self) -> Vec<ResourceRef<'_>> {
        if self.login && !self.of.is_empty() { vec![ResourceRef::Mailbox(&self.of)] } else { Vec::new() }
    }

    fn handle_event(&self, state: &mut StepState, event: Event, _: &Then) -> Vec<Action> {
        let mut session = match std::mem::take(state) {
            StepState::Running(Some(session)) => session,
            _ => Box::new(Session::new(self)),
        };
        let actions = session.handle_event(self, event);
        *state = StepState::Running(Some(session));
        actions
    }
}
