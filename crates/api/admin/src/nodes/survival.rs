//! Survival mode: its setting, and the release of a lost node's allowances.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, execute};
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::nodes::survival::{AllowanceSumView, NodeSurvivalView, SurvivalView};
use tandem_cluster::SurvivalStatus;
use tandem_state::billing::money::Money;
use tandem_state::survival::SurvivalAction;
use tandem_state::{NodeId, Role, State};
use utoipa::ToSchema;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(get), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(set), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(release), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
}

/// A request to allow or forbid survival mode.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SurvivalBody {
    /// Enabled. `true` lets a node without a quorum keep connecting calls. Example: `true`.
    enabled: bool,
}

/// A request to free a node's allowances.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ReleaseAllowancesBody {
    /// Node. The name or ID of a node that is down or removed. Example: `"n3"`.
    node: String,
}

/// Get survival mode
///
/// Returns whether the mode is enabled, which nodes are in it, and the credit that each holds for it. Works without a
/// quorum.
#[utoipa::path(get, path = "/v1/cluster/survival", tag = "cluster", responses((status = 200, body = SurvivalView)))]
async fn get(api: Shared, session: Session) -> Result<JsonResponse<SurvivalView>, Problem> {
    Ok(session.respond(view_of(&api).await))
}

/// Enable or disable survival mode
///
/// The nodes reserve or return their allowances within a few seconds.
#[utoipa::path(post, path = "/v1/cluster/survival", tag = "cluster", request_body = SurvivalBody,
    responses((status = 200, body = SurvivalView)))]
async fn set(api: Shared, change: JsonRequest<SurvivalBody>) -> Result<JsonResponse<SurvivalView>, Problem> {
    let command = SurvivalAction::Allow(change.body.enabled).into();
    let done = execute(&api, &change.session, change.key, command).await?;
    Ok(JsonResponse::ok(done.position, view_of(&api).await))
}

/// Release a node's allowances
///
/// Returns the credit that a lost node holds to its tenants. If that node still connects calls, their balances can be
/// overspent by up to that credit. A node that is up is refused with 409.
#[utoipa::path(post, path = "/v1/cluster/survival/release", tag = "cluster", request_body = ReleaseAllowancesBody,
    responses((status = 200, body = SurvivalView)))]
async fn release(
    api: Shared,
    change: JsonRequest<ReleaseAllowancesBody>,
) -> Result<JsonResponse<SurvivalView>, Problem> {
    let (view, wanted) = (&change.session.view, &change.body.node);
    let known = view.survival.progress().keys().chain(view.nodes.records().keys()).copied();
    let mut named: Vec<NodeId> =
        known.filter(|id| view.nodes.node_name(*id) == *wanted || id.to_string() == *wanted).collect();
    // A new member may have the name of a former one.
    named.sort_by_key(|id| (view.billing.allowances_at(*id).next().is_none(), !view.nodes.is_down(*id)));
    let node =
        named.first().ok_or_else(|| Problem::invalid("node", "no present or former node has this name"))?;
    let done = execute(&api, &change.session, change.key, SurvivalAction::Release(*node).into()).await?;
    Ok(JsonResponse::ok(done.position, view_of(&api).await))
}

async fn view_of(api: &Api) -> SurvivalView {
    let members: BTreeMap<NodeId, Option<SurvivalStatus>> =
        api.cluster.survival_of_members().await.into_iter().collect();
    let view = api.cluster.view();
    let full = view.nodes.records().values().filter(|node| node.role == Role::Full).map(|node| node.id);
    let ids: BTreeSet<NodeId> = full.chain(view.billing.allowances().keys().map(|(_, node)| *node)).collect();
    let node = |id: NodeId| {
        let state = match members.get(&id) {
            None => "removed",
            Some(None) => "unreachable",
            Some(Some(status)) if status.is_active => "active",
            Some(Some(_)) => "standby",
        };
        let SurvivalStatus { calls, waiting_cdrs, .. } =
            members.get(&id).copied().flatten().unwrap_or_default();
        let (name, allowances) = (view.nodes.node_name(id), sums_of(&view, id));
        NodeSurvivalView {
            name,
            id: id.to_string(),
            state: state.to_owned(),
            calls,
            waiting_cdrs,
            allowances,
        }
    };
    let mut nodes: Vec<NodeSurvivalView> = ids.into_iter().map(node).collect();
    nodes.sort_by(|one, other| one.name.cmp(&other.name));
    SurvivalView { enabled: view.survival.is_allowed(), nodes }
}

fn sums_of(view: &State, node: NodeId) -> Vec<AllowanceSumView> {
    let mut sums: BTreeMap<&str, (Money, u64)> = BTreeMap::new();
    for (tenant, amount) in view.billing.allowances_at(node) {
        let sum = sums.entry(view.tenant(tenant).map_or("", |tenant| &tenant.currency)).or_default();
        *sum = (sum.0.plus(amount), sum.1 + 1);
    }
    let sum = |(currency, (amount, tenants)): (&str, (Money, u64))| AllowanceSumView {
        currency: currency.to_owned(),
        amount: amount.to_string(),
        tenants,
    };
    sums.into_iter().map(sum).collect()
}
