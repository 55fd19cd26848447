//! Asks a queue's caller for a score once the agent has hung up.

use tandem_callflow::Prompt;
use tandem_state::{LegId, Party, QueueStage, Queued};

use super::FlowRunner;
use super::position::FlowPosition;
use crate::call::Phase;
use crate::call::legs::Legs;

/// A survey that is due if this agent hangs up. An attended transfer may have changed the caller.
#[derive(Debug, Clone)]
pub(super) struct Survey {
    question: Prompt,
    queue: String,
    agent: String,
}

impl Survey {
    fn new(legs: &Legs, queue: &str, question: Option<&Prompt>) -> Option<Box<Survey>> {
        Some(Box::new(Survey {
            question: question?.clone(),
            queue: queue.to_owned(),
            agent: legs.winner()?.party.number.clone(),
        }))
    }
}

impl FlowRunner {
    /// The caller has been connected. A call pull runs no flow, and keeps the survey.
    pub(super) fn plan_survey(&mut self, legs: &Legs) {
        let Some(running) = &self.running else { return };
        let queue = running.position.current_queue();
        self.survey = queue.and_then(|(queue, _)| Survey::new(legs, queue, running.survey.as_ref()));
    }

    pub(in crate::call) fn restore_survey(&mut self, legs: &Legs, queued: Option<&Queued>) {
        self.survey = queued.filter(|one| matches!(one.stage, QueueStage::Served(..))).and_then(|one| {
            let (mut survey, draft) =
                (Survey::new(legs, &one.queue, one.survey.as_ref())?, one.draft.as_ref()?);
            legs.bridged_legs().find(|leg| leg.party.number == draft.caller)?;
            if survey.agent == draft.caller {
                survey.agent.clone_from(&legs.caller.party.number);
            }
            Some(survey)
        });
    }

    /// The flow that follows the BYE of this leg, and the queue as its callee. A takeover may have swapped the roles
    /// of the legs, which this undoes.
    pub(in crate::call) fn take_survey(
        &mut self,
        legs: &mut Legs,
        id: LegId,
    ) -> Option<(FlowPosition, Party)> {
        let due = self.survey.take().filter(|_| !legs.is_held())?;
        let (agent, peer) =
            (legs.bridged_legs().find(|leg| leg.id == id)?, legs.bridged_legs().find(|leg| leg.id != id)?);
        let (is_due, peer) = (agent.party.number == due.agent, peer.id);
        let position = FlowPosition::survey(due.question.name()).filter(|_| is_due)?;
        let Phase::Bridged { winner, .. } = &mut legs.phase else { return None };
        *winner = id;
        legs.swap_with_caller(peer);
        Some((position, Party { number: due.queue, name: String::new() }))
    }
}
