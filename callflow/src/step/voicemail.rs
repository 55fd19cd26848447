//! `voicemail`: a greeting, and what the caller says after the tone is kept for an extension.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::duration::Span;
use crate::graph::Then;
use crate::prompt::Prompt;

/// Records a message for an extension. Any key ends it; so does hanging up.
#[derive(Debug, Clone, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Voicemail {
    /// Whose voicemail it is.
    #[n(1)]
    pub of: String,
    /// What is heard before the tone. A key skips it.
    #[n(2)]
    #[schema(value_type = String)]
    pub greeting: Prompt,
    /// The longest message.
    #[n(3)]
    #[schema(value_type = String)]
    pub longest: Span,
}

/// A call in a voicemail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub enum Stand {
    /// The caller hears the greeting.
    #[default]
    #[n(1)]
    Greeting,
    /// The caller speaks.
    #[n(2)]
    Recording,
    /// The message is kept, and the caller hears so.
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
            // At another node: what was said so far is there.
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
