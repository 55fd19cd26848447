//! Returns a caller to its place in a queue if the agent hangs up as soon as it has answered, without any audio.

use tandem_callflow::Event;
use tandem_state::{Cause, LegId, Party};

use crate::call::attempts::Attempts;
use crate::call::features::transfer::Transfers;
use crate::call::flow::{FlowRunner, FlowState};
use crate::call::leg::Leg;
use crate::call::legs::Legs;
use crate::call::{Call, Effect, Phase};
use crate::machine::Now;

/// How soon after the answer the agent's BYE must come. It allows for one round trip over a satellite link.
const DROP_WITHIN_MS: u64 = 1_000;
/// An agent who has sent this many RTP packets, a tenth of a second, has been heard.
const HEARD_PACKETS: u64 = 5;

/// The queue step that the caller has just left for an agent.
#[derive(Debug, Clone)]
pub(super) struct LeftQueue {
    flow_state: Box<FlowState>,
    /// The number through which the caller reached the queue.
    queue: Party,
    agent: LegId,
    until_ms: u64,
}

impl FlowRunner {
    /// Keeps the queue step for a moment, if the caller is in a queue. The agent's attempt is not current yet.
    pub(in crate::call) fn remember_queue(
        &mut self,
        legs: &Legs,
        attempts: &Attempts,
        now: Now,
        agent: LegId,
    ) {
        let flow_state = self.running.as_ref().filter(|running| running.position.is_at_queue());
        self.left_queue = flow_state.filter(|_| legs.is_in_flow()).cloned().map(|flow_state| {
            let (queue, until_ms) =
                (attempts.current.to.clone(), now.steady_ms.saturating_add(DROP_WITHIN_MS));
            Box::new(LeftQueue { flow_state, queue, agent, until_ms })
        });
    }

    /// Whether a BYE on this leg is an agent's that came too soon for any conversation.
    pub(in crate::call) fn is_agent_drop(
        &self,
        legs: &Legs,
        transfers: &Transfers,
        now: Now,
        id: LegId,
    ) -> bool {
        let is_connected = legs.winner().is_some_and(|winner| winner.id == id) && !transfers.is_active();
        is_connected
            && self.left_queue.as_ref().is_some_and(|left| left.agent == id && now.steady_ms <= left.until_ms)
    }
}

impl Legs {
    /// Asks whether the agent who has hung up was heard. An answer that is being committed is awaited first.
    pub(in crate::call) fn check_agent_drop(&mut self) {
        let agent = self.winner().filter(|_| matches!(self.phase, Phase::Bridged { .. }));
        if let Some(end) = agent.map(|agent| agent.media.end) {
            self.emit(Effect::CountPackets(end));
        }
    }
}

impl Call {
    /// Ends the call if the agent was heard, and otherwise resumes the queue step as after an unanswered offer.
    pub(in crate::call) fn on_agent_packets(&mut self, now: Now, packets: u64) {
        let has_hung_up = self.legs.winner().is_some_and(Leg::is_over) && !self.transfers.is_active();
        let Some(left) = self.flow.left_queue.take_if(|_| has_hung_up) else { return };
        if packets >= HEARD_PACKETS {
            return self.finish(now, Cause::NormalClearing);
        }
        let LeftQueue { flow_state, queue, .. } = *left;
        self.offers.terminate_pending_requests(&mut self.legs, &mut self.info_relay);
        self.attempts.return_to_queue(&self.legs, now, queue);
        let next = Phase::InFlow { until_ms: self.attempts.max_duration_deadline_ms(&self.legs, now) };
        self.legs.enter(next);
        self.flow.running = Some(flow_state);
        self.run_step(now, Event::Unanswered("no_answer"));
        self.set_media();
    }
}

impl Attempts {
    /// The agent has hung up, and the caller is with the queue again.
    pub(in crate::call) fn return_to_queue(&mut self, legs: &Legs, now: Now, queue: Party) {
        let agent = self.current.to.number.clone();
        self.end_answered(legs, now.cluster, |to| to.number == agent);
        self.begin_flow(legs, now, queue);
    }
}
