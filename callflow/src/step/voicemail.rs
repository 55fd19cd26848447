//! The `voicemail` step: plays a greeting and records a message for an extension.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

/// Plays a greeting and a beep, and records a voicemail for an extension. The recording ends when the caller presses
/// any key or hangs up, or at the maximum length.
///
/// Outcome:
///
/// - `done`: the recording has ended, and the caller has heard that the message is saved or that the mailbox is full.
///
/// Example: `{"of": "101", "longest": "2m"}`.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Voicemail {
    /// Extension. The number of the extension whose mailbox gets the message. Required. Example: `"101"`.
    #[n(1)]
    pub of: String,
    /// Greeting. The name of a shipped or uploaded prompt that plays before the beep. Any key skips it.
    /// Example: `"leave-a-message"`.
    #[n(2)]
    #[schema(value_type = String)]
    pub greeting: Prompt,
    /// Maximum length. The longest message, from 5s to 1h. Example: `"2m"`.
    #[n(3)]
    #[schema(value_type = String)]
    pub longest: Span,
}

/// The replicated state of a `voicemail` step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub enum Stand {
    #[default]
    #[n(1)]
    Greeting,
    #[n(2)]
    Recording,
    /// Announcing that the message is saved, or that the mailbox is full.
    #[n(3)]
    Thanking,
}

impl Default for Voicemail {
    fn default() -> Self {
        let greeting = Prompt::of_product("leave-a-message");
        Voicemail { of: String::new(), greeting, longest: Span::seconds(300) }
    }
}

impl Kind for Voicemail {
    type Stand = Stand;

    const OUTCOMES: &'static str = "done";

    fn check(&self, _: &Then) -> Result<(), String> {
        if self.of.is_empty() {
            return Err("`of` names the extension whose voicemail it is".to_owned());
        }
        if self.greeting.name().is_empty() {
            return Err("the greeting is empty".to_owned());
        }
        if (Span::seconds(5)..=Span::seconds(3_600)).contains(&self.longest) {
            return Ok(());
        }
        Err("`longest` is 5s to 1h".to_owned())
    }

    fn names(&self) -> Vec<Named<'_>> {
        vec![Named::Extension(&self.of), Named::Prompt(&self.greeting)]
    }

    fn take(&self, stand: &mut Stand, event: Event, _: &Then) -> Vec<Wish> {
        let beep = Prompt::of_product("beep");
        match (*stand, event) {
            (Stand::Greeting, Event::Began) => vec![Wish::Play(vec![self.greeting.clone(), beep])],
            (Stand::Greeting, Event::Digit(_)) => vec![Wish::Play(vec![beep])],
            (Stand::Greeting, Event::Played) => {
                *stand = Stand::Recording;
                vec![Wish::Record(self.of.clone()), Wish::Wake(self.longest), Wish::Note]
            }
            // After a takeover, append to the audio that is already stored.
            (Stand::Recording, Event::Began) => {
                vec![Wish::Record(self.of.clone()), Wish::Wake(self.longest)]
            }
            (Stand::Recording, Event::Digit(_) | Event::Woke) => {
                *stand = Stand::Thanking;
                vec![Wish::StopRecording, Wish::Play(vec![Prompt::of_product("message-saved")]), Wish::Note]
            }
            (Stand::Recording, Event::Full) => {
                *stand = Stand::Thanking;
                vec![Wish::StopRecording, Wish::Play(vec![Prompt::of_product("mailbox-full")]), Wish::Note]
            }
            (Stand::Thanking, Event::Began | Event::Played) => vec![Wish::End("done".to_owned())],
            (Stand::Greeting | Stand::Recording | Stand::Thanking, _) => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Event::{Began, Digit, Played, Woke};

    fn taken(stand: Stand, event: Event) -> (Stand, Vec<Wish>) {
        let voicemail = Voicemail { of: "101".into(), ..Voicemail::default() };
        let mut stand = stand;
        let wishes = voicemail.take(&mut stand, event, &Then::new());
        (stand, wishes)
    }

    #[test]
    fn it_greets_records_and_thanks() {
        let (beep, longest) = (Prompt::of_product("beep"), Wish::Wake(Span::seconds(300)));
        let record = Wish::Record("101".into());
        let greeting = Wish::Play(vec![Prompt::of_product("leave-a-message"), beep.clone()]);
        assert_eq!(taken(Stand::Greeting, Began), (Stand::Greeting, vec![greeting]));
        assert_eq!(taken(Stand::Greeting, Digit('5')), (Stand::Greeting, vec![Wish::Play(vec![beep])]));
        let recording = vec![record.clone(), longest.clone(), Wish::Note];
        assert_eq!(taken(Stand::Greeting, Played), (Stand::Recording, recording));
        let saved = Wish::Play(vec![Prompt::of_product("message-saved")]);
        for event in [Digit('#'), Woke] {
            let thanks = vec![Wish::StopRecording, saved.clone(), Wish::Note];
            assert_eq!(taken(Stand::Recording, event), (Stand::Thanking, thanks));
        }
        let full =
            vec![Wish::StopRecording, Wish::Play(vec![Prompt::of_product("mailbox-full")]), Wish::Note];
        assert_eq!(taken(Stand::Recording, Event::Full), (Stand::Thanking, full));
        assert_eq!(taken(Stand::Thanking, Played), (Stand::Thanking, vec![Wish::End("done".into())]));
        assert_eq!(taken(Stand::Recording, Began), (Stand::Recording, vec![record, longest]));
    }

    #[test]
    fn odd_settings_are_refused() {
        let voicemail = Voicemail { of: "101".into(), ..Voicemail::default() };
        let then = Then::new();
        assert_eq!(voicemail.check(&then), Ok(()));
        assert!(Voicemail { longest: Span::seconds(4), ..voicemail.clone() }.check(&then).is_err());
        assert!(Voicemail { of: String::new(), ..voicemail }.check(&then).is_err());
    }
}
