//! The audit log.

use crate::freshness::ReadConsistency;
use crate::lists::{Listed, Listing};
use crate::page::{List, PageQuery};
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::routes::Shared;
use crate::views::AuditView;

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
