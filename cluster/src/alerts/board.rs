//! The alerts that this node has raised: conditions that last, and incidents that are held for a while.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tandem_encoding::Record;
use tandem_state::alerts::log::AlertRecord;
use tandem_state::alerts::{Alert, AlertKey, AlertKind, AlertSeverity};
use tandem_state::{Cause, ClusterTime, Event, EventKind, State, TenantId};

use super::SentAlerts;

/// The most incidents of one kind. The oldest makes room, so no kind and no tenant can crowd out another kind.
const INCIDENTS_MAX: usize = 200;
/// The most alerts that a node reports to a peer.
const REPORTED_MAX: usize = 50;

/// The alerts that this node has raised.
#[derive(Debug, Default)]
pub struct AlertBoard {
    raised: Mutex<Raised>,
    sent: SentAlerts,
    unwritten: Mutex<BTreeMap<AlertKey, AlertRecord>>,
}

#[derive(Debug, Default)]
struct Raised {
    /// By the name of the check that has found them.
    conditions: BTreeMap<&'static str, Vec<Alert>>,
    incidents: BTreeMap<AlertKey, Incident>,
}

#[derive(Debug)]
struct Incident {
    alert: Alert,
    last: ClusterTime,
    /// Every node has it from the Raft log, so peers need no report.
    is_replicated: bool,
}

impl Incident {
    fn is_held(&self, now: ClusterTime) -> bool {
        is_held(self.alert.kind, self.last, now)
    }
}

fn is_held(kind: AlertKind, last: ClusterTime, now: ClusterTime) -> bool {
    // An operator may have set the time back.
    now.0.abs_diff(last.0) < kind.declaration().hold_minutes * 60_000
}

impl AlertBoard {
    fn raised(&self) -> MutexGuard<'_, Raised> {
        self.raised.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The alerts that any node has sent to operators.
    pub fn sent(&self) -> &SentAlerts {
        &self.sent
    }

    /// The alerts that wait for a quorum to enter the history.
    pub fn unwritten(&self) -> MutexGuard<'_, BTreeMap<AlertKey, AlertRecord>> {
        self.unwritten.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The incidents that the Raft log does not bring back after a restart.
    pub(super) fn own_incidents(&self) -> Vec<PeerAlert> {
        let raised = self.raised();
        let own = raised.incidents.values().filter(|incident| !incident.is_replicated);
        own.map(|incident| PeerAlert { last: Some(incident.last), ..incident.alert.clone().into() }).collect()
    }

    /// Takes back one of those. Cluster time is not known yet, so the next listing drops one that has ended.
    pub(super) fn recall(&self, stored: &PeerAlert) {
        stored.to_alert().zip(stored.last).into_iter().for_each(|(alert, last)| self.add(alert, last, false));
    }

    /// Replaces the conditions that one check has found.
    pub fn set(&self, check: &'static str, alerts: impl IntoIterator<Item = Alert>) {
        let alerts = alerts.into_iter().collect();
        self.raised().conditions.insert(check, alerts);
    }

    /// Raises an alert for something that has happened at the time `at`. It ends after its kind's hold time.
    pub fn happened(&self, alert: Alert, at: ClusterTime) {
        self.add(alert, at, false);
    }

    /// Keeps a peer's incident for its hold time, because the peer may die or restart before that.
    pub(crate) fn adopt(&self, reported: &PeerAlert, now: ClusterTime) {
        let Some((alert, last)) = reported.to_alert().zip(reported.last) else { return };
        let is_known = |known: &Incident| known.last >= last && known.is_held(now);
        let is_new = !self.raised().incidents.get(&alert.key()).is_some_and(is_known);
        if is_new && is_held(alert.kind, last, now) {
            self.add(alert, last, false);
        }
    }

    fn add(&self, alert: Alert, at: ClusterTime, is_replicated: bool) {
        let incidents = &mut self.raised().incidents;
        let since = incidents.remove(&alert.key()).filter(|known| known.is_held(at));
        let since = since.and_then(|known| known.alert.since).or(alert.since).unwrap_or(at);
        let of_kind = incidents.iter().filter(|((kind, ..), _)| *kind == alert.kind);
        if of_kind.clone().count() >= INCIDENTS_MAX
            && let Some(oldest) =
                of_kind.min_by_key(|(_, incident)| incident.last).map(|(key, _)| key.clone())
        {
            incidents.remove(&oldest);
        }
        incidents.insert(alert.key(), Incident { alert: alert.since(since), last: at, is_replicated });
    }

    /// Raises the alert for a call that a spend limit or cap has refused. A change of the tenant ends it.
    pub(crate) fn follow(&self, view: &State, event: &Event) {
        let alert = match (&event.kind, event.tenant) {
            (EventKind::LimitHit(limit), tenant) if limit.ends_with(" spending") => match tenant {
                Some(tenant) => {
                    let name = view.tenant_name(tenant);
                    let message = format!("A call of {name} was refused by a spend limit ({limit}).");
                    Alert::critical(AlertKind::SpendLimit, &name, message).of(tenant)
                }
                None => {
                    let message = format!("A call was refused by the provider's spend cap ({limit}).");
                    Alert::critical(AlertKind::SpendCap, "cluster", message)
                }
            },
            // An inbound call is refused before it reaches the Raft log, so it has no `limit.hit`.
            (EventKind::CallRefused(call, Cause::SpendLimit), Some(tenant))
                if view.find_did(&call.to.number).is_some_and(|(owner, _)| owner == tenant) =>
            {
                let name = view.tenant_name(tenant);
                let message = format!("A call to {} of {name} was refused by a spend limit.", call.to.number);
                Alert::critical(AlertKind::SpendLimit, &name, message).of(tenant)
            }
            (EventKind::TenantChanged(name) | EventKind::TenantRemoved(name), tenant) => {
                self.raised().incidents.remove(&(AlertKind::SpendLimit, tenant, name.clone(), String::new()));
                return;
            }
            _ => return,
        };
        self.add(alert, event.at, true);
    }

    pub(crate) fn list(&self, now: ClusterTime) -> Vec<Alert> {
        self.select(now, |_| true)
    }

    /// The alerts that a peer cannot derive from the Raft log.
    pub(crate) fn report(&self, now: ClusterTime) -> Vec<PeerAlert> {
        let own = tandem_state::alerts::sorted(self.select(now, |incident| !incident.is_replicated));
        let raised = self.raised();
        let for_peer = |alert: Alert| {
            let incident = raised.incidents.get(&alert.key()).filter(|incident| !incident.is_replicated);
            PeerAlert { last: incident.map(|incident| incident.last), ..alert.into() }
        };
        own.into_iter().take(REPORTED_MAX).map(for_peer).collect()
    }

    fn select(&self, now: ClusterTime, is_wanted: impl Fn(&Incident) -> bool) -> Vec<Alert> {
        let mut raised = self.raised();
        raised.incidents.retain(|_, incident| incident.is_held(now));
        let incidents = raised.incidents.values().filter(|incident| is_wanted(incident));
        raised
            .conditions
            .values()
            .flatten()
            .chain(incidents.map(|incident| &incident.alert))
            .cloned()
            .collect()
    }
}

/// An alert in a message between nodes. The kind is text, so that an older node can skip one that it does not know.
#[derive(Debug, Clone, Record)]
pub(crate) struct PeerAlert {
    #[n(1)]
    kind: String,
    #[n(2)]
    is_critical: bool,
    #[n(3)]
    tenant: Option<TenantId>,
    #[n(4)]
    subject: String,
    #[n(5)]
    message: String,
    #[n(6)]
    since: Option<ClusterTime>,
    #[n(7)]
    resource: String,
    /// An incident's last occurrence. `None` for a condition.
    #[n(8)]
    last: Option<ClusterTime>,
}

impl From<Alert> for PeerAlert {
    fn from(Alert { kind, severity, tenant, subject, resource, message, since, .. }: Alert) -> PeerAlert {
        let is_critical = severity == AlertSeverity::Critical;
        PeerAlert {
            kind: kind.name().to_owned(),
            is_critical,
            tenant,
            subject,
            message,
            since,
            resource,
            last: None,
        }
    }
}

impl PeerAlert {
    pub(crate) fn to_alert(&self) -> Option<Alert> {
        let alert = Alert::warning(AlertKind::named(&self.kind)?, &self.subject, self.message.clone());
        let resource = self.resource.clone();
        Some(Alert {
            tenant: self.tenant,
            resource,
            since: self.since,
            ..alert.critical_if(self.is_critical)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: u64 = 60_000;

    fn lost(subject: &str) -> Alert {
        Alert::critical(AlertKind::AudioLost, subject, "A recording was dropped.")
    }

    #[test]
    fn an_incident_is_held_from_its_last_occurrence_and_dated_by_its_first() {
        let board = AlertBoard::default();
        board.happened(lost("n1"), ClusterTime(MINUTE));
        board.happened(lost("n1"), ClusterTime(10 * MINUTE));
        assert_eq!(board.list(ClusterTime(24 * MINUTE)), [lost("n1").since(ClusterTime(MINUTE))]);
        assert_eq!(board.list(ClusterTime(25 * MINUTE)), []);
    }

    #[test]
    fn a_peers_incident_outlasts_the_peer_and_its_condition_does_not() {
        let (peer, board) = (AlertBoard::default(), AlertBoard::default());
        peer.happened(lost("n1"), ClusterTime(MINUTE));
        peer.happened(lost("n1"), ClusterTime(2 * MINUTE));
        peer.set("disk", [Alert::warning(AlertKind::DiskLow, "n1", "Little space.")]);
        let now = ClusterTime(3 * MINUTE);
        peer.report(now).iter().for_each(|alert| board.adopt(alert, now));
        assert_eq!(board.list(ClusterTime(16 * MINUTE)), [lost("n1").since(ClusterTime(MINUTE))]);
        assert_eq!(board.list(ClusterTime(17 * MINUTE)), []);
    }

    #[test]
    fn a_flood_of_one_kind_displaces_no_other() {
        let board = AlertBoard::default();
        board.happened(Alert::critical(AlertKind::CallsLost, "n1", "A call has ended."), ClusterTime(1));
        (0..500).for_each(|at| board.happened(lost(&at.to_string()), ClusterTime(at + 2)));
        let all = board.list(ClusterTime(600));
        assert_eq!((all.len(), all[0].kind), (INCIDENTS_MAX + 1, AlertKind::CallsLost));
    }
}
