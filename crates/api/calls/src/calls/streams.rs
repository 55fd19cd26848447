//! The audio streams of active calls: list them, fork a call to a listener, and stop a stream.

mod twilio;

use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::calls::stream::{ForkBody, StreamView};
use tandem_state::streams::{StreamAction, StreamCause, StreamKey};
use tandem_state::{CallId, Reply};

use crate::calls;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Whole);
    table.route(handler!(fork), Access::TENANT_ADMIN, BodyLimit::JSON, ListKind::No);
    table.route(handler!(stop), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    twilio::add_to(table);
}

fn find_call(session: &Session, tenant: &str, id: &str) -> Result<CallId, Problem> {
    let (tenant, _) = session.tenant(tenant)?;
    Ok(calls::find_visible(session, tenant, id)?.id)
}

/// List a call's audio streams
///
/// Returns the streams that the call has or had, oldest first, each with its error if it failed.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/calls/{id}/streams", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path), ReadConsistency),
    responses((status = 200, body = List<StreamView>)))]
async fn list(list: Listing, Path((tenant, id)): Path<(String, String)>) -> Listed {
    list.read(move |session, _| {
        let call = find_call(session, &tenant, &id)?;
        let items =
            session.view.streams.streams_of(call).map(|(key, stream)| StreamView::of(key, stream)).collect();
        Ok(List { items, next_cursor: None })
    })
    .await
}

/// Fork a call's audio to a listener
///
/// Starts a listen-only stream in the Twilio Media Streams protocol. It begins when the call is answered, and lasts
/// through transfers and the loss of a node. A call can have 4 listeners at once. The response does not wait for the
/// connection: list the call's streams, or follow `stream.stopped`, to learn of a failure. Fails with 402 if streams
/// have a price that the account cannot pay.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/calls/{id}/streams", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path)), request_body = ForkBody,
    responses((status = 201, body = StreamView)))]
async fn fork(
    api: Shared,
    Path((tenant, id)): Path<(String, String)>,
    JsonRequest { mut session, key, body }: JsonRequest<ForkBody>,
) -> Result<JsonResponse<StreamView>, Problem> {
    // A program may have learnt of the call from another node a moment ago.
    session.view = api.consistent_view().await?;
    let call = find_call(&session, &tenant, &id)?;
    let done = execute(&api, &session, key, StreamAction::Fork(call, body.into()).into()).await?;
    let Reply::Placed(number) = done.reply else { return Err(Problem::internal()) };
    let view = api.consistent_view().await?;
    let stream = view.streams.streams_of(call).find(|(key, _)| u64::from(key.number) == number);
    let (key, stream) = stream.ok_or_else(|| Problem::not_found("the call has ended"))?;
    Ok(JsonResponse::created(done.position, StreamView::of(key, stream)))
}

/// Stop an audio stream
///
/// If the stream is a bot's, its step ends with `done`. The request is safe to repeat while the call lasts.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/calls/{id}/streams/{stream}", tag = "calls",
    params(("tenant" = String, Path), ("id" = String, Path),
        ("stream" = String, Path, description = "The stream's ID.", example = "MZ5f0c1d2e3a4b49c8a7d6e5f403122131")),
    responses((status = 204, description = "The stream has ended")))]
async fn stop(
    api: Shared,
    Path((tenant, id, stream)): Path<(String, String, String)>,
    WriteRequest { mut session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    session.view = api.consistent_view().await?;
    let call = find_call(&session, &tenant, &id)?;
    let found = session.view.streams.streams_of(call).map(|(key, _)| key).find(|key| key.sid() == stream);
    let found = found.ok_or_else(|| Problem::not_found("the call has no such stream"))?;
    let done = execute(&api, &session, key, stop_command(found, StreamCause::Stopped)).await?;
    Ok(NoContent { position: done.position })
}

fn stop_command(key: StreamKey, cause: StreamCause) -> tandem_state::Command {
    StreamAction::Stop { key, epoch: None, cause, error: String::new() }.into()
}
