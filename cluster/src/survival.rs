//! Runs [survival mode](tandem_state::survival) on this node: the clock, the views and the journal's file.
//!
//! [`Cluster::alone`] is a handle whose state is the node's private copy. Machines that run on it need not know that:
//! they propose, read views and follow a feed as they do with the log.

mod file;
mod reports;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use arc_swap::ArcSwap;
use tandem_encoding::Record;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::emergency::EmergencyCall;
use tandem_state::survival::{JournalEntry, Lone, Situation, Survivor};
use tandem_state::{ClusterTime, Command, Incarnation, NodeId, State};
use tandem_storage::segment::SegmentError;
use tokio::sync::broadcast;

use self::file::JournalFile;
pub(crate) use self::file::{exists as has_journal, is_damaged as has_damaged_journal, read as read_journal};
pub(crate) use self::reports::run as report;
use crate::cluster::{Cluster, Committed};
use crate::feed::FeedItem;
use crate::leadership::clock::{boot_us, wall_ms};
use crate::node::Node;

/// How many feed items the follower of the copy may lag.
const FEED_ITEMS: usize = 1_024;
/// A call waits this long for the journal's disk, and then goes on without it.
const DISK_WAIT: Duration = Duration::from_secs(2);

/// The results of a node's probes at its peers' public addresses.
#[derive(Debug, Clone, Default)]
pub struct PublicPeers {
    /// The peers that respond.
    pub audible: BTreeSet<NodeId>,
    /// One of them holds a lease.
    pub has_quorum: bool,
}

/// A node's part in survival mode.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct SurvivalStatus {
    /// The node takes new calls without a quorum.
    #[n(1)]
    pub is_active: bool,
    /// Its calls that are in no log.
    #[n(2)]
    pub calls: u64,
    /// The CDRs in its journal.
    #[n(3)]
    pub waiting_cdrs: u64,
}

pub(crate) struct Survival {
    machine: Mutex<Machine>,
    /// Held while the file is written, so that records reach it in their order.
    file: Mutex<JournalFile>,
    pub(crate) view: ArcSwap<State>,
    pub(crate) feed: broadcast::Sender<FeedItem>,
    has_copy: AtomicBool,
    on_until_ms: AtomicU64,
    /// The copy's time less the boot-time clock. It stays while there is a copy, whatever cluster time does.
    offset_ms: AtomicU64,
}

struct Machine {
    survivor: Survivor,
    unwritten: Vec<JournalEntry>,
}

fn boot_ms() -> u64 {
    boot_us() / 1_000
}

impl Survival {
    /// Reads the journal that an earlier process has left.
    pub(crate) fn open(
        data: &Path,
        node: NodeId,
        incarnation: Incarnation,
    ) -> Result<Survival, SegmentError> {
        if file::is_damaged(data) {
            tracing::error!(
                alert = "money_at_risk",
                "the journal of survival mode is damaged; some of its calls get no CDR"
            );
        }
        let survivor = Survivor::new(node, incarnation, file::read(data)?);
        Ok(Survival {
            machine: Mutex::new(Machine { survivor, unwritten: Vec::new() }),
            file: Mutex::new(JournalFile::of(data)),
            view: ArcSwap::from_pointee(Lone::empty_view()),
            feed: broadcast::Sender::new(FEED_ITEMS),
            has_copy: AtomicBool::new(false),
            on_until_ms: AtomicU64::new(0),
            offset_ms: AtomicU64::new(0),
        })
    }

    /// Ignores poisoning: a panic in a command's handler leaves the copy as it was.
    fn machine(&self) -> MutexGuard<'_, Machine> {
        self.machine.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn now(&self) -> ClusterTime {
        ClusterTime(boot_ms().wrapping_add(self.offset_ms.load(Ordering::Relaxed)))
    }

    fn publish(&self, survivor: &Survivor) {
        self.view.store(Arc::new(survivor.view().map_or_else(Lone::empty_view, State::clone)));
        self.has_copy.store(survivor.view().is_some(), Ordering::Relaxed);
    }

    /// Applies a command to the copy. Also returns whether the journal's file needs a write.
    fn apply(&self, command: &Command) -> (Committed, bool) {
        let (mut machine, time) = (self.machine(), self.now());
        let step = machine.survivor.apply(time, command);
        self.publish(&machine.survivor);
        let (position, needs_write) = (self.view.load().position, !step.entries.is_empty());
        machine.unwritten.extend(step.entries);
        if !step.events.is_empty() {
            let _ = self.feed.send(FeedItem::Applied { position, time, events: step.events.into() });
        }
        (Committed { position, outcome: step.outcome }, needs_write)
    }

    /// Brings the file up to date. Blocks the thread.
    fn write(&self) -> bool {
        let mut file = self.file.lock().unwrap_or_else(PoisonError::into_inner);
        let mut machine = self.machine();
        let (unwritten, journal) = (std::mem::take(&mut machine.unwritten), machine.survivor.journal());
        let whole = file.needs_rewrite(journal.calls()).then(|| journal.entries().collect::<Vec<_>>());
        drop(machine);
        let written = match whole {
            Some(entries) => file.replace(&entries),
            None => file.append(&unwritten),
        };
        self.machine().survivor.set_disk_failing(written.is_err());
        let report = |error: &SegmentError| {
            tracing::error!(alert = "node_disk", %error, "cannot write the journal of survival mode");
        };
        written.inspect_err(report).is_ok()
    }
}

impl Node {
    pub(crate) fn is_surviving(&self) -> bool {
        let until_ms = self.survival.on_until_ms.load(Ordering::Relaxed);
        until_ms != 0 && boot_ms() < until_ms && !self.lease().holds()
    }

    pub(crate) fn survival_status(&self) -> SurvivalStatus {
        SurvivalStatus {
            is_active: self.is_surviving(),
            calls: self.survival.view.load().calls.active().len() as u64,
            waiting_cdrs: self.survival.machine().survivor.journal().waiting_cdrs() as u64,
        }
    }

    /// Lets `change` make, replace or drop the copy. It returns whether it has.
    fn change_copy(&self, change: impl FnOnce(&mut Survivor, &State, ClusterTime) -> bool) {
        let (own, mut machine) = (&self.survival, self.survival.machine());
        if machine.survivor.view().is_none() {
            // After a restart without a quorum, cluster time lacks the downtime.
            let wall_ms = if self.shared.running_timestamp().is_some() { 0 } else { wall_ms() };
            own.offset_ms.store(self.shared.now().0.max(wall_ms).wrapping_sub(boot_ms()), Ordering::Relaxed);
        }
        // The view is read under the lock, so that the machine never sees an older one after a newer one.
        if change(&mut machine.survivor, &self.shared.view.load(), own.now()) {
            own.publish(&machine.survivor);
            let _ = own.feed.send(FeedItem::Reset);
        }
        own.on_until_ms.store(machine.survivor.on_until_ms(), Ordering::Relaxed);
    }

    /// Returns whether all that the journal had at the time of the call is on disk.
    async fn write_journal(self: &Arc<Self>) -> bool {
        let node = Arc::clone(self);
        let written = tokio::task::spawn_blocking(move || node.survival.write());
        matches!(tokio::time::timeout(DISK_WAIT, written).await, Ok(Ok(true)))
    }

    /// See `Cluster::propose`.
    pub(crate) async fn propose_alone(self: &Arc<Self>, command: Command) -> Committed {
        let (committed, needs_write) = self.survival.apply(&command);
        if needs_write {
            self.write_journal().await;
        }
        committed
    }

    fn publish_survival(&self, was_active: bool) {
        let (status, name) = (self.survival_status(), &self.record.name);
        match (was_active, status.is_active) {
            (false, true) => tracing::warn!("no quorum: this node connects calls in survival mode"),
            (true, false) => tracing::info!(calls = status.calls, "survival mode has ended"),
            _ => {}
        }
        let alert = || {
            let own = self.shared.view.load().nodes.records().get(&self.id()).map(|own| own.incarnation);
            let refused = match own == Some(self.record.incarnation) {
                _ if self.survival.machine().survivor.is_disk_failing() => {
                    "all but emergency calls, because its disk takes no writes"
                }
                true => "international calls",
                false => "all charged calls, because it has restarted and cannot trust its allowances",
            };
            let message = format!(
                "Node {name} has no quorum, and connects calls in survival mode. It refuses changes and {refused}. It \
                 stops 24 hours after its last quorum."
            );
            Alert::critical(AlertKind::SurvivalMode, name, message)
        };
        self.shared.alerts.set("survival", status.is_active.then(alert));
        metrics::gauge!("tandem_survival_mode").set(u8::from(status.is_active));
        metrics::gauge!("tandem_survival_calls").set(status.calls as f64);
        metrics::gauge!("tandem_survival_waiting_cdrs").set(status.waiting_cdrs as f64);
    }
}

impl Cluster {
    /// Whether this node takes new calls and registrations without a quorum. Does not block.
    pub fn is_surviving(&self) -> bool {
        self.node().is_surviving()
    }

    /// Whether this node has a private copy of the state. Does not block.
    pub fn has_lone_state(&self) -> bool {
        self.node().survival.has_copy.load(Ordering::Relaxed)
    }

    /// Whether the last write of the journal has failed. Survival mode then takes only emergency calls.
    pub fn is_journal_failing(&self) -> bool {
        self.node().survival.machine().survivor.is_disk_failing()
    }

    /// Whether this node has made calls alone whose CDRs the log lacks.
    pub fn has_unbooked_calls(&self) -> bool {
        let status = self.node().survival_status();
        status.calls + status.waiting_cdrs > 0
    }

    /// Begins or ends survival mode, and runs the timers of the copy. A full node calls this about twice a second.
    /// `was_active` is the last result, which is whether the mode is on.
    pub async fn survival_round(&self, peers: PublicPeers, was_active: bool) -> bool {
        let node = self.node();
        let situation = Situation {
            now_ms: boot_ms(),
            has_lease: node.lease().holds(),
            has_quorum: node.has_quorum(),
            peer_has_quorum: peers.has_quorum,
            is_unfit: node.shared.halt.is_on()
                || node.shared.refused().is_some()
                || node.refusals.is_refused(),
        };
        node.change_copy(|survivor, log, now| survivor.observe(log, now, situation, peers.audible));
        // No call is taken while the disk fails, so nothing else would find that it works again.
        let needs_write = self.has_lone_state() && node.survival.apply(&Command::Tick).1;
        if needs_write || (self.is_journal_failing() && node.survival.file.try_lock().is_ok()) {
            // A slow disk must not look like a pause of the node.
            let node = Arc::clone(node);
            tokio::spawn(async move { node.write_journal().await });
        }
        node.publish_survival(was_active);
        node.is_surviving()
    }

    /// Grants a command that extends the reservation of a call of the log, if this node is cut off and its allowances
    /// cover the time.
    pub fn grant_overtime(&self, command: &Command) -> bool {
        let (node, mut is_granted) = (self.node(), false);
        if !self.is_alone() && !node.lease().holds() {
            node.change_copy(|survivor, log, now| {
                let is_new = survivor.grants_overtime() && survivor.open(log, now);
                is_granted = survivor.grant_overtime(log, command);
                is_new
            });
        }
        is_granted
    }

    /// The emergency calls of this node that the log may lack.
    pub fn unreported_emergency_calls(&self) -> Vec<EmergencyCall> {
        self.emergency_outbox().pending(|_| true)
    }

    /// Readies the copy for a new call, which may be the callback of one of those.
    pub fn open_lone_state(&self) {
        self.node().change_copy(|survivor, log, now| survivor.open(log, now));
        let (own, view) = (&self.node().survival, self.node().survival.view.load());
        for call in self.unreported_emergency_calls() {
            if view.emergency.calls().get(call.tenant, call.id).is_none() {
                own.apply(&Command::Emergency(Box::new(call)));
            }
        }
    }

    /// Each member's part in survival mode, or `None` if it does not answer. Works without a quorum.
    pub async fn survival_of_members(&self) -> Vec<(NodeId, Option<SurvivalStatus>)> {
        let node = self.node();
        let ask = |id: NodeId| async move { (id, node.ping(id).await.map(|pong| pong.survival)) };
        futures_util::future::join_all(node.others().into_iter().chain([node.id()]).map(ask)).await
    }
}
