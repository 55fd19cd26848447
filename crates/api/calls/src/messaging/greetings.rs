//! The greetings and the spoken name of a mailbox. Each is a file of the tenant.

use axum::response::Response;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, Upload, WriteRequest, execute};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::media_file::{self, is_document, references};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{GreetingsView, ObjectView};
use tandem_api_core::workers::blocking;
use tandem_callflow::GreetingKind;
use tandem_state::config::{ConfigChange, Extension, Object, SharedMailbox};
use tandem_state::messaging::legacy;
use tandem_state::{Command, TenantId, message};
use utoipa::ToSchema;

use crate::audio::objects;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(put), Access::USER, BodyLimit::JSON, ListKind::No);
    table.route(handler!(audio), Access::USER, BodyLimit::None, ListKind::No);
    table.route(handler!(upload), Access::USER, BodyLimit::Media, ListKind::No);
    table.route(handler!(remove), Access::USER, BodyLimit::None, ListKind::No);
}

/// The choice of a mailbox's greeting.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct GreetingChoice {
    /// Away. Callers hear the away greeting, if one is recorded.
    away: bool,
}

/// The tenant's ID. A user reaches only the own mailbox, and the shared ones of which the user is a member.
fn check_access(session: &Session, tenant: &str, mailbox: &str) -> Result<TenantId, Problem> {
    let (id, _) = session.tenant(tenant)?;
    let may_read = session.only_extension().is_none_or(|own| session.view.reads_mailbox(id, own, mailbox));
    if may_read && session.view.mailbox(id, mailbox).is_some() {
        return Ok(id);
    }
    Err(Problem::not_found(format!("no mailbox {mailbox}")))
}

fn kind_named(name: &str) -> Result<GreetingKind, Problem> {
    GreetingKind::named(name)
        .ok_or_else(|| Problem::not_found("a mailbox has the greetings standard, busy, away and name"))
}

fn find<'a>(session: &'a Session, path: &(String, String, String)) -> Result<&'a Object, Problem> {
    let (tenant, mailbox, kind) = path;
    let id = check_access(session, tenant, mailbox)?;
    let found = session.view.greeting(id, mailbox, kind_named(kind)?);
    found.ok_or_else(|| Problem::not_found(format!("mailbox {mailbox} has no {kind} greeting")))
}

/// Get a mailbox's greetings
///
/// Says which greetings an extension's mailbox or a shared one has. Users see their own, and those of their shared
/// mailboxes.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/greetings/{mailbox}", tag = "messages",
    params(("tenant" = String, Path), ("mailbox" = String, Path), ReadConsistency),
    responses((status = 200, body = GreetingsView)))]
pub(crate) async fn show(
    session: Session,
    Path((tenant, mailbox)): Path<(String, String)>,
) -> Result<JsonResponse<GreetingsView>, Problem> {
    let id = check_access(&session, &tenant, &mailbox)?;
    Ok(session.respond(GreetingsView::of(&session.view, id, &mailbox)))
}

/// Switch the away greeting on or off
#[utoipa::path(put, path = "/v1/tenants/{tenant}/greetings/{mailbox}", tag = "messages",
    params(("tenant" = String, Path), ("mailbox" = String, Path)), request_body = GreetingChoice,
    responses((status = 200, body = GreetingsView)))]
pub(crate) async fn put(
    api: Shared,
    Path((tenant, mailbox)): Path<(String, String)>,
    JsonRequest { session, key, body }: JsonRequest<GreetingChoice>,
) -> Result<JsonResponse<GreetingsView>, Problem> {
    let (id, away) = (check_access(&session, &tenant, &mailbox)?, body.away);
    let view = GreetingsView { away, ..GreetingsView::of(&session.view, id, &mailbox) };
    let position = if session.view.extension(id, &mailbox).is_some() {
        let change = |session: &Session| {
            resources::find::<Extension>(session, &tenant, &mailbox).map(|own| own.with_away(away))
        };
        resources::edit(&api, session, key, &tenant, change).await?.into_value().0
    } else {
        let change = |session: &Session| {
            let shared = resources::find::<SharedMailbox>(session, &tenant, &mailbox);
            shared.map(|shared| SharedMailbox { away, ..shared.clone() })
        };
        resources::edit(&api, session, key, &tenant, change).await?.into_value().0
    };
    Ok(JsonResponse::ok(position, view))
}

/// Download a mailbox's greeting
#[utoipa::path(get, path = "/v1/tenants/{tenant}/greetings/{mailbox}/{greeting}", tag = "messages",
    params(("tenant" = String, Path), ("mailbox" = String, Path), ("greeting" = String, Path), ReadConsistency),
    responses((status = 200, description = "The greeting as WAV", content_type = "audio/wav")))]
pub(crate) async fn audio(
    api: Shared,
    session: Session,
    Path(path): Path<(String, String, String)>,
) -> Result<Response, Problem> {
    tandem_api_core::files::file(&api, find(&session, &path)?.hash).await
}

/// Upload a mailbox's greeting
///
/// Creates or replaces a greeting or the spoken name, from a WAV, MP3, M4A, OGG or FLAC file.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/greetings/{mailbox}/{greeting}", tag = "messages",
    params(("tenant" = String, Path), ("mailbox" = String, Path), ("greeting" = String, Path)),
    request_body(content = Vec<u8>, content_type = "audio/wav"), responses((status = 200, body = ObjectView)))]
pub(crate) async fn upload(
    api: Shared,
    Path((tenant, mailbox, kind)): Path<(String, String, String)>,
    Upload { session, key, bytes }: Upload,
) -> Result<JsonResponse<ObjectView>, Problem> {
    let id = check_access(&session, &tenant, &mailbox)?;
    let name = Object::greeting_name(&mailbox, kind_named(&kind)?);
    if legacy::predates_mailboxes(&session.view) {
        return Err(Problem::conflict(message!(
            ask_provider,
            "mailboxes have greetings once all nodes are upgraded"
        )));
    }
    let bytes =
        blocking(move || media_file::prepare(bytes)).await?.map_err(tandem_api_core::files::refusal)?;
    references::check_upload(&session.view, id, &name, is_document(&bytes))?;
    objects::store(&api, &session, key, (tenant, name), bytes, String::new()).await
}

/// Delete a mailbox's greeting
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/greetings/{mailbox}/{greeting}", tag = "messages",
    params(("tenant" = String, Path), ("mailbox" = String, Path), ("greeting" = String, Path)),
    responses((status = 204, description = "The greeting is deleted")))]
pub(crate) async fn remove(
    api: Shared,
    Path((tenant, mailbox, kind)): Path<(String, String, String)>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<NoContent, Problem> {
    check_access(&session, &tenant, &mailbox)?;
    let name = Object::greeting_name(&mailbox, kind_named(&kind)?);
    let changes = vec![ConfigChange::remove::<Object>(tenant, name)];
    let done = execute(&api, &session, key, Command::Configure { changes }).await?;
    Ok(NoContent { position: done.position })
}
