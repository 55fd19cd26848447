//! `follow`: a call goes after a person, and he is told who calls before he takes it.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::transfer::is_number;
use super::{Dial, Event, Kind, Wish};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

/// Asks the caller for his name, and rings mobiles or other phones. Who answers hears the name and takes the call by pressing 1. Without
/// that nobody is put through, so that no mobile's own voicemail gets the call.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Follow {
    /// Whom, as an extension would dial them.
    #[n(1)]
    pub to: Vec<String>,
    /// For how long; left out, as long as calls ring here.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub ring: Option<Span>,
}

/// A call that looks for somebody. At another node it begins anew: the name is said again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub enum Stand {
    /// The caller is asked for his name.
    #[default]
    #[n(1)]
    Asking,
    /// He says it.
    #[n(2)]
    Speaking,
    /// Phones ring.
    #[n(3)]
    Ringing,
}

/// The longest name.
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
