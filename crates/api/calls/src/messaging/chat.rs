//! The chat of the token's extension: its conversations, and the presence of the tenant's people.
//!
//! No role gives access to other people's conversations. Only the token's own extension counts.

mod messages;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use axum::http::HeaderMap;
use axum::response::Response;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::EventView;
use tandem_api_core::views::messaging::chat::{ChatPersonView, ChatView, ConversationView};
use tandem_state::config::{Extension, Kind, Reference};
use tandem_state::messaging::chat::{ConversationKey, MessageId};
use tandem_state::{LegDirection, State, TenantId};

use crate::events::{self, ResumeQuery, Scope};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(people), Access::USER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(conversations), Access::USER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(stream), Access::USER, BodyLimit::None, ListKind::No);
    messages::add_to(table);
}

/// The tenant, and the token's extension in it. The same number in another tenant is another person.
fn chat_identity<'a>(session: &'a Session, tenant: &str) -> Result<(TenantId, Option<&'a str>), Problem> {
    let (tenant, _) = session.tenant(tenant)?;
    let own = session.identity.extension.as_str();
    let exists = session.identity.owner == tenant && session.view.extension(tenant, own).is_some();
    Ok((tenant, exists.then_some(own)))
}

fn chat_member<'a>(session: &'a Session, tenant: &str) -> Result<(TenantId, &'a str), Problem> {
    let (tenant, own) = chat_identity(session, tenant)?;
    let detail =
        "this token has no extension in the tenant, and thus no chat; use the token of a user who has one";
    Ok((tenant, own.ok_or_else(|| Problem::not_found(detail))?))
}

/// Get your chat
///
/// Returns the unread count of the token's extension, and the DIDs from which it can send SMS.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/chat", tag = "chat",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = ChatView)))]
async fn show(session: Session, Path(tenant): Path<String>) -> Result<JsonResponse<ChatView>, Problem> {
    let (tenant, own) = chat_identity(&session, &tenant)?;
    let (view, number) = (&session.view, own.unwrap_or_default());
    let keys = view.chat.conversations_of(tenant, number);
    let readable = keys.filter_map(|key| view.chat.readable_conversation(&view.common, tenant, number, key));
    Ok(session.respond(ChatView {
        extension: own.map(str::to_owned),
        unread: readable.map(|(conversation, membership)| membership.unread(conversation)).sum(),
        sms_numbers: own.map(|own| view.sms_numbers_of(tenant, own)).unwrap_or_default(),
        currency: view.tenant(tenant).map(|config| config.currency.clone()).unwrap_or_default(),
    }))
}

/// List people with their presence
///
/// Returns the tenant's extensions, and whether each is online, on a call, in do not disturb, or offline.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/chat/people", tag = "chat",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<ChatPersonView>)))]
async fn people(api: Shared, list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, _) = session.tenant(&tenant)?;
        let (view, after): (&State, String) = (&session.view, page.after()?.unwrap_or_default());
        let following = view.all_of::<Extension>(tenant).filter(|one| one.number > after);
        let (found, next_cursor) = page.paginate(following, |one| one.number.clone())?;
        let (on_call, now) = (parties_on_call(view, tenant), api.cluster.now());
        let person = |one: &Extension| {
            ChatPersonView::of(view, tenant, one, on_call.contains(one.number.as_str()), now)
        };
        Ok(List { items: found.into_iter().map(person).collect(), next_cursor })
    })
    .await
}

/// The numbers that have placed or answered an active call.
fn parties_on_call(view: &State, tenant: TenantId) -> BTreeSet<&str> {
    let legs =
        view.calls.legs().values().filter(|leg| leg.answered.is_some() || leg.direction == LegDirection::In);
    let own = legs.filter(|leg| view.calls.active().get(&leg.call).is_some_and(|call| call.tenant == tenant));
    own.map(|leg| leg.party.number.as_str()).collect()
}

/// List your conversations
///
/// Returns the conversations of the token's extension, the most recently active first. Its groups are listed even
/// before their first message. A token without an extension has no conversations.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/chat/conversations", tag = "chat",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<ConversationView>)))]
async fn conversations(api: Shared, list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, own) = chat_identity(session, &tenant)?;
        let (view, own): (&State, &str) = (&session.view, own.unwrap_or_default());
        let after: u64 = page.after()?.unwrap_or_default();
        let following = (1_u64..).zip(by_activity(view, tenant, own)).filter(|(rank, _)| *rank > after);
        let (found, next_cursor) = page.paginate(following, |(rank, _)| *rank)?;
        let mut items: Vec<_> =
            found.iter().map(|(_, key)| ConversationView::of(view, tenant, own, key)).collect();
        let last_of = |key: &ConversationKey| {
            let (conversation, _) = view.chat.readable_conversation(&view.common, tenant, own, key)?;
            Some(MessageId { thread: conversation.thread, number: conversation.messages })
        };
        let ids: Vec<Option<MessageId>> = found.iter().map(|(_, key)| last_of(key)).collect();
        let archive = api.cluster.archive();
        // The list stays usable while the archive's index is being rebuilt.
        let read = |id: Option<MessageId>| archive.chat_message(id?).ok()?;
        items
            .iter_mut()
            .zip(ids.into_iter().map(read))
            .for_each(|(item, message)| item.last_message = message.map(Into::into));
        Ok(List { items, next_cursor })
    })
    .await
}

fn by_activity(view: &State, tenant: TenantId, own: &str) -> Vec<ConversationKey> {
    let last_at = |key: &ConversationKey| {
        Some(view.chat.readable_conversation(&view.common, tenant, own, key)?.0.last_at)
    };
    let extension = Reference { kind: Kind::Extension, key: own.to_owned() };
    let groups = view.referring_to(tenant, &extension).filter(|by| by.kind == Kind::ChatGroup);
    let mut keys: BTreeSet<_> = groups.map(|group| ConversationKey::Group(group.key.clone())).collect();
    keys.extend(view.chat.conversations_of(tenant, own).filter(|key| last_at(key).is_some()).cloned());
    let mut keys = Vec::from_iter(keys);
    keys.sort_by_cached_key(|key| Reverse(last_at(key)));
    keys
}

/// Stream your chat events
///
/// Sends the `chat.*` events of the conversations of the token's extension as Server-Sent Events. They have no message
/// text. You can resume the stream at any node with `Last-Event-ID`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/chat/events", tag = "chat",
    params(("tenant" = String, Path), ResumeQuery, ("Last-Event-ID" = Option<String>, Header)),
    responses((status = 200, body = EventView, content_type = "text/event-stream")))]
async fn stream(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(from): Query<ResumeQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let (tenant, _) = chat_member(&session, &tenant)?;
    events::open_scoped(&api, session, (Some(tenant), Scope::OwnChat), from, &headers)
}
