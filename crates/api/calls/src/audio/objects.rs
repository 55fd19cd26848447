//! Tenant files: audio prompts, and PDFs to send by fax.

use axum::response::Response;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{Upload, WriteRequest, execute};
use tandem_api_core::files::{file, refusal};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::media_file::{self, document, is_document, references};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::resources;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::ObjectView;
use tandem_api_core::warnings::Warned;
use tandem_api_core::workers::blocking;
use tandem_state::Command;
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{ConfigChange, Kind, Object};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::SUPERVISOR, BodyLimit::None, ListKind::Paged);
    table.route(
        handler!(show).also_returns(&["application/pdf"]),
        Access::SUPERVISOR,
        BodyLimit::None,
        ListKind::No,
    );
    table.route(handler!(put), Access::TENANT_ADMIN, BodyLimit::Media, ListKind::No);
    table.route(handler!(remove), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// List a tenant's files
///
/// Returns the uploaded audio prompts and fax documents, without the greetings of mailboxes.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/objects", tag = "objects",
    params(("tenant" = String, Path), PageQuery, ReadConsistency), responses((status = 200, body = List<ObjectView>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let is_listed = |one: &Object| Object::mailbox_in(&one.name).is_none();
        resources::list_where(session, session.tenant(&tenant)?.0, page, is_listed, |one: &Object| {
            ObjectView::from(one)
        })
    })
    .await
}

/// Download a file
///
/// Returns an audio prompt as WAV, or a fax document as PDF.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/objects/{name}", tag = "objects",
    params(("tenant" = String, Path), ("name" = String, Path), ReadConsistency),
    responses((status = 200, description = "The stored file", content_type = "audio/wav")))]
pub(crate) async fn show(
    api: Shared,
    session: Session,
    Path((tenant, name)): Path<(String, String)>,
) -> Result<Response, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let object = session.view.find::<Object>(id, &name);
    let object = object.ok_or_else(|| Problem::not_found(format!("no object {name}")))?;
    file(&api, object.hash).await
}

/// Upload a file
///
/// Creates or replaces an audio prompt (WAV, MP3, M4A, OGG or FLAC, up to 128 MiB and 15 minutes), or a PDF that can be
/// sent as a fax (up to 32 MiB and 200 pages). Audio that calls cannot play as it is becomes a mono WAV file.
#[utoipa::path(put, path = "/v1/tenants/{tenant}/objects/{name}", tag = "objects",
    params(("tenant" = String, Path), ("name" = String, Path)),
    request_body(content = Vec<u8>, content_type = "audio/wav"), responses((status = 200, body = ObjectView)))]
pub(crate) async fn put(
    api: Shared,
    Path((tenant, name)): Path<(String, String)>,
    Upload { session, key, bytes }: Upload,
) -> Result<JsonResponse<ObjectView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let bytes = blocking(move || media_file::prepare(bytes)).await?.map_err(refusal)?;
    references::check_upload(&session.view, id, &name, is_document(&bytes))?;
    if is_document(&bytes) {
        document::check(&bytes).await.map_err(refusal)?;
    }
    store(&api, &session, key, (tenant, name), bytes, String::new()).await
}

/// Stores a checked file as an object. `text` is empty unless text-to-speech made the file.
pub(crate) async fn store(
    api: &Api,
    session: &Session,
    key: Option<IdempotencyKey>,
    (tenant, name): (String, String),
    bytes: Vec<u8>,
    text: String,
) -> Result<JsonResponse<ObjectView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    let length = u64::try_from(bytes.len()).unwrap_or(u64::MAX);
    if !session.view.has_storage(id, length) {
        return Err(Problem::conflict(
            "the tenant's storage quota (`limits.storage_mb`) is used up; delete prompts, voicemail or recordings",
        ));
    }
    let hash = api.cluster.store_file(bytes).await?;
    let existing = session.view.find::<Object>(id, &name).filter(|existing| existing.hash == hash);
    let created = existing.map_or(session.view.time, |existing| existing.created);
    let display_name = session.view.find::<Object>(id, &name).and_then(|former| former.display_name.clone());
    let object = Object { name, display_name, hash, bytes: length, created, text };
    let changes = vec![ConfigChange::put(tenant, object.clone())];
    let done = execute(api, session, key, Command::Configure { changes }).await?;
    Ok(JsonResponse::ok(done.position, ObjectView::from(&object)))
}

/// Delete a file
///
/// Fails while a call flow, a queue or a ring group refers to the file, or while it is the music on hold.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/objects/{name}", tag = "objects",
    params(("tenant" = String, Path), ("name" = String, Path)),
    responses((status = 204, description = "The file is deleted")))]
pub(crate) async fn remove(
    api: Shared,
    Path(path): Path<(String, String)>,
    order: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    resources::remove(&api, Kind::Object, path, order).await
}
