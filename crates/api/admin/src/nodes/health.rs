//! Liveness and readiness probes, and the Prometheus endpoint.

use axum::http::header;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use tandem_api_core::api::Shared;
use tandem_api_core::metrics_access::without_tenants;
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tokio::sync::Semaphore;
use utoipa::ToSchema;

/// Scrapes need no token, so all of them together get one thread.
static RENDERING: Semaphore = Semaphore::const_new(1);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(healthz), Access::Public, BodyLimit::None, ListKind::No);
    table.route(handler!(readyz), Access::Public, BodyLimit::None, ListKind::No);
    table.route(handler!(metrics), Access::Public, BodyLimit::None, ListKind::No);
}

/// A successful health check.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct Health {
    /// Status. Always `ok`. A failed check returns an error instead. Example: `"ok"`.
    status: &'static str,
}

/// Check liveness
///
/// Succeeds while the process runs. No token is required.
#[utoipa::path(get, path = "/healthz", tag = "health", security(()), responses((status = 200, body = Health)))]
pub(crate) async fn healthz(api: Shared) -> JsonResponse<Health> {
    JsonResponse::ok(api.cluster.view().position, Health { status: "ok" })
}

/// Check readiness
///
/// Succeeds if the node can take calls: with a quorum, or in survival mode. Otherwise it returns 503 with the reason.
/// No token is required.
#[utoipa::path(get, path = "/readyz", tag = "health", security(()), responses((status = 200, body = Health)))]
pub(crate) async fn readyz(api: Shared) -> Result<JsonResponse<Health>, Problem> {
    if api.is_stopping() {
        return Err(Problem::unavailable("the node is stopping"));
    }
    api.switch.readiness().map_err(Problem::unavailable)?;
    if !api.cluster.has_quorum() && !api.cluster.is_surviving() {
        return Err(Problem::unavailable("the cluster has no quorum"));
    }
    Ok(JsonResponse::ok(api.cluster.view().position, Health { status: "ok" }))
}

/// Get Prometheus metrics
///
/// Returns this node's metrics in the Prometheus text format. No token is required, unless the node has
/// `api.metrics_token_file`: then send that token, or an operator's, as a bearer token. The series that name tenants
/// need one of those tokens, unless the API listens on a loopback address.
#[utoipa::path(get, path = "/metrics", tag = "health", security(()),
    responses((status = 200, body = String, content_type = "text/plain")))]
pub(crate) async fn metrics(api: Shared, request: Parts) -> Result<Response, Problem> {
    let shows_tenants = api.metrics_access.shows_tenants(&api.cluster.view(), &request)?;
    tandem_api_core::metrics::refresh(&api).await;
    // Thousands of series take long enough to delay calls. The pool of `workers` is no place for this, because a disk
    // that hangs can fill it.
    let permit = RENDERING.acquire().await.map_err(|_| Problem::internal())?;
    let prometheus = api.prometheus.clone();
    let render = move || {
        let (_permit, page) = (permit, prometheus.render());
        if shows_tenants { page } else { without_tenants(&page) }
    };
    let page = tokio::task::spawn_blocking(render).await.map_err(|_| Problem::internal())?;
    Ok(([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], page).into_response())
}
