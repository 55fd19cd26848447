//! Conference moderation: lock a room and mute participants. The room resource itself lists the participants.

use serde::{Deserialize, Serialize};
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_state::config::Conference;
use tandem_state::{CallId, Command, ConferenceChange};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(lock), Access::SUPERVISOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(mute), Access::SUPERVISOR, BodyLimit::JSON, ListKind::No);
}

/// The lock state of a conference.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Lock)]
pub(crate) struct LockBody {
    /// Locked. Only moderators can join, until the conference is unlocked or all current participants have left.
    locked: bool,
}

/// The mute state of a conference participant.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Mute)]
pub(crate) struct MuteBody {
    /// Muted. The others cannot hear the participant. The participant can toggle this with `*6`.
    muted: bool,
}

/// Lock or unlock a conference
///
/// The conference must have at least one participant.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/rooms/{room}/lock", tag = "rooms",
    params(("tenant" = String, Path), ("room" = String, Path)), request_body = LockBody,
        responses((status = 200, body = LockBody)))]
pub(crate) async fn lock(
    api: Shared,
    Path((tenant, conference)): Path<(String, String)>,
    change: JsonRequest<LockBody>,
) -> Result<JsonResponse<LockBody>, Problem> {
    moderate(api, (tenant, conference), change, |lock| ConferenceChange::Lock { by: None, on: lock.locked })
        .await
}

/// Mute or unmute a participant
///
/// `call` is the ID of the participant's call. To remove the participant, hang up that call.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/rooms/{room}/present/{call}", tag = "rooms",
    params(("tenant" = String, Path), ("room" = String, Path), ("call" = String, Path)), request_body = MuteBody,
    responses((status = 200, body = MuteBody)))]
pub(crate) async fn mute(
    api: Shared,
    Path((tenant, conference, call)): Path<(String, String, String)>,
    change: JsonRequest<MuteBody>,
) -> Result<JsonResponse<MuteBody>, Problem> {
    let call: CallId = call.parse().map_err(|_| Problem::not_found("no such call"))?;
    moderate(api, (tenant, conference), change, |mute| ConferenceChange::Mute { call, on: mute.muted }).await
}

async fn moderate<T: Copy>(
    api: Shared,
    (tenant, conference): (String, String),
    JsonRequest { session, key, body }: JsonRequest<T>,
    change: impl Fn(T) -> ConferenceChange,
) -> Result<JsonResponse<T>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let known = session.view.find::<Conference>(tenant, &conference);
    known.ok_or_else(|| Problem::not_found(format!("no room {conference}")))?;
    let command = Command::Moderate { tenant, room: conference, change: change(body) };
    let done = execute(&api, &session, key, command).await?;
    Ok(JsonResponse::ok(done.position, body))
}
