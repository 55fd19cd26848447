//! The route that serves the OpenAPI document.

use std::sync::OnceLock;

use axum::http::header;
use axum::response::{IntoResponse, Response};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::workers::built;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(document), Access::Public, BodyLimit::None, ListKind::No);
}

/// Get the OpenAPI document
///
/// Returns this description of the API. No token is required.
#[utoipa::path(get, path = "/v1/openapi.json", tag = "health", security(()),
    responses((status = 200, description = "The OpenAPI 3.1 document", body = Object)))]
async fn document() -> Response {
    static TEXT: OnceLock<String> = OnceLock::new();
    let text = built(&TEXT, || tandem_api_core::openapi::published().to_string()).await;
    ([(header::CONTENT_TYPE, "application/json")], text.as_str()).into_response()
}
