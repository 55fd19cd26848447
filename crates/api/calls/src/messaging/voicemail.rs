//! Voicemail messages and received faxes.

use axum::response::Response;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::VoicemailView;
use tandem_api_core::warnings::Warned;
use tandem_api_core::{resources, stored_audio};
use tandem_state::bundles::{BundleRow, BundledItem};
use tandem_state::config::{ConfigChange, VoicemailMessage};
use tandem_state::message;
use tandem_state::shares::has_mailbox_room;
use tandem_state::speech::AudioKind::Voicemail;
use utoipa::ToSchema;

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
pub(crate) async fn list(api: Shared, list: Listing, Path(tenant): Path<String>) -> Listed {
    stored_audio::list(&api, list, (&tenant, Voicemail), VoicemailView::of).await
}

fn view_of(session: &Session, tenant: &str, row: &BundleRow) -> Result<VoicemailView, Problem> {
    VoicemailView::of(&session.view, session.tenant(tenant)?.0, row).ok_or_else(Problem::internal)
}

/// Get a voicemail message's details
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, body = VoicemailView)))]
pub(crate) async fn show(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<VoicemailView>, Problem> {
    let found = stored_audio::find(&api, &session, Voicemail, (&tenant, &id)).await?;
    Ok(session.respond(view_of(&session, &tenant, &found.row)?))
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
    tandem_api_core::files::file(
        &api,
        stored_audio::find(&api, &session, Voicemail, (&tenant, &id)).await?.audio_file(),
    )
    .await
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
    let (api, tenant, id, key, is_heard) =
        (&api, tenant.as_str(), id.as_str(), &key, body.heard == Some(true));
    let attempt = |session: Session| async move {
        let found = stored_audio::find(api, &session, Voicemail, (tenant, id)).await?;
        if !is_heard {
            return Err(Problem::invalid("heard", "heard must be true"));
        }
        let message =
            VoicemailMessage { heard: true, ..found.row.message().ok_or_else(Problem::internal)?.clone() };
        let heard = BundleRow { item: BundledItem::Message(message.clone()), ..found.row.clone() };
        let position = match found.bundle.is_some() && heard == found.row {
            true => session.view.position,
            false => {
                stored_audio::change(
                    api,
                    (&session, key.clone()),
                    &found,
                    vec![ConfigChange::put(tenant, message)],
                )
                .await?
            }
        };
        Ok(JsonResponse::ok(position, view_of(&session, tenant, &heard)?))
    };
    resources::until_settled(api, session, attempt).await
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
    let found = stored_audio::find(&api, &session, Voicemail, (&tenant, &id)).await?;
    let (message, name, tenant) =
        (found.row.message().ok_or_else(Problem::internal)?, &tenant, session.tenant(&tenant)?.0);
    if body.to == message.extension || session.view.mailbox(tenant, &body.to).is_none() {
        return Err(Problem::invalid("to", "give the number of another extension or shared mailbox"));
    }
    if !has_mailbox_room(&session.view, tenant) {
        return Err(Problem::conflict(message!(
            storage_full,
            "the tenant has no room for more voicemail; delete some messages"
        )));
    }
    let copy = message.copy_for(&body.to);
    let view = view_of(&session, name, &BundledItem::Message(copy.clone()).into())?;
    let changes = session.view.message_delivery(tenant, copy);
    Ok(JsonResponse::ok(stored_audio::change(&api, (&session, key), &found, changes).await?, view))
}

/// Delete a voicemail message
///
/// Deletes the message with its audio or fax, and its transcript.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/messages/{id}", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "The message is deleted")))]
pub(crate) async fn remove(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    order: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    stored_audio::remove(&api, order, Voicemail, (&tenant, &id)).await
}
