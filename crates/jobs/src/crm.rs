//! Call logging: sends each inbound and outbound call to its tenant's CRMs, with the live events that a template wants.
//!
//! The leader commits its position after each call. If it fails in between, the next leader repeats that one call, and
//! the template looks for the call's ID before it writes.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_integrations::crm::{CallFacts, Connection, Session, template};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::bounds::DAY_MS;
use tandem_state::config::{Crm, Kind};
use tandem_state::crm::{CallStage, CrmAction};
use tandem_state::cursors::{Advance, Reached};
use tandem_state::outbox::SkippedItem;
use tandem_state::{Call, CallId, Cdr, ClusterTime, Counterpart, State, TenantId};

use crate::cursors::{self, Cursor};
use crate::runner::{self, Job};

/// The most CDRs that one run reads. A call has far fewer.
const BATCH_MAX: usize = 1_000;
/// A call that the CRM has not taken after this time is skipped.
const KEPT_MS: u64 = 7 * DAY_MS;
/// A voicemail is committed after its call has ended. A call that may have left one waits this long.
const VOICEMAIL_WAIT_MS: u64 = 3_000;

/// A CRM's tenant and name.
type Name = (TenantId, String);

/// The two tasks of a CRM. Each has its own back-off, so that a call that cannot be logged delays no live event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    LiveEvents,
    Log,
}

type Key = (Name, Part);

pub(crate) struct CallLogging {
    egress: Egress,
    /// The active calls whose live events a CRM has refused. It gets them again with the ended call.
    deferred: Mutex<BTreeSet<(Name, CallId)>>,
}

impl CallLogging {
    pub(crate) fn new(egress: &Egress) -> CallLogging {
        CallLogging { egress: egress.clone(), deferred: Mutex::default() }
    }

    fn deferred(&self) -> MutexGuard<'_, BTreeSet<(Name, CallId)>> {
        self.deferred.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_due(&self, view: &State, crm: &Crm, call: &Call) -> bool {
        has_live_news(view, crm, call)
            && !self.deferred().contains(&((call.tenant, crm.name.clone()), call.id))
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
    const RETRIES_MAX: usize = 128;

    fn keys(&self) -> Vec<Key> {
        let view = self.egress.cluster().view();
        self.deferred().retain(|(_, call)| view.calls.active().contains_key(call));
        let mut keys: BTreeSet<Key> = view
            .cursors
            .cdr_ranges(Kind::Crm)
            .map(|(of, _)| ((of.tenant, of.key.clone()), Part::Log))
            .collect();
        for call in view.calls.active().values().take_while(|_| !view.config().crms.is_empty()) {
            let due = view.all_of::<Crm>(call.tenant).filter(|crm| self.is_due(&view, crm, call));
            keys.extend(due.map(|crm| ((call.tenant, crm.name.clone()), Part::LiveEvents)));
        }
        keys.into_iter().collect()
    }

    fn tenant(((tenant, _), _): &Key) -> Option<TenantId> {
        Some(*tenant)
    }

    /// Both tasks can send the live events of a call that is just ending.
    fn may_start<'a>((name, _): &Key, mut running: impl Iterator<Item = &'a Key>) -> bool {
        running.all(|(other, _)| other != name)
    }

    async fn run(&self, (name, part): &Key, failures: u32) -> Result<(), RemoteError> {
        let view = self.egress.cluster().view();
        let connection = view.find::<Crm>(name.0, &name.1).and_then(|crm| Connection::of(&view, name.0, crm));
        let Some(connection) = connection else { return Ok(()) };
        let client = Client { egress: &self.egress, session: Session::of(&self.egress, connection), name };
        if *part == Part::LiveEvents {
            return client.send_live_events(self, &view, failures).await;
        }
        let of = Counterpart::of::<Crm>(name.0, &name.1);
        let Some(range) = view.cursors.cdr_range(&of) else { return Ok(()) };
        let mut log = Log { client, until: range.until, read_to: range.next, committed: range.next };
        if cursors::deliver(&mut log, failures).await? && log.read_to > log.committed {
            log.client.advance(log.read_to, None).await?;
        }
        Ok(())
    }

    fn log_failure(&self, ((tenant, crm), _): &Key, failure: &runner::Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(%tenant, crm, why = failure.error, "cannot log a call to a CRM; will retry");
        }
    }
}

fn announced(view: &State, (tenant, crm): &Name, call: CallId) -> Option<CallStage> {
    view.crms.announced().get(&(*tenant, crm.clone(), call)).copied()
}

/// The live events that follow `sent`, and that the call has reached.
fn due_stages(sent: Option<CallStage>, call: &CallFacts) -> Vec<CallStage> {
    let reached = [Some(CallStage::Started), call.answer.map(|_| CallStage::Answered)];
    reached.into_iter().filter(|stage| *stage > sent).flatten().collect()
}

fn has_live_news(view: &State, crm: &Crm, call: &Call) -> bool {
    let is_live =
        template(view, &crm.template).is_some_and(|one| !one.started.is_empty() || !one.answered.is_empty());
    if !is_live || !crm.log_calls || view.is_off_net(call.tenant) {
        return false;
    }
    let sent = announced(view, &(call.tenant, crm.name.clone()), call.id);
    sent != Some(CallStage::Answered)
        && CallFacts::of_active(view, call).is_some_and(|facts| !due_stages(sent, &facts).is_empty())
}

fn count(result: &'static str) {
    metrics::counter!("tandem_crm_calls_total", "result" => result).increment(1);
}

/// One CRM, during one run of the job.
struct Client<'a> {
    egress: &'a Egress,
    session: Arc<Session>,
    name: &'a Name,
}

impl Client<'_> {
    /// Whether this node still leads, and the CRM is still as it was when the run began.
    fn is_current(&self) -> bool {
        let cluster = self.egress.cluster();
        cluster.is_leader()
            && cluster.view().find::<Crm>(self.name.0, &self.name.1) == Some(&self.session.connection.crm)
    }

    async fn send_live_events(
        &self,
        job: &CallLogging,
        view: &State,
        failures: u32,
    ) -> Result<(), RemoteError> {
        let (tenant, crm) = (self.name.0, &self.session.connection.crm);
        let calls = view.calls.of_tenant(tenant).filter(|call| job.is_due(view, crm, call));
        for call in calls.filter_map(|call| CallFacts::of_active(view, call)).collect::<Vec<_>>() {
            if !self.is_current() {
                break;
            }
            match self.announce(&call).await {
                // Nothing is lost, so a refusal needs no second try.
                Err(error) if Log::suspects_item(&error, failures.max(cursors::FAILURES_MIN)) => {
                    job.deferred().insert((self.name.clone(), call.id));
                }
                other => other?,
            }
        }
        Ok(())
    }

    async fn announce(&self, call: &CallFacts) -> Result<(), RemoteError> {
        let (cluster, (tenant, crm)) = (self.egress.cluster(), self.name);
        for stage in due_stages(announced(&cluster.view(), self.name, call.id), call) {
            self.reported(self.session.announce(self.egress, stage, call).await)?;
            let action = CrmAction::Announced { tenant: *tenant, crm: crm.clone(), call: call.id, stage };
            crate::commit(cluster, action.into()).await?;
        }
        Ok(())
    }

    /// Returns whether the CRM has taken the call.
    async fn log(&self, call: &CallFacts) -> Result<bool, RemoteError> {
        let template = &self.session.connection.template;
        if !template.started.is_empty() || !template.answered.is_empty() {
            match self.announce(call).await {
                // The CRM may take the ended call without its live events.
                Err(error) if error.is_rejected() && !template.log.is_empty() => {}
                other => other?,
            }
        }
        if template.log.is_empty() {
            return Ok(true);
        }
        self.reported(self.session.log(self.egress, call).await).inspect(|_| count("logged"))
    }

    async fn advance(&self, next: u64, call: Option<CallId>) -> Result<(), RemoteError> {
        let (cluster, of) = (self.egress.cluster(), Counterpart::of::<Crm>(self.name.0, &self.name.1));
        let command = Advance { of, to: Reached::Cdr { next, call } }.into_command(&cluster.view().common);
        crate::commit(cluster, command).await
    }

    fn reported<T>(&self, result: Result<T, RemoteError>) -> Result<T, RemoteError> {
        let text = result.as_ref().err().map(|error| format!("calls wait to be logged: {error}"));
        self.egress.report(self.session.connection.counterpart(), text.as_deref());
        result
    }
}

/// Logs a call that the CRM's cursor has passed. Live events are sent only if the template has nothing else.
pub(crate) async fn redeliver(egress: &Egress, of: &Counterpart, cdrs: &[Cdr]) -> Result<(), RemoteError> {
    let view = egress.cluster().view();
    let crm = view.find::<Crm>(of.tenant, &of.key).filter(|crm| crm.log_calls);
    let connection = crm.and_then(|crm| Connection::of(&view, of.tenant, crm));
    let session = Session::of(egress, connection.ok_or("call logging is off for this CRM")?);
    let call = CallFacts::of_cdrs(&view, cdrs).ok_or("the call's records were erased")?;
    if !session.connection.template.log.is_empty() {
        return session.log(egress, &call).await.map(drop);
    }
    for stage in due_stages(None, &call) {
        session.announce(egress, stage, &call).await?;
    }
    Ok(())
}

/// The ended calls that a CRM lacks. The positions are sequence numbers of the cluster's CDRs.
struct Log<'a> {
    client: Client<'a>,
    until: u64,
    read_to: u64,
    committed: u64,
}

struct EndedCall {
    facts: CallFacts,
    /// The position of its first CDR, and the one after its last.
    first: u64,
    next: u64,
    /// When it ended, if it may have left a voicemail.
    voicemail_at: Option<ClusterTime>,
}

impl Cursor for Log<'_> {
    type Item = EndedCall;
    const NAME: &'static str = "crm-logging";

    async fn read(&mut self) -> Result<Option<Vec<EndedCall>>, RemoteError> {
        let (cluster, from) = (self.client.egress.cluster(), self.read_to);
        let wanted = usize::try_from(self.until.saturating_sub(from)).unwrap_or(usize::MAX);
        let archive = cluster.archive();
        let read = tokio::task::spawn_blocking(move || archive.cdrs_from(from, wanted.min(BATCH_MAX))).await;
        let read = read??;
        let (lost, count) = (read.iter().take_while(|cdr| cdr.is_none()).count(), read.len());
        self.read_to += lost as u64;
        let cdrs: Vec<Cdr> = read.into_iter().skip(lost).map_while(|cdr| cdr).collect();
        let mut calls: Vec<&[Cdr]> = cdrs.chunk_by(|one, other| one.call == other.call).collect();
        if count < wanted && lost + cdrs.len() == count {
            // The batch may end within a call.
            calls.pop();
        }
        let (view, mut page) = (cluster.view(), Vec::new());
        for cdrs in calls {
            let first = self.read_to;
            self.read_to += cdrs.len() as u64;
            let own = cdrs.first().filter(|cdr| cdr.tenant == self.client.name.0);
            let Some(facts) = own.and_then(|_| CallFacts::of_cdrs(&view, cdrs)) else { continue };
            let by_mailbox = cdrs.iter().filter(|cdr| cdr.answer.is_some() && facts.answer.is_none());
            let voicemail_at = by_mailbox.map(|cdr| cdr.end).max();
            page.push(EndedCall { facts, first, next: self.read_to, voicemail_at });
        }
        Ok((self.read_to > from).then_some(page))
    }

    fn may_send(&self, call: &EndedCall) -> bool {
        let now = self.client.egress.cluster().now();
        self.client.is_current() && call.voicemail_at.is_none_or(|end| now.since_ms(end) >= VOICEMAIL_WAIT_MS)
    }

    async fn send(&mut self, calls: &[EndedCall]) -> Result<bool, RemoteError> {
        let Some(call) = calls.first() else { return Ok(false) };
        let cluster = self.client.egress.cluster();
        let now = cluster.view().clock.confirmed(cluster.now());
        if call.facts.end.is_some_and(|end| now.since_ms(end) > KEPT_MS) {
            count("expired");
            return self.list_skipped(call, "the CRM has failed for seven days").await.map(|()| false);
        }
        self.client.log(&call.facts).await
    }

    async fn pass(&mut self, calls: &[EndedCall], error: Option<&RemoteError>) -> Result<(), RemoteError> {
        let Some(EndedCall { facts, next, .. }) = calls.first() else { return Ok(()) };
        if let Some(error) = error {
            count("refused");
            let text = format!("the call with {} was not logged: {error}", facts.remote.number);
            self.client.egress.report(self.client.session.connection.counterpart(), Some(&text));
        }
        self.committed = *next;
        self.client.advance(*next, Some(facts.id)).await
    }

    async fn list_skipped(&mut self, call: &EndedCall, why: &str) -> Result<(), RemoteError> {
        let (Client { egress, name, .. }, EndedCall { facts, first, next, .. }) = (&self.client, call);
        let (receiver, item) = (
            Counterpart::of::<Crm>(name.0, &name.1),
            SkippedItem::Cdrs { first: *first, count: next - first },
        );
        crate::skipped::list(egress.cluster(), receiver, item, facts.id.to_string(), why).await
    }

    fn gives_up(error: &RemoteError) -> bool {
        error.is_rejected()
    }
}
