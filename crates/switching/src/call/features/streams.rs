//! The call's part in its audio streams. The replicated state says which streams exist and the node connects them, so
//! the call only makes room for them in its media plan, and takes a bot's transfer to a queue.

use tandem_callflow::StepState;
use tandem_media::plan::ProcessorPlan;

use crate::call::legs::{Due, Legs};
use crate::call::media::plan::MediaPlanner;
use crate::call::{Call, Input, Phase, ResolvedTarget};
use crate::machine::Now;

/// A call's knowledge of its streams.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Streams {
    /// The node has connected at least one.
    is_any_connected: bool,
    /// The bot's last input, while the answer is not complete.
    deferred: Option<Box<Input>>,
}

impl Streams {
    pub(in crate::call) fn needs_audio(&self) -> bool {
        self.is_any_connected
    }

    /// The set of connected streams has changed.
    pub(in crate::call) fn on_changed(&mut self, legs: &mut Legs, is_streamed: bool) {
        self.is_any_connected = is_streamed;
        if legs.is_answered() {
            legs.request(Due::Media);
        }
    }
}

impl MediaPlanner<'_> {
    /// The processor that stands for the caller's streams. A bot is heard only once the caller's media is established.
    pub(in crate::call) fn stream_processor(&self) -> Option<ProcessorPlan> {
        let may_play = self.flow.has_media();
        self.streams.is_any_connected.then(|| ProcessorPlan::stream(self.legs.caller.media.end, may_play))
    }
}

impl Call {
    /// Handles an input of the `stream` step. The entry that answers the call also starts the stream, so an input can
    /// overtake the outcome of the answer. It then waits for the caller's ACK.
    pub(in crate::call) fn on_bot_input(&mut self, now: Now, input: Input) {
        match input {
            _ if matches!(self.legs.phase, Phase::AnsweringLocally { .. }) => {
                self.streams.deferred = Some(Box::new(input))
            }
            Input::BotTransfer(target) => self.on_bot_transfer(now, *target),
            Input::FlowEvent(event) => self.run_step(now, event),
            _ => {}
        }
    }

    pub(in crate::call) fn resume_bot_input(&mut self, now: Now) {
        self.streams.deferred.take().into_iter().for_each(|input| self.on_bot_input(now, *input));
    }

    /// Sends the caller from the bot into a queue, unless the flow has left the step meanwhile.
    fn on_bot_transfer(&mut self, now: Now, target: ResolvedTarget) {
        let state = self.flow.position().map(|position| position.progress.step_state());
        let is_at_bot = matches!(state, Some(StepState::Stream(state)) if state.is_streaming);
        if is_at_bot && matches!(self.legs.phase, Phase::InFlow { .. } | Phase::Dialling { .. }) {
            self.legs.wait_for_targets(now, self.legs.ring_ms());
            self.on_targets_resolved(now, vec![target]);
        }
    }
}
