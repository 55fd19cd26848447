//! The routes for a webhook's deliveries and secret. Each exists for a tenant's webhooks and for the provider's.

mod deliveries;
mod replay;
mod secret;

use axum::response::{IntoResponse, Response};
use deliveries::WebhookSkipBody;
use replay::WebhookReplayBody;
use secret::WebhookRotationBody;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest};
use tandem_api_core::console_session::NO_STORE;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::owned::OwnedPath;
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::problem::Problem;
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::integrations::webhook::{
    EventTypesView, WebhookDeliveryView, WebhookSecretView, WebhookStatusView,
};
use tandem_state::webhook::{EVENT_NAMES, WebhookChange};

macro_rules! paths {
    ($scope:ident, $access:expr, $base:tt, $webhook:tt, $($parameters:tt)*) => {
        mod $scope {
            use super::*;

            pub(super) fn add_to(table: &mut RouteTable) {
                table.route(handler!(status), $access, BodyLimit::None, ListKind::No);
                table.route(handler!(list), $access, BodyLimit::None, ListKind::Paged);
                table.route(handler!(send_test), $access, BodyLimit::None, ListKind::No);
                table.route(handler!(start_replay), $access, BodyLimit::JSON, ListKind::No);
                table.route(handler!(retry), $access, BodyLimit::None, ListKind::No);
                table.route(handler!(skip), $access, BodyLimit::JSON, ListKind::No);
                table.route(handler!(reveal), $access, BodyLimit::None, ListKind::No);
                table.route(handler!(rotate), $access, BodyLimit::JSON, ListKind::No);
            }

            #[utoipa::path(get, path = concat!($base, "/status"), tag = "webhooks",
                summary = concat!("Get the status of ", $webhook), params($($parameters)*, ReadConsistency),
                responses((status = 200, body = WebhookStatusView)))]
            async fn status(session: Session, path: OwnedPath) -> Result<JsonResponse<WebhookStatusView>, Problem> {
                deliveries::status(&session, &path)
            }

            #[utoipa::path(get, path = concat!($base, "/deliveries"), tag = "webhooks",
                summary = concat!("List the deliveries of ", $webhook),
                description = "Returns the events that are being retried, and then the last 50 others, newest first.",
                params($($parameters)*, PageQuery, ReadConsistency),
                responses((status = 200, body = List<WebhookDeliveryView>)))]
            async fn list(list: Listing, path: OwnedPath) -> Listed {
                list.read(move |session, page| deliveries::list(session, &path, page)).await
            }

            #[utoipa::path(post, path = concat!($base, "/test"), tag = "webhooks",
                summary = concat!("Send a test event to ", $webhook),
                description = "Posts a `webhook.test` event once, also during a pause, and returns the result.",
                params($($parameters)*), responses((status = 200, body = WebhookDeliveryView)))]
            async fn send_test(
                api: Shared,
                path: OwnedPath,
                request: WriteRequest,
            ) -> Result<JsonResponse<WebhookDeliveryView>, Problem> {
                deliveries::send_test(&api, &path, request).await
            }

            #[utoipa::path(post, path = concat!($base, "/replay"), tag = "webhooks",
                summary = concat!("Replay events to ", $webhook),
                description = "Sends past events from the archive, each with its `webhook-id`. New events go first.",
                params($($parameters)*), request_body = WebhookReplayBody,
                responses((status = 204, description = "The replay is queued")))]
            async fn start_replay(
                api: Shared,
                path: OwnedPath,
                request: JsonRequest<WebhookReplayBody>,
            ) -> Result<NoContent, Problem> {
                replay::start(&api, &path, request).await
            }

            #[utoipa::path(post, path = concat!($base, "/retry"), tag = "webhooks",
                summary = concat!("End the back-off of ", $webhook), params($($parameters)*),
                responses((status = 204, description = "The next try is due")))]
            async fn retry(api: Shared, path: OwnedPath, request: WriteRequest) -> Result<NoContent, Problem> {
                deliveries::change(&api, &path, request, WebhookChange::Retry).await
            }

            #[utoipa::path(post, path = concat!($base, "/skip"), tag = "webhooks",
                summary = concat!("Skip events of ", $webhook),
                description = "Gives up on the failing event, so that later ones are delivered, or on all pending events.",
                params($($parameters)*), request_body = WebhookSkipBody,
                responses((status = 204, description = "The events are skipped")))]
            async fn skip(
                api: Shared,
                path: OwnedPath,
                request: JsonRequest<WebhookSkipBody>,
            ) -> Result<NoContent, Problem> {
                deliveries::skip(&api, &path, request).await
            }

            #[utoipa::path(get, path = concat!($base, "/secret"), tag = "webhooks",
                summary = concat!("Reveal the secret of ", $webhook), description = "The audit log records each request.",
                params($($parameters)*), responses((status = 200, body = WebhookSecretView)))]
            async fn reveal(api: Shared, session: Session, path: OwnedPath) -> Result<Response, Problem> {
                Ok(([NO_STORE], secret::reveal(&api, session, &path).await?).into_response())
            }

            #[utoipa::path(post, path = concat!($base, "/secret"), tag = "webhooks",
                summary = concat!("Rotate the secret of ", $webhook),
                description = "Generates a secret. During the overlap, each request carries a signature of either secret.",
                params($($parameters)*), request_body = WebhookRotationBody,
                responses((status = 200, body = WebhookSecretView)))]
            async fn rotate(
                api: Shared,
                path: OwnedPath,
                request: JsonRequest<WebhookRotationBody>,
            ) -> Result<Response, Problem> {
                Ok(([NO_STORE], secret::rotate(&api, &path, request).await?).into_response())
            }
        }
    };
}

paths!(
    of_tenant,
    Access::TENANT_ADMIN,
    "/v1/tenants/{tenant}/webhooks/{key}",
    "a tenant's webhook",
    ("tenant" = String, Path),
    ("key" = String, Path)
);
paths!(
    of_provider,
    Access::OPERATOR,
    "/v1/webhooks/{key}",
    "a webhook of the provider",
    ("key" = String, Path)
);

pub(super) fn add_to(table: &mut RouteTable) {
    of_tenant::add_to(table);
    of_provider::add_to(table);
    table.route(handler!(event_types), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
}

/// List the event names
///
/// Returns the names that a webhook's `events` can match.
#[utoipa::path(get, path = "/v1/event-types", tag = "webhooks", responses((status = 200, body = EventTypesView)))]
async fn event_types(session: Session) -> JsonResponse<EventTypesView> {
    let mut names: Vec<String> = EVENT_NAMES.iter().map(|name| (*name).to_owned()).collect();
    names.sort();
    session.respond(EventTypesView { names })
}
