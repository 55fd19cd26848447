//! Voicemail messages and received faxes.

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

/// An update of a voicemail message.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Heard {
    /// Heard. Marks the message as heard. It must be `true`: a message cannot be marked as new again.
    heard: Option<bool>,
}

/// List a tenant's voicemail
///
/// Returns the voicemail messages and received faxes of all extensions, oldest first. Users see only their own.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages", tag = "messages",
    params(("tenant" = String, Path), PageQuery, Freshness), responses((status = 200, body = List<MessageView>)))]
pub(crate) async fn list(
    session: Session,
    Path(tenant): Path<String>,
    Query(page): Query<PageQuery>,
) -> Result<Answer<List<MessageView>>, Problem> {
    resources::list_as::<Message, MessageView>(&session, &tenant, &page)
}

/// Get a voicemail message's details
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness),
    responses((status = 200, body = MessageView)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Answer<MessageView>, Problem> {
    Ok(session.answer(resources::find::<Message>(&session, &tenant, &id)?.into()))
}

/// Download a voicemail message
///
/// Returns the audio as WAV, or a received fax as PDF.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages/{id}/sound", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness),
    responses((status = 200, description = "WAV (mu-law, 8 kHz), or PDF for a fax", content_type = "audio/wav")))]
pub(crate) async fn sound(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Response, Problem> {
    objects::file(&api, resources::find::<Message>(&session, &tenant, &id)?.sound).await
}

/// Mark a voicemail message as heard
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
        return Err(Problem::invalid("heard", "heard must be true"));
    }
    let message = Message { heard: true, ..message };
    let changes = vec![ConfigChange::put(tenant, message.clone())];
    let done = carry_out(&api, &session, key, Command::Configure { changes }).await?;
    Ok(Answer::ok(done.position, MessageView::from(&message)))
}

/// Delete a voicemail message
///
/// Deletes the message and its audio or fax.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "The message is deleted")))]
pub(crate) async fn remove(
    api: Shared,
    Path(place): Path<(String, String)>,
    order: Order,
) -> Result<Gone, Problem> {
    resources::remove::<Message>(&api, place, order).await
}
