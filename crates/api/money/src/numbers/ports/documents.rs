//! The documents of port orders: the LOA, the bill and others.

use axum::http::{HeaderValue, header};
use axum::response::Response;
use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::Upload;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::numbers::port::PortOrderView;
use tandem_api_core::views::variant_name;
use tandem_state::commerce::{PortDocument, PortDocumentKind, TenantAction};
use utoipa::IntoParams;

use super::form::check_direction;
use super::{change, find, open};
use crate::commerce::record_id;

pub(crate) const BYTES_MAX: usize = 10 * 1024 * 1024;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(upload), Access::TENANT_ADMIN, BodyLimit::File(BYTES_MAX), ListKind::No);
    table.route(
        handler!(download).also_returns(&["image/jpeg", "image/png"]),
        Access::TENANT_ADMIN,
        BodyLimit::None,
        ListKind::No,
    );
}

/// The first bytes of each accepted format, its media type and its file name extension.
const FORMATS: [(&[u8], &str, &str); 3] = [
    (b"%PDF-", "application/pdf", "pdf"),
    (b"\x89PNG\r\n\x1a\n", "image/png", "png"),
    (b"\xff\xd8\xff", "image/jpeg", "jpg"),
];

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct DocumentQuery {
    /// `loa` for the signed letter of authorisation, `bill` for a recent bill of the losing carrier, or `other`.
    #[param(value_type = String, example = "loa")]
    kind: PortDocumentKind,
    /// The file's name. If omitted, it follows from the kind.
    name: Option<String>,
}

/// Upload a port order's document
///
/// Adds a PDF, PNG or JPEG file of up to 10 MiB. A new LOA or bill replaces the previous one.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/port-orders/{id}/documents", tag = "porting",
    params(("tenant" = String, Path), ("id" = String, Path), DocumentQuery),
    request_body(content = Vec<u8>, content_type = "application/pdf"), responses((status = 201, body = PortOrderView)))]
pub(super) async fn upload(
    api: Shared,
    Path(path): Path<(String, String)>,
    Query(DocumentQuery { kind, name }): Query<DocumentQuery>,
    Upload { mut session, key, bytes }: Upload,
) -> Result<JsonResponse<PortOrderView>, Problem> {
    let (tenant, port) = open(&api, &mut session, &path).await?;
    check_direction(&session, port.direction)?;
    let (media_type, extension) = format_of(&bytes)?;
    let name =
        name.filter(|name| !name.is_empty()).unwrap_or_else(|| format!("{}.{extension}", variant_name(kind)));
    let length = u64::try_from(bytes.len()).unwrap_or(u64::MAX);
    let file = api.cluster.store_file(bytes).await?;
    let document = PortDocument { kind, name, media_type: media_type.to_owned(), bytes: length, file };
    let action = TenantAction::AddPortDocument(port.id, document);
    let done = change(&api, session, key, (tenant, port.id), Ok(action)).await?;
    Ok(JsonResponse::created(done.position, done.body))
}

/// The media type and the file name extension of an uploaded file.
pub(crate) fn format_of(bytes: &[u8]) -> Result<(&'static str, &'static str), Problem> {
    let known = FORMATS.into_iter().find(|(start, ..)| bytes.starts_with(start));
    let known =
        known.ok_or_else(|| Problem::invalid("body", "a document must be a PDF, PNG or JPEG file"))?;
    Ok((known.1, known.2))
}

/// Download a port order's document
///
/// Returns the file as an attachment.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/port-orders/{id}/documents/{index}", tag = "porting",
    params(("tenant" = String, Path), ("id" = String, Path),
        ("index" = u32, Path, description = "The document's `index`.", example = 0), ReadConsistency),
    responses((status = 200, description = "The PDF, PNG or JPEG file", content_type = "application/pdf")))]
pub(super) async fn download(
    api: Shared,
    session: Session,
    Path((tenant, id, index)): Path<(String, String, String)>,
) -> Result<Response, Problem> {
    let port = find(&session, session.tenant(&tenant)?.0, record_id("port order", &id)?)?;
    let document = index.parse::<usize>().ok().and_then(|index| port.documents.get(index));
    let document = document.ok_or_else(|| Problem::not_found(format!("no document {index}")))?;
    let mut response = tandem_api_core::files::file(&api, document.file).await?;
    let headers = [
        (header::CONTENT_TYPE, document.media_type.clone()),
        (header::CONTENT_DISPOSITION, format!("attachment; filename=\"{}\"", file_name(document))),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
    ];
    for (name, value) in headers {
        response.headers_mut().insert(name, HeaderValue::try_from(value).map_err(|_| Problem::internal())?);
    }
    Ok(response)
}

/// A name that is safe in a header. Its extension follows from the content, whatever the uploader called the file.
fn file_name(document: &PortDocument) -> String {
    let format = FORMATS.into_iter().find(|(_, media_type, _)| *media_type == document.media_type);
    let stem = document.name.rsplit_once('.').map_or(document.name.as_str(), |(stem, _)| stem);
    let stem = stem.replace(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-', "_");
    format!("{stem}.{}", format.map_or("bin", |(.., extension)| extension))
}
