//! Steps of cluster time (decision 0076).
//!
//! The leader's timestamps never go back, and contain no large step. Cluster time is the timestamp plus the sum of all
//! steps, so an entry that was stamped before a step and is applied after it still gets the right time.

#[cfg(test)]
mod tests;

use tandem_encoding::Record;

use crate::apply::{ApplyStep, Publication};
use crate::ids::ClusterTime;
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

/// A longer downtime needs an operator's confirmation, because a wrong clock at startup looks the same.
pub const DOWNTIME_CONFIRMED_MAX_MS: u64 = 5 * 60_000;
/// A smaller difference is left to the leader's slewing.
const STEP_MIN_MS: u64 = 1_000;

/// A step of cluster time to the clocks of a quorum.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub enum TimeStep {
    /// All nodes were down. The time has passed, so deadlines stay as they are.
    #[n(1)]
    Downtime(#[n(1)] ClusterTime),
    /// An operator sets the time, forward or back, and so confirms it. No time has passed, so calls, leases and
    /// deadlines move with it.
    #[n(2)]
    Set(#[n(1)] ClusterTime),
}

/// The steps that cluster time has taken.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct ClockSteps {
    #[n(1)]
    offset_ms: i64,
    #[n(2)]
    unconfirmed_ms: u64,
}

impl ClockSteps {
    /// The sum of all steps: cluster time minus the leader's timestamp.
    pub fn offset_ms(self) -> i64 {
        self.offset_ms
    }

    /// The downtime that no operator has confirmed yet.
    pub fn unconfirmed_ms(self) -> u64 {
        self.unconfirmed_ms
    }

    /// `time` without the unconfirmed downtime. Whatever cannot be undone, such as an invoice or the deletion of old
    /// data, goes by this time.
    pub fn confirmed(self, time: ClusterTime) -> ClusterTime {
        ClusterTime(time.0.saturating_sub(self.unconfirmed_ms))
    }

    /// The leader's timestamp at a cluster time.
    pub fn stamp_at(self, time: ClusterTime) -> ClusterTime {
        time.shifted(self.offset_ms.saturating_neg())
    }

    /// Records a step at the time `now`, and returns its size.
    fn take(&mut self, step: TimeStep, now: ClusterTime) -> i64 {
        let by_ms = match step {
            TimeStep::Downtime(to) => {
                if to.since_ms(now) > DOWNTIME_CONFIRMED_MAX_MS {
                    self.unconfirmed_ms = self.unconfirmed_ms.saturating_add(to.since_ms(now));
                }
                to.ahead_of_ms(now).max(0)
            }
            TimeStep::Set(to) => {
                self.unconfirmed_ms = 0;
                Some(to.ahead_of_ms(now)).filter(|by_ms| by_ms.unsigned_abs() >= STEP_MIN_MS).unwrap_or(0)
            }
        };
        self.offset_ms = self.offset_ms.saturating_add(by_ms);
        by_ms
    }
}

pub(crate) fn apply_step(state: &mut State, context: &mut ApplyStep<'_>, step: TimeStep) -> Outcome {
    let from = state.time;
    let by_ms = state.common.clock.take(step, from);
    state.common.time = from.shifted(by_ms);
    context.now = state.time;
    if let TimeStep::Set(_) = step {
        let action = format!("set cluster time from {} to {}", from.rfc3339(), state.time.rfc3339());
        context.effects.push(Publication::Audit(action));
        if by_ms != 0 {
            shift_running_times(state, by_ms);
        }
    }
    Ok(Reply::Done)
}

/// Moves the running durations and deadlines with a step that an operator has made.
fn shift_running_times(state: &mut State, by_ms: i64) {
    let (common, subjects) = state.subjects_mut();
    subjects.for_each(|subject| subject.shift_times(common, by_ms));
    common.shift_resources(by_ms);
    state.rebuild_derived();
}

/// A duration in its largest unit, for messages: `40 s`, `12 minutes`, `4 days`.
pub fn span(ms: u64) -> String {
    let units = [(86_400_000, "days"), (3_600_000, "hours"), (60_000, "minutes")];
    let (unit_ms, unit) = units.into_iter().find(|(unit_ms, _)| ms >= 2 * unit_ms).unwrap_or((1_000, "s"));
    format!("{} {unit}", ms.saturating_add(unit_ms / 2) / unit_ms)
}
