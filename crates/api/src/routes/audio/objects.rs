//! Tenant files: audio prompts, and PDFs to send by fax.

use std::io;

use axum::body::{Body, Bytes};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use tandem_state::Command;
use tandem_state::bundles::FileRef;
use tandem_state::command::IdempotencyKey;
use tandem_state::config::{ConfigChange, Kind, Object};

use crate::api::Api;
use crate::change::{Upload, WriteRequest, execute};
use crate::freshness::ReadConsistency;
use crate::lists::{Listed, Listing};
use crate::media_file::{self, FileError, document, is_document, references};
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::Path;
use crate::response::{JsonResponse, NoContent};
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::{Shared, blocking, resources};
use crate::session::Session;
use crate::views::ObjectView;
use crate::warnings::Warned;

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

pub(crate) fn refusal(error: FileError) -> Problem {
    match error {
        FileError::TooLarge | FileError::DocumentTooLarge => Problem::too_large(error.to_string()),
        _ => Problem::invalid("body", error.to_string()),
    }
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

/// Streams a WAV or PDF file in chunks, so that a slow client holds only one chunk in memory.
pub(crate) async fn file(api: &Api, file: impl Into<FileRef>) -> Result<Response, Problem> {
    let file @ FileRef { hash, .. } = file.into();
    let unreadable = |error: io::Error| {
        tracing::error!(%hash, %error, "cannot read a stored file");
        Problem::internal()
    };
    let first = api.cluster.file_part(file, 0).await.map_err(unreadable)?;
    let (length, first) =
        first.ok_or_else(|| Problem::unavailable("no reachable node or object store has the file"))?;
    let media_type = if is_document(&first) { "application/pdf" } else { "audio/wav" };
    let cluster = api.cluster.clone();
    let parts = futures_util::stream::try_unfold(
        (cluster, 0, Some(first)),
        move |(cluster, offset, part)| async move {
            let part = match part {
                Some(part) => part,
                None if offset >= length => return Ok(None),
                None => cluster.file_part(file, offset).await?.map(|(_, part)| part).unwrap_or_default(),
            };
            if part.is_empty() && offset < length {
                return Err(io::Error::from(io::ErrorKind::UnexpectedEof));
            }
            let next = offset + u64::try_from(part.len()).unwrap_or(u64::MAX);
            Ok(Some((Bytes::from(part), (cluster, next, None))))
        },
    );
    let head = [(header::CONTENT_TYPE, media_type.to_owned()), (header::CONTENT_LENGTH, length.to_string())];
    Ok((head, Body::from_stream(parts)).into_response())
}
