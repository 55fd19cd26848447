//! Voicemail messages and received faxes.

use axum::response::Response;
use serde::Deserialize;
use tandem_state::Command;
use tandem_state::config::{ConfigChange, Kind, VoicemailMessage};
use tandem_state::shares::has_mailbox_room;
use utoipa::ToSchema;

use crate::change::{JsonRequest, WriteRequest, execute};
use crate::freshness::ReadConsistency;
use crate::lists::{Listed, Listing};
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::Path;
use crate::response::{JsonResponse, NoContent};
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::audio::objects;
use crate::routes::{Shared, resources};
use crate::session::Session;
use crate::views::VoicemailView;
use crate::warnings::Warned;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
    table.route(
        handler!(audio).also_returns(&["application/pdf"]),
        Access::USER,
        BodyLimit::None,
        ListKind::No,
    );
    table.route(handler!(put), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(forward), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(remove), Access::USER, BodyLimit::None, ListKind::No);
}

/// An update of a voicemail message.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Heard)]
pub(crate) struct VoicemailUpdate {
    /// Heard. Marks the message as heard. It must be `true`: a message cannot be marked as new again.
    heard: Option<bool>,
}

/// The recipient of a message's copy.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct MessageForward {
    /// Mailbox. The number of an extension or shared mailbox. Example: `"102"`.
    to: String,
}

/// List a tenant's voicemail
///
/// Returns the voicemail messages and received faxes of all mailboxes, oldest first. Users see their own, and those
/// of their shared mailboxes.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages", tag = "messages",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
        responses((status = 200, body = List<VoicemailView>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (id, _) = session.tenant(&tenant)?;
        resources::list_with(session, id, page, |one: &VoicemailMessage| {
            VoicemailView::of(&session.view, id, one)
        })
    })
    .await
}

/// Get a voicemail message's details
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, body = VoicemailView)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<VoicemailView>, Problem> {
    let message = resources::find::<VoicemailMessage>(&session, &tenant, &id)?;
    Ok(session.respond(VoicemailView::of(&session.view, session.tenant(&tenant)?.0, message)))
}

/// Download a voicemail message
///
/// Returns the audio as WAV, or a received fax as PDF.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages/{id}/sound", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, description = "WAV (mu-law, 8 or 16 kHz), or PDF for a fax", content_type = "audio/wav")))]
pub(crate) async fn audio(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Response, Problem> {
    objects::file(&api, resources::find::<VoicemailMessage>(&session, &tenant, &id)?.sound).await
}

/// Mark a voicemail message as heard
#[utoipa::path(put, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = VoicemailUpdate,
    responses((status = 200, body = VoicemailView)))]
pub(crate) async fn put(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<VoicemailUpdate>,
) -> Result<JsonResponse<VoicemailView>, Problem> {
    let message = resources::find::<VoicemailMessage>(&session, &tenant, &id)?.clone();
    if body.heard != Some(true) {
        return Err(Problem::invalid("heard", "heard must be true"));
    }
    let message = VoicemailMessage { heard: true, ..message };
    let view = VoicemailView::of(&session.view, session.tenant(&tenant)?.0, &message);
    let changes = vec![ConfigChange::put(tenant, message)];
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(JsonResponse::ok(done.position, view))
}

/// Forward a voicemail message
///
/// Puts a copy into another mailbox, where it is new, and mails it to that mailbox's addresses.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/messages/{id}/forward", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = MessageForward,
    responses((status = 200, description = "The copy", body = VoicemailView)))]
pub(crate) async fn forward(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<MessageForward>,
) -> Result<JsonResponse<VoicemailView>, Problem> {
    let message = resources::find::<VoicemailMessage>(&session, &tenant, &id)?;
    let (tenant, _) = session.tenant(&tenant)?;
    if body.to == message.extension || session.view.mailbox(tenant, &body.to).is_none() {
        return Err(Problem::invalid("to", "give the number of another extension or shared mailbox"));
    }
    if !has_mailbox_room(&session.view, tenant) {
        return Err(Problem::conflict("the tenant has no room for more voicemail; delete some messages"));
    }
    let copy = message.copy_for(&body.to);
    let view = VoicemailView::of(&session.view, tenant, &copy);
    let changes = session.view.message_delivery(tenant, copy);
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(JsonResponse::ok(done.position, view))
}

/// Delete a voicemail message
///
/// Deletes the message with its audio or fax, and its transcript.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "The message is deleted")))]
pub(crate) async fn remove(
    api: Shared,
    Path(path): Path<(String, String)>,
    order: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    resources::remove(&api, Kind::VoicemailMessage, path, order).await
}
