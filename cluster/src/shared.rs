//! The state machine's published output: the view, applied position, event feed, clock and proposal outcomes.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use arc_swap::ArcSwap;
use tandem_state::IntegrationAction;
use tandem_state::nodes::lease::LeaseTiming;
use tandem_state::{Batch, ClusterTime, Command, Event, Incarnation, NodeId, Outcome, Proposal, State};
use tokio::sync::{broadcast, watch};
use tokio::time::Instant;

use crate::diagnostics::status::Joining;
use crate::feed::FeedItem;
use crate::integrity::halt::Halt;
use crate::leadership::clock::{Clock, IN_STEP_MS, boot_us, wall_ms};
use crate::leadership::lease::Leases;
use crate::membership::names::Names;
use crate::proposals::pending::Pending;
use crate::raft::StoredMembership;

/// Written by the state machine and read by the rest of the node.
pub(crate) struct Shared {
    pub(crate) node: NodeId,
    pub(crate) incarnation: Incarnation,
    pub(crate) view: ArcSwap<State>,
    pub(crate) membership: ArcSwap<StoredMembership>,
    pub(crate) applied: watch::Sender<u64>,
    pub(crate) feed: broadcast::Sender<FeedItem>,
    pub(crate) pending: Pending,
    pub(crate) call_metrics: tandem_reports::call_metrics::CallMetrics,
    pub(crate) results: tandem_reports::results::Results,
    pub(crate) released_files: crate::files::ReleasedFiles,
    pub(crate) leases: Arc<Leases>,
    pub(crate) halt: Halt,
    pub(crate) alerts: crate::AlertBoard,
    pub(crate) state_alerts: crate::alerts::StateAlerts,
    pub(crate) emergency_cdrs: crate::EmergencyCdrs,
    pub(crate) emergency_outbox: crate::EmergencyOutbox,
    /// The progress of a snapshot or archive transfer.
    pub(crate) joining: Mutex<Option<Joining>>,
    /// Why the cluster refuses this node, if it does.
    refused: Mutex<Option<String>>,
    /// Peer processes that their watchdogs reported dead.
    deaths: Mutex<BTreeMap<NodeId, Incarnation>>,
    clock: Mutex<Clock>,
    /// The names of present and former nodes. Held while `view` is replaced.
    names: Mutex<Names>,
    /// The states right after the last few `Tick`s. Nodes compare their hashes at these positions.
    retained: Mutex<VecDeque<(u64, Instant, State)>>,
}

/// How many feed items a reader may lag.
const FEED_ITEMS: usize = 8192;
/// States kept for comparison.
pub(crate) const RETAINED_MAX: usize = 8;
/// A state keeps each part that has changed since. So it goes early once this many entries and this time have passed.
const RETAINED_FOR: (u64, Duration) = (100, Duration::from_millis(2_500));

impl Shared {
    pub(crate) fn new(node: NodeId, incarnation: Incarnation, terms: LeaseTiming) -> Shared {
        Shared {
            node,
            incarnation,
            view: ArcSwap::default(),
            membership: ArcSwap::default(),
            applied: watch::Sender::new(0),
            feed: broadcast::Sender::new(FEED_ITEMS),
            pending: Pending::new(node, incarnation),
            call_metrics: Default::default(),
            results: Default::default(),
            released_files: Default::default(),
            alerts: Default::default(),
            state_alerts: Default::default(),
            emergency_cdrs: Default::default(),
            emergency_outbox: Default::default(),
            leases: Arc::new(Leases::new(node, incarnation, terms)),
            halt: Halt::default(),
            joining: Mutex::default(),
            refused: Mutex::default(),
            deaths: Mutex::default(),
            clock: Mutex::default(),
            names: Mutex::default(),
            retained: Mutex::default(),
        }
    }

    /// Sets the progress of a snapshot or archive transfer; `None` if there is none.
    pub(crate) fn set_join_progress(&self, joining: Option<Joining>) {
        *self.joining.lock().unwrap_or_else(PoisonError::into_inner) = joining;
    }

    /// Why the cluster refused this node at the last attempt.
    pub(crate) fn refused(&self) -> Option<String> {
        self.refused.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Records the cluster's refusal, or `None` for acceptance. Returns whether the value changed.
    pub(crate) fn note_refused(&self, why: Option<String>) -> bool {
        let mut refused = self.refused.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut *refused, why) != *refused
    }

    /// The exit notices that this process has received.
    pub(crate) fn deaths(&self) -> MutexGuard<'_, BTreeMap<NodeId, Incarnation>> {
        self.deaths.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Makes a new state visible. This node received its last entry at `received_us`.
    pub(crate) fn publish(
        &self,
        state: &State,
        applied: u64,
        membership: &StoredMembership,
        received_us: u64,
    ) {
        if state.time != self.view.load().time {
            self.observe(state);
        }
        self.leases.applied(state, received_us / 1000);
        self.store_view(state);
        if self.membership.load().log_id() != membership.log_id() {
            self.membership.store(Arc::new(membership.clone()));
        }
        self.applied.send_replace(applied);
    }

    fn observe(&self, state: &State) {
        let (mut clock, boot_us) = (self.clock(), boot_us());
        clock.set_steps(state.clock.offset_ms());
        clock.observe(state.clock.stamp_at(state.time), boot_us);
        if !clock.is_running() {
            clock.compare(boot_us, wall_ms(), IN_STEP_MS);
        }
    }

    fn store_view(&self, state: &State) {
        let mut names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        for node in state.nodes.records().values() {
            if names.get(&node.id) != Some(&node.name) {
                names.insert(node.id, node.name.clone());
            }
        }
        let mut view = state.clone();
        view.nodes.set_names(names.clone());
        self.view.store(Arc::new(view));
    }

    /// The state that was published last.
    pub(crate) fn last_state(&self) -> State {
        let mut state = State::clone(&self.view.load());
        state.nodes.set_names(Names::new());
        state
    }

    /// Adds names from the archive to the view.
    pub(crate) fn learn_names(&self, found: Names) {
        let mut names = self.names.lock().unwrap_or_else(PoisonError::into_inner);
        names.extend(found);
        let mut view = State::clone(&self.view.load());
        view.nodes.set_names(names.clone());
        self.view.store(Arc::new(view));
    }

    /// Completes this node's proposals in the batch with their outcomes.
    pub(crate) fn complete_proposals(
        &self,
        (position, apply): (u64, Duration),
        batch: &Batch,
        outcomes: Vec<Outcome>,
    ) {
        for (proposal, outcome) in batch.proposals.iter().zip(outcomes) {
            if proposal.origin.node == self.node && proposal.origin.incarnation == self.incarnation {
                self.pending.complete(proposal.origin.seq, (position, apply), outcome);
            }
        }
    }

    /// Sends a batch's events to the feed's subscribers. Some commands wake them even without an event: BLF follows a
    /// call's checkpoints, and chat actions change the messages that wait for phones.
    pub(crate) fn feed(&self, position: u64, time: ClusterTime, batch: &Batch, events: Vec<Event>) {
        let view = self.view.load();
        events.iter().for_each(|event| self.alerts.follow(&view, event));
        let wakes = |proposal: &Proposal| match &proposal.command {
            Command::Integration(action) => matches!(**action, IntegrationAction::Chat(_)),
            command => matches!(command, Command::Checkpoint { .. }),
        };
        if !events.is_empty() || batch.proposals.iter().any(wakes) {
            let _ = self.feed.send(FeedItem::Applied { position, time, events: events.into() });
        }
    }

    /// Called after a snapshot is installed. Completes the pending proposals that it covers from the deduplication
    /// window, and resets the feed's subscribers.
    pub(crate) fn on_snapshot_installed(&self, state: &State) {
        if let Some(window) =
            state.nodes.windows().get(&self.node).filter(|w| w.incarnation == self.incarnation)
        {
            for seq in self.pending.waiting() {
                if let Some(outcome) = window.outcomes.get(&seq) {
                    self.pending.complete(seq, (state.position, Duration::ZERO), outcome.clone());
                }
            }
        }
        let _ = self.feed.send(FeedItem::Reset);
    }

    /// Retains the state at a position at which every node does so.
    pub(crate) fn retain_for_hash(&self, position: u64, state: &State) {
        let mut retained = self.retained.lock().unwrap_or_else(PoisonError::into_inner);
        retained.retain(|(at, since, _)| {
            position.saturating_sub(*at) < RETAINED_FOR.0 || since.elapsed() < RETAINED_FOR.1
        });
        retained.push_back((position, Instant::now(), state.clone()));
        if retained.len() > RETAINED_MAX {
            retained.pop_front();
        }
    }

    /// The state retained at a position.
    pub(crate) fn retained(&self, position: u64) -> Option<State> {
        let retained = self.retained.lock().unwrap_or_else(PoisonError::into_inner);
        retained.iter().find(|(at, ..)| *at == position).map(|(.., state)| state.clone())
    }

    /// Cluster time by this node's estimate.
    pub(crate) fn now(&self) -> ClusterTime {
        self.clock().now(boot_us())
    }

    /// The estimate of the leader's timestamp, if this process has seen cluster time running.
    pub(crate) fn running_timestamp(&self) -> Option<ClusterTime> {
        let mut clock = self.clock();
        clock.is_running().then(|| clock.timestamp(boot_us()))
    }

    /// Learns from a peer's timestamp that cluster time is running, whatever this node's own clock shows.
    pub(crate) fn compare_timestamp(&self, peers: ClusterTime) {
        const WITHIN_MS: u64 = 2_000;
        let mut clock = self.clock();
        let cluster_time = peers.shifted(clock.steps_ms());
        clock.compare(boot_us(), cluster_time.0, WITHIN_MS);
    }

    /// The timestamp for a new entry, on the leader.
    pub(crate) fn stamp(&self) -> ClusterTime {
        self.clock().stamp(boot_us(), wall_ms())
    }

    pub(crate) fn clock(&self) -> std::sync::MutexGuard<'_, Clock> {
        self.clock.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_burst_of_entries_shortens_the_time_for_which_states_are_retained() {
        for (entries_per_tick, expected) in [(8, RETAINED_MAX), (200, 3)] {
            let shared = Shared::new(NodeId(1), Incarnation(1), crate::Timing::default().terms());
            let positions = (1..=20).map(|tick| tick * entries_per_tick);
            for position in positions.clone() {
                tokio::time::sleep(Duration::from_secs(1)).await;
                shared.retain_for_hash(position, &State::default());
            }
            assert_eq!(positions.filter_map(|position| shared.retained(position)).count(), expected);
        }
    }
}
