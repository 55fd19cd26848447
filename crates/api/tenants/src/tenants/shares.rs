//! The tenants' shares of the cluster's tables.

use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Path;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::tenants::shares::{ClusterSharesView, SharesView};

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(show), Access::TENANT_ADMIN, BodyLimit::None, ListKind::No);
    table.route(handler!(show_defaults), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// Get the default shares
///
/// Returns the share of each table for a tenant that has none of its own, and how full the cluster's tables are. The
/// resources at `/v1/default-shares` change the defaults.
#[utoipa::path(get, path = "/v1/shares", tag = "tenants", params(ReadConsistency),
    responses((status = 200, body = ClusterSharesView)))]
async fn show_defaults(session: Session) -> JsonResponse<ClusterSharesView> {
    session.respond(ClusterSharesView::of(&session.view))
}

/// Get a tenant's shares
///
/// Returns how much the tenant holds of each table that all tenants use, and how much it may hold. An operator changes
/// a share in the tenant's `shares`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/shares", tag = "tenants",
    params(("tenant" = String, Path), ReadConsistency), responses((status = 200, body = SharesView)))]
async fn show(session: Session, Path(tenant): Path<String>) -> Result<JsonResponse<SharesView>, Problem> {
    Ok(session.respond(SharesView::of(&session.view, session.tenant(&tenant)?.0)))
}
