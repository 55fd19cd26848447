//! Response types that report their Raft log position in the `X-Tandem-Applied` header.

use axum::Json;
use axum::http::{HeaderName, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;

/// The header with the Raft log position that a response reflects.
pub(crate) const APPLIED: HeaderName = HeaderName::from_static("x-tandem-applied");

/// A JSON response that reflects the state at a Raft log position.
#[derive(Debug)]
pub struct JsonResponse<T> {
    pub status: StatusCode,
    pub position: u64,
    pub body: T,
    etag: Option<String>,
}

impl<T> JsonResponse<T> {
    pub fn new(status: StatusCode, position: u64, body: T) -> JsonResponse<T> {
        JsonResponse { status, position, body, etag: None }
    }

    pub fn ok(position: u64, body: T) -> JsonResponse<T> {
        JsonResponse::new(StatusCode::OK, position, body)
    }

    pub fn created(position: u64, body: T) -> JsonResponse<T> {
        JsonResponse::new(StatusCode::CREATED, position, body)
    }

    pub(crate) fn with_etag(self, etag: String) -> JsonResponse<T> {
        JsonResponse { etag: Some(etag), ..self }
    }
}

impl<T: Serialize> IntoResponse for JsonResponse<T> {
    fn into_response(self) -> Response {
        let etag = self.etag.map(|etag| [(header::ETAG, etag)]);
        (self.status, [(APPLIED, self.position.to_string())], etag, Json(self.body)).into_response()
    }
}

/// A 204 No Content response.
#[derive(Debug)]
pub struct NoContent {
    pub position: u64,
}

impl IntoResponse for NoContent {
    fn into_response(self) -> Response {
        (StatusCode::NO_CONTENT, [(APPLIED, self.position.to_string())]).into_response()
    }
}
