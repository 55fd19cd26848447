//! The call's part in its audio streams. The replicated state says which streams exist and the node connects them, so
//! the call only makes room for them in its media plan, and takes a bot's transfer to a queue.

use tandem_callflow::StepState;
use tandem_media::plan::ProcessorPlan;

use crate::call::{Call, Phase, ResolvedTarget};
use crate::machine::Now;

impl Call {
    /// The set of connected streams has changed.
    pub(in crate::call) fn on_streams_changed(&mut self, is_streamed: bool) {
        self.is_streamed = is_streamed;
        if self.is_answered() {
            self.set_media();
        }
    }

    /// The processor that stands for the caller's streams. A bot is heard only once the caller's media is established.
    pub(in crate::call) fn stream_processor(&self) -> Option<ProcessorPlan> {
        let may_play = self.flow_state.as_ref().is_some_and(|running| running.has_media);
        self.is_streamed.then(|| ProcessorPlan::stream(self.caller.media.end, may_play))
    }

    /// Sends the caller from the bot into a queue, unless the flow has left the step meanwhile.
    pub(in crate::call) fn on_bot_transfer(&mut self, now: Now, target: ResolvedTarget) {
        let state = self.flow_state.as_ref().map(|running| running.position.progress.step_state());
        let is_at_bot = matches!(state, Some(StepState::Stream(state)) if state.is_streaming);
        if is_at_bot && matches!(self.phase, Phase::InFlow { .. } | Phase::Dialling { .. }) {
            self.wait_for_targets(now, self.settings.ring_ms);
            self.on_targets_resolved(now, vec![target]);
        }
    }
}
