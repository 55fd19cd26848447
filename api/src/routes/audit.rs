//! The audit log.

use super::Shared;
use crate::freshness::ReadConsistency;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::Query;
use crate::response::JsonResponse;
use crate::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use crate::session::Session;
use crate::views::AuditView;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::OPERATOR, BodyLimit::None, ListKind::Archive);
}

/// List audit records
///
/// Returns who changed the configuration or tokens, or took another audited action, newest first.
#[utoipa::path(get, path = "/v1/audit", tag = "audit", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<AuditView>)))]
pub(crate) async fn list(
    api: Shared,
    session: Session,
    Query(page): Query<PageQuery>,
) -> Result<JsonResponse<List<AuditView>>, Problem> {
    session.require_operator()?;
    let archive = api.cluster.archive();
    let (cursor, limit) = (page.cursor().map(str::to_owned), page.limit()?);
    let found = super::blocking(move || archive.audit(cursor.as_deref(), limit)).await??;
    let items = found.items.iter().map(|record| AuditView::of(&session.view, record)).collect();
    Ok(session.respond(List { items, next_cursor: found.next_cursor }))
}
