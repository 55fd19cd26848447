//! Transcripts of voicemail and recordings. A transcript has the access rights of its audio.

use axum::http::StatusCode;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{WriteRequest, audit, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::stored_audio::{self, Place};
use tandem_api_core::views::audio::transcript::{TranscriptStatus, TranscriptSummaryView, TranscriptView};
use tandem_integrations::speech::{plain_text, read_segments};
use tandem_state::speech::AudioKind;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(of_message), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(transcribe_message), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(of_recording), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(transcribe_recording), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// Get a voicemail's transcript
///
/// Returns the complete text. The status is 404 until the message's `transcript.status` is `done`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/messages/{id}/transcript", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, body = TranscriptView)))]
async fn of_message(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<TranscriptView>, Problem> {
    Ok(session.respond(read(&api, &session, AudioKind::Voicemail, (&tenant, &id)).await?))
}

/// Transcribe a voicemail message
///
/// Queues a message that has no transcript, or whose transcript failed. Other messages stay as they are.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/messages/{id}/transcript", tag = "messages",
    params(("tenant" = String, Path), ("id" = String, Path)), responses((status = 202, body = TranscriptSummaryView)))]
async fn transcribe_message(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    order: WriteRequest,
) -> Result<JsonResponse<TranscriptSummaryView>, Problem> {
    request(&api, order, AudioKind::Voicemail, (&tenant, &id)).await
}

/// Get a recording's transcript
///
/// Returns the turns of both parties. The status is 404 until the recording's `transcript.status` is `done`. The access
/// is written to the audit log.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/recordings/{id}/transcript", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, body = TranscriptView)))]
async fn of_recording(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<JsonResponse<TranscriptView>, Problem> {
    let transcript = read(&api, &session, AudioKind::Recording, (&tenant, &id)).await?;
    audit(&api, &session, format!("read the transcript of recording {tenant}/{id}")).await?;
    Ok(session.respond(transcript))
}

/// Transcribe a recording
///
/// Queues a recording that has no transcript, or whose transcript failed. Other recordings stay as they are.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/recordings/{id}/transcript", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path)), responses((status = 202, body = TranscriptSummaryView)))]
async fn transcribe_recording(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    order: WriteRequest,
) -> Result<JsonResponse<TranscriptSummaryView>, Problem> {
    request(&api, order, AudioKind::Recording, (&tenant, &id)).await
}

async fn read(
    api: &Api,
    session: &Session,
    kind: AudioKind,
    place: Place<'_>,
) -> Result<TranscriptView, Problem> {
    let found = stored_audio::find(api, session, kind, place).await?;
    let transcript = found.row.transcript.as_ref().filter(|one| one.error.is_empty());
    let transcript = transcript.ok_or_else(|| Problem::not_found("the audio has no transcript"))?;
    let segments = read_segments(&api.cluster, transcript.file.map(|hash| found.file(hash)))
        .await
        .map_err(|error| Problem::unavailable(error.to_string()))?;
    let text = if segments.is_empty() { transcript.text.clone() } else { plain_text(&segments) };
    Ok(TranscriptView::of(kind, text, segments, found.row.recording().map_or(&[], |one| &one.parties)))
}

async fn request(
    api: &Api,
    WriteRequest { session, key }: WriteRequest,
    kind: AudioKind,
    place: Place<'_>,
) -> Result<JsonResponse<TranscriptSummaryView>, Problem> {
    let key = &key;
    let attempt = |session: Session| async move {
        let (found, tenant) =
            (stored_audio::find(api, &session, kind, place).await?, session.tenant(place.0)?.0);
        if found.row.message().is_some_and(|message| message.pages > 0) {
            return Err(Problem::conflict("a fax cannot be transcribed"));
        }
        let (position, body) = match TranscriptSummaryView::of(&session.view, tenant, &found.row) {
            Some(known) if known.status == TranscriptStatus::Done => (session.view.position, known),
            _ if !session.view.speech_of(tenant).is_some_and(|(_, service)| service.transcribes()) => {
                return Err(Problem::conflict(
                    "the tenant has no speech service that transcribes; select one first",
                ));
            }
            _ => {
                let command = stored_audio::transcription(api, &session.view, tenant, &found).await?;
                (
                    execute(api, &session, key.clone(), command).await?.position,
                    TranscriptSummaryView::pending(),
                )
            }
        };
        Ok(JsonResponse::new(StatusCode::ACCEPTED, position, body))
    };
    resources::until_settled(api, session, attempt).await
}
