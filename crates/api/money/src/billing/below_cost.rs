//! The report of the destinations that are sold below cost.

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::freshness::ReadConsistency;
use tandem_api_core::impact::parse_start;
use tandem_api_core::lists::{Listed, Listing};
use tandem_api_core::page::List;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::Query;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::views::BelowCostView;
use utoipa::IntoParams;

const ROWS_MAX: usize = 5_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(below_cost), Access::OPERATOR, BodyLimit::None, ListKind::Whole);
}

#[derive(Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct BelowCostQuery {
    /// The time whose rates apply (RFC 3339), such as the day on which a carrier's sheet starts. If omitted, now.
    #[param(format = DateTime)]
    at: Option<String>,
}

/// List what is sold below cost
///
/// Compares each rate deck of a direct customer with the trunks' rate decks, prefix by prefix. Returns the first 5,000
/// destinations on which every trunk makes a loss. Calls to them are refused, unless the deck has `below_cost`.
#[utoipa::path(get, path = "/v1/reports/below-cost", tag = "rate_decks", params(BelowCostQuery, ReadConsistency),
    responses((status = 200, body = List<BelowCostView>)))]
pub(crate) async fn below_cost(api: Shared, list: Listing, Query(query): Query<BelowCostQuery>) -> Listed {
    let (at, api) = (parse_start(&api, query.at.as_deref())?, Api::clone(&api));
    list.read(move |session, _| {
        let items = api.switch.below_cost(&session.view, at.unwrap_or_else(|| api.cluster.now()), ROWS_MAX);
        let items =
            items.ok_or_else(|| Problem::unavailable("this node does not handle calls; use another node"))?;
        Ok(List { items, next_cursor: None })
    })
    .await
}
