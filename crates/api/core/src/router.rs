//! The route table and the middleware (metrics, panics, timeout, CORS).

use std::time::Duration;

use axum::Router;
use axum::extract::{MatchedPath, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use tower::ServiceBuilder;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::cors::{AllowOrigin, CorsLayer};

use crate::api::{Api, Limits};
use crate::console;
use crate::guards::reauthentication::PASSWORD;
use crate::idempotency::{self, Running};
use crate::problem::Problem;
use crate::route_table::RouteTable;

/// The routes that take a whole tenant, or another system's export, or a month of its CDRs, or all its records.
const SLOW_ROUTES: &[&str] = &[
    "/v1/imports",
    "/v1/tenant-archives",
    "/v1/trunks/{key}/reconciliation",
    "/v1/tenants/{tenant}/migration/rehearsal",
    "/v1/tenants/{tenant}/personal-data/export",
];
/// How many times the usual timeout they get.
const SLOW_FACTOR: u32 = 10;

/// Builds the router with its middleware.
pub fn router(api: Api) -> Router {
    let common = ServiceBuilder::new()
        .layer(axum::middleware::from_fn(crate::metrics::measure))
        .layer(CatchPanicLayer::custom(on_panic))
        .layer(axum::middleware::from_fn_with_state(api.limits, limit_time))
        .layer(cors_layer(&api));
    RouteTable::get()
        .router(&api)
        .layer(axum::middleware::from_fn_with_state(
            (api.clone(), Running::default()),
            idempotency::middleware,
        ))
        .merge(RouteTable::get().ungated_router())
        .merge(crate::manual::routes())
        .merge(crate::challenges::routes(&api.cluster))
        .fallback(console::fallback)
        .method_not_allowed_fallback(|method: Method| async move {
            Problem::method_not_allowed(format!("{method} is not allowed on this path; see the Allow header"))
        })
        .layer(common)
        .with_state(api)
}

/// Allows CORS requests from the cluster's own nodes, sign-up pages and brands, because a console calls all nodes.
fn cors_layer(api: &Api) -> CorsLayer {
    let cluster = api.cluster.clone();
    let is_node = move |origin: &HeaderValue, _: &Parts| {
        let (view, origin) = (cluster.view(), origin.as_bytes());
        let mut pages = view.all_of::<tandem_state::config::SignupPage>(tandem_state::TenantId::PROVIDER);
        origin_of(cluster.public_url()).as_bytes() == origin
            || view.nodes.records().values().any(|node| origin_of(&node.api_url).as_bytes() == origin)
            || pages.any(|page| !page.url.is_empty() && page.url.as_bytes() == origin)
            || view
                .config()
                .tenants
                .values()
                .filter_map(|one| one.brand.as_ref()?.url.as_ref())
                .any(|url| url.as_bytes() == origin)
    };
    CorsLayer::new()
        .allow_origin(AllowOrigin::predicate(is_node))
        .allow_methods([Method::GET, Method::PUT, Method::PATCH, Method::POST, Method::DELETE])
        .allow_headers([
            header::AUTHORIZATION,
            header::CONTENT_TYPE,
            header::IF_MATCH,
            header::IF_NONE_MATCH,
            IDEMPOTENCY_KEY,
            LAST_EVENT_ID,
            PASSWORD,
            crate::staff::view_as::VIEW_AS,
            HeaderName::from_static("x-tandem-passphrase"),
        ])
        .expose_headers([header::ETAG, crate::warnings::WARNING, crate::warnings::MESSAGES])
        .max_age(Duration::from_secs(600))
}

/// A browser leaves the scheme's default port out of an origin (RFC 6454 section 6.2).
fn origin_of(url: &str) -> &str {
    url.strip_suffix(if url.starts_with("https:") { ":443" } else { ":80" }).unwrap_or(url)
}

const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// The time for receiving and handling a request.
pub(crate) fn time_allowed(limits: &Limits, request: &Request) -> Duration {
    let is_slow =
        request.extensions().get::<MatchedPath>().is_some_and(|path| SLOW_ROUTES.contains(&path.as_str()));
    limits.request_timeout.saturating_mul(if is_slow { SLOW_FACTOR } else { 1 })
}

async fn limit_time(State(limits): State<Limits>, request: Request, next: Next) -> Result<Response, Problem> {
    let allowed = time_allowed(&limits, &request);
    let detail = match request.method().is_safe() {
        true => "the request timed out",
        false => "the request timed out; a change may still be applied",
    };
    tokio::time::timeout(allowed, next.run(request)).await.map_err(|_| Problem::timeout(detail))
}

fn on_panic(_: Box<dyn std::any::Any + Send>) -> Response {
    metrics::counter!("tandem_api_panics_total").increment(1);
    tracing::error!("an API handler panicked");
    Problem::internal().into_response()
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_origin_has_no_default_port() {
        let urls = ["https://n1.example:443", "http://n1.example:80", "http://n1.example:443"];
        assert_eq!(
            urls.map(super::origin_of),
            ["https://n1.example", "http://n1.example", "http://n1.example:443"]
        );
    }
}
