//! The `fax` step: receives a fax (fax to e-mail), or sends one for a scheduled call.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Kind, ResourceRef};
use crate::duration::Span;
use crate::graph::Then;
use crate::{Reason, reason};

/// Receives a fax by T.38 or G.711 and stores it in an extension's mailbox. If the extension has an e-mail address,
/// Tandem also sends the fax there as a PDF.
///
/// Outcomes:
///
/// - `done`: all pages were received.
/// - `failed`: the transmission failed or was incomplete.
///
/// Example: `{"of": "101"}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Fax {
    /// Mailbox. The number of the extension or shared mailbox that gets the fax. Required. Example: `"101"`.
    #[n(1)]
    pub of: String,
    /// Document to send. Set only for a scheduled call that sends this file instead of receiving a fax.
    /// Example: `"offer"`.
    #[n(2)]
    #[serde(skip)]
    pub sends: String,
    /// Audio only. Tandem neither offers nor accepts T.38, and the fax stays on G.711. Use it for carriers with broken
    /// T.38.
    #[n(3, since = 2)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub g711_only: bool,
}

/// The replicated state of a `fax` step. After a takeover, an unfinished fax restarts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record)]
pub struct StepState {
    /// All pages have been transferred.
    #[n(1)]
    pub is_done: bool,
}

/// Delays the end of the step, so that the fax machines can disconnect and the result is replicated first.
const END_DELAY: Span = Span::seconds(3);

impl Kind for Fax {
    type StepState = StepState;

    const OUTCOMES: &'static str = "done, failed";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.of.is_empty() {
            Err(reason!(
                Required,
                "`of` must name the extension that receives the fax",
                was = "`of` names the extension whose fax it is"
            ))
        } else {
            Ok(())
        }
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        vec![ResourceRef::Mailbox(&self.of)]
    }

    fn handle_event(&self, state: &mut StepState, event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started if state.is_done => vec![Action::End("done".to_owned())],
            Event::Started => vec![Action::Fax(self.clone())],
            Event::FaxFinished(true) => {
                state.is_done = true;
                vec![Action::Checkpoint, Action::SetTimer(END_DELAY)]
            }
            Event::FaxFinished(false) => vec![Action::End("failed".to_owned())],
            Event::TimerExpired => vec![Action::End("done".to_owned())],
            _ => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_completed_fax_is_replicated() {
        let (fax, then, mut state) =
            (Fax { of: "101".into(), ..Fax::default() }, Then::new(), StepState::default());
        assert_eq!(fax.handle_event(&mut state, Event::Started, &then), [Action::Fax(fax.clone())]);
        assert_eq!(
            fax.handle_event(&mut state, Event::FaxFinished(false), &then),
            [Action::End("failed".into())]
        );
        assert_eq!(
            fax.handle_event(&mut state, Event::FaxFinished(true), &then),
            [Action::Checkpoint, Action::SetTimer(END_DELAY)]
        );
        assert!(state.is_done);
        assert_eq!(fax.handle_event(&mut state, Event::TimerExpired, &then), [Action::End("done".into())]);
        assert!(Fax::default().check(&then).is_err());
    }
}
