//! Messages in the voicemails of a tenant.

use axum::response::Response;
use serde::Deserialize;
use tandem_state::Command;
use tandem_state::config::{ConfigChange, Message};
use utoipa::ToSchema;

use super::{Shared, objects, resources};
use crate::change::{Change, Order, carry_out};
use crate::freshness::Freshness;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::{Answer, Gone};
use crate::session::Session;
use crate::views::MessageView;

/// What can be changed of a message.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Heard {
    /// Somebody has listened to it; `true` is all that can be said.
    heard: Option<bool>,
}

/// The messages of all extensions of a tenant, the oldest first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages", tag = "messages",
    params(("tenant" = String, Path), PageQuery, Freshness), responses((status = 200, body = List<MessageView>)))]
pub(crate) async fn list(
    session: Session,
    Path(tenant): Path<String>,
    Query(page): Query<PageQuery>,
) -> Result<Answer<List<MessageView>>, Problem> {
    resources::list_as::<Message, MessageView>(&session, &tenant, &page)
}

/// What is known of a message.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness),
    responses((status = 200, body = MessageView)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Answer<MessageView>, Problem> {
    Ok(session.answer(resources::find::<Message>(&session, &tenant, &id)?.into()))
}

/// What the caller said; of a fax, its pages as PDF.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages/{id}/sound", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness),
    responses((status = 200, description = "mu-law, 8 kHz", content_type = "audio/wav")))]
pub(crate) async fn sound(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Response, Problem> {
    objects::file(&api, resources::find::<Message>(&session, &tenant, &id)?.sound).await
}

/// Says that somebody has listened to it.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = Heard,
    responses((status = 200, body = MessageView)))]
pub(crate) async fn put(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    Change { session, key, body }: Change<Heard>,
) -> Result<Answer<MessageView>, Problem> {
    let message = resources::find::<Message>(&session, &tenant, &id)?.clone();
    if body.heard != Some(true) {
        return Err(Problem::invalid("heard", "can only become true"));
    }
    let message = Message { heard: true, ..message };
    let changes = vec![ConfigChange::put(tenant, message.clone())];
    let done = carry_out(&api, &session, key, Command::Configure { changes }).await?;
    Ok(Answer::ok(done.position, MessageView::from(&message)))
}

/// Removes a message, and what was said.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "it is removed")))]
pub(crate) async fn remove(
    api: Shared,
    Path(place): Path<(String, String)>,
    order: Order,
) -> Result<Gone, Problem> {
    resources::remove::<Message>(&api, place, order).await
}
