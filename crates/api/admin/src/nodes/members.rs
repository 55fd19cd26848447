//! Cluster membership: promote, drain and remove nodes, and transfer Raft leadership. Each action is audited first, and
//! is safe to repeat.

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{WriteRequest, write_audit_record};
use tandem_api_core::idempotency::Exclusive;
use tandem_api_core::problem::Problem;
use tandem_api_core::query::{Path, Query};
use tandem_api_core::response::{JsonResponse, NoContent};
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{DrainView, node_name};
use tandem_api_core::warnings::Warned;
use tandem_cluster::MemberError;
use tandem_state::command::IdempotencyKey;
use tandem_state::{Command, NodeId, State};
use utoipa::IntoParams;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(promote), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(transfer_leadership), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(drain), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(undrain), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(remove), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// Promote a node to voter
///
/// Makes a Raft learner a voter. A joining node is promoted automatically once it has caught up, unless it was
/// invited as non-voting.
#[utoipa::path(post, path = "/v1/cluster/nodes/{node}/promote", tag = "cluster",
    params(("node" = String, Path, description = "The node's name or ID")),
    responses((status = 204, description = "The node is a voter")))]
pub(crate) async fn promote(
    api: Shared,
    _: Exclusive,
    Path(node): Path<String>,
    WriteRequest { session, .. }: WriteRequest,
) -> Result<NoContent, Problem> {
    change(&api, &session, &node, "promote node", async |id| api.cluster.promote(id).await).await
}

/// Transfer Raft leadership
///
/// Makes this node the leader. It must be a voter.
#[utoipa::path(post, path = "/v1/cluster/nodes/{node}/lead", tag = "cluster",
    params(("node" = String, Path, description = "The node's name or ID")),
    responses((status = 204, description = "The node is the leader")))]
pub(crate) async fn transfer_leadership(
    api: Shared,
    _: Exclusive,
    Path(node): Path<String>,
    WriteRequest { session, .. }: WriteRequest,
) -> Result<NoContent, Problem> {
    change(&api, &session, &node, "hand leadership to", async |id| api.cluster.transfer_leader(id).await)
        .await
}

/// Options for draining a node.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct DrainQuery {
    /// Why the node is drained. `tandem cluster status` shows this text.
    #[serde(default)]
    reason: String,
}

/// Drain a node
///
/// Prepares a node for maintenance. It accepts no new calls or registrations, and moves its calls to other nodes one by
/// one. Draining lasts until you undrain or restart the node.
#[utoipa::path(post, path = "/v1/cluster/nodes/{node}/drain", tag = "cluster",
    params(("node" = String, Path, description = "The node's name or ID, or `-` for the responding node"), DrainQuery),
    responses((status = 200, body = DrainView, description = "The node is draining")))]
pub(crate) async fn drain(
    api: Shared,
    Path(node): Path<String>,
    Query(DrainQuery { reason }): Query<DrainQuery>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<JsonResponse<DrainView>, Problem> {
    set_draining(&api, session, key, &node, Some(reason)).await
}

/// Undrain a node
///
/// Lets a drained node accept calls and registrations again.
#[utoipa::path(post, path = "/v1/cluster/nodes/{node}/undrain", tag = "cluster",
    params(("node" = String, Path, description = "The node's name or ID, or `-` for the responding node")),
    responses((status = 200, body = DrainView, description = "The node accepts calls and registrations")))]
pub(crate) async fn undrain(
    api: Shared,
    Path(node): Path<String>,
    WriteRequest { session, key }: WriteRequest,
) -> Result<JsonResponse<DrainView>, Problem> {
    set_draining(&api, session, key, &node, None).await
}

async fn set_draining(
    api: &Api,
    session: Session,
    key: Option<IdempotencyKey>,
    node: &str,
    reason: Option<String>,
) -> Result<JsonResponse<DrainView>, Problem> {
    let id = if node == "-" { api.cluster.node_id() } else { resolve_node(&session.view, node)? };
    let node = node_name(&session.view, id);
    let draining = reason.is_some();
    let action = format!("{} node {node} ({id})", if draining { "drain" } else { "undrain" });
    write_audit_record(api, &session, None, action).await?;
    let command =
        Command::Drain { node: id, on: draining, reason: reason.unwrap_or_default(), is_repeat: false };
    let committed = api.cluster.propose(session.principal(), key, command).await?;
    committed.outcome?;
    let view = api.cluster.view();
    let trunks_at_risk = view.trunks.with_failed_move().filter(|_| draining).map(str::to_owned).collect();
    Ok(JsonResponse::ok(committed.position, DrainView { node, draining, trunks_at_risk }))
}

/// Remove a node
///
/// Removes the node permanently: its ID can never rejoin, its calls end and its registrations are deleted. The request
/// fails while the node is running, or if the remaining reachable nodes would not form a quorum. The header
/// `X-Tandem-Warning` says if no remaining node has some of the files.
#[utoipa::path(delete, path = "/v1/cluster/nodes/{node}", tag = "cluster",
    params(("node" = String, Path, description = "The node's name or ID")),
    responses((status = 204, description = "The node is removed")))]
pub(crate) async fn remove(
    api: Shared,
    _: Exclusive,
    Path(node): Path<String>,
    WriteRequest { session, .. }: WriteRequest,
) -> Result<Warned<NoContent>, Problem> {
    let done = change(&api, &session, &node, "remove node", async |id| api.cluster.remove(id).await).await?;
    let lost = api.cluster.lost_files().await;
    let warning = lost.first().map(|first| {
        let name = tandem_state::alerts::files::name(&api.cluster.view(), *first).unwrap_or_default();
        format!(
            "no reachable node has {} files, such as {name}: keep the data directory of {node}, and run \
             `tandem salvage` on it",
            lost.len()
        )
    });
    Ok(Warned::new(done, Vec::from_iter(warning.map(Into::into))))
}

/// Requires an operator, writes the audit record, and then makes the membership change.
async fn change(
    api: &Api,
    session: &Session,
    node: &str,
    action: &str,
    operation: impl AsyncFnOnce(NodeId) -> Result<(), MemberError>,
) -> Result<NoContent, Problem> {
    let id = resolve_node(&session.view, node)?;
    write_audit_record(api, session, None, format!("{action} {node} ({id})")).await?;
    operation(id).await.map_err(|error| member_problem(node, error))?;
    Ok(NoContent { position: api.cluster.applied() })
}

/// Resolves a node's name or ID.
fn resolve_node(view: &State, text: &str) -> Result<NodeId, Problem> {
    let by_name = view.nodes.records().values().find(|node| node.name == text).map(|node| node.id);
    by_name
        .or_else(|| text.parse().ok())
        .ok_or_else(|| Problem::not_found(format!("no node {text}; `tandem cluster status` lists them")))
}

fn member_problem(node: &str, error: MemberError) -> Problem {
    match error {
        MemberError::NoNode => Problem::not_found(format!("no node {node} in this cluster")),
        MemberError::Refused(why) => Problem::conflict(why),
        MemberError::NoLeader => {
            Problem::unavailable("timed out waiting for a Raft leader to make the change")
        }
    }
}
