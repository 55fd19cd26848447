//! Call logging: sends each inbound and outbound call to its tenant's CRMs, with the live events that a template wants.
//!
//! The leader commits its position after each call. If it fails in between, the next leader repeats that one call, and
//! the template looks for the call's ID before it writes.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tandem_integrations::crm::{CallFacts, Connection, Session, template};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::bounds::DAY_MS;
use tandem_state::config::Crm;
use tandem_state::integrations::crm::{CallStage, CrmAction};
use tandem_state::{Call, CallId, Cdr, State, TenantId};

use crate::runner::{self, Job};

/// The most CDRs that one run reads. A call has far fewer.
const BATCH_MAX: usize = 1_000;
/// A call that the CRM has not taken after this time is dropped.
const KEPT_MS: u64 = 7 * DAY_MS;
/// A voicemail is committed after its call has ended. A call that may have left one waits this long.
const VOICEMAIL_WAIT_MS: u64 = 3_000;
const RETRY_AFTER_MAX: Duration = Duration::from_secs(300);

type Key = (TenantId, String);

pub(crate) struct CallLogging(Egress);

impl CallLogging {
    pub(crate) fn new(egress: &Egress) -> CallLogging {
        CallLogging(egress.clone())
    }
}

impl Job for CallLogging {
    type Key = Key;
    const NAME: &'static str = "crm-logging";
    const HAS_OWN_ALERT: bool = true;
    const INTERVAL: Duration = Duration::from_millis(500);
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(300);
    const CONCURRENCY: usize = 256;

    fn keys(&self) -> Vec<Key> {
        let view = self.0.cluster().view();
        let mut keys: BTreeSet<Key> = view.integrations.crm.cursors.keys().cloned().collect();
        for call in view.calls.active.values().take_while(|_| !view.config.crms.is_empty()) {
            let due = view.all_of::<Crm>(call.tenant).filter(|crm| has_live_news(&view, crm, call));
            keys.extend(due.map(|crm| (call.tenant, crm.name.clone())));
        }
        keys.into_iter().collect()
    }

    async fn run(&self, key: &Key, failures: u32) -> Result<(), String> {
        let view = self.0.cluster().view();
        let connection = view.find::<Crm>(key.0, &key.1).and_then(|crm| Connection::of(&view, key.0, crm));
        let Some(connection) = connection else { return Ok(()) };
        let run = Run { egress: &self.0, session: Session::of(&self.0, connection), key, failures };
        if run.send_live_events(&view).await? { run.log_calls().await } else { Ok(()) }
    }

    fn log_failure(&self, (tenant, crm): &Key, failure: &runner::Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(%tenant, crm, why = failure.error, "cannot log a call to a CRM; will retry");
        }
    }
}

fn announced(view: &State, (tenant, crm): &Key, call: CallId) -> Option<CallStage> {
    view.integrations.crm.announced.get(&(*tenant, crm.clone(), call)).copied()
}

/// The live events that follow `sent`, and that the call has reached.
fn due_stages(sent: Option<CallStage>, call: &CallFacts) -> Vec<CallStage> {
    let reached = [Some(CallStage::Started), call.answer.map(|_| CallStage::Answered)];
    reached.into_iter().filter(|stage| *stage > sent).flatten().collect()
}

fn has_live_news(view: &State, crm: &Crm, call: &Call) -> bool {
    let is_live =
        template(view, &crm.template).is_some_and(|one| !one.started.is_empty() || !one.answered.is_empty());
    if !is_live || !crm.log_calls {
        return false;
    }
    let sent = announced(view, &(call.tenant, crm.name.clone()), call.id);
    sent != Some(CallStage::Answered)
        && CallFacts::of_active(view, call).is_some_and(|facts| !due_stages(sent, &facts).is_empty())
}

/// The number of tries after which one call stops holding up the others. `None` if the fault is not the call's.
fn tries_max(failure: &RemoteError) -> Option<u32> {
    match failure.status? {
        400 | 409 | 413 | 422 => Some(3),
        500 => Some(10),
        _ => None,
    }
}

fn count(result: &'static str) {
    metrics::counter!("tandem_crm_calls_total", "result" => result).increment(1);
}

/// One run of the job for one CRM.
struct Run<'a> {
    egress: &'a Egress,
    session: Arc<Session>,
    key: &'a Key,
    /// Earlier runs that failed in a row. After those, a run ends at its first success, which resets the count.
    failures: u32,
}

impl Run<'_> {
    /// Whether this node still leads, and the CRM is still as it was when the run began.
    fn may_send(&self) -> bool {
        let cluster = self.egress.cluster();
        cluster.is_leader()
            && cluster.view().find::<Crm>(self.key.0, &self.key.1) == Some(&self.session.connection.crm)
    }

    /// Returns whether the run may go on.
    async fn send_live_events(&self, view: &State) -> Result<bool, String> {
        let (tenant, crm) = (self.key.0, &self.session.connection.crm);
        let calls =
            view.calls.active.values().filter(|call| call.tenant == tenant && has_live_news(view, crm, call));
        for call in calls.filter_map(|call| CallFacts::of_active(view, call)).collect::<Vec<_>>() {
            if !self.may_send() {
                return Ok(false);
            }
            self.announce(&call).await?;
            if self.failures > 0 {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn announce(&self, call: &CallFacts) -> Result<(), String> {
        let (cluster, (tenant, crm)) = (self.egress.cluster(), self.key);
        for stage in due_stages(announced(&cluster.view(), self.key, call.id), call) {
            self.settle(call, self.session.announce(self.egress, stage, call).await).await?;
            let action = CrmAction::Announced { tenant: *tenant, crm: crm.clone(), call: call.id, stage };
            crate::commit(cluster, action.into()).await?;
        }
        Ok(())
    }

    async fn log_calls(&self) -> Result<(), String> {
        let cluster = self.egress.cluster();
        let Some(cursor) = cluster.view().integrations.crm.cursors.get(self.key).copied() else {
            return Ok(());
        };
        let wanted = usize::try_from(cursor.until.saturating_sub(cursor.next)).unwrap_or(usize::MAX);
        let archive = cluster.archive();
        let read =
            tokio::task::spawn_blocking(move || archive.cdrs_from(cursor.next, wanted.min(BATCH_MAX))).await;
        let cdrs = read.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
        let mut calls: Vec<&[Cdr]> = cdrs.chunk_by(|one, other| one.call == other.call).collect();
        if cdrs.len() < wanted {
            // The batch may end within a call.
            calls.pop();
        }
        let (mut next, mut committed) = (cursor.next, cursor.next);
        for cdrs in calls {
            let own = cdrs.first().filter(|cdr| cdr.tenant == self.key.0);
            let call = own.and_then(|_| CallFacts::of_cdrs(&cluster.view(), cdrs));
            next += cdrs.len() as u64;
            let Some(call) = call else { continue };
            if !self.may_send() || self.awaits_voicemail(&call, cdrs) {
                return Ok(());
            }
            self.log(&call).await?;
            self.advance(next, Some(call.id)).await?;
            committed = next;
            if self.failures > 0 {
                return Ok(());
            }
        }
        if next > committed { self.advance(next, None).await } else { Ok(()) }
    }

    fn awaits_voicemail(&self, call: &CallFacts, cdrs: &[Cdr]) -> bool {
        let is_recent = |cdr: &Cdr| self.egress.cluster().now().since_ms(cdr.end) < VOICEMAIL_WAIT_MS;
        call.answer.is_none() && cdrs.iter().any(|cdr| cdr.answer.is_some() && is_recent(cdr))
    }

    async fn log(&self, call: &CallFacts) -> Result<(), String> {
        let template = &self.session.connection.template;
        let now = self.egress.cluster().view().nodes.clock.confirmed(self.egress.cluster().now());
        if call.end.is_some_and(|end| now.since_ms(end) > KEPT_MS) {
            count("expired");
            tracing::warn!(
                alert = "message_lost",
                "a call is not logged to its CRM, which has failed for seven days"
            );
            return Ok(());
        }
        if !template.started.is_empty() || !template.answered.is_empty() {
            self.announce(call).await?;
        }
        if !template.log.is_empty() {
            let is_logged = self.settle(call, self.session.log(self.egress, call).await).await?;
            count(if is_logged { "logged" } else { "refused" });
        }
        Ok(())
    }

    async fn advance(&self, next: u64, call: Option<CallId>) -> Result<(), String> {
        let action = CrmAction::Logged { tenant: self.key.0, crm: self.key.1.clone(), next, call };
        crate::commit(self.egress.cluster(), action.into()).await
    }

    /// Reports the result of an exchange. `Ok(false)` gives the exchange up, and an error has it tried again.
    async fn settle(&self, call: &CallFacts, result: Result<(), RemoteError>) -> Result<bool, String> {
        let counterpart = self.session.connection.counterpart();
        let Err(failure) = result else {
            self.egress.report(counterpart, None);
            return Ok(true);
        };
        if tries_max(&failure).is_some_and(|tries| self.session.count_refusal(call.id) >= tries) {
            let text = format!("the call with {} was not logged: {}", call.remote.number, failure.text);
            self.egress.report(counterpart, Some(&text));
            return Ok(false);
        }
        self.egress.report(counterpart, Some(&format!("calls wait to be logged: {}", failure.text)));
        tokio::time::sleep(failure.retry_after.min(RETRY_AFTER_MAX)).await;
        Err(failure.text)
    }
}
