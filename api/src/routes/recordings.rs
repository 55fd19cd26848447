//! Recorded calls, and whether a call is recorded.

use axum::response::Response;
use serde::{Deserialize, Serialize};
use tandem_state::Command;
use tandem_state::config::Recording;
use utoipa::ToSchema;

use super::{Shared, calls, objects, resources};
use crate::change::{Change, Order, audit, carry_out};
use crate::freshness::Freshness;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::{Answer, Gone};
use crate::session::Session;
use crate::views::RecordingView;

/// Whether a call is recorded.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Taped {
    /// From now on, or no longer: card numbers are said in pauses. Where a limit is reached it stays `false`, and the event `recording.refused`
    /// says which.
    recording: bool,
}

/// The recorded calls of a tenant, the oldest first. Users see their own, supervisors those of their queues.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/recordings", tag = "recordings",
    params(("tenant" = String, Path), PageQuery, Freshness), responses((status = 200, body = List<RecordingView>)))]
pub(crate) async fn list(
    session: Session,
    Path(tenant): Path<String>,
    Query(page): Query<PageQuery>,
) -> Result<Answer<List<RecordingView>>, Problem> {
    resources::list_as::<Recording, RecordingView>(&session, &tenant, &page)
}

/// What is known of a recording.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/recordings/{id}", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness),
    responses((status = 200, body = RecordingView)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Answer<RecordingView>, Problem> {
    Ok(session.answer(resources::find::<Recording>(&session, &tenant, &id)?.into()))
}

/// What was said, each party in a channel of his own. That somebody listens is written into the audit first.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/recordings/{id}/sound", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path), Freshness),
    responses((status = 200, description = "mu-law, 8 kHz, two channels", content_type = "audio/wav")))]
pub(crate) async fn sound(
    api: Shared,
    session: Session,
    Path((tenant, id)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let sound = resources::find::<Recording>(&session, &tenant, &id)?.sound;
    audit(&api, &session, format!("listen to recording {tenant}/{id}")).await?;
    objects::file(&api, sound).await
}

/// Removes a recording, and what was said.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/recordings/{id}", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path)),
    responses((status = 204, description = "it is removed")))]
pub(crate) async fn remove(
    api: Shared,
    Path(place): Path<(String, String)>,
    order: Order,
) -> Result<Gone, Problem> {
    resources::remove::<Recording>(&api, place, order).await
}

/// Has a call recorded that talks, or pauses that.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/calls/{id}/recording", tag = "recordings",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = Taped, responses((status = 200, body = Taped)))]
pub(crate) async fn tape(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    Change { session, key, body }: Change<Taped>,
) -> Result<Answer<Taped>, Problem> {
    let (tenant, _) = session.tenant(&tenant)?;
    let call = calls::find_own(&session, tenant, &id)?;
    let queue = call.queued.as_ref().map_or("", |queued| &queued.queue);
    if !session.who.sees_queue(queue) {
        return Err(Problem::not_found("no such call in your queues"));
    }
    let call = call.id;
    let command = Command::Tape { call, by: None, on: Some(body.recording) };
    let done = carry_out(&api, &session, key, command).await?;
    let view = api.cluster.view();
    let tape = view.calls.active.get(&call).and_then(|call| call.tape.as_ref());
    Ok(Answer::ok(done.position, Taped { recording: tape.is_some_and(|tape| tape.since.is_some()) }))
}
