//! `say`: recordings, and values between them.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Event, Kind, Named, Wish};
use crate::graph::Then;
use crate::speech::Text;

/// Says a text to its end.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Say {
    /// Names of recordings, and values in braces: `the-answer-is {mark:number}`. A value is spoken as `characters` (which may be left
    /// out), `number`, `date`, `time` or `amount`.
    #[n(1)]
    #[schema(value_type = String)]
    pub text: Text,
}

impl Kind for Say {
    type Stand = ();

    const OUTCOMES: &'static str = "done, failed";

    /// `failed`: one of its values is missing.
    fn is_at_once(outcome: &str) -> bool {
        outcome == "failed"
    }

    fn check(&self, _: &Then) -> Result<(), String> {
        if self.text.is_empty() { Err("`text` is empty".to_owned()) } else { Ok(()) }
    }

    fn names(&self) -> Vec<Named<'_>> {
        self.text.prompts().map(Named::Prompt).collect()
    }

    fn needs(&self) -> Vec<&str> {
        self.text.values().collect()
    }

    fn take(&self, (): &mut (), event: Event, _: &Then) -> Vec<Wish> {
        match event {
            Event::Began => vec![Wish::Say(self.text.clone())],
            Event::Played => vec![Wish::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}
