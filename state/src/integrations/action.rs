//! The commands of the integrations, and their dispatch. Each is atomic: a refusal changes nothing.

use tandem_encoding::Record;

use super::Counterpart;
use crate::apply::ApplyStep;
use crate::command::Command;
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

/// A command about an integration.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum IntegrationAction {
    /// Records a counterpart's last error, or clears it with an empty text.
    #[n(1)]
    NoteError(#[n(1)] Counterpart, #[n(2)] String),
}

impl From<IntegrationAction> for Command {
    fn from(action: IntegrationAction) -> Command {
        Command::Integration(Box::new(action))
    }
}

impl State {
    pub(crate) fn integration_action(
        &mut self,
        step: &mut ApplyStep<'_>,
        action: &IntegrationAction,
    ) -> Outcome {
        self.atomically(step, |state, step| state.integrate(step, action))
    }

    fn integrate(&mut self, step: &mut ApplyStep<'_>, action: &IntegrationAction) -> Outcome {
        match action {
            IntegrationAction::NoteError(counterpart, error) => {
                self.note_error(counterpart, error, step.now);
                Ok(Reply::Done)
            }
        }
    }
}
