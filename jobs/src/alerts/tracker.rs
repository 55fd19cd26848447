//! Decides when an alert has begun or ended, so that a short blip sends no message.

use std::collections::BTreeMap;
use std::time::Duration;

use tandem_state::alerts::{Alert, AlertKey, AlertKind};
use tokio::time::Instant;

/// How long a condition must last, or be gone, before anybody is notified. An incident is notified at once.
const STEADY: Duration = Duration::from_secs(8);

#[derive(Debug, Default)]
pub(super) struct Tracker(BTreeMap<AlertKey, Tracked>);

#[derive(Debug)]
struct Tracked {
    alert: Alert,
    first_seen: Instant,
    last_seen: Instant,
    is_steady: bool,
}

/// The changes that a recipient has not been sent yet.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Changes {
    /// New alerts, and those that have become critical. The critical ones come first.
    pub(super) raised: Vec<Alert>,
    pub(super) cleared: Vec<Alert>,
}

impl Changes {
    pub(super) fn is_empty(&self) -> bool {
        self.raised.is_empty() && self.cleared.is_empty()
    }
}

impl Tracker {
    pub(super) fn observe(&mut self, alerts: Vec<Alert>, now: Instant) {
        for alert in alerts {
            let known = self.0.remove(&alert.key());
            let first_seen = known.map_or(now, |known| known.first_seen);
            let is_steady = alert.kind.declaration().hold_minutes > 0 || now - first_seen >= STEADY;
            self.0.insert(alert.key(), Tracked { alert, first_seen, last_seen: now, is_steady });
        }
        self.0.retain(|_, tracked| now - tracked.last_seen < STEADY);
    }

    pub(super) fn changes(
        &self,
        sent: &BTreeMap<AlertKey, Alert>,
        is_wanted: impl Fn(&Alert) -> bool,
    ) -> Changes {
        let steady = self.0.iter().filter(|(_, tracked)| tracked.is_steady && is_wanted(&tracked.alert));
        let new = steady.filter(|(key, new)| sent.get(key).is_none_or(|old| is_news(&new.alert, old)));
        let gone = sent.iter().filter(|(key, _)| !self.0.contains_key(key));
        Changes {
            raised: tandem_state::alerts::sorted(new.map(|(_, tracked)| tracked.alert.clone()).collect()),
            cleared: gone.map(|(_, alert)| alert.clone()).collect(),
        }
    }
}

/// Each failed emergency call is another person in need, but a series of them sends one notice a minute.
fn is_news(new: &Alert, sent: &Alert) -> bool {
    let is_later = new.since.zip(sent.since).is_some_and(|(new, sent)| new.since_ms(sent) >= 60_000);
    new.severity < sent.severity || (new.kind == AlertKind::EmergencyCallFailed && is_later)
}

#[cfg(test)]
mod tests {
    use tandem_state::ClusterTime;

    use super::*;

    #[test]
    fn a_condition_is_sent_once_it_lasts_again_when_it_becomes_critical_and_cleared_once_it_stays_away() {
        let (mut tracker, start, mut sent) = (Tracker::default(), Instant::now(), BTreeMap::new());
        let low = Alert::warning(AlertKind::DiskLow, "n1", "Little space.");
        let full = low.clone().critical_if(true);
        let mut at = |second, alert: Option<&Alert>| {
            tracker.observe(alert.into_iter().cloned().collect(), start + Duration::from_secs(second));
            let changes = tracker.changes(&sent, |_| true);
            sent.extend(changes.raised.iter().map(|alert| (alert.key(), alert.clone())));
            (changes.raised.len(), changes.cleared.len())
        };
        assert_eq!([at(0, Some(&low)), at(2, None), at(10, None)], [(0, 0); 3], "a blip");
        assert_eq!([at(20, Some(&low)), at(28, Some(&low)), at(30, Some(&low))], [(0, 0), (1, 0), (0, 0)]);
        assert_eq!([at(32, Some(&full)), at(34, None), at(36, Some(&low))], [(1, 0), (0, 0), (0, 0)]);
        assert_eq!([at(38, None), at(44, None)], [(0, 0), (0, 1)]);
    }

    #[test]
    fn a_later_failure_of_an_extensions_emergency_call_is_sent_again() {
        let failed =
            |at| Alert::critical(AlertKind::EmergencyCallFailed, "101", "Failed.").since(ClusterTime(at));
        let (mut tracker, sent) = (Tracker::default(), [(failed(0).key(), failed(0))].into());
        let raised = [1_000, 60_000].map(|at| {
            tracker.observe(vec![failed(at)], Instant::now());
            tracker.changes(&sent, |_| true).raised.len()
        });
        assert_eq!(raised, [0, 1]);
    }

    #[test]
    fn an_incident_is_sent_at_once() {
        let (mut tracker, lost) = (Tracker::default(), Alert::critical(AlertKind::CallsLost, "n1", "Lost."));
        tracker.observe(vec![lost.clone()], Instant::now());
        assert_eq!(tracker.changes(&BTreeMap::new(), |_| true).raised, [lost]);
    }
}
