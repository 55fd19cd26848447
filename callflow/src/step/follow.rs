//! The `follow` step: find-me/follow-me with call screening.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::transfer::is_number;
use super::{Dial, Event, Kind, Wish};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

/// Follow-me with call screening. Records the caller's name, and then rings all numbers together, such as mobiles. A
/// callee who answers hears the name and presses 1 to accept the call, so a mobile's own voicemail cannot take it. The
/// call flow ends when a callee accepts.
///
/// Outcomes:
///
/// - `no_answer`: the call was not accepted within the ring time.
/// - `busy`: the destination was busy.
/// - `declined`: the call was rejected.
/// - `unreachable`: no destination could be reached.
///
/// An outcome without a next step uses that of `no_answer`.
///
/// Example: `{"to": ["101", "+442079460000"], "ring": "30s"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Follow {
    /// Numbers. 1 to 10 extensions or PSTN numbers, as an extension would dial them.
    /// Example: `["101", "+442079460000"]`.
    #[n(1)]
    pub to: Vec<String>,
    /// Ring time. From 1s to 10m; 60s if omitted. Example: `"30s"`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub ring: Option<Span>,
}

/// The replicated state of a `follow` step. After a takeover the step restarts, and records the name again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub enum Stand {
    #[default]
    #[n(1)]
    Asking,
    #[n(2)]
    Speaking,
    #[n(3)]
    Ringing,
}

/// The longest recording of the caller's name.
const NAME: Span = Span::seconds(4);

impl Kind for Follow {
    type Stand = Stand;

    const OUTCOMES: &'static str = Dial::OUTCOMES;

    fn check(&self, _: &Then) -> Result<(), String> {
        super::dial::check(self.to.len(), self.ring)?;
        match self.to.iter().find(|number| !is_number(number)) {
            Some(odd) => Err(format!("{odd:?} is no number to dial")),
            None => Ok(()),
        }
    }

    fn instead_of(outcome: &str) -> Option<&'static str> {
        super::dial::instead_of(outcome)
    }

    fn take(&self, stand: &mut Stand, event: Event, _: &Then) -> Vec<Wish> {
        let beep = Prompt::of_product("beep");
        match (*stand, event) {
            (_, Event::Began) => {
                *stand = Stand::Asking;
                vec![Wish::Play(vec![Prompt::of_product("your-name"), beep])]
            }
            (Stand::Asking, Event::Digit(_)) => vec![Wish::Play(vec![beep])],
            (Stand::Asking, Event::Played) => {
                *stand = Stand::Speaking;
                vec![Wish::RecordName, Wish::Wake(NAME)]
            }
            (Stand::Speaking, Event::Digit(_) | Event::Woke) => {
                *stand = Stand::Ringing;
                let dial =
                    Wish::Dial { to: self.to.clone(), ring: self.ring, is_asked: true, is_heard: true };
                vec![Wish::StopRecording, dial]
            }
            (Stand::Ringing, Event::Unanswered(outcome)) => vec![Wish::End(outcome.to_owned())],
            (Stand::Asking | Stand::Speaking | Stand::Ringing, _) => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Began, Digit, Played, Unanswered, Woke};

    #[test]
    fn the_caller_says_his_name_before_anybody_rings() {
        let follow = Follow { to: vec!["+447700900123".into()], ring: Some(Span::seconds(20)) };
        let then = Then::new();
        assert_eq!(follow.check(&then), Ok(()));
        let dial = Wish::Dial { to: follow.to.clone(), ring: follow.ring, is_asked: true, is_heard: true };
        for ends in [Woke, Digit('#')] {
            let mut stand = Stand::default();
            let mut take = |event| follow.take(&mut stand, event, &then);
            let (name, beep) = (Prompt::of_product("your-name"), Prompt::of_product("beep"));
            assert_eq!(take(Began), [Wish::Play(vec![name, beep])]);
            assert_eq!(take(Played), [Wish::RecordName, Wish::Wake(NAME)]);
            assert_eq!(take(ends), [Wish::StopRecording, dial.clone()]);
            assert_eq!(take(Unanswered("no_answer")), [Wish::End("no_answer".into())]);
        }
        assert!(Follow { to: vec!["mobile".into()], ..follow }.check(&then).is_err());
    }
}
