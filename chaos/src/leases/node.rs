//! One simulated node: its clock, process, replica and lease machines.

use std::collections::BTreeMap;

use tandem_state::nodes::lease::{
    AppliedLease, Beat, LeaseHolder, LeaseTiming, LeaseValidity, LeaseWatcher, Observer, Suspicion,
};
use tandem_state::{Applied, Batch, Command, Incarnation, NodeId, State};

use super::Mutant;

/// The lease timing of a new cluster.
pub(crate) const TERMS: LeaseTiming =
    LeaseTiming { lease_ms: 1_800, renew_ms: 400, margin_ms: 200, election_ms: 700, commit_ms: 250 };

/// A simulated node.
pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) incarnation: Incarnation,
    pub(crate) up: bool,
    /// The process is paused until this time. Its clock keeps running.
    pub(crate) paused_until_ms: u64,
    pub(crate) slow_until_ms: u64,
    /// The node is partitioned from the Raft log until this time.
    pub(crate) partitioned_until_ms: u64,
    /// The disk is full until this time. The node applies nothing, but still sends and receives.
    pub(crate) disk_full_until_ms: u64,
    pub(crate) state: State,
    /// Incremented whenever the timer is set. A timer of an older generation is ignored.
    pub(crate) timer_generation: u64,
    pub(crate) held_lease: bool,
    /// The process ignores the messages of fast detection.
    pub(crate) is_old_release: bool,
    /// It is set to send beats.
    pub(crate) beats: bool,
    pub(crate) observer: Observer,
    holder: LeaseHolder,
    watcher: LeaseWatcher,
    /// The clock's value at the start of the simulation. `speed_ppm` is its rate in parts per million.
    boot_ms: u64,
    speed_ppm: u64,
    mutant: Mutant,
    /// For [`Mutant::RenewalDeduplicated`]: maps the attempt number that is sent to the latest attempt it stands for.
    same_as: BTreeMap<u64, u64>,
    /// For [`Mutant::CountedFromTheReply`]: the last applied attempt and its wrong deadline.
    from_reply: Option<(u64, u64)>,
}

impl Node {
    pub(crate) fn new(number: u64, state: State, boot_ms: u64, speed_ppm: u64, mutant: Mutant) -> Node {
        let id = NodeId(number);
        Node {
            id,
            incarnation: Incarnation(1),
            up: true,
            paused_until_ms: 0,
            slow_until_ms: 0,
            partitioned_until_ms: 0,
            disk_full_until_ms: 0,
            state,
            timer_generation: 0,
            held_lease: false,
            is_old_release: false,
            beats: false,
            observer: Observer::new(id, boot_ms),
            holder: LeaseHolder::new(TERMS.lease_ms, TERMS.renew_ms),
            watcher: LeaseWatcher::new(id, TERMS.margin_ms),
            boot_ms,
            speed_ppm,
            mutant,
            same_as: BTreeMap::new(),
            from_reply: None,
        }
    }

    /// This node's clock at an instant of real time.
    pub(crate) fn clock(&self, real_ms: u64) -> u64 {
        self.boot_ms + real_ms * self.speed_ppm / 1_000_000
    }

    /// Converts a duration on this node's clock to real time.
    pub(crate) fn real_span(&self, span_ms: u64) -> u64 {
        (span_ms * 1_000_000).div_ceil(self.speed_ppm)
    }

    pub(crate) fn is_alive(&self, incarnation: Incarnation) -> bool {
        self.up && self.incarnation == incarnation
    }

    /// Whether the other nodes can reach this node.
    pub(crate) fn is_reachable(&self, real_ms: u64) -> bool {
        self.up && self.paused_until_ms <= real_ms && self.partitioned_until_ms <= real_ms
    }

    /// Starts a new process, which keeps only the replica.
    pub(crate) fn restart(&mut self, real_ms: u64) {
        self.incarnation.0 += 1;
        (self.up, self.paused_until_ms, self.held_lease) = (true, 0, false);
        self.holder = LeaseHolder::new(TERMS.lease_ms, TERMS.renew_ms);
        self.watcher = LeaseWatcher::new(self.id, TERMS.margin_ms);
        self.observer = Observer::new(self.id, self.clock(real_ms));
        self.same_as.clear();
        self.from_reply = None;
        self.sync_lease_machines(real_ms);
    }

    /// Applies the next entry.
    pub(crate) fn apply(&mut self, real_ms: u64, batch: &Batch) -> Applied {
        let batch = self.mutant.mutate_entry(&self.state, batch);
        let applied = self.state.apply_unchecked(self.state.position + 1, &batch);
        self.sync_lease_machines(real_ms);
        applied
    }

    /// Passes the replica's current state to the lease machines.
    fn sync_lease_machines(&mut self, real_ms: u64) {
        let status = AppliedLease::of(&self.state, self.id, self.incarnation);
        self.on_lease_status(real_ms, status);
        let now_ms = self.clock(real_ms);
        self.watcher.applied(now_ms, &self.state);
    }

    /// Passes this node's lease status to the holder, as altered by the mutant.
    pub(crate) fn on_lease_status(&mut self, real_ms: u64, mut status: AppliedLease) {
        let now_ms = self.clock(real_ms);
        if let AppliedLease::Leased { attempt, epoch, is_active } = &mut status {
            if let Some(last) = self.same_as.get(attempt) {
                *attempt = *last;
            }
            if *is_active && self.from_reply.is_none_or(|(seen, _)| seen < *attempt) && *attempt > 0 {
                self.from_reply = Some((*attempt, now_ms + TERMS.lease_ms));
            }
            if self.belief_epoch().is_some_and(|before| before != epoch.0) {
                self.from_reply = None;
            }
        }
        self.holder.applied(now_ms, status);
    }

    fn belief_epoch(&self) -> Option<u64> {
        match self.holder.validity() {
            LeaseValidity::Until { epoch, .. } => Some(epoch.0),
            LeaseValidity::None => None,
        }
    }

    pub(crate) fn belief(&self) -> LeaseValidity {
        match (self.mutant, self.holder.validity(), self.from_reply) {
            (Mutant::CountedFromTheReply, LeaseValidity::Until { epoch, .. }, Some((_, until_ms))) => {
                LeaseValidity::Until { epoch, until_ms }
            }
            (_, belief, _) => belief,
        }
    }

    /// Returns the commands that are due, and the time until the next deadline on this node's clock.
    pub(crate) fn poll_due(&mut self, real_ms: u64) -> (Vec<Command>, Option<u64>) {
        let now_ms = self.clock(real_ms);
        self.watcher.own_lease(now_ms, self.belief().is_valid(now_ms));
        let renewal = self.holder.handle_timeout(now_ms).map(|command| self.mutate_renewal(command));
        let expiries = self.watcher.handle_timeout(now_ms).into_iter().map(Command::from);
        let commands = renewal.into_iter().chain(expiries).collect();
        let timeouts =
            [self.holder.poll_timeout(), self.watcher.poll_timeout(), self.observer.poll_timeout()];
        let next = timeouts.into_iter().flatten().min();
        (commands, next.map(|at_ms| at_ms.saturating_sub(now_ms)))
    }

    pub(crate) fn suspects(&mut self, real_ms: u64) -> Vec<Suspicion> {
        self.observer.suspects(self.clock(real_ms), &self.state)
    }

    pub(crate) fn beat(&mut self, real_ms: u64, wanted: Option<[NodeId; 2]>) -> Option<Beat> {
        self.holder.beat(self.clock(real_ms), self.incarnation, wanted)
    }

    pub(crate) fn on_promise(&mut self, real_ms: u64, observer: NodeId, sent_ms: u64) {
        let now_ms = self.clock(real_ms);
        let sent_ms = if self.mutant == Mutant::PromiseFromItsArrival { now_ms } else { sent_ms };
        self.holder.promised(now_ms, observer, sent_ms);
    }

    fn mutate_renewal(&mut self, mut command: Command) -> Command {
        let known = self.state.nodes.leases().get(&self.id).map_or(0, |lease| lease.attempt);
        if let (Mutant::RenewalDeduplicated, Command::Renew { attempt, .. }) = (self.mutant, &mut command) {
            self.same_as.retain(|sent, _| *sent > known);
            let first = self.same_as.keys().next().copied().unwrap_or(*attempt);
            self.same_as.insert(first, *attempt);
            *attempt = first;
        }
        command
    }

    pub(crate) fn on_committed(&mut self, attempt: u64) {
        self.holder.committed(attempt);
    }

    pub(crate) fn on_failed(&mut self, real_ms: u64, attempt: u64) {
        let now_ms = self.clock(real_ms);
        self.holder.failed(now_ms, attempt);
    }

    pub(crate) fn on_leader_changed(&mut self, real_ms: u64) {
        let now_ms = self.clock(real_ms);
        self.holder.leader_changed(now_ms);
    }

    pub(crate) fn leave(&mut self) -> Option<Command> {
        self.held_lease = false;
        self.holder.leave(self.id, self.incarnation)
    }
}
