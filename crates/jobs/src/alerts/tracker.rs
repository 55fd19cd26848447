//! Decides when an alert has begun or ended, so that a short blip sends no message.

use std::collections::BTreeMap;
use std::time::Duration;

use tandem_state::alerts::{Alert, AlertKey, AlertKind};
use tokio::time::Instant;

/// How long a condition must last, or be gone, before anybody is notified. An incident is notified at once.
const STEADY: Duration = Duration::from_secs(8);

#[derive(Debug, Default)]
pub(super) struct Tracker {
    alerts: BTreeMap<AlertKey, Tracked>,
    /// Since when it is this node's task to report the end of alerts.
    clears_since: Option<Instant>,
    /// That was long enough ago for an absent alert to be really gone.
    may_clear: bool,
    /// The nodes that cannot say whether their conditions last.
    unreachable: Vec<String>,
}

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
    /// Sets what this node can tell about the end of alerts. An alert that it cannot see has not ended.
    pub(super) fn set_sight(&mut self, clears: bool, unreachable: Vec<String>, now: Instant) {
        self.clears_since = self.clears_since.or(Some(now)).filter(|_| clears);
        self.may_clear = self.clears_since.is_some_and(|since| now - since >= STEADY);
        self.unreachable = unreachable;
    }

    pub(super) fn observe(&mut self, alerts: Vec<Alert>, now: Instant) {
        for alert in alerts {
            let known = self.alerts.remove(&alert.key());
            let first_seen = known.map_or(now, |known| known.first_seen);
            let is_steady = alert.kind.declaration().hold_minutes > 0 || now - first_seen >= STEADY;
            self.alerts.insert(alert.key(), Tracked { alert, first_seen, last_seen: now, is_steady });
        }
        self.alerts.retain(|_, tracked| now - tracked.last_seen < STEADY);
    }

    pub(super) fn changes(
        &self,
        sent: &BTreeMap<AlertKey, Alert>,
        is_wanted: impl Fn(&Alert) -> bool,
    ) -> Changes {
        let steady = self.alerts.iter().filter(|(_, tracked)| tracked.is_steady && is_wanted(&tracked.alert));
        let new = steady.filter(|(key, new)| sent.get(key).is_none_or(|old| is_news(&new.alert, old)));
        let is_visible = |alert: &Alert| {
            let is_incident = alert.kind.declaration().hold_minutes > 0;
            self.may_clear && (is_incident || !self.unreachable.contains(&alert.subject))
        };
        let gone = sent.iter().filter(|(key, alert)| !self.alerts.contains_key(key) && is_visible(alert));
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
            tracker.set_sight(true, Vec::new(), start + Duration::from_secs(second));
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
    fn an_alert_is_cleared_only_by_a_settled_sender_that_reaches_its_node() {
        let low = Alert::warning(AlertKind::DiskLow, "n1", "Little space.");
        let (mut tracker, start, sent) = (Tracker::default(), Instant::now(), [(low.key(), low)].into());
        let mut at = |second, clears, unreachable: &str| {
            tracker.set_sight(clears, vec![unreachable.to_owned()], start + Duration::from_secs(second));
            tracker.changes(&sent, |_| true).cleared.len()
        };
        assert_eq!([at(0, false, "n2"), at(10, false, "n2")], [0, 0], "another node sends");
        assert_eq!([at(20, true, "n2"), at(30, true, "n1"), at(32, true, "n2")], [0, 0, 1]);
    }

    #[test]
    fn an_incident_is_sent_at_once() {
        let (mut tracker, lost) = (Tracker::default(), Alert::critical(AlertKind::CallsLost, "n1", "Lost."));
        tracker.observe(vec![lost.clone()], Instant::now());
        assert_eq!(tracker.changes(&BTreeMap::new(), |_| true).raised, [lost]);
    }
}
