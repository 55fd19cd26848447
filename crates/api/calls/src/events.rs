//! The event stream (Server-Sent Events, SSE). It delivers each event once and in order: missed events from the archive
//! first, then live ones.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderMap;
use axum::response::sse::{Event as Message, KeepAlive, Sse};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::{Session, TokenIdentity};
use tandem_api_core::views::{EventView, ResetView};
use tandem_cluster::archive::EventsRead;
use tandem_cluster::{Feed, FeedItem};
use tandem_state::config::UserRole;
use tandem_state::{Event, EventId, EventKind, State, TenantId};
use tokio::sync::mpsc;
use utoipa::IntoParams;

/// Events per read from the archive.
const BATCH: usize = 500;
/// Maximum number of events that are buffered for one client.
const BUFFERED_MAX: usize = 1024;
/// The reconnection delay that the SSE `retry` field gives to clients.
const RETRY: Duration = Duration::from_millis(1000);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(stream_all), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(stream), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
}

/// Where to resume the stream.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ResumeQuery {
    /// The ID of the last event received, for clients that cannot send the `Last-Event-ID` header.
    last_event_id: Option<String>,
}

/// Stream all events
///
/// Sends the events of all tenants and of the cluster as Server-Sent Events, each once and in order. The stream starts
/// now, or after `Last-Event-ID`. You can resume it at any node. If the requested events are older than those retained,
/// the stream sends a `reset` event and ends.
#[utoipa::path(get, path = "/v1/events", tag = "events",
    params(ResumeQuery, ("Last-Event-ID" = Option<String>, Header)),
    responses((status = 200, body = EventView, content_type = "text/event-stream")))]
pub(crate) async fn stream_all(
    api: Shared,
    session: Session,
    Query(from): Query<ResumeQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    open(&api, session, None, from, &headers)
}

/// Stream a tenant's events
///
/// Sends the tenant's events as Server-Sent Events, each once and in order. The stream starts now, or after
/// `Last-Event-ID`. You can resume it at any node. If the requested events are older than those retained, the stream
/// sends a `reset` event and ends.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/events", tag = "events",
    params(("tenant" = String, Path), ResumeQuery, ("Last-Event-ID" = Option<String>, Header)),
    responses((status = 200, body = EventView, content_type = "text/event-stream")))]
pub(crate) async fn stream(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(from): Query<ResumeQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    open(&api, session, Some(tenant), from, &headers)
}

/// The events of a stream, within its tenant.
#[derive(Debug, Clone, Copy)]
pub(super) enum Scope {
    All,
    /// The chat events of the conversations of the token's extension.
    OwnChat,
}

fn open(
    api: &Api,
    session: Session,
    tenant: Option<TenantId>,
    from: ResumeQuery,
    headers: &HeaderMap,
) -> Result<Response, Problem> {
    open_scoped(api, session, (tenant, Scope::All), from, headers)
}

pub(super) fn open_scoped(
    api: &Api,
    session: Session,
    (tenant, scope): (Option<TenantId>, Scope),
    from: ResumeQuery,
    headers: &HeaderMap,
) -> Result<Response, Problem> {
    let given = headers.get("last-event-id").map(|value| value.to_str().unwrap_or("?").to_owned());
    let after = match given.or(from.last_event_id).as_deref().map(str::trim) {
        None | Some("") => None,
        Some(text) => {
            let wrong = |_| Problem::bad_parameter("Last-Event-ID", "expected an event ID such as 120.0");
            Some(text.parse().map_err(wrong)?)
        }
    };
    let slot = match scope {
        Scope::All => api.streams.acquire(session.token_id.clone(), Arc::default()),
        Scope::OwnChat => api.chat_streams.acquire(session.identity.owner.to_string(), Arc::default()),
    };
    let (sender, receiver) = mpsc::channel(BUFFERED_MAX);
    let (token_hash, identity) = (session.token_hash, session.identity);
    let forwarder =
        EventForwarder { api: api.clone(), token_hash, identity, tenant, scope, sent: after, sender };
    let feed = api.cluster.feed();
    tokio::spawn(async move {
        tokio::select! {
            _ = forwarder.run(feed, after.is_some()) => {}
            () = slot.evicted() => metrics::counter!("tandem_api_streams_cut_total").increment(1),
        }
    });
    let messages = futures_util::stream::unfold(receiver, |mut receiver| async {
        receiver.recv().await.map(|message| (Ok::<_, Infallible>(message), receiver))
    });
    let heartbeat = KeepAlive::new().interval(api.limits.heartbeat).text("beat");
    Ok(Sse::new(messages).keep_alive(heartbeat).into_response())
}

/// Forwards events to one client. It stops when the client disconnects or is too slow; the client then resumes with
/// `Last-Event-ID`.
struct EventForwarder {
    api: Api,
    token_hash: [u8; 32],
    identity: TokenIdentity,
    tenant: Option<TenantId>,
    scope: Scope,
    /// The last event that was sent or filtered out.
    sent: Option<EventId>,
    sender: mpsc::Sender<Message>,
}

struct StreamClosed;

impl EventForwarder {
    /// `feed` must be opened before the archive is read, so that it has the events that are not yet archived.
    async fn run(mut self, mut feed: Feed, resume: bool) -> Result<(), StreamClosed> {
        self.send(Message::default().comment("tandem").retry(RETRY)).await?;
        if resume {
            self.catch_up().await?;
        }
        loop {
            let item = tokio::select! {
                item = feed.next() => item.map_err(|_| StreamClosed)?,
                () = tokio::time::sleep(self.api.limits.heartbeat) => {
                    let view = self.api.cluster.view();
                    self.may_read(&view)?;
                    continue;
                }
                () = self.api.stopped() => return Err(StreamClosed),
                () = self.sender.closed() => return Err(StreamClosed),
            };
            match item {
                FeedItem::Applied { events, .. } => self.send_new(&events).await?,
                FeedItem::Reset if self.sent.is_some() => self.catch_up().await?,
                FeedItem::Reset => return Err(StreamClosed),
            }
        }
    }

    async fn catch_up(&mut self) -> Result<(), StreamClosed> {
        loop {
            let (archive, after, tenant) = (self.api.cluster.archive(), self.sent, self.tenant);
            let read = tandem_api_core::workers::blocking(move || archive.events(after, tenant, BATCH)).await;
            match read.map_err(|_| StreamClosed)?.map_err(|_| StreamClosed)? {
                EventsRead::Events { events, last, more } => {
                    self.send_new(&events).await?;
                    self.sent = self.sent.max(last);
                    if !more {
                        return Ok(());
                    }
                }
                EventsRead::Reset { oldest } => {
                    self.send(reset(oldest)).await?;
                    return Err(StreamClosed);
                }
            }
        }
    }

    /// Sends the events that are new and that this client may see.
    async fn send_new(&mut self, events: &[Event]) -> Result<(), StreamClosed> {
        let view = self.api.cluster.view();
        self.may_read(&view)?;
        for event in events {
            if self.sent.is_some_and(|sent| event.id <= sent) {
                continue;
            }
            self.sent = Some(event.id);
            let TokenIdentity { owner, extension, .. } = &self.identity;
            let is_visible = match &event.kind {
                kind if matches!(self.scope, Scope::OwnChat) => {
                    view.chat.is_own_chat_event(&view.common, *owner, extension, kind)
                }
                EventKind::Queue(news) => self.identity.can_see_queue(&news.queue),
                EventKind::Sms(_) => self.identity.shown_role() >= UserRole::TenantAdmin,
                _ => true,
            };
            if is_visible && (self.tenant.is_none() || self.tenant == event.tenant) {
                self.send(message(&EventView::of(&view, event))).await?;
            }
        }
        Ok(())
    }

    /// Ends the stream if its token is revoked or has expired, has another role, or can no longer see the tenant. A
    /// client that reconnects is then authorised like any new request.
    fn may_read(&mut self, view: &State) -> Result<(), StreamClosed> {
        let token = view.token_by_hash(&self.token_hash).filter(|(_, token)| token.is_unexpired(view.time));
        let (owner, token) = token.ok_or(StreamClosed)?;
        let now = TokenIdentity::of(view, owner, token);
        let is_foreign = |tenant: TenantId| {
            tenant != now.owner && view.tenant(tenant).is_some() && view.reseller(tenant) != Some(now.owner)
        };
        if (now.role, now.limited_to, now.owner)
            != (self.identity.role, self.identity.limited_to, self.identity.owner)
            || (now.role != UserRole::Operator && self.tenant.is_some_and(is_foreign))
        {
            return Err(StreamClosed);
        }
        self.identity = now;
        Ok(())
    }

    async fn send(&self, message: Message) -> Result<(), StreamClosed> {
        let sent = tokio::time::timeout(self.api.limits.stream_stall, self.sender.send(message)).await;
        if sent.is_err() {
            metrics::counter!("tandem_api_streams_cut_total").increment(1);
        }
        sent.map_err(|_| StreamClosed)?.map_err(|_| StreamClosed)
    }
}

fn message(view: &EventView) -> Message {
    let message = Message::default().id(&view.id).event(&view.event);
    message.data(serde_json::to_string(view).unwrap_or_default())
}

fn reset(oldest: EventId) -> Message {
    let data = serde_json::to_string(&ResetView::of(oldest)).unwrap_or_default();
    Message::default().event("reset").data(data)
}
