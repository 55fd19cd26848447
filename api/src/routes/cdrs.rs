//! Call detail records (CDRs).

use serde::Deserialize;
use tandem_cluster::archive::{Archive, ArchiveError, CdrQuery, Page};
use tandem_state::{Cdr, ClusterTime, TenantId};
use utoipa::IntoParams;

use super::Shared;
use crate::api::Api;
use crate::freshness::ReadConsistency;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::{Path, Query};
use crate::response::JsonResponse;
use crate::session::Session;
use crate::time::parse_rfc3339;
use crate::views::CdrView;

type Cdrs = Result<JsonResponse<List<CdrView>>, Problem>;

/// Filters CDRs by start time.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct CdrFilter {
    /// Only calls that started at or after this time (RFC 3339).
    #[param(format = DateTime)]
    since: Option<String>,
    /// Only calls that started before this time (RFC 3339).
    #[param(format = DateTime)]
    until: Option<String>,
}

/// List all CDRs
///
/// Returns the call detail records of all tenants, newest first.
#[utoipa::path(get, path = "/v1/cdrs", tag = "cdrs", params(CdrFilter, PageQuery, ReadConsistency),
    responses((status = 200, body = List<CdrView>)))]
pub(crate) async fn list_all(
    api: Shared,
    session: Session,
    Query(filter): Query<CdrFilter>,
    Query(page): Query<PageQuery>,
) -> Cdrs {
    session.require_operator()?;
    read(&api, &session, None, &filter, &page).await
}

/// List a tenant's CDRs
///
/// Returns call detail records, newest first. Users see only those of their own extension. Their pages can be short or
/// empty although more follow, so continue until `next_cursor` is `null`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/cdrs", tag = "cdrs",
    params(("tenant" = String, Path), CdrFilter, PageQuery, ReadConsistency),
        responses((status = 200, body = List<CdrView>)))]
pub(crate) async fn list(
    api: Shared,
    session: Session,
    Path(tenant): Path<String>,
    Query(filter): Query<CdrFilter>,
    Query(page): Query<PageQuery>,
) -> Cdrs {
    let (tenant, _) = session.tenant(&tenant)?;
    read(&api, &session, Some(tenant), &filter, &page).await
}

async fn read(
    api: &Api,
    session: &Session,
    tenant: Option<TenantId>,
    filter: &CdrFilter,
    page: &PageQuery,
) -> Cdrs {
    let query = CdrQuery {
        tenant,
        since: parse_time("since", filter.since.as_deref())?,
        until: parse_time("until", filter.until.as_deref())?,
        cursor: page.cursor().map(str::to_owned),
        limit: page.limit()?,
    };
    let (archive, only) = (api.cluster.archive(), session.only_extension().map(str::to_owned));
    let found = super::blocking(move || match only {
        Some(extension) => read_for_extension(&archive, query, &extension),
        None => archive.cdrs(&query),
    });
    let found = found.await??;
    let items = found.items.iter().map(|cdr| CdrView::of(&session.view, cdr)).collect();
    Ok(session.respond(List { items, next_cursor: found.next_cursor }))
}

/// Reads the CDRs of one extension. A page can be short although more follow.
fn read_for_extension(
    archive: &Archive,
    mut query: CdrQuery,
    extension: &str,
) -> Result<Page<Cdr>, ArchiveError> {
    for _ in 0..PAGES_MAX {
        let Page { mut items, next_cursor } = archive.cdrs(&query)?;
        items.retain(|cdr| cdr.from.number == extension || cdr.to.number == extension);
        if !items.is_empty() || next_cursor.is_none() {
            return Ok(Page { items, next_cursor });
        }
        query.cursor = next_cursor;
    }
    Ok(Page { items: Vec::new(), next_cursor: query.cursor })
}

/// Maximum number of pages that one request scans for an extension's CDRs.
const PAGES_MAX: usize = 50;

/// Parses an optional RFC 3339 query parameter.
pub(super) fn parse_time(name: &str, text: Option<&str>) -> Result<Option<ClusterTime>, Problem> {
    let Some(text) = text else { return Ok(None) };
    let time = parse_rfc3339(text);
    let wrong = || Problem::bad_parameter(name, "expected an RFC 3339 time such as 2026-11-22T13:00:00Z");
    time.map(Some).ok_or_else(wrong)
}
