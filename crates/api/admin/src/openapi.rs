//! The route that serves the OpenAPI document.

use axum::response::{IntoResponse, Response};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(document), Access::Public, BodyLimit::None, ListKind::No);
}

/// Get the OpenAPI document
///
/// Returns this description of the API. No token is required.
#[utoipa::path(get, path = "/v1/openapi.json", tag = "health", security(()),
    responses((status = 200, description = "The OpenAPI 3.1 document", body = Object)))]
async fn document() -> Response {
    axum::Json(tandem_api_core::openapi::published()).into_response()
}
