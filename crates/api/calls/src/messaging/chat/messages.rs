//! The messages of one conversation: its history, sending, and the read position.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::idempotency::Repeatable;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::messaging::chat::{ChatMessageView, SentChatView};
use tandem_callflow::reason;
use tandem_state::messaging::chat::{
    ChatAction, ConversationKey, MESSAGES_PER_MINUTE_MAX, RATE_LIMIT, SendChat,
};
use tandem_state::{Refusal, Reply, State, TenantId, e164};
use utoipa::ToSchema;

use super::chat_member;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(history), Access::USER, BodyLimit::None, ListKind::Archive);
    table.route(handler!(send), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(mark_read), Access::USER, BodyLimit::JSON, ListKind::No);
}

/// The tenant, the token's extension, and a conversation that it can read or write to.
fn find(session: &Session, tenant: &str, id: &str) -> Result<(TenantId, String, ConversationKey), Problem> {
    let (tenant, own) = chat_member(session, tenant)?;
    let view = &session.view;
    let key = ConversationKey::parse(id).map(|key| with_e164(view, tenant, key)).ok_or_else(|| {
        Problem::not_found(
            "no such conversation; an ID is direct:EXTENSION:EXTENSION, group:NAME or sms:DID:NUMBER",
        )
    })?;
    if view.is_chat_member(tenant, own, &key)
        || view.chat.readable_conversation(&view.common, tenant, own, &key).is_some()
    {
        return Ok((tenant, own.to_owned(), key));
    }
    Err(Problem::not_found(format!(
        "extension {own} is no member of this conversation, or it does not exist"
    )))
}

/// Converts the outside number of a new conversation by the tenant's dial rules.
fn with_e164(view: &State, tenant: TenantId, key: ConversationKey) -> ConversationKey {
    let rules = view.tenant(tenant).and_then(|config| config.dial_rules.as_ref());
    match (&key, view.chat.conversation(tenant, &key)) {
        (ConversationKey::Sms { did, remote }, None) => {
            ConversationKey::sms(did, e164(rules, remote).as_deref().unwrap_or(remote))
        }
        _ => key,
    }
}

/// List a conversation's messages
///
/// Returns the messages that were sent since the token's extension became a member, newest first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/chat/conversations/{conversation}/history", tag = "chat",
    params(("tenant" = String, Path), ("conversation" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<ChatMessageView>)))]
async fn history(api: Shared, list: Listing, Path((tenant, id)): Path<(String, String)>) -> Listed {
    list.read(move |session, page| {
        let (tenant, own, key) = find(session, &tenant, &id)?;
        let (before, limit): (u64, usize) = (page.after()?.unwrap_or(u64::MAX), page.limit()?);
        let Some((conversation, membership)) =
            session.view.chat.readable_conversation(&session.view.common, tenant, &own, &key)
        else {
            return Ok(List { items: Vec::new(), next_cursor: None });
        };
        let numbers = membership.joined_after + 1..=conversation.messages.min(before.saturating_sub(1));
        let (archive, thread) = (api.cluster.archive(), conversation.thread);
        let found = archive.chat_messages(thread, numbers, limit + 1)?;
        let (items, next_cursor) =
            page.paginate(found.into_iter().map(ChatMessageView::from), |one| one.number)?;
        Ok(List { items, next_cursor })
    })
    .await
}

/// A message to send.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ChatMessageBody {
    /// Text. The message, up to 2,048 bytes of UTF-8. Example: `"Lunch at one?"`.
    text: String,
}

/// Send a message
///
/// Adds a message from the token's extension to a conversation, and opens the conversation if it is new. The other
/// members' phones receive it as SIP MESSAGE. In a conversation with an outside number, it is sent as an SMS. An
/// extension can send 120 messages a minute.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/chat/conversations/{conversation}/messages", tag = "chat",
    params(("tenant" = String, Path), ("conversation" = String, Path)), request_body = ChatMessageBody,
    responses((status = 201, body = SentChatView)))]
async fn send(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<ChatMessageBody>,
) -> Result<JsonResponse<SentChatView>, Problem> {
    let (tenant, from, conversation) = find(&session, &tenant, &id)?;
    check_text(&body.text)?;
    let id = conversation.to_string();
    let send = ChatAction::Send(SendChat { tenant, from, conversation, text: body.text, original: None });
    let committed = api.cluster.propose(session.principal(), key, send.into()).await?;
    let Reply::Placed(number) = committed.outcome.map_err(refused)? else { return Err(Problem::internal()) };
    metrics::counter!("tandem_chat_api_messages_total").increment(1);
    Ok(JsonResponse::created(committed.position, SentChatView { conversation: id, number }))
}

/// Keeps a text that is too long out of the Raft log.
fn check_text(text: &str) -> Result<(), Problem> {
    let max = tandem_state::messaging::chat::TEXT_BYTES_MAX;
    if text.len() > max {
        return Err(Problem::refused_value(
            "text",
            &reason!(TooLong as too_long(most = max), "is longer than {max} bytes; send it as several messages"),
        ));
    }
    Ok(())
}

fn refused(refusal: Refusal) -> Problem {
    match refusal {
        Refusal::LimitReached { name, .. } if name == RATE_LIMIT => Problem::too_many(
            format!("an extension can send {MESSAGES_PER_MINUTE_MAX} messages a minute; try again shortly"),
            60,
        ),
        refusal => refusal.into(),
    }
}

/// A read position.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ChatReadBody {
    /// Number. The last message that was read. Example: `12`.
    number: u64,
}

/// Mark messages as read
///
/// Moves the read position of the token's extension forward. The unread count changes at every node, and in each of the
/// user's browsers.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/chat/conversations/{conversation}/read", tag = "chat",
    params(("tenant" = String, Path), ("conversation" = String, Path)), request_body = ChatReadBody,
    responses((status = 204, description = "The messages are marked as read.")))]
async fn mark_read(
    api: Shared,
    _: Repeatable,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, body, .. }: JsonRequest<ChatReadBody>,
) -> Result<NoContent, Problem> {
    let (tenant, extension, conversation) = find(&session, &tenant, &id)?;
    let read = ChatAction::Read { tenant, extension, conversation, number: body.number };
    // The command can be repeated, so it needs none of the limited idempotency keys.
    Ok(NoContent { position: execute(&api, &session, None, read.into()).await?.position })
}
