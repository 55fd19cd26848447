//! Asks a queue's caller for a score once the agent has hung up.

use tandem_callflow::Prompt;
use tandem_state::{LegId, Party, QueueStage, Queued};

use super::FlowRunner;
use super::position::FlowPosition;
use crate::call::Phase;
use crate::call::legs::Legs;

/// A survey that is due if these two parties are still the ones who talk.
#[derive(Debug, Clone)]
pub(super) struct Survey {
    question: Prompt,
    queue: String,
    parties: [String; 2],
}

fn parties(legs: &Legs) -> Option<[String; 2]> {
    Some([&legs.caller, legs.winner()?].map(|leg| leg.party.number.clone()))
}

impl Survey {
    fn new(legs: &Legs, queue: &str, question: Option<&Prompt>) -> Option<Box<Survey>> {
        Some(Box::new(Survey {
            question: question?.clone(),
            queue: queue.to_owned(),
            parties: parties(legs)?,
        }))
    }
}

impl FlowRunner {
    /// The running flow has connected its caller.
    pub(super) fn plan_survey(&mut self, legs: &Legs) {
        let running = self.running.as_ref();
        self.survey =
            running.and_then(|one| Survey::new(legs, one.position.current_queue()?.0, one.survey.as_ref()));
    }

    pub(in crate::call) fn restore_survey(&mut self, legs: &Legs, queued: Option<&Queued>) {
        let is_served = |one: &&Queued| {
            matches!(one.stage, QueueStage::Served(..))
                && one.draft.as_ref().is_some_and(|draft| draft.caller == legs.caller.party.number)
        };
        self.survey =
            queued.filter(is_served).and_then(|one| Survey::new(legs, &one.queue, one.survey.as_ref()));
    }

    /// The flow that follows the BYE of this leg, and the queue as its callee.
    pub(in crate::call) fn take_survey(&mut self, legs: &Legs, id: LegId) -> Option<(FlowPosition, Party)> {
        let is_agent = matches!(legs.phase, Phase::Bridged { winner, .. } if winner == id);
        let due = self
            .survey
            .take()
            .filter(|one| is_agent && !legs.is_held() && parties(legs).as_ref() == Some(&one.parties))?;
        Some((FlowPosition::survey(due.question.name())?, Party { number: due.queue, name: String::new() }))
    }
}
