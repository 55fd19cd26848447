//! Posts one batch of a webhook's backlog, and commits the new cursor with the entries for the delivery log.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use tandem_cluster::archive::{Archive, ArchiveError, EventsRead};
use tandem_integrations::webhook::{self, Attempt, Message};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::config::Webhook;
use tandem_state::cursors::{Advance, Backlog, Progress, Reached};
use tandem_state::outbox::SkippedItem;
use tandem_state::webhook::{Delivery, DeliveryState};
use tandem_state::{Counterpart, Event, EventId, State, TenantId};
use tokio::sync::Semaphore;

use super::{Key, RenderEvent, Webhooks};
use crate::cursors::{self, Cursor};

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
    let mut backlogs = view.cursors.backlogs_of(&Counterpart::of::<Webhook>(owner, name));
    backlogs.find(|(_, backlog)| is_active && backlog.retry_at <= view.time)
}

/// Fails if the archive or the cluster fails. A failure of the receiver is a result, and is committed.
pub(super) async fn send_batch(job: &Webhooks, key: &Key) -> Result<(), RemoteError> {
    let Some(mut batch) = Batch::open(job, key) else { return Ok(()) };
    let result = cursors::deliver(&mut batch, key.failures).await;
    let Batch { mut progress, mut attempts, read_to, .. } = batch;
    if result == Ok(true) {
        progress.to = read_to;
    }
    if let Some((event, Attempt { delivery, error: Some(error) })) = attempts.pop_first() {
        progress.to = event.predecessor();
        progress.wait_ms =
            u64::try_from(backoff(delivery.tries, error.retry_after).as_millis()).unwrap_or(u64::MAX);
        progress.failed = Some(Delivery { state: DeliveryState::Retrying, ..delivery });
    }
    let result = if progress.failed.is_some() { Ok(()) } else { result.map(drop) };
    if progress.to != progress.from || progress.failed.is_some() {
        let (cluster, of) = (job.egress.cluster(), Counterpart::of::<Webhook>(key.owner, &key.name));
        let command = Advance { of, to: Reached::Event(progress) }.into_command(&cluster.view().common);
        // The only refusal says that the webhook was deleted.
        crate::propose(cluster, command).await.map(drop)?;
    }
    result
}

/// One run for one webhook. Its cursor moves in `progress`, which is committed at the end.
struct Batch<'a> {
    job: &'a Webhooks,
    key: &'a Key,
    backlog: Backlog,
    /// The last ID that the reads have covered, and the time of the last read.
    read_to: EventId,
    read_at: Instant,
    progress: Progress,
    /// The last try of each event that the cursor has not passed.
    attempts: BTreeMap<EventId, Attempt>,
}

impl<'a> Batch<'a> {
    fn open(job: &'a Webhooks, key: &'a Key) -> Option<Batch<'a>> {
        let backlog = key.backlog(&job.egress.cluster().view())?.clone();
        let progress = Progress { range: key.range, from: key.after, to: key.after, ..Progress::default() };
        Some(Batch {
            job,
            key,
            backlog,
            read_to: key.after,
            read_at: Instant::now(),
            progress,
            attempts: BTreeMap::new(),
        })
    }
}

impl Key {
    /// `None` after a pause or a skip, and for a replay when new events have arrived.
    fn backlog<'a>(&self, view: &'a State) -> Option<&'a Backlog> {
        let (range, backlog) = due_backlog(view, self.owner, &self.name)?;
        (range == self.range && backlog.after == self.after).then_some(backlog)
    }
}

impl Cursor for Batch<'_> {
    type Item = Event;
    const NAME: &'static str = "webhooks";

    async fn read(&mut self) -> Result<Option<Vec<Event>>, RemoteError> {
        let (cluster, after, last) = (self.job.egress.cluster(), self.read_to, self.backlog.last);
        if after >= last {
            return Ok(None);
        }
        let is_long = cluster.view().position.saturating_sub(after.position) > LONG_ENTRIES;
        let _permit = if is_long { LONG_READS.acquire().await.ok() } else { None };
        let (archive, tenant) =
            (cluster.archive(), Some(self.key.owner).filter(|owner| *owner != TenantId::PROVIDER));
        let limit = if after == self.backlog.after { read_limit(&self.backlog) } else { BATCH_EVENTS_MAX };
        let read = tokio::task::spawn_blocking(move || events_after(&archive, after, tenant, limit)).await;
        let (mut events, end) = read??;
        let end = end.ok_or("the archive does not have the events yet")?;
        let view = cluster.view();
        let Some(webhook) = view.find::<Webhook>(self.key.owner, &self.key.name) else { return Ok(None) };
        events.retain(|event| event.id <= last && webhook.wants(event.kind.name()));
        (self.read_to, self.read_at) = (end.min(last), Instant::now());
        Ok(Some(events))
    }

    /// The time limit does not end the search for a bad event.
    fn may_send(&self, _: &Event) -> bool {
        let cluster = self.job.egress.cluster();
        let has_time = self.read_at.elapsed() < BATCH_TIME_MAX || !self.attempts.is_empty();
        has_time && super::leads(cluster) && self.key.backlog(&cluster.view()).is_some()
    }

    async fn send(&mut self, events: &[Event]) -> Result<bool, RemoteError> {
        let (Webhooks { egress, render }, Key { owner, name, range, .. }) = (self.job, self.key);
        for event in events {
            let view = egress.cluster().view();
            let webhook = view.find::<Webhook>(*owner, name).ok_or("the webhook was deleted")?.clone();
            let message = message_of(*render, &view, event);
            drop(view);
            let Attempt { delivery, error } = webhook::post(egress, *owner, &webhook, &message).await;
            let before = self.backlog.failing.as_ref().filter(|failing| failing.event == delivery.event);
            let tries = before.map_or(1, |before| before.tries.saturating_add(1));
            let delivery = Delivery { tries, is_replay: *range != Backlog::LIVE, ..delivery };
            self.attempts.insert(event.id, Attempt { delivery, error: error.clone() });
            error.map_or(Ok(()), Err)?;
        }
        Ok(true)
    }

    async fn pass(&mut self, events: &[Event], error: Option<&RemoteError>) -> Result<(), RemoteError> {
        let state = if error.is_some() { DeliveryState::Skipped } else { DeliveryState::Delivered };
        for event in events {
            let attempt = self.attempts.remove(&event.id);
            self.progress.delivered.extend(attempt.map(|attempt| Delivery { state, ..attempt.delivery }));
            self.progress.to = event.id;
        }
        Ok(())
    }

    async fn list_skipped(&mut self, event: &Event, why: &str) -> Result<(), RemoteError> {
        let (receiver, name) =
            (Counterpart::of::<Webhook>(self.key.owner, &self.key.name), event.kind.name());
        crate::skipped::list(
            self.job.egress.cluster(),
            receiver,
            SkippedItem::Event(event.id),
            name.to_owned(),
            why,
        )
        .await
    }
}

/// Posts an event that the cursor has passed.
pub(crate) async fn redeliver(
    egress: &Egress,
    render: RenderEvent,
    receiver: &Counterpart,
    id: EventId,
) -> Result<(), RemoteError> {
    let archive = egress.cluster().archive();
    let read = tokio::task::spawn_blocking(move || archive.events(Some(id.predecessor()), None, 1)).await;
    let event = match read?? {
        EventsRead::Events { events, .. } => events.into_iter().find(|event| event.id == id),
        EventsRead::Reset { .. } => None,
    };
    let (event, view) = (event.ok_or("the archive no longer has the event")?, egress.cluster().view());
    let webhook = view.find::<Webhook>(receiver.tenant, &receiver.key).ok_or("the webhook was deleted")?;
    if webhook.paused {
        return Err("the webhook is paused".into());
    }
    let message = message_of(render, &view, &event);
    webhook::post(egress, receiver.tenant, webhook, &message).await.error.map_or(Ok(()), Err)
}

fn message_of(render: RenderEvent, view: &State, event: &Event) -> Message {
    Message { event: Some(event.id), name: event.kind.name(), at: event.at, data: render(view, event) }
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

fn backoff(tries: u32, retry_after: Duration) -> Duration {
    let own = RETRY.saturating_mul(1 << tries.saturating_sub(1).min(16)).min(RETRY_MAX);
    own.max(retry_after.min(RETRY_AFTER_MAX))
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
        let wait = |(tries, asked): (u32, u64)| backoff(tries, Duration::from_secs(asked)).as_secs();
        assert_eq!([(1, 0), (2, 0), (5, 0), (u32::MAX, 0)].map(wait), [1, 2, 16, 600]);
        assert_eq!([(1, 30), (5, 3), (1, u64::MAX)].map(wait), [30, 16, 3_600]);
    }
}
