//! The route table and the middleware (metrics, panics, timeout, CORS).

use std::time::Duration;

use axum::Router;
use axum::error_handling::HandleErrorLayer;
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method, header};
use axum::response::{IntoResponse, Response};
use tower::ServiceBuilder;
use tower_http::catch_panic::CatchPanicLayer;
use tower_http::cors::{AllowOrigin, CorsLayer};

use crate::api::Api;
use crate::console;
use crate::idempotency::{self, Running};
use crate::problem::Problem;
use crate::route_table::{RouteTable, routes};
use crate::routes::phone_failover;
use crate::routes::{
    account, agents, alerts, audit, backup, bans, brand, call_handling, calls, catalog, cdrs, cluster,
    cluster_time, conferences, config, credentials, deck_rates, devices, events, explain, flow_simulation,
    health, inventory, invitations, invoices, members, objects, offers, orders, parking, password_reset,
    payments, phone_models, ports, provision, quality_reports, queue_statistics, rates, recordings,
    registered_phones, registrations, reports, rerate, resources, salvage, scheduled_calls, search, session,
    signup, standing, tasks, tenant_tokens, tenants, tokens, trace, voicemail, websocket,
};

/// Builds the router with its middleware.
pub(crate) fn router(api: Api) -> Router {
    let common = ServiceBuilder::new()
        .layer(axum::middleware::from_fn(crate::metrics::measure))
        .layer(CatchPanicLayer::custom(on_panic))
        .layer(HandleErrorLayer::new(on_timeout))
        .timeout(api.limits.request_timeout)
        .layer(cors_layer(&api));
    documented()
        .router
        .layer(axum::middleware::from_fn(crate::lists::middleware))
        .layer(axum::middleware::from_fn_with_state(
            (api.clone(), Running::default()),
            idempotency::middleware,
        ))
        .fallback(console::serve)
        .method_not_allowed_fallback(|method: Method| async move {
            Problem::method_not_allowed(format!("{method} is not allowed on this path; see the Allow header"))
        })
        .layer(common)
        .with_state(api)
}

/// Allows CORS requests from the cluster's own nodes and sign-up pages, because a console calls all nodes.
fn cors_layer(api: &Api) -> CorsLayer {
    let cluster = api.cluster.clone();
    let is_node = move |origin: &HeaderValue, _: &Parts| {
        let (view, origin) = (cluster.view(), origin.as_bytes());
        let mut pages = view.all_of::<tandem_state::config::SignupPage>(tandem_state::TenantId::PROVIDER);
        view.nodes.records.values().any(|node| node.api_url.as_bytes() == origin)
            || pages.any(|page| !page.url.is_empty() && page.url.as_bytes() == origin)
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
        ])
        .expose_headers([header::ETAG, crate::warnings::WARNING])
        .max_age(Duration::from_secs(600))
}

const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

/// All routes with their OpenAPI descriptions.
pub(crate) fn documented() -> RouteTable<Api> {
    let groups = [
        resources::add_to,
        cluster_time::add_to,
        crate::routes::emergency::add_to,
        inventory::add_to,
        catalog::add_to,
        orders::add_to,
        ports::add_to,
        standing::add_to,
        invoices::add_to,
        payments::add_to,
        signup::add_to,
        tasks::add_to,
        crate::routes::erasures::add_to,
        crate::routes::crm::add_to,
        crate::routes::call_control::add_to,
        crate::routes::prompt_sets::add_to,
        crate::routes::speech::add_to,
        crate::routes::object_stores::add_to,
        crate::routes::transcripts::add_to,
        crate::routes::chat::add_to,
        crate::routes::sms::add_to,
        crate::routes::streams::add_to,
        crate::routes::webhooks::add_to,
        crate::routes::sso::add_to,
        crate::routes::stir::add_to,
        crate::routes::line_tests::add_to,
    ];
    (groups.into_iter().fold(RouteTable::new(), |router, add_to| add_to(router)))
        .routes(routes!(cluster::status))
        .routes(routes!(cluster::hash))
        .routes(routes!(cluster::doctor))
        .routes(routes!(phone_failover::phone_failover))
        .routes(routes!(salvage::salvage))
        .routes(routes!(backup::backup))
        .routes(routes!(cluster::create_join_token))
        .routes(routes!(cluster::rotate_key))
        .routes(routes!(cluster::rotate_ca))
        .routes(routes!(members::remove))
        .routes(routes!(members::promote))
        .routes(routes!(members::transfer_leadership))
        .routes(routes!(members::drain))
        .routes(routes!(members::undrain))
        .routes(routes!(config::export, config::apply))
        .routes(routes!(tenants::list))
        .routes(routes!(tenants::show, tenants::put, tenants::patch, tenants::remove))
        .routes(routes!(objects::list))
        .routes(routes!(objects::show, objects::put, objects::remove))
        .routes(routes!(voicemail::list))
        .routes(routes!(voicemail::show, voicemail::put, voicemail::remove))
        .routes(routes!(voicemail::audio))
        .routes(routes!(scheduled_calls::list))
        .routes(routes!(
            scheduled_calls::show,
            scheduled_calls::put,
            scheduled_calls::patch,
            scheduled_calls::remove
        ))
        .routes(routes!(agents::list))
        .routes(routes!(agents::set_state))
        .routes(routes!(queue_statistics::queue_stats))
        .routes(routes!(call_handling::show, call_handling::change))
        .routes(routes!(conferences::lock))
        .routes(routes!(conferences::mute))
        .routes(routes!(recordings::list))
        .routes(routes!(recordings::show, recordings::remove))
        .routes(routes!(recordings::audio))
        .routes(routes!(recordings::recording))
        .routes(routes!(queue_statistics::tenant_stats))
        .routes(routes!(calls::list_all))
        .routes(routes!(calls::show_any, calls::hangup_any))
        .routes(routes!(calls::list))
        .routes(routes!(calls::busy))
        .routes(routes!(parking::list))
        .routes(routes!(search::search))
        .routes(routes!(alerts::list))
        .routes(routes!(calls::show, calls::hangup))
        .routes(routes!(registrations::list_all))
        .routes(routes!(registrations::list))
        .routes(routes!(bans::list_all))
        .routes(routes!(bans::list))
        .routes(routes!(bans::bans))
        .routes(routes!(bans::lift))
        .routes(routes!(account::show))
        .routes(routes!(account::ledger, account::add_entry))
        .routes(routes!(account::list))
        .routes(routes!(rerate::rerate))
        .routes(routes!(account::list_all_blocks))
        .routes(routes!(config::dangling))
        .routes(routes!(explain::explain))
        .routes(routes!(flow_simulation::run))
        .routes(routes!(phone_models::list))
        .routes(routes!(devices::import))
        .routes(routes!(rates::versions, rates::import))
        .routes(routes!(rates::remove))
        .routes(routes!(deck_rates::list))
        .routes(routes!(account::blocks))
        .routes(routes!(account::lift_block))
        .routes(routes!(cdrs::list_all))
        .routes(routes!(cdrs::list))
        .routes(routes!(reports::traffic))
        .routes(routes!(reports::usage))
        .routes(routes!(quality_reports::of_all))
        .routes(routes!(quality_reports::of_tenant))
        .routes(routes!(quality_reports::of_call))
        .routes(routes!(registered_phones::list))
        .routes(routes!(events::stream_all))
        .routes(routes!(events::stream))
        .routes(routes!(tokens::list, tokens::create))
        .routes(routes!(tokens::remove))
        .routes(routes!(tenant_tokens::list, tenant_tokens::create))
        .routes(routes!(tenant_tokens::remove))
        .routes(routes!(invitations::of_tenant))
        .routes(routes!(invitations::of_provider))
        .routes(routes!(password_reset::request))
        .routes(routes!(password_reset::confirm))
        .routes(routes!(brand::show, brand::put))
        .routes(routes!(offers::list))
        .routes(routes!(session::show, session::log_in, session::log_out))
        .routes(routes!(credentials::password))
        .routes(routes!(credentials::generate_totp, credentials::set_totp))
        .routes(routes!(credentials::reset_totp))
        .routes(routes!(credentials::reset_provider_totp))
        .routes(routes!(audit::list))
        .routes(routes!(trace::trace))
        .routes(routes!(websocket::connect))
        .routes(routes!(provision::settings))
        .routes(routes!(document))
        .routes(routes!(console::api_reference))
        .routes(routes!(health::healthz))
        .routes(routes!(health::readyz))
        .routes(routes!(health::metrics))
}

/// Get the OpenAPI document
///
/// Returns this description of the API. No token is required.
#[utoipa::path(get, path = "/v1/openapi.json", tag = "health", security(()),
    responses((status = 200, description = "The OpenAPI 3.1 document", body = Object)))]
async fn document() -> Response {
    axum::Json(crate::openapi::published()).into_response()
}

async fn on_timeout(_: tower::BoxError) -> Problem {
    Problem::timeout("the request timed out; a change may still be applied")
}

fn on_panic(_: Box<dyn std::any::Any + Send>) -> axum::response::Response {
    metrics::counter!("tandem_api_panics_total").increment(1);
    tracing::error!("an API handler panicked");
    Problem::internal().into_response()
}
