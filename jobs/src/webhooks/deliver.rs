//! Posts one batch of a webhook's backlog, and commits the new cursor with the entries for the delivery log.

use std::time::{Duration, Instant};

use tandem_cluster::archive::{Archive, ArchiveError, EventsRead};
use tandem_integrations::Egress;
use tandem_integrations::webhook::{self, Attempt, Message};
use tandem_state::config::Webhook;
use tandem_state::integrations::IntegrationAction;
use tandem_state::integrations::webhook::{
    Backlog, Delivery, DeliveryState, Progress, WebhookAction, WebhookChange,
};
use tandem_state::{Event, EventId, State, TenantId};
use tokio::sync::Semaphore;

use super::RenderEvent;

const BATCH_EVENTS_MAX: usize = 100;
/// The cursor is committed after this time. A new leader repeats the events since the last commit.
const BATCH_TIME_MAX: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(600);
const RETRY_AFTER_MAX: Duration = Duration::from_secs(3_600);

/// Long backlogs share these reads of the archive, so that they leave the disk and the cores to others.
static LONG_READS: Semaphore = Semaphore::const_new(2);
/// A backlog is long if it starts this many log entries ago.
const LONG_ENTRIES: u64 = 1_000;

/// The range to serve now, with its number. New events go before replays.
pub(super) fn due_backlog<'a>(view: &'a State, owner: TenantId, name: &str) -> Option<(u64, &'a Backlog)> {
    let is_active = view.find::<Webhook>(owner, name).is_some_and(|webhook| !webhook.paused);
    view.backlogs_of(owner, name).find(|(_, backlog)| is_active && backlog.retry_at <= view.time)
}

pub(super) struct Sender {
    pub(super) egress: Egress,
    pub(super) render: RenderEvent,
    pub(super) owner: TenantId,
    pub(super) name: String,
}

impl Sender {
    /// Fails if the archive or the cluster fails. A failure of the receiver is a result, and is committed.
    pub(super) async fn send_batch(self) -> Result<(), String> {
        let view = self.egress.cluster().view();
        let Some((range, backlog)) = due_backlog(&view, self.owner, &self.name) else { return Ok(()) };
        let (backlog, position) = (backlog.clone(), view.position);
        drop(view);
        let (events, end) = self.read(&backlog, position).await?;
        let mut progress = Progress { range, from: backlog.after, to: end, ..Progress::default() };
        if let Some(unsent) = self.post_all(&events, &backlog, &mut progress).await {
            progress.to = unsent.predecessor();
        }
        if progress.to == progress.from && progress.failed.is_none() {
            return Ok(());
        }
        let action =
            WebhookAction { owner: self.owner, name: self.name, change: WebhookChange::Progress(progress) };
        // The only refusal says that the webhook was deleted.
        crate::propose(self.egress.cluster(), IntegrationAction::Webhook(action).into()).await.map(drop)
    }

    /// The owner's next events in the range, and the last ID that the read has covered.
    async fn read(&self, backlog: &Backlog, position: u64) -> Result<(Vec<Event>, EventId), String> {
        let is_long = position.saturating_sub(backlog.after.position) > LONG_ENTRIES;
        let _permit = if is_long { LONG_READS.acquire().await.ok() } else { None };
        let (archive, after) = (self.egress.cluster().archive(), backlog.after);
        let tenant = Some(self.owner).filter(|owner| *owner != TenantId::PROVIDER);
        let limit = read_limit(backlog);
        let read = tokio::task::spawn_blocking(move || events_after(&archive, after, tenant, limit)).await;
        let (mut events, end) =
            read.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
        events.retain(|event| event.id <= backlog.last);
        Ok((events, end.ok_or("the archive does not have the events yet")?.min(backlog.last)))
    }

    /// Returns the first event that is not done.
    async fn post_all(
        &self,
        events: &[Event],
        backlog: &Backlog,
        progress: &mut Progress,
    ) -> Option<EventId> {
        let began = Instant::now();
        for event in events {
            let view = self.egress.cluster().view();
            let is_current =
                |_: &&Webhook| self.is_current(&view, progress) && began.elapsed() < BATCH_TIME_MAX;
            let Some(webhook) = view.find::<Webhook>(self.owner, &self.name).filter(is_current) else {
                return Some(event.id);
            };
            if !webhook.wants(event.kind.name()) {
                continue;
            }
            let data = (self.render)(&view, event);
            let message = Message { event: Some(event.id), name: event.kind.name(), at: event.at, data };
            let webhook = webhook.clone();
            drop(view);
            note(progress, backlog, webhook::post(&self.egress, self.owner, &webhook, &message).await);
            if progress.failed.is_some() {
                return Some(event.id);
            }
        }
        None
    }

    /// False after a pause, a skip or a change of leader, and for a replay when new events have arrived.
    fn is_current(&self, view: &State, progress: &Progress) -> bool {
        let due = due_backlog(view, self.owner, &self.name).map(|(range, backlog)| (range, backlog.after));
        super::leads(self.egress.cluster()) && due == Some((progress.range, progress.from))
    }
}

/// One event is enough if it is failing, or is the whole range. `count` does not show that: many events that the
/// webhook does not want can precede the last one, and each batch costs a Raft log entry.
fn read_limit(backlog: &Backlog) -> usize {
    let is_single = backlog.after == backlog.last.predecessor();
    if is_single || backlog.failing.is_some() { 1 } else { BATCH_EVENTS_MAX }
}

/// If the archive starts after the cursor, delivery continues with its oldest event.
fn events_after(
    archive: &Archive,
    after: EventId,
    tenant: Option<TenantId>,
    limit: usize,
) -> Result<(Vec<Event>, Option<EventId>), ArchiveError> {
    let mut read = archive.events(Some(after), tenant, limit)?;
    if let EventsRead::Reset { oldest } = read {
        tracing::warn!(alert = "message_lost", %after, %oldest, "the archive no longer has the events at a webhook's cursor");
        read = archive.events(None, tenant, limit)?;
    }
    Ok(match read {
        EventsRead::Events { events, last, .. } => (events, last),
        EventsRead::Reset { .. } => (Vec::new(), None),
    })
}

/// Adds a try to the report.
fn note(progress: &mut Progress, backlog: &Backlog, Attempt { delivery, error }: Attempt) {
    let before = backlog.failing.as_ref().filter(|failing| failing.event == delivery.event);
    let tries = before.map_or(1, |before| before.tries.saturating_add(1));
    let delivery = Delivery { tries, is_replay: progress.range != Backlog::LIVE, ..delivery };
    if delivery.state == DeliveryState::Delivered {
        return progress.delivered.push(delivery);
    }
    progress.failed = Some(Delivery { state: DeliveryState::Retrying, ..delivery });
    progress.wait_ms =
        u64::try_from(backoff(tries, error.map(|error| error.retry_after)).as_millis()).unwrap_or(u64::MAX);
}

fn backoff(tries: u32, retry_after: Option<Duration>) -> Duration {
    let own = RETRY.saturating_mul(1 << tries.saturating_sub(1).min(16)).min(RETRY_MAX);
    own.max(retry_after.unwrap_or_default().min(RETRY_AFTER_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unwanted_events_before_the_last_one_are_passed_in_batches() {
        let last = EventId { position: 9_000, index: 0 };
        let limit = |after| read_limit(&Backlog { after, last, count: 1, ..Backlog::default() });
        assert_eq!([last.predecessor(), EventId::default()].map(limit), [1, BATCH_EVENTS_MAX]);
    }

    #[test]
    fn the_backoff_doubles_and_retry_after_only_lengthens_it() {
        let wait =
            |(tries, asked): (u32, Option<u64>)| backoff(tries, asked.map(Duration::from_secs)).as_secs();
        assert_eq!([(1, None), (2, None), (5, None), (u32::MAX, None)].map(wait), [1, 2, 16, 600]);
        assert_eq!([(1, Some(30)), (5, Some(0)), (1, Some(u64::MAX))].map(wait), [30, 16, 3_600]);
    }
}
