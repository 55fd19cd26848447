//! The audit log.

use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::AuditView;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Archive);
}

/// List audit records
///
/// Returns who changed the configuration or tokens, or took another audited action, newest first.
#[utoipa::path(get, path = "/v1/audit", tag = "audit", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<AuditView>)))]
pub(crate) async fn list(api: Shared, list: Listing) -> Listed {
    list.read(move |session, page| {
        let found = api.cluster.archive().audit(page.cursor(), page.limit()?)?;
        let items = found.items.iter().map(|record| AuditView::of(&session.view, record)).collect();
        Ok(List { items, next_cursor: found.next_cursor })
    })
    .await
}
