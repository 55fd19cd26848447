//! The flow that tells a caller of a refusal. Its call counts as refused, although it answers to play the prompt.

use tandem_callflow::Play;
use tandem_state::Cause;

use super::FlowPosition;

/// The step ID is the cause. Only a lone node runs this flow, so no successor restores it.
const REFUSED: &str = "(refused)";
const CAUSES: [(&str, Cause); 2] = [("forbidden", Cause::Forbidden), ("no credit", Cause::NoCredit)];

impl FlowPosition {
    pub(crate) fn refusal(cause: Cause) -> Option<FlowPosition> {
        let (step, _) = CAUSES.into_iter().find(|(_, known)| *known == cause)?;
        FlowPosition::built_in(REFUSED, step, Play { prompt: "not-possible".to_owned().into() }.into())
    }

    /// The cause that this flow announces, if it is a refusal.
    pub(in crate::call) fn refused_with(&self) -> Option<Cause> {
        let is_own = |step: &str| self.flow.name == REFUSED && self.flow.start == step;
        CAUSES.into_iter().find_map(|(step, cause)| is_own(step).then_some(cause))
    }
}
