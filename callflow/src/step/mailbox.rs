//! The `mailbox` step: voicemail retrieval, like Asterisk's VoiceMailMain.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, MailboxAction};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

/// Plays the voicemail of the calling extension, new messages first. The caller presses 1 to repeat a message, 2 or `#`
/// for the next one, 3 to delete it, and `*` to leave. Without a key, the next message follows after 8 seconds. A PSTN
/// caller has no mailbox, and hears that there are no messages. The step has no settings.
///
/// Outcome:
///
/// - `done`: there are no more messages, or the caller pressed `*`.
///
/// Example: `{}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Mailbox {}

/// The replicated state of a `mailbox` step. After a takeover it restarts with the unheard messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub enum StepState {
    /// Looking up the first message.
    #[default]
    #[n(1)]
    Opening,
    /// Playing a message, or waiting for the caller's choice.
    #[n(2)]
    Listening,
    /// Confirming a deletion.
    #[n(3)]
    Deleted,
    /// Announcing that there are no more messages.
    #[n(4)]
    Leaving,
}

/// How long to wait for a key after a message.
const CHOICE_TIMEOUT: Span = Span::seconds(8);

impl Kind for Mailbox {
    type StepState = StepState;

    const OUTCOMES: &'static str = "done";

    fn handle_event(&self, state: &mut StepState, event: Event, _: &Then) -> Vec<Action> {
        let prompt = |name| vec![Action::Play(vec![Prompt::built_in(name)])];
        let message =
            |name| vec![Action::PlayMessage(Prompt::built_in(name), Prompt::built_in("message-menu"))];
        let next = || vec![Action::Mailbox(MailboxAction::Next)];
        match (*state, event) {
            (_, Event::Started) => {
                *state = StepState::Opening;
                next()
            }
            (_, Event::Digit('*')) | (StepState::Leaving, Event::Played) => {
                vec![Action::End("done".to_owned())]
            }
            (from, Event::NextMessage(true)) => {
                *state = StepState::Listening;
                message(if from == StepState::Opening { "first-message" } else { "next-message" })
            }
            (from, Event::NextMessage(false)) => {
                *state = StepState::Leaving;
                prompt(if from == StepState::Opening { "no-messages" } else { "no-more-messages" })
            }
            (StepState::Listening, Event::Played) => {
                vec![Action::Mailbox(MailboxAction::MarkHeard), Action::SetTimer(CHOICE_TIMEOUT)]
            }
            (StepState::Listening, Event::Digit('1')) => message("beep"),
            (StepState::Listening, Event::Digit('2' | '#')) => {
                vec![Action::Mailbox(MailboxAction::MarkHeard), Action::Mailbox(MailboxAction::Next)]
            }
            (StepState::Listening, Event::Digit('3')) => {
                *state = StepState::Deleted;
                [vec![Action::Mailbox(MailboxAction::Delete)], prompt("message-deleted")].concat()
            }
            (StepState::Listening, Event::TimerExpired)
            | (StepState::Deleted, Event::Played | Event::Digit(_)) => next(),
            (StepState::Opening | StepState::Listening | StepState::Deleted | StepState::Leaving, _) => {
                Vec::new()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Digit, Played, Started, TimerExpired};

    #[test]
    fn messages_play_in_order_and_dtmf_deletes_them() {
        let (mut state, then) = (StepState::default(), Then::new());
        let mut take = |event| Mailbox {}.handle_event(&mut state, event, &then);
        let message =
            |name| vec![Action::PlayMessage(Prompt::built_in(name), Prompt::built_in("message-menu"))];
        let played = |name| Action::Play(vec![Prompt::built_in(name)]);
        let next = [Action::Mailbox(MailboxAction::Next)];
        assert_eq!(take(Started), next);
        assert_eq!(take(Event::NextMessage(true)), message("first-message"));
        assert_eq!(take(Digit('1')), message("beep"));
        assert_eq!(
            take(Played),
            [Action::Mailbox(MailboxAction::MarkHeard), Action::SetTimer(CHOICE_TIMEOUT)]
        );
        assert_eq!(take(TimerExpired), next);
        assert_eq!(take(Event::NextMessage(true)), message("next-message"));
        assert_eq!(take(Digit('3')), [Action::Mailbox(MailboxAction::Delete), played("message-deleted")]);
        assert_eq!(take(Played), next);
        assert_eq!(take(Event::NextMessage(false)), [played("no-more-messages")]);
        assert_eq!(take(Played), [Action::End("done".into())]);
    }
}
