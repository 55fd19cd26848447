//! Cluster time beside the nodes' clocks, and the operator's step to them.

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::time::{parse_rfc3339, rfc3339};
use tandem_api_core::views::nodes::cluster_time::{ClusterTimeView, NodeClockView};
use tandem_cluster::TimeReport;
use tandem_state::nodes::clock::TimeStep;
use tandem_state::{Command, State};
use utoipa::ToSchema;

/// How far the clocks may be from the time that the operator has checked.
const EXPECTED_WITHIN_MS: u64 = 120_000;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(get), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(set), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
}

/// A request to set cluster time.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SetTimeBody {
    /// Expected time. The request is refused unless the nodes' clocks are within two minutes of it. If omitted, the
    /// clocks are not checked.
    #[schema(format = DateTime)]
    expected: Option<String>,
}

/// Get cluster time
///
/// Returns cluster time, the clocks of the voters, and the downtime that awaits confirmation. Works without a quorum.
#[utoipa::path(get, path = "/v1/cluster/time", tag = "cluster", responses((status = 200, body = ClusterTimeView)))]
async fn get(api: Shared, session: Session) -> Result<JsonResponse<ClusterTimeView>, Problem> {
    Ok(session.respond(view_of(&session.view, api.cluster.time_report().await)))
}

/// Set cluster time
///
/// Steps cluster time forward or back to the nodes' clocks, and confirms it. Invoices, dunning and retention then go by
/// that time. Active calls, registrations and leases keep their durations. A quorum of the clocks must agree.
#[utoipa::path(post, path = "/v1/cluster/time", tag = "cluster", request_body = SetTimeBody,
    responses((status = 200, body = ClusterTimeView)))]
async fn set(
    api: Shared,
    change: JsonRequest<SetTimeBody>,
) -> Result<JsonResponse<ClusterTimeView>, Problem> {
    let bad_time = || Problem::invalid("expected", "expected must be an RFC 3339 time");
    let expected = change.body.expected.as_deref().map(|text| parse_rfc3339(text).ok_or_else(bad_time));
    let expected = expected.transpose()?;
    let to = api.cluster.time_report().await.clocks.ok_or_else(|| {
        Problem::conflict("no quorum of the nodes' clocks agrees within 2 s: correct the clocks first")
    })?;
    if expected.is_some_and(|expected| expected.0.abs_diff(to.0) > EXPECTED_WITHIN_MS) {
        let why = format!("the nodes' clocks show {}, which is not the expected time", rfc3339(to));
        return Err(Problem::conflict(why));
    }
    let done = execute(&api, &change.session, change.key, Command::Time(TimeStep::Set(to))).await?;
    Ok(JsonResponse::ok(done.position, view_of(&api.cluster.view(), api.cluster.time_report().await)))
}

fn view_of(view: &State, TimeReport { cluster_time, clocks, nodes }: TimeReport) -> ClusterTimeView {
    let node = |(id, clock)| NodeClockView { name: view.nodes.node_name(id), clock: rfc3339(clock) };
    let mut nodes: Vec<NodeClockView> = nodes.into_iter().map(node).collect();
    nodes.sort_by(|one, other| one.name.cmp(&other.name));
    ClusterTimeView {
        cluster_time: rfc3339(cluster_time),
        clocks: clocks.map(rfc3339),
        ahead_s: clocks.map(|clocks| cluster_time.ahead_of_ms(clocks) / 1_000),
        unconfirmed_s: view.clock.unconfirmed_ms() / 1_000,
        nodes,
    }
}
