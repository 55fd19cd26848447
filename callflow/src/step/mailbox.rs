//! The `mailbox` step: voicemail retrieval, like Asterisk's VoiceMailMain.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Mail, Wish};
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
pub enum Stand {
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
const CHOICE: Span = Span::seconds(8);

impl Kind for Mailbox {
    type Stand = Stand;

    const OUTCOMES: &'static str = "done";

    fn take(&self, stand: &mut Stand, event: Event, _: &Then) -> Vec<Wish> {
        let prompt = |name| vec![Wish::Play(vec![Prompt::of_product(name)])];
        let message =
            |name| vec![Wish::PlayMessage(Prompt::of_product(name), Prompt::of_product("message-menu"))];
        let next = || vec![Wish::Mail(Mail::Next)];
        match (*stand, event) {
            (_, Event::Began) => {
                *stand = Stand::Opening;
                next()
            }
            (_, Event::Digit('*')) | (Stand::Leaving, Event::Played) => vec![Wish::End("done".to_owned())],
            (from, Event::Mail(true)) => {
                *stand = Stand::Listening;
                message(if from == Stand::Opening { "first-message" } else { "next-message" })
            }
            (from, Event::Mail(false)) => {
                *stand = Stand::Leaving;
                prompt(if from == Stand::Opening { "no-messages" } else { "no-more-messages" })
            }
            (Stand::Listening, Event::Played) => vec![Wish::Mail(Mail::Heard), Wish::Wake(CHOICE)],
            (Stand::Listening, Event::Digit('1')) => message("beep"),
            (Stand::Listening, Event::Digit('2' | '#')) => {
                vec![Wish::Mail(Mail::Heard), Wish::Mail(Mail::Next)]
            }
            (Stand::Listening, Event::Digit('3')) => {
                *stand = Stand::Deleted;
                [vec![Wish::Mail(Mail::Delete)], prompt("message-deleted")].concat()
            }
            (Stand::Listening, Event::Woke) | (Stand::Deleted, Event::Played | Event::Digit(_)) => next(),
            (Stand::Opening | Stand::Listening | Stand::Deleted | Stand::Leaving, _) => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Began, Digit, Played, Woke};

    #[test]
    fn messages_are_heard_one_after_the_other_and_deleted_by_a_key() {
        let (mut stand, then) = (Stand::default(), Then::new());
        let mut take = |event| Mailbox {}.take(&mut stand, event, &then);
        let message =
            |name| vec![Wish::PlayMessage(Prompt::of_product(name), Prompt::of_product("message-menu"))];
        let played = |name| Wish::Play(vec![Prompt::of_product(name)]);
        let next = [Wish::Mail(Mail::Next)];
        assert_eq!(take(Began), next);
        assert_eq!(take(Event::Mail(true)), message("first-message"));
        assert_eq!(take(Digit('1')), message("beep"));
        assert_eq!(take(Played), [Wish::Mail(Mail::Heard), Wish::Wake(CHOICE)]);
        assert_eq!(take(Woke), next);
        assert_eq!(take(Event::Mail(true)), message("next-message"));
        assert_eq!(take(Digit('3')), [Wish::Mail(Mail::Delete), played("message-deleted")]);
        assert_eq!(take(Played), next);
        assert_eq!(take(Event::Mail(false)), [played("no-more-messages")]);
        assert_eq!(take(Played), [Wish::End("done".into())]);
    }
}
