//! Call recording: list, download and delete recordings, and start or pause recording of an active call.

use axum::response::Response;
use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, audit, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio;
use tandem_api_core::views::RecordingView;
use tandem_api_core::warnings::Warned;
use tandem_state::Command;
use tandem_state::speech::AudioKind::Recording;
use utoipa::ToSchema;

use crate::calls;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::Paged);
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(audio), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(remove), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(recording), Access::USER, BodyLimit::JSON, ListKind::No);
}

/// The recording state of a call.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Taped)]
pub(crate) struct RecordingStateBody {
    /// Recording. `true` starts or resumes recording, and `false` pauses it, for example while a card number is read
    /// out. If a quota is reached, it stays `false` and the event `recording.refused` names the quota.
    recording: bool,
}

/// List a tenant's recordings
///
/// Returns call recordings, oldest first. Users see their own, and supervisors those of their queues.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/recordings", tag = "recordings",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
        responses((status = 200, body = List<RecordingView>)))]
pub(crate) async fn list(api: Shared, list: Listing, Path(tenant): Path<String>) -> Listed {
    stored_audio::list(&api, list, (&tenant, Recording), RecordingView::of).await
}

/// Get a recording's details
#[utoipa::path(get, path = "/v1/tenants/{tenant}/recordings/{id}", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, body = RecordingView)))]
pub(crate) async fn show(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<RecordingView>, Problem> {
    let found = stored_audio::find(&api, &session, Recording, (&tenant, &id)).await?;
    let view = RecordingView::of(&session.view, session.tenant(&tenant)?.0, &found.row);
    Ok(session.respond(view.ok_or_else(Problem::internal)?))
}

/// Download a recording
///
/// Returns stereo audio with one channel for each party. The access is written to the audit log before any audio is
/// sent.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/recordings/{id}/sound", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, description = "WAV: mu-law, 8 kHz, stereo", content_type = "audio/wav")))]
pub(crate) async fn audio(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let found = stored_audio::find(&api, &session, Recording, (&tenant, &id)).await?;
    audit(&api, &session, format!("listen to recording {tenant}/{id}")).await?;
    tandem_api_core::files::file(&api, found.audio_file()).await
}

/// Delete a recording
///
/// Deletes the recording, its audio and its transcript.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/recordings/{id}", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "The recording is deleted")))]
pub(crate) async fn remove(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    order: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    stored_audio::remove(&api, order, Recording, (&tenant, &id)).await
}

/// Start or pause call recording
///
/// The call must be connected. The response has the resulting state. Users can do this while they talk in the call, on
/// the terms of `*1`.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/calls/{id}/recording", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = RecordingStateBody,
        responses((status = 200, body = RecordingStateBody)))]
pub(crate) async fn recording(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<RecordingStateBody>,
) -> Result<JsonResponse<RecordingStateBody>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let call = calls::find_visible(&session, tenant, &id)?;
    let queue = call.queued.as_ref().map_or("", |queued| &queued.queue);
    let (calls, own) = (&session.view.calls, &session.identity.extension);
    let by =
        (session.only_extension().is_some() || !session.identity.can_see_queue(queue)).then(|| own.clone());
    let conversation = calls.conversation(call);
    let mut legs =
        conversation.calls().iter().flat_map(|one| one.bridge.keys()).filter_map(|leg| calls.legs().get(leg));
    if by.is_some() && !legs.any(|leg| leg.is_own_party() && leg.party.number == *own) {
        return Err(Problem::not_found("no such call of yours, or in your queues"));
    }
    let call = call.id;
    let command = Command::SetRecording { call, by, on: Some(body.recording) };
    let done = execute(&api, &session, key, command).await?;
    let view = api.cluster.view();
    let recording = view.calls.active().get(&call).is_some_and(|call| view.calls.is_recorded(call));
    Ok(JsonResponse::ok(done.position, RecordingStateBody { recording }))
}
