//! Cluster status, state hashes, `doctor` checks, join tokens, and the rotation of the cluster key and the CA.

use std::time::Duration;

use serde::Deserialize;
use tandem_api_core::api::Shared;
use tandem_api_core::change::{JsonRequest, WriteRequest, write_audit_record};
use tandem_api_core::idempotency::Exclusive;
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::{
    ClusterCaView, ClusterKeyView, DoctorView, HashView, JoinTokenView, StatusView,
};
use tandem_cluster::{Finding, Level, ReplaceCaError, RotateError};
use tandem_state::{Role, is_node_name};
use utoipa::ToSchema;

/// Default validity of a join token.
const VALID_S: u64 = 3600;
/// Maximum validity of a join token.
const VALID_S_MAX: u64 = 24 * 3600;

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(status), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(hash), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(doctor), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(create_join_token), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
    table.route(handler!(rotate_key), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(rotate_ca), Access::OPERATOR, BodyLimit::None, ListKind::No);
}

/// A request for a join token.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Invitation)]
pub(crate) struct JoinTokenBody {
    /// Role. The new node's role: `full`, which is the default, or `witness`. Example: `"full"`.
    #[serde(default = "default_role")]
    role: String,
    /// Validity. Seconds until the token expires, from 1 to 86400. If omitted, 3600. Example: `3600`.
    valid_s: Option<u64>,
    /// Node name. Only a node with this name can use the token. If omitted, any node can. Example: `"n2"`.
    node: Option<String>,
    /// Non-voting. The node handles calls, but stays a Raft learner, so that no commit waits for it. Only for the role
    /// `full`. If omitted, the node votes.
    #[serde(default)]
    non_voting: bool,
}

fn default_role() -> String {
    "full".to_owned()
}

/// Get the cluster status
///
/// Returns the members, the leader, and which failures the cluster can survive. Works without a quorum.
#[utoipa::path(get, path = "/v1/cluster", tag = "cluster", responses((status = 200, body = StatusView)))]
pub(crate) async fn status(api: Shared, session: Session) -> Result<JsonResponse<StatusView>, Problem> {
    let status = StatusView::from(api.cluster.status().await);
    Ok(session.respond(status))
}

/// Compare the nodes' state hashes
///
/// Returns each node's hash at the same Raft log position. Equal hashes show that the replicas agree.
#[utoipa::path(get, path = "/v1/cluster/hash", tag = "cluster", responses((status = 200, body = HashView)))]
pub(crate) async fn hash(api: Shared, _: Session) -> Result<JsonResponse<HashView>, Problem> {
    let report = api.cluster.hash().await.map_err(|error| Problem::unavailable(error.to_string()))?;
    Ok(JsonResponse::ok(report.position, HashView::from(report)))
}

/// Run a node's health checks
///
/// Returns the findings of this node about itself and its peers, as `tandem doctor` shows them. Works without a quorum.
#[utoipa::path(get, path = "/v1/cluster/checkup", tag = "cluster", responses((status = 200, body = DoctorView)))]
pub(crate) async fn doctor(api: Shared, session: Session) -> Result<JsonResponse<DoctorView>, Problem> {
    let mut findings = api.cluster.doctor().await;
    findings.push(match api.switch.readiness() {
        Ok(()) => Finding::ok("phones", "this node accepts calls"),
        Err(why) if api.cluster.role() == Role::Witness => Finding::ok("phones", why),
        Err(why) => Finding::bad("phones", Level::Warning, why, ""),
    });
    findings.extend(crate::nodes::phone_failover::finding(&session).await);
    findings.extend(crate::nodes::holidays::finding(&session.view));
    let report = DoctorView::of(&session.view, api.cluster.node_id(), findings);
    Ok(session.respond(report))
}

/// Create a join token
///
/// The token lets one node join the cluster, once. The request is recorded in the audit log. The token becomes
/// invalid when the node that issued it stops.
#[utoipa::path(post, path = "/v1/cluster/invite", tag = "cluster", request_body = JoinTokenBody,
    responses((status = 201, body = JoinTokenView)))]
pub(crate) async fn create_join_token(
    api: Shared,
    _: Exclusive,
    change: JsonRequest<JoinTokenBody>,
) -> Result<JsonResponse<JoinTokenView>, Problem> {
    let role = match change.body.role.as_str() {
        "full" => Role::Full,
        "witness" => Role::Witness,
        _ => return Err(Problem::invalid("role", "role must be full or witness")),
    };
    let non_voting = change.body.non_voting;
    if non_voting && role != Role::Full {
        return Err(Problem::invalid(
            "non_voting",
            "a witness must vote: only a full node can be non-voting",
        ));
    }
    let valid_s = change.body.valid_s.unwrap_or(VALID_S);
    if !(1..=VALID_S_MAX).contains(&valid_s) {
        return Err(Problem::invalid("valid_s", format!("valid_s must be 1 to {VALID_S_MAX}")));
    }
    let node = change.body.node;
    let name_suffix = node.as_ref().map_or_else(String::new, |name| format!(" {name}"));
    if node.as_ref().is_some_and(|name| !is_node_name(name)) {
        return Err(Problem::invalid("node", "a node name must have 1 to 63 characters from a-z, 0-9 and -"));
    }
    if let Some(name) = &node
        && change.session.view.nodes.records().values().any(|record| record.name == *name)
    {
        return Err(Problem::conflict(format!("node {name} already exists; if it is lost, remove it first")));
    }
    let voting = if non_voting { "non-voting " } else { "" };
    let action = format!("invite a {voting}{} node{name_suffix} for {valid_s} s", change.body.role);
    // Audit first, so that no join token is issued without a record.
    write_audit_record(&api, &change.session, None, action).await?;
    let token = api.cluster.invite_node(node, role, non_voting, Duration::from_secs(valid_s)).await;
    let token = token.map_err(|error| Problem::unavailable(error.to_string()))?;
    let invitation = JoinTokenView { token, role: change.body.role, valid_s };
    Ok(JsonResponse::created(change.session.view.position, invitation))
}

/// Rotate the cluster key
///
/// Generates a new key, distributes it to every member, and activates it. If a member is unreachable, the request fails
/// and the current key stays in use.
#[utoipa::path(post, path = "/v1/cluster/key", tag = "cluster",
    responses((status = 201, body = ClusterKeyView)))]
pub(crate) async fn rotate_key(
    api: Shared,
    _: Exclusive,
    WriteRequest { session, .. }: WriteRequest,
) -> Result<JsonResponse<ClusterKeyView>, Problem> {
    let id = api.cluster.rotate_key(session.principal()).await.map_err(rotation_problem)?;
    Ok(JsonResponse::created(api.cluster.applied(), ClusterKeyView { key_id: id.to_string() }))
}

fn rotation_problem(error: RotateError) -> Problem {
    match error {
        RotateError::Unreached { .. } => Problem::conflict(error.to_string()),
        RotateError::NotStored(_) | RotateError::NoRandomness => Problem::unavailable(error.to_string()),
        RotateError::Proposed(error) => error.into(),
        RotateError::Refused(refusal) => refusal.into(),
    }
}

/// Replace the cluster's CA
///
/// Gives every member a new certificate authority (CA) and certificate. Calls go on. Afterwards the members refuse
/// certificates of the old CA, and open join tokens are invalid. If a member is unreachable, the request fails and the
/// old CA stays trusted. Send the request to a full node.
#[utoipa::path(post, path = "/v1/cluster/ca", tag = "cluster", responses((status = 201, body = ClusterCaView)))]
pub(crate) async fn rotate_ca(
    api: Shared,
    _: Exclusive,
    WriteRequest { session, .. }: WriteRequest,
) -> Result<JsonResponse<ClusterCaView>, Problem> {
    write_audit_record(&api, &session, None, "replace the cluster's CA".to_owned()).await?;
    let fingerprint = api.cluster.replace_ca().await.map_err(|error| match error {
        ReplaceCaError::Proposed(error) => Problem::from(error),
        error @ ReplaceCaError::NotGenerated(_) => Problem::unavailable(error.to_string()),
        error => Problem::conflict(error.to_string()),
    })?;
    Ok(JsonResponse::created(api.cluster.applied(), ClusterCaView { fingerprint }))
}
