//! Connects a node to the log: sends its proposals, and delivers their outcomes and the applied events.

use tandem_state::{Applied, Batch, Command, EventKind, NodeId, Outcome};
use tandem_switching::call::{Awaited, Proposal};
use tandem_switching::proposal;

use super::Mutant;
use super::work::{NodeEvent, Sim};
use crate::node::{Event, Requester};

/// How long a node waits for an outcome.
const PROPOSAL_TIMEOUT_MS: u64 = 4_000;

impl Sim {
    pub(super) fn propose(&mut self, id: NodeId, command: Command, requester: Requester) {
        let skips_lease_check =
            self.work.mutant == Mutant::EndOfAnyEpoch && matches!(command, Command::EndCall { .. });
        if proposal::must_wait_for_lease(&command, self.lease(id)) && !skips_lease_check {
            return self.schedule_for_node(0, 0, id, NodeEvent::Own(Event::Proposed(requester, None)));
        }
        let incarnation = self.node(id).incarnation;
        let process = self.process(id);
        let seq = process.client.propose(id, incarnation, command);
        process.requesters.insert(seq, requester);
        self.schedule_for_node(PROPOSAL_TIMEOUT_MS, PROPOSAL_TIMEOUT_MS, id, NodeEvent::GiveUp(seq));
        self.retry(id, seq);
    }

    /// Sends a proposal, and schedules retries until it is answered or times out.
    pub(super) fn retry(&mut self, id: NodeId, seq: u64) {
        let Some(mut proposal) = self.process(id).client.to_send(seq) else { return };
        proposal.idempotency = proposal::idempotency_key(&proposal.command);
        self.send_proposal(proposal);
        self.schedule_for_node(150, 400, id, NodeEvent::Retry(seq));
    }

    /// Delivers a proposal's outcome. `None` means that it timed out.
    pub(super) fn outcome(&mut self, id: NodeId, seq: u64, outcome: Option<Outcome>) {
        let process = self.process(id);
        if process.client.complete(seq).is_none() {
            return;
        }
        let requester = process.requesters.remove(&seq).unwrap_or(Requester::Nobody);
        let is_move = matches!(requester, Requester::Call(.., Awaited::Outcome(Proposal::Move)));
        self.work.report.handed_over += usize::from(is_move && matches!(outcome, Some(Ok(_))));
        self.work.report.unknown += usize::from(outcome.is_none());
        self.handle(id, Event::Proposed(requester, outcome));
    }

    /// Called after a replica applied an entry. Delivers its outcomes and events to the node after a short delay.
    pub(super) fn log_applied(&mut self, id: NodeId, entry: &Batch, applied: &Applied) -> Result<(), String> {
        let now_ms = self.scheduler.now_ms();
        self.observe_entry(now_ms, id, applied)?;
        let incarnation = self.node(id).incarnation;
        for (proposal, outcome) in entry.proposals.iter().zip(&applied.outcomes) {
            let origin = proposal.origin;
            if origin.node == id && origin.incarnation == incarnation && !proposal.command.is_lease_command()
            {
                self.schedule_for_node(0, 5, id, NodeEvent::Outcome(origin.seq, outcome.clone()));
            }
        }
        let announced =
            self.state(id).nodes.records().get(&id).is_some_and(|record| record.incarnation == incarnation);
        let late = !self.work.is_settling && self.random.chance(30);
        let lag_ms = self.random.between(0, if late { 150 } else { 3 });
        let process = self.process(id);
        for event in &applied.events {
            if let EventKind::CallMoved(call, moved) = &event.kind {
                process.moved.insert(call.id, moved.epoch);
            }
        }
        if !process.is_serving {
            if announced {
                process.is_serving = true;
                self.handle(id, Event::Reconcile);
            }
            return Ok(());
        }
        process.last_events_ms = process.last_events_ms.max(now_ms + lag_ms);
        let wait_ms = process.last_events_ms - now_ms;
        if !applied.events.is_empty() {
            self.schedule_for_node(
                wait_ms,
                wait_ms,
                id,
                NodeEvent::Own(Event::Follow(applied.events.clone())),
            );
        }
        Ok(())
    }

    pub(super) fn propose_drain(&mut self, id: NodeId, on: bool) {
        let drain = Command::Drain { node: id, on, reason: String::new(), is_repeat: false };
        self.propose(id, drain, Requester::Nobody);
    }
}
