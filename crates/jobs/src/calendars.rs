//! Calendar-based do not disturb (DND). The leader fetches each extension's calendar (iCalendar, CalDAV or
//! Microsoft Graph), and commits until when the extension is busy, and why its calendar cannot be read.

mod icalendar;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::graph::{Graph, Mailbox};
use tandem_integrations::{Egress, ErrorKind, RemoteError};
use tandem_state::bounds::truncate;
use tandem_state::config::{Calendar, ConfigChange, MicrosoftApp};
use tandem_state::tenants::legacy;
use tandem_state::{ClusterTime, Command, State, TenantId};
use tandem_transport::http::{HttpClient, HttpClientError};

use self::icalendar::{BusyInterval, CalendarError, Owner};
use crate::runner::{Failure, Job};

/// The timeout of one HTTP request.
const HTTP_TIMEOUT: Duration = Duration::from_secs(20);
/// How far ahead events are read. They still apply while the calendar server is down.
const LOOKAHEAD_MS: u64 = 24 * 3_600_000;
/// The most bytes of an error that are stored.
const ERROR_MAX: usize = 200;

/// An extension and the source of its calendar. A changed source is a new key, which is fetched at once.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Source {
    tenant: TenantId,
    number: String,
    url: String,
    auth: Option<(String, String)>,
    mailbox: String,
    /// For a mailbox: the settings of the tenant's Microsoft app.
    app: Option<[String; 5]>,
}

impl Source {
    fn new(view: &State, tenant: TenantId, number: &str, calendar: &Calendar) -> Source {
        let auth = calendar.auth.as_ref().map(|login| (login.username.clone(), login.password.0.clone()));
        let (url, mailbox) = (calendar.url.clone(), calendar.mailbox.clone());
        let app = view.all_of::<MicrosoftApp>(tenant).next().filter(|_| !mailbox.is_empty()).map(|app| {
            [&app.login_url, &app.graph_url, &app.directory_id, &app.client_id, &app.client_secret.0]
                .map(String::clone)
        });
        Source { tenant, number: number.to_owned(), url, auth, mailbox, app }
    }

    fn is_configured(&self, view: &State) -> bool {
        let calendar = view.extension(self.tenant, &self.number).and_then(|one| one.calendar.as_deref());
        calendar.is_some_and(|calendar| Source::new(view, self.tenant, &self.number, calendar) == *self)
    }

    fn owner(&self, view: &State) -> Option<Owner> {
        let email = view.extension(self.tenant, &self.number)?.email.clone();
        let login = self.auth.iter().map(|(user, _)| user.clone());
        Some(Owner {
            zone: view.tenant(self.tenant)?.timezone.clone(),
            addresses: login.chain([email]).collect(),
        })
    }
}

/// The outcome of the fetches of one calendar.
#[derive(Clone, Default)]
struct Fetched {
    /// The busy times of the last successful fetch. They stay in force while fetches fail.
    busy: Vec<BusyInterval>,
    /// Why the last fetch failed. Empty if it succeeded.
    error: String,
}

impl Fetched {
    fn record(&mut self, result: &Result<Vec<BusyInterval>, RemoteError>) {
        match result {
            Ok(busy) => *self = Fetched { busy: busy.clone(), error: String::new() },
            Err(error) => truncate(&error.text, ERROR_MAX).clone_into(&mut self.error),
        }
    }

    /// The command that updates the extension's `busy_until` and calendar error, or `None` if they are up to date.
    fn update_command(self, view: &State, source: &Source, now: ClusterTime) -> Option<Command> {
        let own = view.extension(source.tenant, &source.number)?;
        let mut updated = own.clone();
        // A time that has passed is cleared too, because BLF follows only changes of the state.
        updated.busy_until = icalendar::until(&self.busy, now).unwrap_or_default();
        // An earlier state machine version would refuse the whole command.
        if !legacy::omits_calendar_error(view) {
            updated.calendar.as_mut()?.error = self.error;
        }
        let name = view.tenant(source.tenant)?.name.clone();
        (updated != *own).then(|| Command::Configure { changes: vec![ConfigChange::put(name, updated)] })
    }
}

/// The state that [`Fetch`] and [`Status`] share.
pub(crate) struct Calendars {
    cluster: Cluster,
    egress: Egress,
    graph: Graph,
    fetched: Mutex<BTreeMap<Source, Fetched>>,
}

impl Calendars {
    pub(crate) fn new(egress: &Egress) -> Arc<Calendars> {
        let (cluster, graph) = (egress.cluster().clone(), Graph::new(egress.clone()));
        Arc::new(Calendars { cluster, egress: egress.clone(), graph, fetched: Mutex::default() })
    }

    fn fetched(&self) -> MutexGuard<'_, BTreeMap<Source, Fetched>> {
        self.fetched.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The command that updates an extension's busy status, if that has changed.
    fn update(&self, source: &Source) -> Option<Command> {
        let view = self.cluster.view();
        let fetched = self.fetched().get(source).filter(|_| source.is_configured(&view))?.clone();
        fetched.update_command(&view, source, self.cluster.now())
    }

    /// Fetches and parses a calendar. The error is for the calendar's owner.
    async fn read(&self, source: &Source, owner: Owner) -> Result<Vec<BusyInterval>, RemoteError> {
        let now = self.cluster.now();
        let window = (now, now.plus_ms(LOOKAHEAD_MS));
        if !source.mailbox.is_empty() {
            return self.read_mailbox(source, &owner.zone, window).await;
        }
        let http = self.egress.http_of(source.tenant);
        let text = fetch(&http, source, now).await.map_err(explain)?;
        let parsed = tokio::task::spawn_blocking(move || icalendar::busy_times(&text, &owner, window));
        let busy = parsed.await.unwrap_or(Err(CalendarError::Malformed));
        busy.map_err(|why| RemoteError::new(ErrorKind::Rejected, why.to_string()))
    }

    async fn read_mailbox(
        &self,
        source: &Source,
        zone: &str,
        window: BusyInterval,
    ) -> Result<Vec<BusyInterval>, RemoteError> {
        let app = self.cluster.view().all_of::<MicrosoftApp>(source.tenant).next().cloned();
        let app =
            app.ok_or("the tenant has no Microsoft app; an administrator must connect Microsoft 365 first")?;
        let mailbox = Mailbox { tenant: source.tenant, app: &app, address: &source.mailbox, zone };
        let mut busy = self.graph.busy_periods(&mailbox, window).await?;
        busy.sort_unstable();
        Ok(busy)
    }
}

/// Says what a failed request means for the calendar's owner.
fn explain(error: HttpClientError) -> RemoteError {
    let text = match error {
        HttpClientError::Status(401 | 403) => format!("{error}; check the user name and password"),
        HttpClientError::Status(404 | 405 | 410 | 501) => format!("{error}; check the URL"),
        HttpClientError::Status(300..=399) => {
            format!("{error}: a redirect to a private address, from HTTPS to HTTP, or more than five times")
        }
        HttpClientError::InvalidResponse => {
            "the URL leads to no iCalendar file or CalDAV calendar; use the calendar's sharing link"
                .to_owned()
        }
        HttpClientError::Connection(_) => format!("cannot reach the calendar server: {error}"),
        _ => error.to_string(),
    };
    match error {
        HttpClientError::Status(status) => RemoteError::of_status(status, text),
        HttpClientError::InvalidResponse | HttpClientError::CalendarTooLarge => {
            RemoteError::new(ErrorKind::Rejected, text)
        }
        _ => text.into(),
    }
}

/// Fetches each calendar every five minutes.
pub(crate) struct Fetch(pub(crate) Arc<Calendars>);

impl Job for Fetch {
    type Key = Source;
    const NAME: &'static str = "calendars";
    const HAS_OWN_ALERT: bool = true;
    const INTERVAL: Duration = Duration::from_secs(5);
    const PAUSE: Duration = Duration::from_secs(300);
    const RETRY: Duration = Duration::from_secs(30);
    const RETRY_MAX: Duration = Duration::from_secs(300);
    const CONCURRENCY: usize = 50;
    const PER_TENANT: usize = 5;

    fn keys(&self) -> Vec<Source> {
        let view = self.0.cluster.view();
        let extensions = view.config().extensions.iter();
        let extensions =
            extensions.filter(|((tenant, _), one)| one.calendar.is_some() && !view.is_staged(*tenant));
        extensions
            .filter_map(|((tenant, number), one)| {
                Some(Source::new(&view, *tenant, number, one.calendar.as_deref()?))
            })
            .collect()
    }

    fn tenant(source: &Source) -> Option<TenantId> {
        Some(source.tenant)
    }

    async fn run(&self, source: &Source, _: u32) -> Result<(), RemoteError> {
        let calendars = &self.0;
        let Some(owner) = source.owner(&calendars.cluster.view()) else { return Ok(()) };
        let result = calendars.read(source, owner).await;
        calendars.fetched().entry(source.clone()).or_default().record(&result);
        if let Some(command) = calendars.update(source).filter(|_| calendars.cluster.is_leader()) {
            // `Status` repeats an update that fails.
            let _ = crate::propose(&calendars.cluster, command).await;
        }
        result.map(drop)
    }

    fn log_failure(&self, source: &Source, failure: &Failure, _: bool) {
        metrics::counter!("tandem_calendars_failed_total").increment(1);
        tracing::warn!(tenant = %source.tenant, number = source.number, error = failure.error,
            "cannot read a calendar");
    }
}

/// Updates the busy status of extensions as their events begin and end.
pub(crate) struct Status(pub(crate) Arc<Calendars>);

impl Job for Status {
    type Key = Source;
    const NAME: &'static str = "calendar-status";
    const INTERVAL: Duration = Duration::from_secs(5);
    const CONCURRENCY: usize = 8;

    fn keys(&self) -> Vec<Source> {
        let view = self.0.cluster.view();
        self.0.fetched().retain(|source, _| source.is_configured(&view));
        let sources: Vec<Source> = self.0.fetched().keys().cloned().collect();
        sources.into_iter().filter(|source| self.0.update(source).is_some()).collect()
    }

    async fn run(&self, source: &Source, _: u32) -> Result<(), RemoteError> {
        let Some(command) = self.0.update(source) else { return Ok(()) };
        crate::commit(&self.0.cluster, command).await
    }

    fn log_failure(&self, source: &Source, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            let (tenant, number) = (source.tenant, &source.number);
            tracing::warn!(%tenant, number, error = failure.error, "cannot update the busy status from a calendar");
        }
    }

    /// The cache would be stale when this node leads again.
    fn stand_by(&self) {
        self.0.fetched().clear();
    }
}

/// Tries a plain GET for an iCalendar file first. If the URL has none, sends a CalDAV query for the upcoming events.
async fn fetch(http: &HttpClient, source: &Source, now: ClusterTime) -> Result<String, HttpClientError> {
    let auth = source.auth.as_ref().map(|(user, password)| (user.as_str(), password.as_str()));
    let file = http.calendar(&source.url, auth, None, HTTP_TIMEOUT).await;
    match file {
        Ok(text) if text.contains("BEGIN:VCALENDAR") => return Ok(text),
        Ok(_) | Err(HttpClientError::Status(404..=405 | 501)) => {}
        Err(error) => return Err(error),
    }
    let query = icalendar::query((now, now.plus_ms(LOOKAHEAD_MS)));
    let found = http.calendar(&source.url, auth, Some(query), HTTP_TIMEOUT).await?;
    icalendar::calendars_in_response(&found).ok_or(HttpClientError::InvalidResponse)
}
