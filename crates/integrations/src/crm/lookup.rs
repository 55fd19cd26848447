//! Caller lookup. All of a tenant's CRMs are asked at once, and calls from one number share a request.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tandem_state::bounds::{DISPLAY_NAME_MAX, URL_MAX};
use tandem_state::config::Crm;
use tandem_state::{Counterpart, State, TenantId};
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use super::session::lock;
use super::{Connection, Session, Variables, display_line, number, searchable_number, value};
use crate::{Egress, RemoteError};

/// The time for all requests of a lookup.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);
const FOUND_KEPT: Duration = Duration::from_secs(300);
/// Short, because people add an unknown caller to the CRM.
const UNKNOWN_KEPT: Duration = Duration::from_secs(30);
const CACHED_MAX: usize = 1_000;

/// The record of a CRM that has a number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The CRM product's name.
    pub source: String,
    pub name: String,
    pub company: String,
    /// The record's page. Empty if the template gives none.
    pub link: String,
}

impl Record {
    fn of(connection: &Connection, variables: &Variables) -> Option<Record> {
        let [name, company] =
            ["name", "company"].map(|name| display_line(value(variables, name), DISPLAY_NAME_MAX));
        let link = value(variables, "link");
        let is_web = link.len() <= URL_MAX && (link.starts_with("https://") || link.starts_with("http://"));
        let template = &connection.template;
        let source = if template.title.is_empty() { &template.name } else { &template.title }.clone();
        let name = if name.is_empty() { company.clone() } else { name };
        let company = if company == name { String::new() } else { company };
        (!name.is_empty()).then(|| Record {
            source,
            name,
            company,
            link: if is_web { link } else { "" }.to_owned(),
        })
    }
}

#[derive(Debug, Clone)]
enum Progress {
    Running,
    Done(Option<Record>),
}

/// The running and the recent lookups of one CRM, each with its expiry, by number.
#[derive(Default)]
pub(super) struct Cache(HashMap<String, (watch::Receiver<Progress>, Instant)>);

impl Cache {
    fn get(&self, number: &str) -> Option<watch::Receiver<Progress>> {
        self.0
            .get(number)
            .filter(|(_, expires)| *expires > Instant::now())
            .map(|(progress, _)| progress.clone())
    }

    fn insert(&mut self, number: &str, progress: watch::Receiver<Progress>, kept: Duration) {
        if self.0.len() >= CACHED_MAX {
            let first = self.0.values().map(|(_, expires)| *expires).min().unwrap_or_else(Instant::now);
            let until = first.max(Instant::now());
            self.0.retain(|_, (_, expires)| *expires > until);
        }
        self.0.insert(number.to_owned(), (progress, Instant::now() + kept));
    }
}

fn count(result: &'static str) {
    metrics::counter!("tandem_crm_lookups_total", "result" => result).increment(1);
}

/// The lookups of one number in a tenant's CRMs, in the order of their names. They go on if this is dropped.
#[derive(Debug, Clone)]
pub struct Lookup(Vec<watch::Receiver<Progress>>);

impl Lookup {
    /// Starts the lookups that are not cached. Never waits.
    pub fn start(egress: &Egress, view: &State, tenant: TenantId, number: &str) -> Lookup {
        let crms = view.all_of::<Crm>(tenant).filter(|crm| crm.lookup);
        let connections = crms.filter_map(|crm| Connection::of(view, tenant, crm));
        let start = |connection: Connection| {
            let rules = view.tenant(tenant)?.dial_rules.as_ref();
            let variables = number::variables(&searchable_number(number, rules)?, rules);
            Session::of(egress, connection).start_lookup(egress, variables)
        };
        Lookup(connections.filter(|one| !one.template.lookup.is_empty()).filter_map(start).collect())
    }

    /// The best record so far.
    pub fn record(&self) -> Option<Record> {
        self.0.iter().find_map(|progress| match &*progress.borrow() {
            Progress::Done(record) => record.clone(),
            Progress::Running => None,
        })
    }

    /// Whether waiting would change nothing.
    pub fn is_settled(&self) -> bool {
        let open = self.0.iter().find(|progress| !matches!(*progress.borrow(), Progress::Done(None)));
        open.is_none_or(|progress| matches!(*progress.borrow(), Progress::Done(_)))
    }

    /// Waits until the lookup is settled, which takes at most five seconds. It is safe to cancel.
    pub async fn settle(&mut self) {
        for progress in &mut self.0 {
            let done = progress.wait_for(|progress| matches!(progress, Progress::Done(_))).await;
            if done.is_ok_and(|done| matches!(*done, Progress::Done(Some(_)))) {
                return;
            }
        }
    }
}

impl Session {
    /// `None` if the CRM has too many lookups running.
    fn start_lookup(
        self: Arc<Self>,
        egress: &Egress,
        variables: Variables,
    ) -> Option<watch::Receiver<Progress>> {
        let (mut cache, number) = (lock(&self.cache), value(&variables, "number").to_owned());
        if let Some(known) = cache.get(&number) {
            count("cached");
            return Some(known);
        }
        let slot = Arc::clone(&self.lookup_slots).try_acquire_owned().inspect_err(|_| count("busy")).ok()?;
        let (report, progress) = watch::channel(Progress::Running);
        cache.insert(&number, progress.clone(), LOOKUP_TIMEOUT);
        let (session, egress) = (Arc::clone(&self), egress.clone());
        tokio::spawn(async move {
            let result = session.look_up(&egress, variables).await;
            let (label, kept) = match &result {
                Ok(Some(_)) => ("found", FOUND_KEPT),
                Ok(None) => ("unknown", UNKNOWN_KEPT),
                Err(_) => ("error", Duration::ZERO),
            };
            count(label);
            lock(&session.cache).insert(&number, report.subscribe(), kept);
            drop(slot);
            report.send_replace(Progress::Done(result.unwrap_or_default()));
        });
        Some(progress)
    }

    /// Asks the CRM, and reports the result.
    async fn look_up(&self, egress: &Egress, variables: Variables) -> Result<Option<Record>, RemoteError> {
        let (prepared, tenant) = (egress.clone(), self.connection.tenant);
        let _ = tokio::task::spawn_blocking(move || prepared.prepare(tenant)).await;
        let result = match timeout(
            LOOKUP_TIMEOUT,
            self.run(egress, &self.connection.template.lookup, variables),
        )
        .await
        {
            Ok(Ok(variables)) => Ok(Record::of(&self.connection, &variables)),
            Ok(Err(failure)) => Err(failure),
            Err(_) => Err(format!("the CRM did not respond within {} s", LOOKUP_TIMEOUT.as_secs()).into()),
        };
        // While calls wait to be logged, a good lookup must not hide why they wait.
        let crm = Counterpart::of::<Crm>(tenant, &self.connection.crm.name);
        if result.is_err() || egress.cluster().view().cursors.cdr_range(&crm).is_none() {
            egress.report(
                self.connection.counterpart(),
                result.as_ref().err().map(|error| error.text.as_str()),
            );
        }
        result
    }
}

/// Looks a searchable number up in one CRM, bypassing the cache.
pub async fn test_lookup(
    egress: &Egress,
    view: &State,
    connection: Connection,
    number: &str,
) -> Result<Option<Record>, RemoteError> {
    let rules = view.tenant(connection.tenant).and_then(|tenant| tenant.dial_rules.as_ref());
    let session = Session::of(egress, connection);
    let _slot = session.lookup_slots.try_acquire().map_err(|_| "too many lookups are running; try again")?;
    lock(&session.cache).0.remove(number);
    session.look_up(egress, number::variables(number, rules)).await
}

#[cfg(test)]
mod tests {
    use super::*;

    fn done(name: &str) -> Progress {
        let record =
            Record { source: String::new(), name: name.into(), company: String::new(), link: String::new() };
        Progress::Done(Some(record).filter(|_| !name.is_empty()))
    }

    #[tokio::test]
    async fn the_first_crm_wins_and_a_later_one_stands_in_while_it_is_slow() {
        let (first, slow) = watch::channel(Progress::Running);
        let mut lookup = Lookup(vec![watch::channel(done("")).1, slow, watch::channel(done("Later")).1]);
        assert_eq!((lookup.is_settled(), lookup.record().unwrap().name.as_str()), (false, "Later"));
        first.send_replace(done("First"));
        lookup.settle().await;
        assert_eq!((lookup.is_settled(), lookup.record().unwrap().name.as_str()), (true, "First"));
    }

    #[tokio::test(start_paused = true)]
    async fn the_cache_is_bounded_and_its_entries_expire() {
        let mut cache = Cache::default();
        for number in 0..=CACHED_MAX {
            cache.insert(&number.to_string(), watch::channel(done("")).1, UNKNOWN_KEPT);
            tokio::time::advance(Duration::from_millis(1)).await;
        }
        assert_eq!(
            (cache.0.len(), cache.get("0").is_some(), cache.get("1").is_some()),
            (CACHED_MAX, false, true)
        );
        tokio::time::advance(UNKNOWN_KEPT).await;
        assert!(cache.get("1").is_none());
    }
}
