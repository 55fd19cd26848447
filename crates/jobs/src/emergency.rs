//! Reports this node's emergency calls: to the Raft log, and by e-mail to the location's contacts. The two do not wait
//! for each other, so the e-mail goes out without a quorum. The leader sends what a lost node has left.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_billing::texts::Locale;
use tandem_cluster::Cluster;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::commerce::recipients;
use tandem_state::config::{Location, User, UserRole};
use tandem_state::emergency::calls::{KEPT_MS, alerts};
use tandem_state::emergency::{EmergencyCall, legacy};
use tandem_state::{CallId, ClusterTime, Command, State, TenantId};
use tokio::time::Instant;

use crate::TextMail;
use crate::runner::{Failure, Job};

/// After this time, the leader also sends the e-mails of a call. A duplicate has the same `Message-ID`.
const ORPHANED_MS: u64 = 20_000;
/// The e-mail about a failure waits this long for another node to place the call (decision 0158).
const STAND_IN_WAIT_MS: u64 = 1_500;
/// The most tasks of one tenant that run at once, so that a flood delays no other tenant's e-mail.
const PER_TENANT: usize = 4;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Task {
    tenant: TenantId,
    call: CallId,
    /// The recipient of an e-mail. `None` for the commit.
    to: Option<String>,
}

pub(crate) struct Reports {
    cluster: Cluster,
    egress: Egress,
    /// The e-mails that are sent, of the calls in the outbox.
    sent: Mutex<BTreeSet<SentMail>>,
    /// When this node has first seen the failure of each call in the outbox.
    failed: Mutex<BTreeMap<CallId, (Instant, ClusterTime)>>,
}

/// The call, whether it had failed, and the recipient.
type SentMail = (CallId, bool, String);

fn sent_mail(call: &EmergencyCall, to: &str) -> SentMail {
    (call.id, call.failure.is_some(), to.to_owned())
}

impl Reports {
    pub(crate) fn new(egress: &Egress) -> Reports {
        let (sent, failed) = Default::default();
        Reports { cluster: egress.cluster().clone(), egress: egress.clone(), sent, failed }
    }

    fn sent(&self) -> MutexGuard<'_, BTreeSet<SentMail>> {
        self.sent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn failed(&self) -> MutexGuard<'_, BTreeMap<CallId, (Instant, ClusterTime)>> {
        self.failed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a call has failed only here, and went on at once at another node. `None` until that can be known.
    fn is_placed_elsewhere(&self, view: &State, call: &EmergencyCall) -> Option<bool> {
        if call.failure.is_none() || call.is_notified || !self.cluster.has_quorum() {
            return Some(false);
        }
        let (seen, at) = *self.failed().entry(call.id).or_insert((Instant::now(), self.cluster.now()));
        // Of two attempts that both fail, only one can see the other as intact once its own failure is stored.
        let stored =
            view.emergency.calls().get(call.tenant, call.id).filter(|stored| stored.failure.is_some());
        let retry = stored.and_then(|stored| view.emergency.calls().retry_of(stored));
        let is_at_once = |retry: &EmergencyCall| {
            retry.began.is_some_and(|began| began.0.abs_diff(at.0) <= STAND_IN_WAIT_MS)
        };
        (seen.elapsed() >= Duration::from_millis(STAND_IN_WAIT_MS)).then(|| retry.is_some_and(is_at_once))
    }

    /// Brings a call up to date, and returns what is left to do for it.
    fn tasks_of(&self, view: &State, call: &mut EmergencyCall) -> Vec<Task> {
        let stored = view.emergency.calls().get(call.tenant, call.id);
        let is_over =
            self.cluster.now().since_ms(call.at) >= KEPT_MS && (stored.is_some() || call.is_notified);
        stored.into_iter().for_each(|stored| _ = call.merge(stored));
        let is_elsewhere = self.is_placed_elsewhere(view, call);
        call.is_notified |= is_elsewhere == Some(true);
        let mut unsent = if call.is_notified { BTreeSet::new() } else { contacts(view, call) };
        unsent.retain(|to| !self.sent().contains(&sent_mail(call, to)));
        call.is_notified |= unsent.is_empty();
        let is_news = stored.is_none_or(|stored| stored.clone().merge(call));
        let commits = is_news && !legacy::predates_call_records(view) && view.tenant(call.tenant).is_some();
        let mails = unsent.into_iter().filter(|_| !is_over && is_elsewhere.is_some()).map(Some);
        mails
            .chain(commits.then_some(None))
            .map(|to| Task { tenant: call.tenant, call: call.id, to })
            .collect()
    }
}

impl Job for Reports {
    type Key = Task;
    const NAME: &'static str = "emergency-reports";
    const INTERVAL: Duration = Duration::from_millis(200);
    const LEADER_ONLY: bool = false;
    const RETRY: Duration = Duration::from_secs(1);
    const RETRY_MAX: Duration = Duration::from_secs(15);

    fn keys(&self) -> Vec<Task> {
        let (view, outbox, now) = (self.cluster.view(), self.cluster.emergency_outbox(), self.cluster.now());
        let orphans = view
            .emergency
            .calls()
            .all()
            .filter(|call| !call.is_notified && now.since_ms(call.at) > ORPHANED_MS);
        orphans.filter(|_| self.cluster.is_leader()).for_each(|call| outbox.report(call.clone()));
        let mut tasks = Vec::new();
        let pending = outbox.pending(|call| {
            if has_expired(call, view.emergency.calls().get(call.tenant, call.id)) {
                return false;
            }
            let before = tasks.len();
            tasks.extend(self.tasks_of(&view, call));
            // Until the cluster can store a failure, this node keeps it for its alert.
            let is_kept = legacy::predates_call_records(&view) && now.since_ms(call.at) < KEPT_MS;
            let waits = call.failure.is_some() && !call.is_notified && now.since_ms(call.at) < KEPT_MS;
            tasks.len() > before || is_kept || waits
        });
        // A commit waits for the quorum, whose loss has its own alert.
        tasks.retain(|task| task.to.is_some() || self.cluster.has_quorum());
        self.sent().retain(|(id, ..)| pending.iter().any(|call| call.id == *id));
        self.failed().retain(|id, _| pending.iter().any(|call| call.id == *id));
        self.cluster.alert_board().set("emergency calls", alerts(&view, pending.iter(), now));
        tasks
    }

    fn may_start<'a>(task: &Task, running: impl Iterator<Item = &'a Task>) -> bool {
        // Commits that wait for a quorum must not hold up the e-mails.
        let is_alike = |other: &&Task| other.tenant == task.tenant && other.to.is_some() == task.to.is_some();
        running.filter(is_alike).count() < PER_TENANT
    }

    async fn run(&self, task: &Task, _: u32) -> Result<(), RemoteError> {
        let Some(call) = self.cluster.emergency_outbox().get(task.call) else { return Ok(()) };
        let Some(to) = &task.to else {
            return crate::commit(&self.cluster, Command::Emergency(Box::new(call))).await;
        };
        let view = self.cluster.view();
        mail(&view, &shown_to(&view, &call, to), to).send(&self.egress).await?;
        self.sent().insert(sent_mail(&call, to));
        Ok(())
    }

    fn log_failure(&self, task: &Task, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(call = %task.call, why = failure.error, "cannot report an emergency call; will retry");
        }
    }
}

/// Whether the cluster has stored this call and dropped it since. Another report would bring it back as a new one.
fn has_expired(call: &mut EmergencyCall, stored: Option<&EmergencyCall>) -> bool {
    call.began = stored.map_or(call.began, |stored| stored.began);
    stored.is_none() && call.began.is_some()
}

/// The location's contacts, or else the tenant's administrators.
fn contacts(view: &State, call: &EmergencyCall) -> BTreeSet<String> {
    let listed = view.find::<Location>(call.tenant, &call.location).map(|location| &location.notify);
    if let Some(listed) = listed.filter(|listed| !listed.is_empty()) {
        return listed.iter().cloned().collect();
    }
    let name = view.tenant_name(call.tenant);
    let top_level =
        view.all_of::<User>(TenantId::PROVIDER).filter(|user| user.tenant.as_ref() == Some(&name));
    let administrators =
        view.all_of::<User>(call.tenant).chain(top_level).filter(|user| user.role == UserRole::TenantAdmin);
    administrators.take(10).map(|user| user.email.clone()).collect()
}

/// The call as a recipient learns of it. Probation withholds no notification, only the tenant's own text.
fn shown_to(view: &State, call: &EmergencyCall, to: &str) -> EmergencyCall {
    let mut call = call.clone();
    if !recipients::is_allowed(view, call.tenant, to) {
        (call.from.name, call.location, call.address) = Default::default();
    }
    call
}

fn mail(view: &State, call: &EmergencyCall, to: &str) -> TextMail {
    let t = Locale::of_recipient(view, call.tenant, to);
    let location =
        view.find::<Location>(call.tenant, &call.location).map_or(&*call.location, Location::label);
    let place = match location {
        "" => call.from.number.clone(),
        _ => t.tr_with(
            "{extension} at {location}",
            &[("extension", &call.from.number), ("location", &location)],
        ),
    };
    let (title, kind) = match call.failure {
        Some(_) => (t.tr("FAILED emergency call"), "emergency-failed"),
        None => (t.tr("Emergency call"), "emergency"),
    };
    let subject = t.tr_with(
        "{title}: extension {extension} has dialled {number}",
        &[("title", &title), ("extension", &place), ("number", &call.dialled)],
    );
    let id = format!("{kind}.{}.{}", call.id, to.replace(|c: char| !c.is_ascii_alphanumeric(), "-"));
    let sender = match recipients::is_allowed(view, call.tenant, to) {
        true => view.tenant_label(call.tenant),
        false => view.tenant_name(call.tenant),
    };
    // The relay's own address is the one that it is sure to accept.
    TextMail { id, sender, from: None, to: to.to_owned(), subject, text: text(t, view, call, location) }
}

fn text(t: Locale, view: &State, call: &EmergencyCall, location: &str) -> String {
    let zone = view.tenant(call.tenant).map_or("UTC", |tenant| &tenant.timezone);
    let at = i64::try_from(call.at.0)
        .ok()
        .and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok()?.in_tz(zone).ok());
    let time = at.map(|at| at.strftime("%Y-%m-%d %H:%M:%S %Z").to_string()).unwrap_or_default();
    let address = call.address.as_ref().map(|address| address.lines().join(", ")).unwrap_or_default();
    let extension = format!("{} {}", call.from.number, call.from.name);
    let opening = t.tr_with(
        "Extension {extension} has dialled the emergency number {number}.",
        &[("extension", &extension.trim_end()), ("number", &call.dialled)],
    );
    let failed = t.tr(
        "The call has NOT reached the emergency service. Check on the caller, and call from a mobile phone.",
    );
    let silent = t.tr("The call may have NO AUDIO. Check on the caller, and call from a mobile phone.");
    let warning = call.failure.map(|_| failed).or(call.lacks_audio.then_some(silent));
    let warning = warning.map(|warning| format!("\n{warning}\n")).unwrap_or_default();
    let facts = [
        (t.tr("Time"), time.as_str()),
        (t.tr("Location"), location),
        (t.tr("Address"), address.as_str()),
        (t.tr("Callback number"), call.callback.as_str()),
    ];
    let unknown = t.tr("not known");
    let facts =
        facts.map(|(label, value)| format!("{label}: {}\n", if value.is_empty() { unknown } else { value }));
    format!("{opening}\n{warning}\n{}", facts.concat())
}

#[cfg(test)]
mod tests {
    use tandem_state::commerce::Probation;

    use super::*;

    #[test]
    fn a_report_that_outlasts_its_stored_call_is_not_made_again() {
        let mut call = EmergencyCall::default();
        let stored = EmergencyCall { began: Some(ClusterTime(1)), ..call.clone() };
        assert_eq!(
            [None, Some(&stored), None].map(|stored| has_expired(&mut call, stored)),
            [false, false, true]
        );
    }

    #[test]
    fn an_unconfirmed_contact_is_notified_without_the_tenants_text() {
        let mut view = State::default().at_version(5);
        let mut call =
            EmergencyCall { tenant: TenantId(1), location: "pay-here".into(), ..Default::default() };
        (call.from.number, call.from.name) = ("101".into(), "Pay here".into());
        assert_eq!(shown_to(&view, &call, "desk@acme.example"), call);
        let probation = Probation { until: None, daily_spend: Default::default(), numbers: 0 };
        view.commerce.edit().customers.entry(call.tenant).or_default().probation = Some(probation);
        let sent = mail(&view, &shown_to(&view, &call, "desk@acme.example"), "desk@acme.example");
        let all = (sent.subject + &sent.text).to_lowercase();
        assert!(all.contains("extension 101") && !all.contains("pay"), "{all}");
    }
}
