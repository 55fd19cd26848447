//! Finds the range of the archive that a replay sends.

use serde::Deserialize;
use tandem_api_core::api::Api;
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::owned::OwnedPath;
use tandem_api_core::problem::Problem;
use tandem_api_core::response::NoContent;
use tandem_api_core::time::parse_rfc3339;
use tandem_api_core::workers::blocking;
use tandem_cluster::archive::{Archive, ArchiveError, EventsRead};
use tandem_state::config::Webhook;
use tandem_state::webhook::WebhookChange;
use tandem_state::{ClusterTime, Event, EventId, TenantId, message};
use utoipa::ToSchema;

use super::deliveries::{change, event_id};

/// The events to send again: either `event` or `since`.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct WebhookReplayBody {
    /// Event ID. One event, as the delivery log or the event stream shows it. Example: `"120.0"`.
    event: Option<String>,
    /// Since. All matching events from this time until now, also those before the webhook's creation.
    #[schema(format = DateTime)]
    since: Option<String>,
}

pub(super) async fn start(
    api: &Api,
    path: &OwnedPath,
    JsonRequest { mut session, key, body }: JsonRequest<WebhookReplayBody>,
) -> Result<NoContent, Problem> {
    // This node may not have the newest events yet.
    session.view = api.consistent_view().await?;
    let (owner, webhook) = path.find::<Webhook>(&session)?;
    let replay = match (&body.event, &body.since) {
        (Some(event), None) => one_event(api, owner, webhook, event_id(event)?).await?,
        (None, Some(since)) => all_since(api, since, session.view.position).await?,
        _ => return Err(Problem::invalid("event", "give either an event's ID as event, or a time as since")),
    };
    change(api, path, WriteRequest { session, key }, replay).await
}

async fn one_event(
    api: &Api,
    owner: TenantId,
    webhook: &Webhook,
    id: EventId,
) -> Result<WebhookChange, Problem> {
    let archive = api.cluster.archive();
    let event = blocking(move || first_from(&archive, id)).await??;
    let is_own =
        |event: &Event| event.id == id && (owner == TenantId::PROVIDER || event.tenant == Some(owner));
    let event = event.filter(is_own).ok_or_else(|| Problem::not_found(format!("no event {id}")))?;
    if !webhook.wants(event.kind.name()) {
        let why =
            format!("the webhook does not subscribe to {}; add it to its events first", event.kind.name());
        return Err(Problem::invalid("event", why));
    }
    Ok(WebhookChange::Replay(id, id))
}

async fn all_since(api: &Api, since: &str, position: u64) -> Result<WebhookChange, Problem> {
    let since = parse_rfc3339(since).filter(|since| *since <= api.cluster.view().time.plus_ms(60_000));
    let since = since.ok_or_else(|| {
        Problem::invalid(
            "since",
            message!(expects(example = "2026-12-24T10:00:00Z"), "expected a past time such as {example}"),
        )
    })?;
    let archive = api.cluster.archive();
    let range = blocking(move || {
        let first = start_of(&archive, since, position)?;
        start_of(&archive, ClusterTime(u64::MAX), position).map(|end| (first, end.predecessor()))
    });
    let (first, bound) = range.await??;
    let archive = api.cluster.archive();
    let last = blocking(move || last_in_entry(&archive, bound.position)).await??;
    Ok(WebhookChange::Replay(first, last.unwrap_or_default()))
}

/// The lowest ID from which all events up to the log position `end` are at `time` or later. Times never decrease, so
/// a binary search over the positions finds it.
fn start_of(archive: &Archive, time: ClusterTime, end: u64) -> Result<EventId, ArchiveError> {
    let (mut low, mut high) = (1, end.saturating_add(1));
    while low < high {
        let middle = low + (high - low) / 2;
        match first_from(archive, EventId { position: middle, index: 0 })? {
            Some(event) if event.at < time && event.id.position <= end => low = event.id.position + 1,
            Some(_) | None => high = middle,
        }
    }
    Ok(EventId { position: low, index: 0 })
}

/// A range must end with an event that exists, because the job reads until it has passed that event.
fn last_in_entry(archive: &Archive, position: u64) -> Result<Option<EventId>, ArchiveError> {
    let (mut last, mut next) = (None, EventId { position, index: 0 });
    while first_from(archive, next)?.is_some_and(|event| event.id == next) {
        (last, next.index) = (Some(next), next.index + 1);
    }
    Ok(last)
}

/// The first event that has this ID or a higher one.
fn first_from(archive: &Archive, id: EventId) -> Result<Option<Event>, ArchiveError> {
    for after in [Some(id.predecessor()), None] {
        if let EventsRead::Events { events, .. } = archive.events(after, None, 1)? {
            return Ok(events.into_iter().next());
        }
    }
    Ok(None)
}
