//! Self-service sign-up.

use utoipa_axum::router::OpenApiRouter;

use crate::api::Api;

pub(crate) fn add_to(router: OpenApiRouter<Api>) -> OpenApiRouter<Api> {
    router
}
