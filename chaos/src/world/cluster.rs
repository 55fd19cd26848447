//! The event loop: takes events from a queue ordered by simulated time. Each event may schedule more.
//!
//! An entry is committed when it is in [`History::log`]. The leader batches proposals, commits them while a quorum is
//! up, and answers once its own replica has applied them. A leader that dies or is replaced loses its uncommitted
//! proposals. A fault-free period and the final checks follow the workload.

mod faults;
mod leading;
mod node;

use std::collections::BTreeMap;

use tandem_state::bounds::LEASE_MS_MAX;
use tandem_state::{
    Command, DiskProgress, Incarnation, NodeId, NodeRecord, Outcome, Proposal, Refusal, Role,
};

use super::history::{History, request};
use super::trace::Trace;
use super::{Failure, Options, Random, Report, View, Workload, checks};
use crate::model_leader::Leadership;
use crate::scheduler::Scheduler;
use node::Node;

/// The length of the fault-free period. All in-flight proposals must be answered within it.
const SETTLE_MS: u64 = 20_000;

/// A scheduled simulation event.
#[derive(Debug)]
enum SimEvent {
    /// A node runs its workload.
    Turn(NodeId, Incarnation),
    /// A proposal reaches the current leader.
    Arrive(Box<Proposal>),
    /// A node resends a proposal if it is still unanswered.
    Retry(NodeId, Incarnation, u64),
    /// The leader of this term commits its pending proposals.
    Commit(u64),
    /// A replica applies committed entries.
    Advance(NodeId, Incarnation),
    /// An outcome reaches the proposing node.
    Answer(NodeId, Incarnation, u64, Outcome),
    /// The leader proposes `Tick` to advance cluster time.
    Tick,
    /// An election for this term is held.
    Elect(u64),
    /// A node's process restarts.
    Restart(NodeId),
    /// A random fault is injected.
    Fault,
}

/// The name of a violated invariant, and the details.
type Violation = (&'static str, String);

/// A simulated cluster.
pub struct World<W> {
    seed: u64,
    options: Options,
    random: Random,
    scheduler: Scheduler<SimEvent>,
    nodes: BTreeMap<NodeId, Node>,
    leadership: Leadership,
    history: History,
    trace: Trace,
    workload: W,
    genesis: Vec<Command>,
    crashes: u32,
    elections: u32,
}

impl<W: Workload> World<W> {
    /// Creates a cluster of three or five nodes that have not started yet.
    pub fn new(seed: u64, options: Options, mut workload: W) -> Self {
        let mut random = Random::new(seed);
        let count = if random.chance(750) { 3 } else { 5 };
        let nodes = (1..=count).map(|n| (NodeId(n), Node::new(n, options.mutant))).collect();
        World {
            seed,
            options,
            random,
            scheduler: Scheduler::new(),
            nodes,
            leadership: Leadership::default(),
            history: History::default(),
            trace: Trace::new(options.trace),
            genesis: workload.genesis(),
            workload,
            crashes: 0,
            elections: 0,
        }
    }

    /// Runs the simulation and all checks.
    pub fn run(mut self) -> Result<Report, Box<Failure>> {
        match self.run_all() {
            Ok(()) => Ok(self.report()),
            Err((check, message)) => {
                self.trace.line(self.scheduler.now_ms(), format_args!("FAILED: {check}: {message}"));
                Err(Box::new(Failure { seed: self.seed, check, message, trace: self.trace.into_lines() }))
            }
        }
    }

    fn report(mut self) -> Report {
        let last = self.nodes.values().next().map(|node| node.replica.state.hash()).unwrap_or_default();
        self.trace.mix(&last);
        let proposals = self.history.outcomes().count();
        Report {
            trace_hash: self.trace.hash(),
            entries: self.history.log.len(),
            acknowledged: self.history.acknowledged.len(),
            repeated: proposals - self.history.first_outcomes().len(),
            cdrs: self.history.cdrs().count(),
            crashes: self.crashes,
            elections: self.elections,
            trace: self.trace.into_lines(),
        }
    }

    fn run_all(&mut self) -> Result<(), Violation> {
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        for id in ids {
            self.schedule(0, 20, SimEvent::Restart(id));
        }
        self.schedule(50, 200, SimEvent::Elect(0));
        self.schedule(300, 600, SimEvent::Tick);
        self.schedule(500, 1500, SimEvent::Fault);
        self.run_until(self.options.length_ms)?;
        self.stop_faults();
        self.run_until(self.options.length_ms + SETTLE_MS)?;
        self.check_settled()?;
        let replicas: Vec<_> = self.nodes.values().map(|node| &node.replica).collect();
        checks::all(&self.history, &replicas)?;
        self.workload.check(&self.history).map_err(|what| ("the workload's own checks", what))
    }

    fn run_until(&mut self, end_ms: u64) -> Result<(), Violation> {
        while let Some(event) = self.scheduler.next(end_ms) {
            self.dispatch(event)?;
        }
        Ok(())
    }

    fn dispatch(&mut self, event: SimEvent) -> Result<(), Violation> {
        match event {
            SimEvent::Turn(id, incarnation) => self.turn(id, incarnation),
            SimEvent::Arrive(proposal) => self.arrive(*proposal),
            SimEvent::Retry(id, incarnation, seq) => self.retry(id, incarnation, seq),
            SimEvent::Commit(term) => self.commit(term),
            SimEvent::Advance(id, incarnation) => return self.advance(id, incarnation),
            SimEvent::Answer(id, incarnation, seq, outcome) => {
                return self.answer(id, incarnation, seq, outcome);
            }
            SimEvent::Tick => self.tick(),
            SimEvent::Elect(term) => self.elect(term),
            SimEvent::Restart(id) => return self.restart(id),
            SimEvent::Fault => self.fault(),
        }
        Ok(())
    }

    /// Schedules an event between `low` and `high` milliseconds from now.
    fn schedule(&mut self, low: u64, high: u64, event: SimEvent) {
        let delay_ms = self.random.between(low, high);
        self.scheduler.schedule(delay_ms, event);
    }

    fn node(&mut self, id: NodeId) -> &mut Node {
        self.nodes.get_mut(&id).expect("unknown node id")
    }

    fn faults_have_stopped(&self) -> bool {
        self.scheduler.now_ms() >= self.options.length_ms
    }

    // ---- nodes ----

    fn turn(&mut self, id: NodeId, incarnation: Incarnation) {
        if !self.node(id).is_alive(incarnation) {
            return;
        }
        if !self.node(id).has_lease {
            self.take_lease(id);
            return self.schedule(5, 60, SimEvent::Turn(id, incarnation));
        }
        let faults_have_stopped = self.faults_have_stopped();
        if faults_have_stopped && !self.workload.needs_settling() {
            return;
        }
        if let Some(node) = self.nodes.get(&id)
            && node.client.waiting() < 8
        {
            // A node's estimate of cluster time is slightly off.
            let now = node.replica.state.time.plus_ms(self.random.between(0, 60));
            let view = View {
                node: id,
                incarnation,
                steady_ms: self.scheduler.now_ms(),
                now,
                state: &node.replica.state,
            };
            let commands = match faults_have_stopped {
                false => self.workload.turn(view, &mut self.random),
                true => self.workload.settle(view, &mut self.random),
            };
            for command in commands {
                self.propose(id, command);
            }
        }
        self.schedule(5, 60, SimEvent::Turn(id, incarnation));
    }

    /// Requests the node's lease once its replica has applied its `NodeStarted`. In this simulation a lease never
    /// expires: only the node's next process ends it.
    fn take_lease(&mut self, id: NodeId) {
        let node = self.node(id);
        let record = node.replica.state.nodes.records().get(&id);
        let Some(record) = record.filter(|record| record.incarnation == node.incarnation) else { return };
        if node.client.waiting() == 0 {
            let (node_epoch, mark) = (record.epoch, DiskProgress::default());
            self.propose(id, Command::Renew { node_epoch, attempt: 1, lease_ms: LEASE_MS_MAX, mark });
        }
    }

    fn propose(&mut self, id: NodeId, command: Command) {
        let name = checks::name_of(&command);
        let node = self.node(id);
        let incarnation = node.incarnation;
        let seq = node.client.propose(id, incarnation, command);
        self.trace
            .line(self.scheduler.now_ms(), format_args!("n{} proposes {incarnation}/{seq} {name}", id.0));
        self.send(id, incarnation, seq);
    }

    /// Sends a proposal, and schedules retries until it is answered.
    fn send(&mut self, id: NodeId, incarnation: Incarnation, seq: u64) {
        let Some(proposal) = self.node(id).client.to_send(seq) else { return };
        let proposal = Box::new(proposal);
        let copies = if self.faults_have_stopped() { 1 } else { self.random.between(0, 19) };
        match copies {
            0 => {}
            1 if !self.faults_have_stopped() => {
                self.schedule(1, 30, SimEvent::Arrive(proposal.clone()));
                self.schedule(1, 2_000, SimEvent::Arrive(proposal));
            }
            2 => self.schedule(100, 1_500, SimEvent::Arrive(proposal)),
            _ => self.schedule(1, 30, SimEvent::Arrive(proposal)),
        }
        self.schedule(150, 400, SimEvent::Retry(id, incarnation, seq));
    }

    fn retry(&mut self, id: NodeId, incarnation: Incarnation, seq: u64) {
        if self.node(id).is_alive(incarnation) {
            self.send(id, incarnation, seq);
        }
    }

    fn answer(
        &mut self,
        id: NodeId,
        incarnation: Incarnation,
        seq: u64,
        outcome: Outcome,
    ) -> Result<(), Violation> {
        let node = self.node(id);
        if !node.is_alive(incarnation) {
            return Ok(());
        }
        let Some(proposal) = node.client.complete(seq) else { return Ok(()) };
        if outcome == Err(Refusal::OutcomeForgotten) {
            return Err(("in-flight outcomes are kept", format!("n{} {incarnation}/{seq}", id.0)));
        }
        // A refused renewal is a duplicate, so its first copy was accepted.
        node.has_lease |= matches!(proposal.command, Command::Renew { .. });
        let summary = match &outcome {
            Ok(reply) => format!("{reply:?}"),
            Err(refusal) => format!("refused, {refusal}"),
        };
        self.trace.line(
            self.scheduler.now_ms(),
            format_args!("n{} is answered {incarnation}/{seq}: {summary}", id.0),
        );
        self.workload.answered(id, &proposal.command, &outcome);
        self.history.acknowledged.insert(request(&proposal), outcome);
        Ok(())
    }

    // ---- replicas ----

    fn advance(&mut self, id: NodeId, incarnation: Incarnation) -> Result<(), Violation> {
        if !self.node(id).is_alive(incarnation) {
            return Ok(());
        }
        for _ in 0..self.random.between(1, 12) {
            let position = self.node(id).replica.state.position + 1;
            let Some(entry) = self.history.entry(position).cloned() else { return Ok(()) };
            let applied = self.node(id).replica.apply(&entry)?;
            if self.leadership.leader() == Some(id) {
                self.answer_all(&entry.proposals, &applied.outcomes);
            }
            self.notify_workload(id, &applied);
            let replica = &self.nodes.get(&id).expect("unknown node id").replica;
            checks::same_everywhere(&mut self.history, replica, applied)?;
            if self.random.chance(25) {
                self.node(id).replica.save();
            }
        }
        self.schedule(1, 10, SimEvent::Advance(id, incarnation));
        Ok(())
    }

    fn notify_workload(&mut self, id: NodeId, applied: &tandem_state::Applied) {
        let Some(node) = self.nodes.get(&id).filter(|node| node.has_lease) else { return };
        let state = &node.replica.state;
        let (incarnation, steady_ms) = (node.incarnation, self.scheduler.now_ms());
        let view = View { node: id, incarnation, steady_ms, now: state.time, state };
        for command in self.workload.applied(view, applied, &mut self.random) {
            self.propose(id, command);
        }
    }

    // ---- final checks ----

    /// Checks that no proposal is in flight and that each replica's state is valid.
    fn check_settled(&self) -> Result<(), Violation> {
        for node in self.nodes.values() {
            let waiting = node.client.waiting();
            if waiting > 0 || !node.has_lease {
                let what = format!("n{} still has {waiting} proposals in flight", node.id.0);
                return Err(("all proposals are answered after the faults stop", what));
            }
            node.replica.check()?;
        }
        Ok(())
    }
}

/// The record that a node proposes when it starts.
pub(crate) fn record(id: NodeId, incarnation: Incarnation) -> NodeRecord {
    NodeRecord {
        id,
        name: format!("n{}", id.0),
        site: "simulated".to_owned(),
        role: Role::Full,
        incarnation,
        epoch: tandem_state::NodeEpoch(1),
        cluster_address: format!("127.0.0.{}:7400", id.0),
        sip_advertise: format!("127.0.0.{}", id.0),
        api_url: format!("http://127.0.0.{}:8080", id.0),
        version: "0.1.0".to_owned(),
        apply_version: 1,
        draining: false,
        drain_reason: String::new(),
        phone_access: None,
    }
}
