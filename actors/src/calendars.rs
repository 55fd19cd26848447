//! People's calendars: the leader reads them, and tells the log who is busy and until when.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tandem_state::config::Calendar;
use tandem_state::{ClusterTime, State, TenantId};
use tandem_switching::calendar::{self, Busy};
use tandem_transport::http::WebError;
use tokio::task::JoinSet;

use crate::calls::webhooks;
use crate::shared::Shared;

/// Between two looks for who is busy now.
const LOOK: Duration = Duration::from_secs(5);
/// Each calendar is read so often, and at once when it is another one.
const READ: Duration = Duration::from_secs(300);
/// One that could not be read is tried again after this time; each time in a row that is twice as long, up to `READ`.
const AGAIN: Duration = Duration::from_secs(30);
/// A server answers within this time.
const WITHIN: Duration = Duration::from_secs(20);
/// Calendars that are read at once, and those of one tenant: nobody's silent servers keep others waiting.
const AT_ONCE: usize = 50;
const AT_ONCE_OF_TENANT: usize = 5;
/// What is to come within this time is known, if the server says nothing for so long.
const AHEAD_MS: u64 = 24 * 3_600_000;

type Owner = (TenantId, String);

/// What was read of one.
struct Known {
    of: Calendar,
    due: Instant,
    busy: Vec<Busy>,
    /// So often in a row it could not be read.
    failures: u32,
    is_read: bool,
}

impl Known {
    fn take(&mut self, found: Option<Vec<Busy>>) {
        self.is_read = false;
        self.failures = if found.is_some() { 0 } else { self.failures.saturating_add(1) };
        let wait = match self.failures {
            0 => READ,
            failures => AGAIN.saturating_mul(1 << (failures - 1).min(8)).min(READ),
        };
        self.due = Instant::now() + wait;
        // Of one that can't be read now what was known stays.
        self.busy = found.unwrap_or_else(|| std::mem::take(&mut self.busy));
    }
}

pub(crate) async fn serve(shared: Arc<Shared>) {
    let mut known: HashMap<Owner, Known> = HashMap::new();
    let mut reads = JoinSet::new();
    loop {
        let next = tokio::time::timeout(LOOK, reads.join_next()).await;
        match next {
            Ok(Some(Ok((owner, of, found)))) => {
                // It may be another one since.
                if let Some(known) = known.get_mut(&owner).filter(|known| known.of == of) {
                    known.take(found);
                }
            }
            Ok(Some(Err(_))) | Err(_) => {}
            Ok(None) => tokio::time::sleep(LOOK).await,
        }
        if !shared.cluster.is_leader() {
            known.clear();
            continue;
        }
        let view = shared.cluster.view();
        known.retain(|(tenant, number), known| {
            let calendar = view.extension(*tenant, number).and_then(|one| one.calendar.as_deref());
            calendar.is_some_and(|calendar| *calendar == known.of)
        });
        for (owner, of) in due(&view, &known) {
            let one = known.entry(owner.clone()).or_insert_with(|| Known {
                of: of.clone(),
                due: Instant::now(),
                busy: Vec::new(),
                failures: 0,
                is_read: true,
            });
            one.is_read = true;
            let shared = Arc::clone(&shared);
            reads.spawn(async move {
                let found = tokio::spawn(read(shared, owner.clone(), of.clone())).await.ok().flatten();
                (owner, of, found)
            });
        }
        for ((tenant, number), Known { busy, .. }) in &known {
            let (view, now) = (shared.cluster.view(), shared.cluster.now());
            if let Some(command) = calendar::told(&view, (*tenant, number), busy, now) {
                shared.propose(command).await;
            }
        }
    }
}

/// Those that are to be read now, as far as there is room for more.
fn due(view: &State, known: &HashMap<Owner, Known>) -> Vec<(Owner, Calendar)> {
    let mut at_once: HashMap<TenantId, usize> = HashMap::new();
    known.iter().filter(|(_, known)| known.is_read).for_each(|((tenant, _), _)| {
        *at_once.entry(*tenant).or_default() += 1;
    });
    let mut room = AT_ONCE.saturating_sub(at_once.values().sum());
    let all =
        view.config.extensions.iter().filter_map(|(owner, one)| Some((owner, one.calendar.as_deref()?)));
    let is_due =
        |owner: &Owner| known.get(owner).is_none_or(|known| !known.is_read && known.due <= Instant::now());
    let due = all.filter(|(owner, _)| is_due(owner)).filter(|((tenant, _), _)| {
        let share = at_once.entry(*tenant).or_default();
        let fits = *share < AT_ONCE_OF_TENANT && room > 0;
        (*share, room) = (*share + usize::from(fits), room - usize::from(fits));
        fits
    });
    due.map(|(owner, one)| (owner.clone(), one.clone())).collect()
}

async fn read(shared: Arc<Shared>, (tenant, number): Owner, of: Calendar) -> Option<Vec<Busy>> {
    let now = shared.cluster.now();
    let zone = shared.cluster.view().tenant(tenant)?.timezone.clone();
    match fetch(&shared, &of, now).await {
        Ok(text) => {
            let ahead = (now, now.plus_ms(AHEAD_MS));
            tokio::task::spawn_blocking(move || calendar::busy(&text, &zone, ahead)).await.ok()
        }
        Err(error) => {
            metrics::counter!("tandem_calendars_failed_total").increment(1);
            tracing::warn!(%tenant, number, %error, "a calendar can't be read");
            None
        }
    }
}

/// A file says all; what speaks CalDAV and has no file is asked for what is to come.
async fn fetch(shared: &Arc<Shared>, of: &Calendar, now: ClusterTime) -> Result<String, WebError> {
    let web = webhooks::web(shared)?;
    let auth = of.auth.as_ref().map(|login| (login.username.as_str(), login.password.0.as_str()));
    let file = web.calendar(&of.url, auth, None, WITHIN).await;
    match file {
        Ok(text) if text.contains("BEGIN:VCALENDAR") => return Ok(text),
        Ok(_) | Err(WebError::Status(404..=405 | 501)) => {}
        Err(error) => return Err(error),
    }
    let query = calendar::query((now, now.plus_ms(AHEAD_MS)));
    let found = web.calendar(&of.url, auth, Some(query), WITHIN).await?;
    calendar::in_answer(&found).ok_or(WebError::Answer)
}
