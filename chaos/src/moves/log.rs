//! Connects a node to the log: sends its proposals, delivers their outcomes, and reacts to applied events as
//! [`tandem_switching::failover::follower`] and [`tandem_switching::failover::takeover`] decide.

use std::collections::BTreeSet;

use tandem_state::{Applied, Batch, CallId, Command, Event, EventKind, NodeId, Outcome};
use tandem_switching::call::{Input, Proposal};
use tandem_switching::endpoint::{self, Abandoned};
use tandem_switching::failover::follower::{self, Order, Present};
use tandem_switching::failover::takeover::{self, Succession};
use tandem_switching::requests::task::{self, WriteCdr};
use tandem_switching::{Machine, proposal};

use super::Mutant;
use super::process::{Asked, Owned, settings};
use super::work::{Sim, ToNode, media};

/// How long a node waits for an outcome.
const PATIENCE_MS: u64 = 4_000;

impl Sim {
    pub(super) fn propose(&mut self, id: NodeId, command: Command, asked: Asked) {
        let is_rash = self.work.mutant == Mutant::EndOfAnyEpoch && matches!(command, Command::EndCall { .. });
        if proposal::has_to_wait(&command, self.lease(id)) && !is_rash {
            return self.answered(id, asked, None);
        }
        let incarnation = self.node(id).incarnation;
        let process = self.process(id);
        let seq = process.client.ask(id, incarnation, command);
        process.asked.insert(seq, asked);
        self.node_happens(PATIENCE_MS, PATIENCE_MS, id, ToNode::GiveUp(seq));
        self.retry(id, seq);
    }

    /// Sends a proposal, and schedules retries until it is answered or times out.
    pub(super) fn retry(&mut self, id: NodeId, seq: u64) {
        let Some(mut proposal) = self.process(id).client.to_send(seq) else { return };
        proposal.idempotency = proposal::once(&proposal.command);
        self.send_proposal(proposal);
        self.node_happens(150, 400, id, ToNode::Retry(seq));
    }

    /// Delivers a proposal's outcome. `None` means that it timed out.
    pub(super) fn outcome(&mut self, id: NodeId, seq: u64, outcome: Option<Outcome>) {
        let process = self.process(id);
        if process.client.answered(seq).is_none() {
            return;
        }
        let asked = process.asked.remove(&seq).unwrap_or(Asked::Nobody);
        self.work.report.unknown += usize::from(outcome.is_none());
        self.answered(id, asked, outcome);
    }

    fn answered(&mut self, id: NodeId, asked: Asked, outcome: Option<Outcome>) {
        match asked {
            Asked::Call(call, had, what) => {
                if what == Proposal::Move && matches!(outcome, Some(Ok(_))) {
                    self.work.report.handed_over += 1;
                }
                self.input_of(id, call, had, Input::Proposed { what, outcome });
            }
            Asked::Feature(call, had, inputs) => {
                let (on_success, on_failure) = *inputs;
                let input = if matches!(outcome, Some(Ok(_))) { on_success } else { on_failure };
                input.into_iter().for_each(|input| self.input_of(id, call, had, input));
            }
            Asked::Errand(nth) => self.errand(id, nth, task::Input::Proposed(outcome)),
            Asked::Nobody => {}
        }
    }

    // ---- applied events ----

    /// Called after a replica applied an entry. Delivers its outcomes and events to the node after a short delay.
    pub(super) fn log_applied(&mut self, id: NodeId, entry: &Batch, applied: &Applied) -> Result<(), String> {
        let now_ms = self.agenda.now_ms();
        self.log_seen(now_ms, id, applied)?;
        let incarnation = self.node(id).incarnation;
        for (proposal, outcome) in entry.proposals.iter().zip(&applied.outcomes) {
            let origin = proposal.origin;
            if origin.node == id && origin.incarnation == incarnation && !proposal.command.is_of_leases() {
                self.node_happens(0, 5, id, ToNode::Told(origin.seq, outcome.clone()));
            }
        }
        let announced =
            self.state(id).nodes.records.get(&id).is_some_and(|record| record.incarnation == incarnation);
        let late = !self.work.calm && self.random.chance(30);
        let lag_ms = self.random.between(0, if late { 150 } else { 3 });
        let process = self.process(id);
        for event in &applied.events {
            if let EventKind::CallMoved(call, moved) = &event.kind {
                process.moved.insert(call.id, moved.epoch);
            }
        }
        if !process.serves {
            if announced {
                process.serves = true;
                self.reconcile(id);
                self.settle(id);
            }
            return Ok(());
        }
        process.followed_ms = process.followed_ms.max(now_ms + lag_ms);
        let wait_ms = process.followed_ms - now_ms;
        if !applied.events.is_empty() {
            self.node_happens(wait_ms, wait_ms, id, ToNode::Follow(applied.events.clone()));
        }
        Ok(())
    }

    pub(super) fn follow(&mut self, id: NodeId, events: &[Event]) {
        let kinds = events.iter().map(|event| &event.kind);
        let orders: Vec<Order> = self.decide(id, |_, known| follower::follow(*known, kinds).collect());
        orders.into_iter().for_each(|order| self.obey(id, order));
    }

    /// Reconciles this node's calls with the replicated state.
    fn reconcile(&mut self, id: NodeId) {
        let recorded = self.process(id).calls.iter().filter(|(_, owned)| owned.machine.is_recorded());
        let present = Present { recorded: recorded.map(|(call, _)| *call).collect(), bindings: Vec::new() };
        let orders: Vec<Order> = self.decide(id, |_, known| follower::reconcile(*known, &present).collect());
        orders.into_iter().for_each(|order| self.obey(id, order));
    }

    fn obey(&mut self, id: NodeId, order: Order) {
        match order {
            // This simulation has no registration machines.
            Order::Hold(_) | Order::LetGo(_) | Order::Close(_) => {}
            // This simulation has no scheduled calls.
            Order::Call(..) | Order::HangUp(_) => {}
            Order::CameBack(binding) => {
                self.tell_calls(id, |known, call| takeover::came_back(known, call, &binding));
            }
            Order::Lose(calls) => self.lose_calls(id, &calls),
            Order::Turn(call, turn) => self.input(id, call, tandem_switching::call::Input::Turn(turn)),
            Order::Tell(call, event) => self.input(id, call, tandem_switching::call::Input::Told(event)),
            Order::Meet(call, at) => self.input(id, call, tandem_switching::call::Input::Meet { at }),
            Order::Tape(call, what) => self.input(id, call, tandem_switching::call::Input::Taped(what)),
            Order::Observe(call, heard) => self.input(id, call, tandem_switching::call::Input::Heard(heard)),
            Order::TakeOver { call, is_proven } => self.take_over(id, call, is_proven),
            Order::EndInLog(call) => self.end_in_log(id, call),
            Order::FlowNodeLost(node) => {
                self.tell_calls(id, |known, call| takeover::flow_node_lost(known, call, node));
            }
            Order::FlowNodeBack(node) => {
                self.tell_calls(id, |known, call| takeover::flow_node_back(known, call, node));
            }
            Order::Drain(on) => self.follow_drain(id, on),
        }
    }

    fn tell_calls(
        &mut self,
        id: NodeId,
        told: impl Fn(&tandem_switching::context::Known<'_>, &tandem_switching::Call) -> Vec<Input>,
    ) {
        let calls: Vec<CallId> = self.process(id).calls.keys().copied().collect();
        for call in calls {
            let Some(machine) = self.process(id).calls.get(&call).map(|owned| owned.machine.clone()) else {
                continue;
            };
            let inputs = self.decide(id, |_, known| told(known, &machine));
            inputs.into_iter().for_each(|input| self.input(id, call, input));
        }
    }

    /// Drops calls that the log has moved to another node or ended.
    fn lose_calls(&mut self, id: NodeId, calls: &[CallId]) {
        let now = self.now(id);
        let mut dialogs = BTreeSet::new();
        for call in calls {
            if let Some(owned) = self.process(id).calls.get_mut(call) {
                dialogs.extend(owned.machine.dialogs());
                owned.machine.handle_input(now, Input::Lost);
            }
        }
        if !dialogs.is_empty() {
            self.settle(id);
            let requests = Vec::new();
            self.endpoint(id, endpoint::Input::Abandon(Abandoned { dialogs, requests }));
        }
        self.process(id).forget_finished();
    }

    /// Resumes a call that the log has assigned to this node.
    fn take_over(&mut self, id: NodeId, call: CallId, is_proven: bool) {
        let is_own = |sim: &Sim| sim.state(id).calls.active.get(&call).is_some_and(|call| call.owner == id);
        if !is_own(self) || self.process(id).calls.contains_key(&call) {
            return;
        }
        let mutant = self.work.mutant;
        let begun = self.decide(id, |_, known| {
            let record = known.view.calls.active.get(&call)?;
            let mut succession = Succession::new(known, record, is_proven)?;
            succession.record.epoch = mutant.numbered(record.epoch);
            let media = media(id, succession.ends());
            let machine = succession.begin(known, &media, &settings())?;
            Some(Owned { machine, epoch: record.epoch })
        });
        match begun {
            Some(owned) => {
                self.work.report.taken_over += 1;
                self.own(id, owned);
            }
            None => self.end_in_log(id, call),
        }
    }

    fn end_in_log(&mut self, id: NodeId, call: CallId) {
        let errand = self.decide(id, |_, known| WriteCdr::of_ended(known, call));
        self.run_errand(id, Box::new(errand));
    }

    // ---- draining ----

    pub(super) fn order_drain(&mut self, id: NodeId, on: bool) {
        self.propose(id, Command::Drain { node: id, on, reason: String::new() }, Asked::Nobody);
    }

    fn follow_drain(&mut self, id: NodeId, on: bool) {
        let process = self.process(id);
        let was_on = std::mem::replace(&mut process.draining, on);
        if on && !was_on {
            self.node_happens(0, 0, id, ToNode::HandOver);
        }
    }

    /// Models `actors::drain`: starts a handover of each call, and repeats that later.
    pub(super) fn hand_over(&mut self, id: NodeId) {
        if !self.process(id).draining {
            return;
        }
        let ids: Vec<CallId> = self.process(id).calls.keys().copied().collect();
        for call in ids {
            let Some(to) = self.state(id).successor_for(call, id) else { break };
            self.order_move(id, call, to);
            self.settle(id);
        }
        self.node_happens(500, 500, id, ToNode::HandOver);
    }

    fn order_move(&mut self, id: NodeId, call: CallId, to: NodeId) {
        let now = self.now(id);
        let leaves_freeze_out = self.work.mutant == Mutant::FreezeLeftOut;
        let Some(owned) = self.process(id).calls.get_mut(&call) else { return };
        let mut before = owned.machine.clone();
        owned.machine.handle_input(now, Input::Move { to });
        if !leaves_freeze_out || !owned.machine.is_frozen() {
            return;
        }
        let proposed = owned.machine.poll_output();
        std::mem::swap(&mut owned.machine, &mut before);
        if let Some(output) = proposed {
            self.call_asks(id, call, output);
        }
    }
}
