//! Drives the lease machines of [`tandem_state::nodes::lease`], which renew this node's lease and watch the peers'
//! leases. This module adds the clock, the priority lane and the [`Lease`] handle.
//!
//! Apply updates the machines before it publishes a view, so an epoch change ends the lease before any reader can see
//! the new epoch. Everything that acts for the node checks a [`Lease`] first.

pub(crate) mod fast;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use arc_swap::ArcSwap;
use tandem_encoding::encode;
use tandem_state::nodes::lease::{
    AppliedLease, LeaseHolder, LeaseTiming, LeaseValidity, LeaseWatcher, Observer, Suspicion,
};
use tandem_state::tables::OrdMap;
use tandem_state::{
    Command, DiskProgress, Incarnation, LeaseRecord, NodeEpoch, NodeId, NodeRecord, Origin, Principal,
    Proposal, State,
};
use tokio::sync::{Notify, mpsc, oneshot};

use crate::leadership::clock::boot_us;
use crate::leadership::leader::{NotLeader, Submission};
use crate::node::Node;
use crate::proposals::pending::SMALL_PROPOSAL_BYTES;
use crate::rpc::Method;
use crate::version::{self, read_message};

/// A cheap, lock-free handle to this node's lease. Check it at the moment of acting.
#[derive(Clone)]
pub struct Lease(
    /// `None` for the node's private copy of the state, whose lease never ends.
    Option<Arc<Leases>>,
);

impl Lease {
    pub(crate) fn of_lone_state() -> Lease {
        Lease(None)
    }

    /// Whether this node may act now. The lease counts as expired slightly early, and at once when the epoch changes.
    pub fn holds(&self) -> bool {
        self.0.as_ref().is_none_or(|leases| leases.belief.load().is_valid(boot_ms()))
    }

    /// The epoch of the lease that this node assumes it holds, if any.
    pub fn epoch(&self) -> Option<NodeEpoch> {
        match self.0.as_ref().map(|leases| **leases.belief.load()) {
            Some(LeaseValidity::None) => None,
            Some(LeaseValidity::Until { epoch, .. }) => Some(epoch),
            None => Some(tandem_state::survival::LONE_EPOCH),
        }
    }

    /// The lease's remaining time.
    pub fn remaining(&self) -> Duration {
        let remaining =
            |leases: &Arc<Leases>| Duration::from_millis(leases.belief.load().remaining_ms(boot_ms()));
        self.0.as_ref().map_or(Duration::MAX, remaining)
    }
}

/// The lease machines and their published result.
pub(crate) struct Leases {
    node: NodeId,
    incarnation: Incarnation,
    machines: Mutex<Machines>,
    belief: ArcSwap<LeaseValidity>,
    /// Notified when a deadline may have moved earlier.
    wake: Notify,
}

struct Machines {
    holder: LeaseHolder,
    watcher: LeaseWatcher,
    observer: Observer,
    /// The tables that the machines last processed.
    seen: Option<SeenTables>,
    leader: Option<NodeId>,
    counted: (u64, u64),
    /// The node neither renews its lease nor acts under it.
    is_suspended: bool,
}

impl Machines {
    fn validity(&self) -> LeaseValidity {
        if self.is_suspended { LeaseValidity::None } else { self.holder.validity() }
    }
}

/// The state machine version, the node records and the leases.
type SeenTables = (u16, OrdMap<NodeId, NodeRecord>, OrdMap<NodeId, LeaseRecord>);

/// The commands to propose now, and the time until the next poll.
pub(crate) struct Due {
    commands: Vec<Command>,
    suspects: Vec<Suspicion>,
    wait: Duration,
}

/// The maximum poll interval. Polling also detects leader changes.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The capacity of the lease lane. Each node has only a few commands in flight.
pub(crate) const LANE_MAX: usize = 256;

fn boot_ms() -> u64 {
    boot_us() / 1000
}

impl Leases {
    pub(crate) fn new(node: NodeId, incarnation: Incarnation, terms: LeaseTiming) -> Leases {
        let machines = Machines {
            holder: LeaseHolder::new(terms.lease_ms, terms.renew_ms),
            watcher: LeaseWatcher::new(node, terms.margin_ms),
            observer: Observer::new(node, boot_ms()),
            seen: None,
            leader: None,
            counted: (0, 0),
            is_suspended: false,
        };
        Leases {
            node,
            incarnation,
            machines: Mutex::new(machines),
            belief: ArcSwap::default(),
            wake: Notify::new(),
        }
    }

    /// Called after an entry is applied and before its view is published. The peers' leases count from the entry's
    /// receipt, because the last renewal of a lost leader commits only after the election.
    pub(crate) fn applied(&self, state: &State, received_ms: u64) {
        let mut machines = self.machines();
        let same = machines.seen.as_ref().is_some_and(|(version, nodes, leases)| {
            *version == state.apply_version
                && nodes.ptr_eq(state.nodes.records())
                && leases.ptr_eq(state.nodes.leases())
        });
        if same {
            return;
        }
        machines.seen =
            Some((state.apply_version, state.nodes.records().clone(), state.nodes.leases().clone()));
        let now_ms = boot_ms();
        machines.holder.applied(now_ms, AppliedLease::of(state, self.node, self.incarnation));
        machines.watcher.applied(received_ms, state);
        self.publish(&mut machines);
        drop(machines);
        self.wake.notify_one();
    }

    /// The commands that are due. The clock is read before anything is sent, because a renewal counts from that
    /// instant.
    pub(crate) fn due(&self, leader: Option<NodeId>, view: &State) -> Due {
        let mut machines = self.machines();
        let now_ms = boot_ms();
        if leader.is_some() && leader != machines.leader {
            machines.leader = leader;
            machines.holder.leader_changed(now_ms);
        }
        let holds = machines.validity().is_valid(now_ms);
        machines.watcher.own_lease(now_ms, holds);
        let mut suspects = machines.observer.suspects(now_ms, view);
        suspects.retain(|_| holds);
        if machines.is_suspended {
            return Due { commands: Vec::new(), suspects, wait: POLL_INTERVAL };
        }
        let mut commands: Vec<Command> = machines.holder.handle_timeout(now_ms).into_iter().collect();
        commands.extend(machines.watcher.handle_timeout(now_ms).into_iter().map(Command::from));
        let Machines { holder, watcher, observer, .. } = &*machines;
        let next = [holder.poll_timeout(), watcher.poll_timeout(), observer.poll_timeout()]
            .into_iter()
            .flatten()
            .min();
        let wait = next.map_or(POLL_INTERVAL, |at_ms| Duration::from_millis(at_ms.saturating_sub(now_ms)));
        self.publish(&mut machines);
        Due { commands, suspects, wait: wait.min(POLL_INTERVAL) }
    }

    /// Gives up the lease locally, and returns the command that ends it for the peers.
    pub(crate) fn leave(&self) -> Option<Command> {
        let mut machines = self.machines();
        let goodbye = machines.holder.leave(self.node, self.incarnation);
        self.publish(&mut machines);
        goodbye
    }

    /// Gives up the lease locally for a while, or asks for one again.
    pub(crate) fn suspend(&self, is_suspended: bool) {
        let mut machines = self.machines();
        if std::mem::replace(&mut machines.is_suspended, is_suspended) != is_suspended {
            self.publish(&mut machines);
        }
    }

    fn committed(&self, attempt: u64) {
        self.machines().holder.committed(attempt);
    }

    fn failed(&self, attempt: u64) {
        self.machines().holder.failed(boot_ms(), attempt);
        self.wake.notify_one();
    }

    /// The remaining time of a node's lease, as estimated by this node.
    pub(crate) fn remaining_ms(&self, node: NodeId) -> Option<u64> {
        if node == self.node {
            return Some(self.belief.load().remaining_ms(boot_ms()));
        }
        self.machines().watcher.remaining_ms(boot_ms(), node)
    }

    fn publish(&self, machines: &mut Machines) {
        let belief = machines.validity();
        if **self.belief.load() != belief {
            self.belief.store(Arc::new(belief));
        }
        let (renewed, missed) = machines.holder.counts();
        metrics::counter!("tandem_lease_renewals_total").increment(renewed - machines.counted.0);
        metrics::counter!("tandem_lease_renewals_missed_total").increment(missed - machines.counted.1);
        machines.counted = (renewed, missed);
    }

    /// Ignores poisoning: a panic between two steps leaves the machines consistent.
    fn machines(&self) -> MutexGuard<'_, Machines> {
        self.machines.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Node {
    /// On the leader, submits a lease command to the batcher, ahead of all other proposals.
    pub(crate) async fn submit_lease(&self, proposal: Proposal) -> Result<(), NotLeader> {
        let (result_sender, result) = oneshot::channel();
        let no_leader = NotLeader { leader: None };
        let submission =
            Submission { proposals: vec![proposal], bytes: SMALL_PROPOSAL_BYTES, reply_to: result_sender };
        self.lease_lane.try_send(submission).map_err(|_| {
            metrics::counter!("tandem_proposals_refused_total").increment(1);
            no_leader
        })?;
        result.await.unwrap_or(Err(no_leader))
    }

    /// Sends a lease command to the leader once. A late command is replaced by a new one, not retried.
    pub(crate) async fn send_lease(&self, command: Command) -> Result<(), NotLeader> {
        let no_leader = NotLeader { leader: None };
        let leader = self.leader_hint().ok_or(no_leader)?;
        // Lease commands bypass the deduplication window, so `seq` is unused.
        let (node, incarnation) = (self.id(), self.shared.incarnation);
        let origin = Origin { node, incarnation, seq: 0, low_water: 0 };
        let mut command = self.with_mark(command);
        version::downgrade(&mut command, self.shared.view.load().apply_version).map_err(|_| no_leader)?;
        let proposal =
            Proposal { origin, principal: Principal::Node(node), idempotency: None, command, client: None };
        if leader == node {
            return tokio::time::timeout(self.timing.disk_wait(), self.submit_lease(proposal))
                .await
                .unwrap_or(Err(no_leader));
        }
        let answer =
            self.peers.call(leader, Method::Lease, encode(&proposal).into(), self.timing.disk_wait()).await;
        let answer = answer.map_err(|_| no_leader)?;
        read_message::<Result<(), NotLeader>>(&answer).unwrap_or(Err(no_leader))
    }

    /// Adds the durable log position to a renewal. Only applied entries count, because they are never truncated.
    fn with_mark(&self, command: Command) -> Command {
        let Command::Renew { node_epoch, attempt, lease_ms, .. } = command else { return command };
        let (term, durable) = self.log.durable();
        let mark = DiskProgress {
            incarnation: self.start.incarnation,
            process: self.start.process,
            term,
            position: durable.min(*self.shared.applied.borrow()),
        };
        Command::Renew { node_epoch, attempt, lease_ms, mark }
    }

    /// Releases the lease at shutdown, so that peers need not wait for it to expire.
    pub(crate) async fn release_lease(&self) {
        let Some(goodbye) = self.shared.leases.leave().filter(|_| !self.has_left_raft()) else { return };
        let release = async {
            while self.send_lease(goodbye.clone()).await.is_err() {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        if tokio::time::timeout(RELEASE_TIMEOUT, release).await.is_err() {
            tracing::info!("no quorum committed the lease release; the lease will expire");
        }
    }

    /// This node's own lease.
    pub(crate) fn lease(&self) -> Lease {
        Lease(Some(Arc::clone(&self.shared.leases)))
    }

    /// Updates the lease gauges.
    #[expect(clippy::cast_precision_loss, reason = "gauges are floats; epochs stay far below 2^52")]
    pub(crate) fn gauge_lease(&self) {
        let remaining = self.lease().remaining();
        metrics::gauge!("tandem_lease_remaining_seconds").set(remaining.as_secs_f64());
        metrics::gauge!("tandem_node_epoch").set(self.epoch().0 as f64);
    }

    /// The epoch under which this node acts, or would if it held a lease.
    pub(crate) fn epoch(&self) -> NodeEpoch {
        let held = self.lease().epoch();
        let known = || self.shared.view.load().nodes.records().get(&self.id()).map(|record| record.epoch);
        held.or_else(known).unwrap_or(self.record.epoch)
    }
}

/// How long shutdown waits for the lease release to commit.
const RELEASE_TIMEOUT: Duration = Duration::from_millis(700);

/// Renews this node's lease and expires the peers' leases, until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    loop {
        let due = node.shared.leases.due(node.leader_hint(), &node.shared.view.load());
        for suspicion in due.suspects {
            tokio::spawn(fast::examine(Arc::clone(&node), suspicion));
        }
        for command in due.commands {
            tokio::spawn(send_command(Arc::clone(&node), command));
        }
        tokio::select! {
            () = node.polls.pause(due.wait) => {}
            () = node.shared.leases.wake.notified() => {}
        }
    }
}

async fn send_command(node: Arc<Node>, command: Command) {
    if let Command::ExpireLease { node: expired, epoch, .. } = &command {
        tracing::warn!(node = %expired, %epoch, "a node did not renew its lease; declaring it down");
    }
    let sent = node.send_lease(command.clone()).await;
    match (sent, command) {
        (Ok(()), Command::Renew { attempt, .. }) => node.shared.leases.committed(attempt),
        (Err(_), Command::Renew { attempt, .. }) => node.shared.leases.failed(attempt),
        _ => {}
    }
}

/// The batcher's input queues.
pub(crate) struct Lanes {
    pub(crate) leases: mpsc::Receiver<Submission>,
    pub(crate) submissions: crate::proposals::group_limit::ByLane<mpsc::Receiver<Submission>>,
}
