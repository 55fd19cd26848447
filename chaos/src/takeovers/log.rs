//! Connects a node to the log: sends its proposals, delivers their outcomes, and reacts to applied events as
//! [`tandem_switching::failover::follower`] and [`tandem_switching::failover::takeover`] decide.

use std::collections::BTreeSet;

use tandem_state::{Applied, Batch, CallId, Command, Event, EventKind, NodeId, Outcome};
use tandem_switching::call::{Input, Proposal};
use tandem_switching::endpoint::{self, Abandoned};
use tandem_switching::failover::follower::{self, Order, RunningMachines};
use tandem_switching::failover::takeover::{self, TakeoverPlan};
use tandem_switching::requests::task::{self, WriteCdr};
use tandem_switching::{Machine, proposal};

use super::Mutant;
use super::process::{OutcomeRecipient, OwnedCall, settings};
use super::work::{NodeEvent, Sim, media};

/// How long a node waits for an outcome.
const PROPOSAL_TIMEOUT_MS: u64 = 4_000;

impl Sim {
    pub(super) fn propose(&mut self, id: NodeId, command: Command, requester: OutcomeRecipient) {
        let skips_lease_check =
            self.work.mutant == Mutant::EndOfAnyEpoch && matches!(command, Command::EndCall { .. });
        if proposal::must_wait_for_lease(&command, self.lease(id)) && !skips_lease_check {
            return self.deliver_outcome(id, requester, None);
        }
        let incarnation = self.node(id).incarnation;
        let process = self.process(id);
        let seq = process.client.propose(id, incarnation, command);
        process.recipients.insert(seq, requester);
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
        let requester = process.recipients.remove(&seq).unwrap_or(OutcomeRecipient::Discard);
        self.work.report.unknown += usize::from(outcome.is_none());
        self.deliver_outcome(id, requester, outcome);
    }

    fn deliver_outcome(&mut self, id: NodeId, requester: OutcomeRecipient, outcome: Option<Outcome>) {
        match requester {
            OutcomeRecipient::Call(call, epoch, kind) => {
                if kind == Proposal::Move && matches!(outcome, Some(Ok(_))) {
                    self.work.report.handed_over += 1;
                }
                self.input_for_epoch(id, call, epoch, Input::Proposed { kind, outcome });
            }
            OutcomeRecipient::Feature(call, epoch, inputs) => {
                let (on_success, on_failure) = *inputs;
                let input = if matches!(outcome, Some(Ok(_))) { on_success } else { on_failure };
                input.into_iter().for_each(|input| self.input_for_epoch(id, call, epoch, input));
            }
            OutcomeRecipient::Task(nth) => self.task(id, nth, task::Input::Proposed(outcome)),
            OutcomeRecipient::Discard => {}
        }
    }

    // ---- applied events ----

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
                self.reconcile(id);
                self.settle(id);
            }
            return Ok(());
        }
        process.last_events_ms = process.last_events_ms.max(now_ms + lag_ms);
        let wait_ms = process.last_events_ms - now_ms;
        if !applied.events.is_empty() {
            self.schedule_for_node(wait_ms, wait_ms, id, NodeEvent::Follow(applied.events.clone()));
        }
        Ok(())
    }

    pub(super) fn follow(&mut self, id: NodeId, events: &[Event]) {
        let kinds = events.iter().map(|event| &event.kind);
        let orders: Vec<Order> = self.decide(id, |_, ctx| follower::follow(*ctx, kinds).collect());
        orders.into_iter().for_each(|order| self.execute(id, order));
    }

    /// Reconciles this node's calls with the replicated state.
    fn reconcile(&mut self, id: NodeId) {
        let recorded = self.process(id).calls.iter().filter(|(_, owned)| owned.machine.is_replicated());
        let present = RunningMachines {
            replicated_calls: recorded.map(|(call, _)| *call).collect(),
            bindings: Vec::new(),
        };
        let orders: Vec<Order> = self.decide(id, |_, ctx| follower::reconcile(*ctx, &present).collect());
        orders.into_iter().for_each(|order| self.execute(id, order));
    }

    fn execute(&mut self, id: NodeId, order: Order) {
        match order {
            // This simulation has no registration machines.
            Order::StartBinding(_) | Order::StopBinding(_) | Order::Close(_) => {}
            // This simulation has no scheduled calls.
            Order::Originate(..) | Order::HangUp(_) => {}
            Order::PhoneRegistered(binding) => {
                self.notify_calls(id, |ctx, call| takeover::on_phone_registered(ctx, call, &binding));
            }
            Order::DropCalls(calls) => self.lose_calls(id, &calls),
            Order::QueueEvent(call, turn) => {
                self.input(id, call, tandem_switching::call::Input::QueueEvent(turn))
            }
            Order::FlowEvent(call, event) => {
                self.input(id, call, tandem_switching::call::Input::FlowEvent(event))
            }
            Order::ConferenceHost(call, at) => {
                self.input(id, call, tandem_switching::call::Input::ConferenceHost { at })
            }
            Order::Recording(call, what) => {
                self.input(id, call, tandem_switching::call::Input::RecordingDecision(what))
            }
            Order::RecordingNotice(call, what) => {
                self.input(id, call, tandem_switching::call::Input::RecordingNotice(what))
            }
            Order::Monitoring(call, heard) => {
                self.input(id, call, tandem_switching::call::Input::Monitoring(heard))
            }
            Order::TakeOver { call, exit_confirmed } => self.take_over(id, call, exit_confirmed),
            Order::EndInLog(call) => self.end_in_log(id, call),
            Order::FlowNodeLost(node) => {
                self.notify_calls(id, |ctx, call| takeover::on_flow_node_lost(ctx, call, node));
            }
            Order::FlowNodeBack(node) => {
                self.notify_calls(id, |ctx, call| takeover::on_flow_node_back(ctx, call, node));
            }
            Order::Drain(on) => self.follow_drain(id, on),
        }
    }

    fn notify_calls(
        &mut self,
        id: NodeId,
        inputs_for: impl Fn(&tandem_switching::context::NodeContext<'_>, &tandem_switching::Call) -> Vec<Input>,
    ) {
        let calls: Vec<CallId> = self.process(id).calls.keys().copied().collect();
        for call in calls {
            let Some(machine) = self.process(id).calls.get(&call).map(|owned| owned.machine.clone()) else {
                continue;
            };
            let inputs = self.decide(id, |_, ctx| inputs_for(ctx, &machine));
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
                owned.machine.handle_input(now, Input::OwnershipLost);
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
        let is_own = |sim: &Sim| sim.state(id).calls.active().get(&call).is_some_and(|call| call.owner == id);
        if !is_own(self) || self.process(id).calls.contains_key(&call) {
            return;
        }
        let mutant = self.work.mutant;
        let begun = self.decide(id, |_, ctx| {
            let record = ctx.view.calls.active().get(&call)?;
            let mut takeover = TakeoverPlan::new(ctx, record, is_proven)?;
            takeover.record.epoch = mutant.cseq_epoch(record.epoch);
            let media = media(id, takeover.ends());
            let machine = takeover.begin(ctx, &media, &settings())?;
            Some(OwnedCall { machine, epoch: record.epoch })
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
        let task = self.decide(id, |_, ctx| WriteCdr::of_ended(ctx, call));
        self.start_task(id, Box::new(task));
    }

    // ---- draining ----

    pub(super) fn propose_drain(&mut self, id: NodeId, on: bool) {
        let drain = Command::Drain { node: id, on, reason: String::new(), is_repeat: false };
        self.propose(id, drain, OutcomeRecipient::Discard);
    }

    fn follow_drain(&mut self, id: NodeId, on: bool) {
        let process = self.process(id);
        let was_on = std::mem::replace(&mut process.draining, on);
        if on && !was_on {
            self.schedule_for_node(0, 0, id, NodeEvent::HandOver);
        }
    }

    /// Models `actors::drain`: starts a handover of each call, and repeats that later.
    pub(super) fn hand_over(&mut self, id: NodeId) {
        if !self.process(id).draining {
            return;
        }
        let ids: Vec<CallId> = self.process(id).calls.keys().copied().collect();
        for call in ids {
            let Some(to) = self.state(id).calls.successor_for(
                &self.state(id).conferences,
                &self.state(id).nodes,
                call,
                id,
            ) else {
                break;
            };
            if follower::moves_with_another_call(self.state(id), call) {
                continue;
            }
            self.start_move(id, call, to);
            self.settle(id);
        }
        self.schedule_for_node(500, 500, id, NodeEvent::HandOver);
    }

    fn start_move(&mut self, id: NodeId, call: CallId, to: NodeId) {
        let now = self.now(id);
        let skips_freeze = self.work.mutant == Mutant::FreezeSkipped;
        let Some(owned) = self.process(id).calls.get_mut(&call) else { return };
        let mut before = owned.machine.clone();
        owned.machine.handle_input(now, Input::Move { to });
        if !skips_freeze || !owned.machine.is_frozen() {
            return;
        }
        let proposed = std::iter::from_fn(|| owned.machine.poll_output()).last();
        std::mem::swap(&mut owned.machine, &mut before);
        if let Some(output) = proposed {
            self.on_call_output(id, call, output);
        }
    }
}
