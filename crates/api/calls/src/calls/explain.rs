//! Explains how Tandem would route and rate a call, for `tandem explain call`.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::ExplanationView;
use utoipa::IntoParams;

/// Steps that reveal the provider's costs or its other tenants. Only operators see them.
const OPERATOR_ONLY_STEPS: [&str; 3] = ["carrier", "cap", "reseller"];

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(explain), Access::SUPERVISOR, BodyLimit::None, ListKind::No);
}

/// The call to explain.
#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct ExplainQuery {
    /// The calling extension. For a call to one of the tenant's DIDs, also a phone number or `anonymous`. Required.
    #[serde(default)]
    from: String,
    /// The dialled number. Required.
    #[serde(default)]
    to: String,
}

/// Explain a call's routing
///
/// Shows how Tandem would route and rate the call now, step by step, without placing it. Only operators see the steps
/// about carriers, spend caps and resellers.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/explain", tag = "calls",
    params(("tenant" = String, Path), ExplainQuery, ReadConsistency),
        responses((status = 200, body = ExplanationView)))]
pub(crate) async fn explain(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(ExplainQuery { from, to }): Query<ExplainQuery>,
) -> Result<JsonResponse<ExplanationView>, Problem> {
    let (id, _) = session.tenant(&tenant)?;
    if from.is_empty() || to.is_empty() {
        return Err(Problem::bad_parameter(
            "from",
            "both from (the caller) and to (the dialled number) are required",
        ));
    }
    let explained = api.switch.explain(id, &from, &to);
    let none = || Problem::unavailable("this node does not handle calls; use another node");
    let mut explained = explained.ok_or_else(none)?;
    explained.steps.retain(|one| session.is_operator() || !OPERATOR_ONLY_STEPS.contains(&one.step.as_str()));
    Ok(session.respond(explained))
}
