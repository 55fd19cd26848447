//! The calls behind a row of a queue report.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::{List, PageQuery};
use tandem_api_core::query::{Path, Query};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::queue_call::{QueueCallView, WaitResult};
use tandem_state::queues::log::QueueRecord;
use utoipa::IntoParams;

use super::reports::ReportOptions;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(list), Access::SUPERVISOR, BodyLimit::None, ListKind::Archive);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
struct RowOptions {
    /// Only the calls in the report's row with this key, which can be empty.
    key: Option<String>,
    /// Only the calls with this result.
    #[param(inline)]
    result: Option<WaitResult>,
}

/// List queue calls
///
/// Returns the calls that the queue report with the same parameters counts, newest first, each with its wait, agent,
/// outcome code, note and score.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/queue-calls", tag = "queues",
    params(("tenant" = String, Path), ReportOptions, RowOptions, PageQuery, ReadConsistency),
    responses((status = 200, body = List<QueueCallView>)))]
async fn list(
    api: Shared,
    list: Listing,
    Path(tenant): Path<String>,
    Query(options): Query<ReportOptions>,
    Query(row): Query<RowOptions>,
) -> Listed {
    let (query, archive) = (options.query(list.session(), &tenant)?, api.cluster.archive());
    list.read(move |session, page| {
        let select = |record: &QueueRecord| {
            (row.key.is_none() || row.key == query.key_of(record))
                && (row.result.is_none() || row.result == record.call().map(|call| call.result.into()))
        };
        let found = archive.queue_calls(
            (&session.view, &query),
            &select,
            page.after()?,
            page.limit()?.saturating_add(1),
        )?;
        let (found, next_cursor) = page.paginate(found.into_iter(), |(place, _)| *place)?;
        let items = found.iter().filter_map(|(_, record)| QueueCallView::of(&session.view, record)).collect();
        Ok(List { items, next_cursor })
    })
    .await
}
