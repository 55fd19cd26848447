//! Reads the pages of a list by calling its route.

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use serde_json::Value;

use super::routes::ListRoute;
use crate::page::List;
use crate::problem::Problem;
use crate::response::APPLIED;

/// The largest page that a route gives.
pub(super) const PAGE_MAX: usize = 1_000;

/// An error response, from the route or from the middleware.
#[derive(Debug)]
pub(super) struct Failure(pub(super) Box<Response>);

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Failure {
        Failure(Box::new(problem.into_response()))
    }
}

pub(super) struct Pages {
    route: &'static ListRoute,
    request: Parts,
    next: Next,
    position: u64,
}

impl Pages {
    pub(super) fn new(route: &'static ListRoute, request: Parts, next: Next) -> Pages {
        Pages { route, request, next, position: 0 }
    }

    pub(super) fn request(&self) -> &Parts {
        &self.request
    }

    /// The Raft log position of the last page.
    pub(super) fn position(&self) -> u64 {
        self.position
    }

    pub(super) async fn read(&mut self, cursor: Option<&str>, limit: usize) -> Result<List<Value>, Failure> {
        // Call control shares the runtime, and a route that reads the state never waits.
        tokio::task::yield_now().await;
        let mut request = self.request.clone();
        let uri = format!("{}?{}", request.uri.path(), self.query(cursor, limit));
        request.uri = uri.parse().map_err(|_| Problem::bad_request("the query is too long"))?;
        let response = self.next.clone().run(Request::from_parts(request, Body::empty())).await;
        if !response.status().is_success() {
            return Err(Failure(Box::new(response)));
        }
        let position = response.headers().get(APPLIED).and_then(|value| value.to_str().ok()?.parse().ok());
        self.position = position.unwrap_or(self.position);
        let bytes = to_bytes(response.into_body(), usize::MAX).await.map_err(|_| Problem::internal())?;
        Ok(serde_json::from_slice(&bytes).map_err(|_| Problem::internal())?)
    }

    /// The caller's query, without the middleware's parameters and with this page's.
    fn query(&self, cursor: Option<&str>, limit: usize) -> String {
        let is_for_route = |pair: &&str| {
            let name = pair.split('=').next().unwrap_or_default();
            !matches!(name, "" | "limit" | "cursor") && !self.route.adds(name)
        };
        let given = self.request.uri.query().unwrap_or_default().split('&').filter(is_for_route);
        let escaped = |cursor: &str| cursor.bytes().map(|byte| format!("%{byte:02X}")).collect::<String>();
        let paging =
            [Some(format!("limit={limit}")), cursor.map(|cursor| format!("cursor={}", escaped(cursor)))];
        let paging = paging.into_iter().flatten().filter(|_| self.route.is_paged);
        given.map(str::to_owned).chain(paging).collect::<Vec<_>>().join("&")
    }
}
