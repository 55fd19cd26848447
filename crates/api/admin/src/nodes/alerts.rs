//! The list of alerts. `tandem_state::alerts` declares them.

use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::AlertView;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::TENANT_ADMIN, BodyLimit::None, ListKind::Paged);
}

/// List alerts
///
/// Returns the conditions that need attention now, the critical ones first. Operators get those of the cluster, the
/// trunks and all tenants. Resellers and tenant administrators get those of their tenants. Works without a quorum.
#[utoipa::path(get, path = "/v1/alerts", tag = "health", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<AlertView>)))]
pub(crate) async fn list(api: Shared, session: Session, list: Listing) -> Listed {
    let cluster = api.cluster.clone();
    let of_cluster = if session.is_operator() { cluster.status().await.alerts } else { Vec::new() };
    list.read(move |session, page| {
        // The search for a tenant's alerts visits every tenant, so it belongs on the thread that reads the page.
        let of_tenants = (!session.is_operator())
            .then(|| cluster.alerts_of_tenants(|tenant| session.can_see_tenant(tenant)));
        let alerts = of_tenants.as_ref().unwrap_or(&of_cluster);
        let after: u64 = page.after()?.unwrap_or_default();
        let following = (1_u64..).zip(alerts).filter(|(rank, _)| *rank > after);
        let (found, next_cursor) = page.paginate(following, |(rank, _)| *rank)?;
        let view_of = if session.is_operator() { AlertView::for_operator } else { AlertView::of };
        let items = found.iter().map(|(_, alert)| view_of(&session.view, alert)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}
