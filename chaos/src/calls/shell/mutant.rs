//! Planted bugs, which the generator must find. Each changes what the production code has decided.

use tandem_callflow::Forwarding;
use tandem_media::plan::{ListenMode, ProcessorPlan, SpeakMode};
use tandem_state::event::RecordingEventKind;
use tandem_state::{CallEpoch, Command};
use tandem_switching::call::{Effect, Input};

use crate::node::Plant;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mutant {
    None,
    /// A call does not learn that its recording is paused.
    PauseIgnored,
    /// A supervisor who only listens or whispers is heard by both parties.
    WhisperIsHeard,
    /// The caller pays for a forward or a transfer.
    CallerPays,
    /// Groups and queues do not follow their members' forwards.
    MemberForwardsIgnored,
    /// A call that has moved to another node never commits its end.
    EndLostAfterTakeover,
}

impl Plant for Mutant {
    fn passes_effect(&self, _: CallEpoch, effect: &mut Effect) -> bool {
        match (self, effect) {
            (Mutant::WhisperIsHeard, Effect::SetMedia(plan)) => {
                for processor in &mut plan.processors {
                    if let ProcessorPlan::Participant { says, hears, .. } = processor {
                        (*says, *hears) = (SpeakMode::All, ListenMode::All);
                    }
                }
            }
            (Mutant::MemberForwardsIgnored, Effect::ResolveTargets(request))
                if request.forwarding == Forwarding::Group =>
            {
                request.forwarding = Forwarding::Ignored;
            }
            (Mutant::CallerPays, Effect::Propose { command, .. }) => {
                let attempts = command.call_change_mut().into_iter().flat_map(|change| &mut change.attempts);
                attempts.for_each(|attempt| attempt.by = None);
            }
            (Mutant::EndLostAfterTakeover, Effect::Propose { command, .. }) => {
                return !matches!(**command, Command::EndCall { epoch, .. } if epoch > CallEpoch(1));
            }
            _ => {}
        }
        true
    }

    fn passes_input(&self, input: &Input) -> bool {
        !(*self == Mutant::PauseIgnored
            && matches!(input, Input::RecordingDecision(RecordingEventKind::Stopped)))
    }
}
