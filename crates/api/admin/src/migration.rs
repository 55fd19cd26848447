//! The cut-over of a tenant from another system: activation, rollback, and the parts of an import that an apply file
//! cannot hold.

pub(crate) mod imports;
mod rehearsal;
mod returns;

use serde::Deserialize;
use sha2::{Digest, Sha256};
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, Upload, WriteRequest, execute};
use tandem_api_core::files::refusal;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::{ErrorCode, Problem};
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::parse_rfc3339;
use tandem_api_core::views::VoicemailView;
use tandem_api_core::views::migration::{MigrationReport, MigrationView};
use tandem_api_core::workers::blocking;
use tandem_api_core::{media_file, stored_audio};
use tandem_cluster::FoundAudio;
use tandem_state::billing::money::Money;
use tandem_state::bounds::{DISPLAY_NAME_MAX, PARTY_NUMBER_MAX, truncate};
use tandem_state::bundles::{BundleRow, BundledItem};
use tandem_state::command::IdempotencyKey;
use tandem_state::commerce::{Action, CutoverAction, TenantAction};
use tandem_state::config::{ConfigChange, VoicemailMessage};
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{CallId, TenantId};
use utoipa::{IntoParams, ToSchema};

/// The sample rate of decoded audio.
const SAMPLES_PER_S: usize = 8_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(activate), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(stage), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(show), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(show_report), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(put_report), Access::OPERATOR, BodyLimit::Bulk, ListKind::No);
    table.route(handler!(put_balance), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(add_message), Access::OPERATOR, BodyLimit::Media, ListKind::No);
    imports::add_to(table);
    rehearsal::add_to(table);
    returns::add_to(table);
}

/// Commits a step, and returns its log position.
async fn commit(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    tenant: TenantId,
    action: CutoverAction,
) -> Result<u64, Problem> {
    Ok(execute(api, session, key, Action::Tenant(tenant, TenantAction::Cutover(action)).into())
        .await?
        .position)
}

/// Commits a step, and responds with the state after it.
async fn advance(
    api: &Api,
    WriteRequest { session, key }: WriteRequest,
    tenant: &str,
    action: CutoverAction,
) -> Result<JsonResponse<MigrationView>, Problem> {
    let (id, _) = session.tenant(tenant)?;
    let (position, view) = (commit(api, &session, key, id, action).await?, api.cluster.view());
    Ok(JsonResponse::ok(position, blocking(move || MigrationView::of(&view, id)).await?))
}

/// Activate a staged tenant
///
/// Puts the tenant into service with one log entry: its DIDs are routed, its trunks register, and its fees start.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/activate", tag = "migration", params(("tenant" = String, Path)),
    responses((status = 200, body = MigrationView)))]
async fn activate(
    api: Shared,
    Path(tenant): Path<String>,
    request: WriteRequest,
) -> Result<JsonResponse<MigrationView>, Problem> {
    advance(&api, request, &tenant, CutoverAction::Activate).await
}

/// Roll a tenant back
///
/// Stages the tenant again: its DIDs are not routed, and its fees pause. Active calls continue.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/stage", tag = "migration", params(("tenant" = String, Path)),
    responses((status = 200, body = MigrationView)))]
async fn stage(
    api: Shared,
    Path(tenant): Path<String>,
    request: WriteRequest,
) -> Result<JsonResponse<MigrationView>, Problem> {
    advance(&api, request, &tenant, CutoverAction::Stage).await
}

/// Get the state of a tenant's migration
///
/// Returns whether the tenant is staged, its collisions and numbers, and the phones that have and have not arrived.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/migration", tag = "migration",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = MigrationView)))]
async fn show(session: Session, Path(tenant): Path<String>) -> Result<JsonResponse<MigrationView>, Problem> {
    let ((id, config), view) = (session.tenant(&tenant)?, session.view.clone());
    // The old copy of a moved tenant would read as a staged one.
    if let Some(refusal) = view.moves.refusal_for(config).filter(|_| view.has_moved(id)) {
        return Err(Problem::new(ErrorCode::TenantMoved, Problem::from(refusal).detail));
    }
    Ok(session.respond(blocking(move || MigrationView::of(&view, id)).await?))
}

/// Get a tenant's import report
#[utoipa::path(get, path = "/v1/tenants/{tenant}/migration/report", tag = "migration",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = MigrationReport)))]
async fn show_report(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
) -> Result<JsonResponse<MigrationReport>, Problem> {
    let cutover = session.view.commerce.customer(session.tenant(&tenant)?.0).cutover;
    let hash = cutover.and_then(|cutover| cutover.report);
    let hash = hash.ok_or_else(|| Problem::not_found(format!("tenant {tenant} has no import report")))?;
    let bytes = api.cluster.file(hash).await.ok().flatten();
    let bytes = bytes.ok_or_else(|| Problem::unavailable("no reachable node has the report"))?;
    let report = blocking(move || serde_json::from_slice::<MigrationReport>(&bytes)).await?;
    Ok(session.respond(report.map_err(|_| Problem::internal())?))
}

/// Store a tenant's import report
///
/// Replaces the report of an earlier import. `tandem import load` sends it.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/migration/report", tag = "migration",
    params(("tenant" = String, Path)), request_body = MigrationReport,
    responses((status = 200, body = MigrationReport)))]
async fn put_report(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<MigrationReport>,
) -> Result<JsonResponse<MigrationReport>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    if !body.objects.iter().all(|one| matches!(one.result.as_str(), "exact" | "approximated" | "not_taken")) {
        return Err(Problem::invalid("objects", "a result must be exact, approximated or not_taken"));
    }
    let bytes = serde_json::to_vec(&body).map_err(|_| Problem::internal())?;
    if !media_file::is_storable(&bytes) {
        return Err(Problem::too_large("the report exceeds the limit of 32 MiB"));
    }
    let hash = api.cluster.store_file(bytes).await?;
    Ok(JsonResponse::ok(commit(&api, &session, key, id, CutoverAction::SetReport(hash)).await?, body))
}

/// The balance that a tenant brings from its old system.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OpeningBalance {
    /// Balance. A decimal in the tenant's currency, negative for a debt. Example: `"12.50"`.
    #[schema(value_type = String)]
    balance: Money,
}

/// Set a tenant's opening balance
///
/// Books the balance as one adjustment. The same amount again books nothing. Another amount books the difference, and
/// is refused once the tenant has been active.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/migration/balance", tag = "migration",
    params(("tenant" = String, Path)), request_body = OpeningBalance, responses((status = 200, body = MigrationView)))]
async fn put_balance(
    api: Shared,
    Path(tenant): Path<String>,
    JsonRequest { session, key, body }: JsonRequest<OpeningBalance>,
) -> Result<JsonResponse<MigrationView>, Problem> {
    advance(&api, WriteRequest { session, key }, &tenant, CutoverAction::SetBalance(body.balance)).await
}

/// The details of an old voicemail message.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct OldMessage {
    /// The number of an extension or shared mailbox.
    mailbox: String,
    /// When the message was left (RFC 3339).
    #[param(example = "2026-11-02T09:00:00Z")]
    time: String,
    /// The caller's number.
    from: Option<String>,
    /// The caller's name.
    name: Option<String>,
    /// Whether the message has been played.
    #[serde(default)]
    heard: bool,
}

/// Import a voicemail message
///
/// Stores a message of the old system, from a WAV, MP3, M4A, OGG or FLAC file, without an e-mail, an event or a
/// transcript. A repeated upload with the same mailbox, time and audio is stored once.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/migration/messages", tag = "migration",
    params(("tenant" = String, Path), OldMessage), request_body(content = Vec<u8>, content_type = "audio/wav"),
    responses((status = 200, body = VoicemailView)))]
async fn add_message(
    api: Shared,
    Path(tenant): Path<String>,
    Query(old): Query<OldMessage>,
    Upload { session, key, bytes }: Upload,
) -> Result<JsonResponse<VoicemailView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let time = parse_rfc3339(&old.time)
        .ok_or_else(|| Problem::bad_parameter("time", "time must be like 2026-11-02T09:00:00Z"))?;
    if session.view.mailbox(id, &old.mailbox).is_none() {
        return Err(Problem::not_found(format!("no mailbox {}", old.mailbox)));
    }
    let mailbox = old.mailbox.clone();
    let (fingerprint, seconds, bytes) = blocking(move || prepare(&mailbox, bytes)).await??;
    let message_id = VoicemailMessage::id_of(time, fingerprint, 0);
    let audio = AudioKey::new(id, AudioKind::Voicemail, &message_id);
    let known = stored_audio::lookup(&api, &session, audio.clone()).await?;
    if let Some(found) = known.as_ref().filter(|one| one.bundle.is_some()) {
        return repeat_of_bundled(&api, (&session, key), (&tenant, found), old.heard).await;
    }
    if known.is_none() && !session.view.has_storage(id, u64::from(seconds) * 8_000) {
        return Err(Problem::conflict("the tenant's storage quota (`limits.storage_mb`) is used up"));
    }
    let sound = api.cluster.store_file(bytes).await?;
    let message = VoicemailMessage {
        id: message_id,
        extension: old.mailbox,
        from: truncate(old.from.as_deref().unwrap_or_default(), PARTY_NUMBER_MAX).to_owned(),
        name: truncate(old.name.as_deref().unwrap_or_default(), DISPLAY_NAME_MAX).to_owned(),
        time,
        seconds,
        sound,
        heard: old.heard,
        ..VoicemailMessage::default()
    };
    let position =
        commit(&api, &session, key, id, CutoverAction::AddMessage(Box::new(message.clone()))).await?;
    let view = api.cluster.view();
    let row = BundleRow::of(&view, &audio).unwrap_or_else(|| BundledItem::Message(message).into());
    Ok(JsonResponse::ok(position, VoicemailView::of(&view, id, &row).ok_or_else(Problem::internal)?))
}

/// A message that is imported again can only have been heard meanwhile.
async fn repeat_of_bundled(
    api: &Api,
    (session, key): (&Session, Option<IdempotencyKey>),
    (tenant, found): (&str, &FoundAudio),
    is_heard: bool,
) -> Result<JsonResponse<VoicemailView>, Problem> {
    let (mut row, mut position) = (found.row.clone(), session.view.position);
    if let BundledItem::Message(message) = &mut row.item
        && is_heard
        && !message.heard
    {
        message.heard = true;
        position = stored_audio::change(
            api,
            (session, key),
            found,
            vec![ConfigChange::put(tenant, message.clone())],
        )
        .await?;
    }
    let view = VoicemailView::of(&session.view, session.tenant(tenant)?.0, &row);
    Ok(JsonResponse::ok(position, view.ok_or_else(Problem::internal)?))
}

/// A message's fingerprint, which takes the place of the call in its ID, its seconds, and the file to store.
fn prepare(mailbox: &str, upload: Vec<u8>) -> Result<(CallId, u32, Vec<u8>), Problem> {
    let digest = Sha256::new().chain_update(mailbox).chain_update(b"/").chain_update(&upload).finalize();
    let fingerprint = digest.iter().take(8).fold(0_u128, |number, byte| (number << 8) | u128::from(*byte));
    let file = media_file::prepare(upload).map_err(refusal)?;
    let audio = tandem_media::audio::decode_wav(&file);
    let samples = audio.map_err(|_| Problem::invalid("body", "a voicemail message must be audio"))?.len();
    Ok((CallId(fingerprint), u32::try_from(samples.div_ceil(SAMPLES_PER_S)).unwrap_or(u32::MAX), file))
}
