//! The `play` step: plays an announcement.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::graph::Then;
use crate::prompt::Prompt;
use crate::{Reason, reason};

/// Plays a prompt to its end. DTMF does not interrupt it.
///
/// Outcome:
///
/// - `done`: the prompt has finished.
///
/// Example: `{"prompt": "call-recorded"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Play {
    /// Prompt. The name of a shipped or uploaded prompt. Required. Example: `"call-recorded"`.
    #[n(1)]
    #[schema(value_type = String)]
    pub prompt: Prompt,
}

impl Kind for Play {
    type StepState = ();

    const OUTCOMES: &'static str = "done";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.prompt.name().is_empty() {
            Err(reason!(Required as required, "no prompt is named"))
        } else {
            Ok(())
        }
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Prompt(&self.prompt)]
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => vec![Action::Play(vec![self.prompt.clone()])],
            Event::Played => vec![Action::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}
