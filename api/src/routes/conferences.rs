//! Conference moderation: lock a room and mute participants. The room resource itself lists the participants.

use serde::{Deserialize, Serialize};
use tandem_state::config::Room;
use tandem_state::{CallId, Command, RoomChange};
use utoipa::ToSchema;

use super::Shared;
use crate::change::{Change, carry_out};
use crate::problem::Problem;
use crate::query::Path;
use crate::response::Answer;

/// The lock state of a conference.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Lock {
    /// Locked. Only moderators can join, until the conference is unlocked or all current participants have left.
    locked: bool,
}

/// The mute state of a conference participant.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Mute {
    /// Muted. The others cannot hear the participant. The participant can toggle this with `*6`.
    muted: bool,
}

/// Lock or unlock a conference
///
/// The conference must have at least one participant.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/rooms/{room}/lock", tag = "rooms",
    params(("tenant" = String, Path), ("room" = String, Path)), request_body = Lock, responses((status = 200, body = Lock)))]
pub(crate) async fn lock(
    api: Shared,
    Path((tenant, room)): Path<(String, String)>,
    change: Change<Lock>,
) -> Result<Answer<Lock>, Problem> {
    moderate(api, (tenant, room), change, |lock| RoomChange::Lock { by: None, on: lock.locked }).await
}

/// Mute or unmute a participant
///
/// `call` is the ID of the participant's call. To remove the participant, hang up that call.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/rooms/{room}/present/{call}", tag = "rooms",
    params(("tenant" = String, Path), ("room" = String, Path), ("call" = String, Path)), request_body = Mute,
    responses((status = 200, body = Mute)))]
pub(crate) async fn mute(
    api: Shared,
    Path((tenant, room, call)): Path<(String, String, String)>,
    change: Change<Mute>,
) -> Result<Answer<Mute>, Problem> {
    let call: CallId = call.parse().map_err(|_| Problem::not_found("no such call"))?;
    moderate(api, (tenant, room), change, |mute| RoomChange::Mute { call, on: mute.muted }).await
}

async fn moderate<T: Copy>(
    api: Shared,
    (tenant, room): (String, String),
    Change { session, key, body }: Change<T>,
    change: impl Fn(T) -> RoomChange,
) -> Result<Answer<T>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let known = session.view.find::<Room>(tenant, &room);
    known.ok_or_else(|| Problem::not_found(format!("no room {room}")))?;
    let command = Command::Moderate { tenant, room, change: change(body) };
    let done = carry_out(&api, &session, key, command).await?;
    Ok(Answer::ok(done.position, body))
}
