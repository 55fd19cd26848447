//! Response types that report their Raft log position in the `X-Tandem-Applied` header.

use axum::Json;
use axum::http::{HeaderName, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::Serialize;

/// The header with the Raft log position that a response reflects.
pub(crate) const APPLIED: HeaderName = HeaderName::from_static("x-tandem-applied");

/// A JSON response that reflects the state at a Raft log position.
#[derive(Debug)]
pub(crate) struct JsonResponse<T> {
    pub(crate) status: StatusCode,
    pub(crate) position: u64,
    pub(crate) body: T,
}

impl<T> JsonResponse<T> {
    pub(crate) fn ok(position: u64, body: T) -> JsonResponse<T> {
        JsonResponse { status: StatusCode::OK, position, body }
    }

    pub(crate) fn created(position: u64, body: T) -> JsonResponse<T> {
        JsonResponse { status: StatusCode::CREATED, position, body }
    }
}

impl<T: Serialize> IntoResponse for JsonResponse<T> {
    fn into_response(self) -> Response {
        (self.status, [(APPLIED, self.position.to_string())], Json(self.body)).into_response()
    }
}

/// A 204 No Content response.
#[derive(Debug)]
pub(crate) struct NoContent {
    pub(crate) position: u64,
}

impl IntoResponse for NoContent {
    fn into_response(self) -> Response {
        (StatusCode::NO_CONTENT, [(APPLIED, self.position.to_string())]).into_response()
    }
}
