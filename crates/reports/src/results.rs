//! Alerts on what callers get, whatever the cause: [`calls`] that fail or have no audio, and a fall in [`registrations`].
//!
//! Every node applies every entry of the Raft log, so each has the same results, and needs no other to raise them.

mod calls;
mod refusals;
mod registrations;

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tandem_state::alerts::Alert;
use tandem_state::{Applied, ClusterTime, State};

/// The recent results of a cluster.
#[derive(Default)]
pub struct Results(Mutex<Recent>);

#[derive(Default)]
struct Recent {
    calls: calls::RecentCalls,
    losses: registrations::Losses,
    refusals: refusals::Refusals,
}

impl Results {
    fn lock(&self) -> MutexGuard<'_, Recent> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Takes the calls and registrations of an applied entry.
    pub fn follow(&self, state: &State, applied: &Applied) {
        if applied.events.is_empty() {
            return;
        }
        let Recent { calls, losses, refusals } = &mut *self.lock();
        for cdrs in crate::call_metrics::ended_calls(applied).chunk_by(|one, next| one.call == next.call) {
            calls.add(state, cdrs);
            cdrs.iter().for_each(|cdr| refusals.add(cdr));
        }
        applied.events.iter().for_each(|event| losses.follow(event));
    }

    pub fn alerts(&self, state: &State, now: ClusterTime) -> Vec<Alert> {
        let Recent { calls, losses, .. } = &mut *self.lock();
        [calls.alerts(state, now), losses.alerts(state, now)].concat()
    }

    /// Adds what the recent calls say about the cause of these alerts.
    pub fn explain(&self, state: &State, alerts: &mut [Alert]) {
        let recent = self.lock();
        alerts.iter_mut().for_each(|alert| recent.refusals.explain(state, alert));
    }
}

/// How far apart two times are. An operator may have set the time back.
fn age_ms(now: ClusterTime, then: ClusterTime) -> u64 {
    now.0.abs_diff(then.0)
}

fn most_frequent<T: Ord>(values: impl Iterator<Item = T>) -> Option<T> {
    let mut counts: BTreeMap<T, usize> = BTreeMap::new();
    values.for_each(|value| *counts.entry(value).or_default() += 1);
    counts.into_iter().max_by_key(|(_, count)| *count).map(|(value, _)| value)
}
