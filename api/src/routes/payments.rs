//! Payments, saved cards and the webhooks of payment gateways.

use utoipa_axum::router::OpenApiRouter;

use crate::api::Api;

pub(crate) fn add_to(router: OpenApiRouter<Api>) -> OpenApiRouter<Api> {
    router
}
