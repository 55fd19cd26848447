//! The files that a regulator requires with the order of a number. They go to the supplier, and Tandem keeps no copy.

use serde::Serialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::Upload;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_state::config::check_e164;
use utoipa::ToSchema;

use super::{RequirementsQuery, suppliers, typed};
use crate::numbers::ports::documents::{BYTES_MAX, format_of};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(upload), Access::TENANT_ADMIN, BodyLimit::File(BYTES_MAX), ListKind::No);
}

/// A file at a number supplier.
#[derive(Debug, Serialize, ToSchema)]
struct NumberDocumentView {
    /// ID. The answer to the requirement, in the order's `requirements`.
    /// Example: `"6a09cdc3-8948-47f0-aa62-74ac943d6c58"`.
    id: String,
}

/// Upload a document for a number
///
/// Hands a PDF, PNG or JPEG file of up to 10 MiB to the number's supplier, for a requirement with `takes_file`. Order
/// the number within 30 minutes, or the supplier deletes the file.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/number-documents", tag = "inventory",
    params(("tenant" = String, Path), RequirementsQuery),
    request_body(content = Vec<u8>, content_type = "application/pdf"),
    responses((status = 201, body = NumberDocumentView)))]
async fn upload(
    api: Shared,
    Path(tenant): Path<String>,
    Query(query): Query<RequirementsQuery>,
    Upload { session, bytes, .. }: Upload,
) -> Result<JsonResponse<NumberDocumentView>, Problem> {
    let (_, tenant) = session.tenant(&tenant)?;
    let number = typed::prefix("number", &query.number, tenant.dial_rules.as_ref())?;
    check_e164("number", &number).map_err(|_| Problem::bad_parameter("number", "number is missing"))?;
    let name = format!("document.{}", format_of(&bytes)?.1);
    let id = suppliers::upload_for(&api, &session.view, &number, &name, &bytes).await?;
    Ok(JsonResponse::created(session.view.position, NumberDocumentView { id }))
}
