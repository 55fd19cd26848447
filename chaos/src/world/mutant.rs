//! Planted bugs in the replicated state. The simulation must detect each within its normal seeds.

use tandem_state::nodes::DedupWindow;
use tandem_state::{Batch, ClusterTime, State};

/// A planted bug.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mutant {
    /// No bug.
    None,
    /// A retried proposal is applied again.
    RetryNotDeduplicated,
    /// The deduplication window drops outcomes that are still in flight.
    WindowTrimmedTooEarly,
    /// A leader whose clock is behind moves cluster time backwards.
    TimeGoesBack,
    /// One replica uses its own clock.
    OneReplicaHasItsOwnTime,
    /// A restart from a snapshot loses the deduplication windows.
    SnapshotWithoutWindows,
    /// A replica skips an entry after a restart.
    EntrySkippedAfterRestart,
}

impl Mutant {
    /// Corrupts a state just before it applies an entry.
    pub(super) fn before_apply(self, state: &mut State, replica: u64, batch: &Batch) {
        match self {
            Mutant::RetryNotDeduplicated => each_window(state, |window| window.outcomes.clear()),
            Mutant::TimeGoesBack => state.common.time = batch.stamp,
            Mutant::OneReplicaHasItsOwnTime if replica == 2 => state.common.time = state.time.plus_ms(1),
            Mutant::None
            | Mutant::OneReplicaHasItsOwnTime
            | Mutant::WindowTrimmedTooEarly
            | Mutant::SnapshotWithoutWindows
            | Mutant::EntrySkippedAfterRestart => {}
        }
    }

    /// Corrupts a state just after it applied an entry.
    pub(super) fn after_apply(self, state: &mut State) {
        if self == Mutant::WindowTrimmedTooEarly {
            each_window(state, |window| {
                let newest = window.outcomes.get_max().map_or(0, |(seq, _)| *seq);
                window.low_water = window.low_water.max(newest);
                *window.outcomes = window.outcomes.split(&newest).1;
            });
        }
    }

    /// Corrupts a state that was just read from a snapshot.
    pub(super) fn after_restart(self, state: &mut State) {
        match self {
            Mutant::SnapshotWithoutWindows => each_window(state, |window| window.outcomes.clear()),
            Mutant::EntrySkippedAfterRestart => state.common.position += 1,
            Mutant::None
            | Mutant::RetryNotDeduplicated
            | Mutant::WindowTrimmedTooEarly
            | Mutant::TimeGoesBack
            | Mutant::OneReplicaHasItsOwnTime => {}
        }
    }
}

fn each_window(state: &mut State, edit: impl Fn(&mut DedupWindow)) {
    let nodes: Vec<_> = state.nodes.windows().keys().copied().collect();
    for node in nodes {
        if let Some(window) = state.nodes.edit().windows.get_mut(&node) {
            edit(window);
        }
    }
}

/// An entry's timestamp by the leader's clock.
pub(super) fn stamp(now_ms: u64, offset_ms: i64) -> ClusterTime {
    ClusterTime(1_000_000_u64.saturating_add(now_ms).saturating_add_signed(offset_ms))
}
