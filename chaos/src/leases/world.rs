//! The event loop. Events are scheduled in real time, and each node sees them on its own clock. A [`Work`] adds what
//! nodes do besides renewing their leases.

mod checks;
mod faults;
mod observers;
mod work;

use std::collections::BTreeMap;

use tandem_encoding::ApplyVersion;
use tandem_state::nodes::lease::AppliedLease;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{
    Applied, Batch, ClusterTime, Command, EventKind, Incarnation, LeaseEnd, NodeEpoch, NodeId, NodeRecord,
    Origin, Principal, Proposal, Role, State,
};

use super::node::Node;
use super::{Faults, Mutant, Options, Report};
use crate::model_leader::Leadership;
use crate::scheduler::Scheduler;
use crate::world::Random;
pub(crate) use work::{Idle, Work};

/// A scheduled simulation event.
pub(crate) enum SimEvent<H> {
    /// A node's timer fires. Only the latest timer generation counts.
    Timer(NodeId, Incarnation, u64),
    /// A proposal reaches a node, which may no longer be the leader.
    Arrive(NodeId, Box<Proposal>),
    /// A node learns that its renewal was committed.
    Committed(NodeId, Incarnation, u64),
    /// A node learns that its renewal reached no leader.
    Failed(NodeId, Incarnation, u64),
    /// The leader of this term commits its pending proposals.
    Commit(u64),
    /// A replica applies its next entry.
    Advance(NodeId),
    /// An election for this term is held.
    Elect(u64),
    /// A node's process restarts.
    Restart(NodeId),
    /// A node proposes `NodeStarted`, and repeats that until it is applied.
    Announce(NodeId, Incarnation),
    /// A random fault is injected.
    Fault,
    /// A message of fast detection from one process reaches another.
    Fast((NodeId, Incarnation), (NodeId, Incarnation), observers::Message),
    /// An event of the [`Work`].
    Work(H),
}

/// The first sequence number of a node's own commands, far above those of its [`Work`].
const OWN_SEQ: u64 = 1_000_000;

pub(crate) struct World<W: Work> {
    pub(crate) options: Options,
    pub(crate) random: Random,
    pub(crate) scheduler: Scheduler<SimEvent<W::Event>>,
    pub(crate) nodes: BTreeMap<NodeId, Node>,
    pub(crate) work: W,
    leadership: Leadership,
    links: observers::Links,
    pub(crate) log: Vec<Batch>,
    /// The result of each entry on the first replica that applied it.
    pub(crate) results: Vec<Applied>,
    seq: u64,
    pub(crate) report: Report,
}

impl<W: Work> World<W> {
    pub(crate) fn new(seed: u64, options: Options, work: W) -> World<W> {
        let mut random = Random::new(seed);
        let count = if random.chance(750) { 3 } else { 5 };
        let log = vec![genesis(count, work.genesis())];
        let mut state = State::default();
        let results =
            log.iter().zip(1..).map(|(entry, position)| state.apply_unchecked(position, entry)).collect();
        let mut node = |number| {
            // Any two clocks differ by less than the allowed drift.
            let (boot_ms, speed_ppm) = (random.between(0, 1_000_000), random.between(995_100, 1_004_900));
            (NodeId(number), Node::new(number, state.clone(), boot_ms, speed_ppm, options.mutant))
        };
        let nodes = (1..=count).map(&mut node).collect();
        World {
            options,
            random,
            scheduler: Scheduler::new(),
            nodes,
            work,
            leadership: Leadership::default(),
            links: observers::Links::default(),
            log,
            results,
            seq: OWN_SEQ,
            report: Report::default(),
        }
    }

    pub(crate) fn run(mut self) -> Result<(Report, W), String> {
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        for id in ids {
            self.schedule(0, 50, SimEvent::Restart(id));
            self.node(id).up = false;
        }
        self.schedule(50, 100, SimEvent::Elect(0));
        self.schedule(3_000, 4_000, SimEvent::Fault);
        W::begin(&mut self);
        while let Some(event) = self.scheduler.next(self.options.length_ms + W::SETTLE_MS) {
            self.dispatch(event)?;
            self.count_lapses();
        }
        self.check_settled()?;
        W::check_settled(&self)?;
        self.report.entries = self.log.len();
        Ok((self.report, self.work))
    }

    pub(crate) fn faults_have_stopped(&self) -> bool {
        self.scheduler.now_ms() >= self.options.length_ms
    }

    pub(crate) fn schedule(&mut self, low: u64, high: u64, event: SimEvent<W::Event>) {
        let delay_ms = self.random.between(low, high);
        self.scheduler.schedule(delay_ms, event);
    }

    pub(crate) fn node(&mut self, id: NodeId) -> &mut Node {
        self.nodes.get_mut(&id).expect("unknown node id")
    }

    fn dispatch(&mut self, event: SimEvent<W::Event>) -> Result<(), String> {
        match event {
            SimEvent::Timer(id, incarnation, generation) => self.on_timer(id, incarnation, generation),
            SimEvent::Arrive(id, proposal) => self.arrive(id, *proposal),
            SimEvent::Committed(id, incarnation, attempt) => self.on_committed(id, incarnation, attempt),
            SimEvent::Failed(id, incarnation, attempt) => self.on_failed(id, incarnation, attempt),
            SimEvent::Commit(term) => self.commit(term),
            SimEvent::Advance(id) => return self.advance(id),
            SimEvent::Elect(term) => self.elect(term),
            SimEvent::Restart(id) => self.restart(id),
            SimEvent::Work(work) => return W::dispatch(self, work),
            SimEvent::Announce(id, incarnation) => self.announce(id, incarnation),
            SimEvent::Fault => self.fault(),
            SimEvent::Fast(from, to, message) => self.receive(from, to, message),
        }
        Ok(())
    }

    // ---- nodes ----

    /// Fires a node's timer soon, because new input may have moved its deadline forward.
    fn wake(&mut self, id: NodeId, within_ms: u64) {
        let node = self.node(id);
        node.timer_generation += 1;
        let look = SimEvent::Timer(id, node.incarnation, node.timer_generation);
        self.schedule(0, within_ms, look);
    }

    fn on_timer(&mut self, id: NodeId, incarnation: Incarnation, generation: u64) {
        let now_ms = self.scheduler.now_ms();
        let node = self.node(id);
        if !node.is_alive(incarnation) || node.timer_generation != generation {
            return;
        }
        if node.paused_until_ms > now_ms {
            let (left, look) = (node.paused_until_ms - now_ms, SimEvent::Timer(id, incarnation, generation));
            return self.schedule(left, left, look);
        }
        let suspects = node.suspects(now_ms);
        let (commands, wait_ms) = node.poll_due(now_ms);
        let span = wait_ms.map_or(100, |wait_ms| node.real_span(wait_ms).min(100));
        for command in commands {
            self.send_own(id, command);
        }
        suspects.into_iter().for_each(|suspicion| self.ask_other_observer(id, suspicion));
        self.schedule(span, span + 5, SimEvent::Timer(id, incarnation, generation));
    }

    /// Sends a command to the leader once, without retries.
    fn send_own(&mut self, id: NodeId, command: Command) {
        let proposal = self.proposal(id, command);
        self.send_proposal(proposal);
    }

    /// Sends a proposal to the leader. It may be delayed, duplicated or lost.
    pub(crate) fn send_proposal(&mut self, proposal: Proposal) {
        let (id, now_ms) = (proposal.origin.node, self.scheduler.now_ms());
        if self.node(id).partitioned_until_ms > now_ms {
            return;
        }
        let Some(leader) = self.leadership.leader() else {
            if let Command::Renew { attempt, .. } = proposal.command {
                let on_failed = SimEvent::Failed(id, proposal.origin.incarnation, attempt);
                self.schedule(1, 5, on_failed);
            }
            return;
        };
        let is_reliable = self.faults_have_stopped() || self.options.faults != Faults::All;
        let proposal = Box::new(proposal);
        match self.random.between(0, 19) {
            0 if !is_reliable => {}
            1 if !is_reliable => {
                self.schedule(1, 40, SimEvent::Arrive(leader, proposal.clone()));
                self.schedule(1, 4_000, SimEvent::Arrive(leader, proposal));
            }
            2..=4 if !is_reliable => self.schedule(300, 4_000, SimEvent::Arrive(leader, proposal)),
            _ => self.schedule(1, 40, SimEvent::Arrive(leader, proposal)),
        }
    }

    fn proposal(&mut self, id: NodeId, command: Command) -> Proposal {
        self.seq += 1;
        let seq = if command.is_lease_command() { 0 } else { self.seq };
        let origin = Origin { node: id, incarnation: self.node(id).incarnation, seq, low_water: 0 };
        Proposal { origin, principal: Principal::Node(id), idempotency: None, command, client: None }
    }

    fn on_committed(&mut self, id: NodeId, incarnation: Incarnation, attempt: u64) {
        let now_ms = self.scheduler.now_ms();
        let node = self.node(id);
        if node.is_alive(incarnation) && node.partitioned_until_ms <= now_ms {
            node.on_committed(attempt);
        }
    }

    fn on_failed(&mut self, id: NodeId, incarnation: Incarnation, attempt: u64) {
        let now_ms = self.scheduler.now_ms();
        if self.node(id).is_alive(incarnation) {
            self.node(id).on_failed(now_ms, attempt);
            self.wake(id, 1);
        }
    }

    fn announce(&mut self, id: NodeId, incarnation: Incarnation) {
        let node = self.node(id);
        let known = node.state.nodes.records().get(&id).map(|record| record.incarnation);
        if !node.is_alive(incarnation) || known >= Some(incarnation) {
            return;
        }
        self.send_own(id, Command::NodeStarted { node: record(id, incarnation) });
        self.schedule(100, 300, SimEvent::Announce(id, incarnation));
    }

    fn restart(&mut self, id: NodeId) {
        let now_ms = self.scheduler.now_ms();
        if self.node(id).up {
            return;
        }
        if self.random.chance(500) {
            let snapshot = self.node(id).state.encode_snapshot();
            self.node(id).state = State::decode_snapshot(&snapshot, ApplyVersion(NEWEST_APPLY_VERSION))
                .expect("a snapshot must decode");
        }
        self.node(id).restart(now_ms);
        let incarnation = self.node(id).incarnation;
        W::started(self, id);
        if self.options.has_fast_detection {
            self.start_beats(id);
        }
        self.schedule(1, 50, SimEvent::Announce(id, incarnation));
        self.schedule(1, 20, SimEvent::Advance(id));
        self.wake(id, 5);
    }

    // ---- the log ----

    fn arrive(&mut self, at: NodeId, proposal: Proposal) {
        let now_ms = self.scheduler.now_ms();
        let node = self.node(at);
        if node.up && node.paused_until_ms > now_ms {
            let left = node.paused_until_ms - now_ms;
            return self.schedule(left, left + 5, SimEvent::Arrive(at, Box::new(proposal)));
        }
        if self.leadership.leader() != Some(at) {
            let (origin, command) = (proposal.origin, proposal.command);
            if let Command::Renew { attempt, .. } = command {
                self.schedule(1, 40, SimEvent::Failed(origin.node, origin.incarnation, attempt));
            }
            return;
        }
        self.acknowledge_before_sync(at, &proposal);
        if let Some(term) = self.leadership.enqueue(proposal) {
            let slow = self.random.chance(100);
            let most = if slow { 240 } else { 25 };
            self.schedule(1, most, SimEvent::Commit(term));
        }
    }

    /// For [`Mutant::AcknowledgedBeforeSync`]: the leader treats its own renewal as applied on arrival.
    fn acknowledge_before_sync(&mut self, leader: NodeId, proposal: &Proposal) {
        let now_ms = self.scheduler.now_ms();
        let Command::Renew { node_epoch, attempt, .. } = proposal.command else { return };
        if self.options.mutant != Mutant::AcknowledgedBeforeSync || proposal.origin.node != leader {
            return;
        }
        let node = self.node(leader);
        let known = node.state.nodes.records().get(&leader).map(|record| (record.incarnation, record.epoch));
        if known == Some((node.incarnation, node_epoch)) {
            node.on_lease_status(
                now_ms,
                AppliedLease::Leased { epoch: node_epoch, is_active: true, attempt },
            );
        }
    }

    fn commit(&mut self, term: u64) {
        let Some(leader) = self.leadership.leader_of(term) else { return };
        let now_ms = self.scheduler.now_ms();
        let up = self.nodes.values().filter(|node| node.is_reachable(now_ms)).count();
        if up * 2 <= self.nodes.len() || !self.node(leader).is_reachable(now_ms) {
            return self.schedule(50, 50, SimEvent::Commit(term));
        }
        let proposals = self.leadership.take();
        for proposal in &proposals {
            if let Command::Renew { attempt, .. } = proposal.command {
                let (node, incarnation) = (proposal.origin.node, proposal.origin.incarnation);
                self.schedule(1, 40, SimEvent::Committed(node, incarnation, attempt));
            }
        }
        self.log.push(Batch { stamp: ClusterTime(1_000_000 + now_ms), proposals });
        let ids: Vec<NodeId> = self.nodes.keys().copied().collect();
        for id in ids {
            let most = if self.node(id).slow_until_ms > now_ms { 1_500 } else { 20 };
            self.schedule(1, most, SimEvent::Advance(id));
        }
    }

    fn advance(&mut self, id: NodeId) -> Result<(), String> {
        let now_ms = self.scheduler.now_ms();
        let node = self.node(id);
        if !node.up {
            return Ok(());
        }
        if node.paused_until_ms > now_ms {
            let left = node.paused_until_ms - now_ms;
            self.schedule(left, left + 5, SimEvent::Advance(id));
            return Ok(());
        }
        let blocked_until_ms = node.partitioned_until_ms.max(node.disk_full_until_ms);
        if blocked_until_ms > now_ms {
            let left = blocked_until_ms - now_ms;
            self.schedule(left, left + 100, SimEvent::Advance(id));
            return Ok(());
        }
        let at = usize::try_from(node.state.position).unwrap_or(usize::MAX);
        let Some(entry) = self.log.get(at).cloned() else { return Ok(()) };
        let node = self.nodes.get(&id).expect("unknown node id");
        let read = self.work.mutate_entry(&node.state, &entry);
        let applied = self.node(id).apply(now_ms, &read);
        match self.results.get(at) {
            Some(results) if *results != applied => {
                return Err(format!("n{id} applied entry {at} differently from the first replica"));
            }
            Some(_) => {}
            None => {
                self.tally(&applied, &entry);
                self.results.push(applied.clone());
            }
        }
        self.check_no_split_brain(id)?;
        W::applied(self, id, &entry, &applied)?;
        self.wake(id, 1);
        self.schedule(0, 5, SimEvent::Advance(id));
        Ok(())
    }

    fn tally(&mut self, applied: &Applied, entry: &Batch) {
        let renewed = entry.proposals.iter().zip(&applied.outcomes);
        let renewed = renewed.filter(|(p, o)| matches!(p.command, Command::Renew { .. }) && o.is_ok());
        self.report.renewals += renewed.count();
        for event in &applied.events {
            if let EventKind::NodeDown(_, why) = &event.kind {
                self.report.downs += 1;
                self.report.expired += usize::from(*why == LeaseEnd::Expired);
            }
        }
    }

    fn elect(&mut self, term: u64) {
        let now_ms = self.scheduler.now_ms();
        if !self.leadership.is_vacant(term) {
            return;
        }
        let is_reachable = |node: &&Node| node.is_reachable(now_ms);
        let up: Vec<NodeId> = self.nodes.values().filter(is_reachable).map(|node| node.id).collect();
        if self.leadership.elect(&up, self.nodes.len(), &mut self.random).is_none() {
            return self.schedule(50, 200, SimEvent::Elect(term));
        }
        self.report.elections += 1;
        for id in up {
            self.node(id).on_leader_changed(now_ms);
            self.wake(id, 20);
        }
    }

    /// Removes the leader. Its uncommitted proposals are lost.
    fn depose(&mut self) {
        if self.leadership.depose().is_none() {
            return;
        }
        let (low, high) = if self.options.faults == Faults::Elections { (20, 700) } else { (20, 1_500) };
        self.schedule(low, high, SimEvent::Elect(self.leadership.term()));
    }
}

/// The first entry: all nodes have started, and the newest state machine version is active.
fn genesis(count: u64, more: Vec<Command>) -> Batch {
    let proposal = |node: u64, seq, command| {
        let origin = Origin { node: NodeId(node), incarnation: Incarnation(1), seq, low_water: 0 };
        Proposal {
            origin,
            principal: Principal::Node(NodeId(node)),
            idempotency: None,
            command,
            client: None,
        }
    };
    let started = |node: u64| Command::NodeStarted { node: record(NodeId(node), Incarnation(1)) };
    let mut proposals: Vec<Proposal> = (1..=count).map(|node| proposal(node, 1, started(node))).collect();
    let raise = Command::RaiseApplyVersion { to: NEWEST_APPLY_VERSION };
    let then = std::iter::once(raise).chain(more).zip(2..);
    proposals.extend(then.map(|(command, seq)| proposal(1, seq, command)));
    Batch { stamp: ClusterTime(1_000_000), proposals }
}

fn record(id: NodeId, incarnation: Incarnation) -> NodeRecord {
    NodeRecord {
        id,
        name: format!("n{}", id.0),
        site: "simulated".to_owned(),
        role: Role::Full,
        incarnation,
        epoch: NodeEpoch(1),
        cluster_address: format!("192.0.2.{}:7400", id.0),
        sip_advertise: format!("192.0.2.{}", id.0),
        api_url: format!("http://192.0.2.{}:8080", id.0),
        version: "0.1.0".to_owned(),
        apply_version: NEWEST_APPLY_VERSION,
        draining: false,
        drain_reason: String::new(),
        phone_access: None,
    }
}
