//! The `hangup` step: ends the call.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind};
use crate::graph::Then;

/// Ends the call. The step has no settings and no outcomes.
///
/// Example: `{}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Hangup {}

impl Kind for Hangup {
    type StepState = ();

    /// `then` must be empty.
    const OUTCOMES: &'static str = "nothing";

    fn ends_with(&self, _: &str) -> bool {
        false
    }

    fn handle_event(&self, (): &mut (), _: Event, _: &Then) -> Vec<Action> {
        vec![Action::End("done".to_owned())]
    }
}
