//! The `say` step: speaks prompts and variables, like Asterisk's SayNumber and SayDigits.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::graph::Then;
use crate::speech::Text;

/// Speaks a sequence of prompts and variables, such as a number from a webhook. It uses recorded prompts, not
/// text-to-speech.
///
/// Outcomes:
///
/// - `done`: the text has been spoken.
/// - `failed`: a variable in the text is unset. Nothing is played.
///
/// Example: `{"text": "the-answer-is {mark:number}"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Say {
    /// Text. Up to 50 prompt names and variables, separated by spaces. A variable is written `{name}` or
    /// `{name:format}`. The formats are `characters` (the default), `number`, `date` (`2026-12-21`), `time` (`14:05`)
    /// and `amount` (`12.50 GBP`). A value that does not match its format is spelled. Required.
    /// Example: `"the-answer-is {mark:number}"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub text: Text,
}

impl Kind for Say {
    type StepState = ();

    const OUTCOMES: &'static str = "done, failed";

    /// `failed` means that a variable is unset, so nothing is played.
    fn is_immediate(outcome: &str) -> bool {
        outcome == "failed"
    }

    fn check(&self, _: &Then) -> Result<(), String> {
        if self.text.is_empty() { Err("`text` is empty".to_owned()) } else { Ok(()) }
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        self.text.prompts().map(ResourceRef::Prompt).collect()
    }

    fn reads_variables(&self) -> Vec<&str> {
        self.text.variables().collect()
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => vec![Action::Say(self.text.clone())],
            Event::Played => vec![Action::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}
