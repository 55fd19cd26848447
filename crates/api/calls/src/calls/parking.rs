//! The occupied parking slots of a tenant.

use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::query::Path;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::ParkedCallView;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::USER, BodyLimit::None, ListKind::Paged);
}

/// List parked calls
///
/// Returns the occupied parking slots in the order of their codes. Every user of the tenant may read this, because
/// every extension may retrieve a parked call by dialling its slot.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/parking", tag = "calls",
    params(("tenant" = String, Path), PageQuery, ReadConsistency),
    responses((status = 200, body = List<ParkedCallView>)))]
pub(crate) async fn list(list: Listing, Path(tenant): Path<String>) -> Listed {
    list.read(move |session, page| {
        let (tenant, _) = session.tenant(&tenant)?;
        let calls = session.view.calls.of_tenant(tenant);
        let mut parked: Vec<ParkedCallView> =
            calls.filter_map(|call| ParkedCallView::of(&session.view, call)).collect();
        parked.sort_by(|one, other| one.slot.cmp(&other.slot));
        let after: String = page.after()?.unwrap_or_default();
        let following = parked.into_iter().filter(|one| one.slot > after);
        let (items, next_cursor) = page.paginate(following, |one| one.slot.clone())?;
        Ok(List { items, next_cursor })
    })
    .await
}
