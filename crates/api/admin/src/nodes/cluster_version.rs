//! The state machine version, and the operator's hold on it during an upgrade.

use std::time::Duration;

use serde::Deserialize;
use tandem_api_core::api::{Api, Shared};
use tandem_api_core::change::{JsonRequest, write_audit_record};
use tandem_api_core::idempotency::Exclusive;
use tandem_api_core::problem::Problem;
use tandem_api_core::response::JsonResponse;
use tandem_api_core::route_table::{Access, BodyLimit, ListKind, RouteTable, handler};
use tandem_api_core::session::Session;
use tandem_api_core::views::nodes::cluster_version::{ClusterVersionView, NodeVersionView};
use tandem_cluster::MemberVersion;
use utoipa::ToSchema;

/// How often, and how many times, a request looks whether the leader has raised the version.
const RAISE_POLL: (Duration, usize) = (Duration::from_millis(100), 60);

pub(super) fn add_to(table: &mut RouteTable) {
    table.route(handler!(get), Access::OPERATOR, BodyLimit::None, ListKind::No);
    table.route(handler!(set), Access::OPERATOR, BodyLimit::JSON, ListKind::No);
}

/// A request to hold the state machine version, or to raise it.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct VersionHoldBody {
    /// Held. `true` keeps the active version. `false` activates the newest one that all nodes support, which cannot be
    /// undone. Example: `true`.
    held: bool,
}

/// Get the state machine version
///
/// Returns the active version, what each node supports, and whether the version is held. Works without a quorum.
#[utoipa::path(get, path = "/v1/cluster/version", tag = "cluster",
    responses((status = 200, body = ClusterVersionView)))]
async fn get(api: Shared, session: Session) -> Result<JsonResponse<ClusterVersionView>, Problem> {
    Ok(session.respond(view_of(&api, api.cluster.member_versions().await)))
}

/// Hold or raise the state machine version
///
/// While the version is held, nothing on disk migrates, so the nodes can go back to the previous release. To end the
/// hold, every node must answer.
#[utoipa::path(post, path = "/v1/cluster/version", tag = "cluster", request_body = VersionHoldBody,
    responses((status = 200, body = ClusterVersionView)))]
async fn set(
    api: Shared,
    _: Exclusive,
    change: JsonRequest<VersionHoldBody>,
) -> Result<JsonResponse<ClusterVersionView>, Problem> {
    let held = change.body.held;
    if !held {
        check_all(&api.cluster.member_versions().await, |holds| holds.is_some(), "does not answer")?;
    }
    let action = format!("{} the state machine version", if held { "hold" } else { "raise" });
    write_audit_record(&api, &change.session, None, action).await?;
    api.cluster.hold_version(held).await.map_err(Problem::unavailable)?;
    let members = api.cluster.member_versions().await;
    if !held {
        check_all(&members, |holds| holds == Some(false), "still holds the version")?;
        await_version(&api, members.iter().map(|member| member.supported).min().unwrap_or(0)).await;
    }
    Ok(JsonResponse::ok(api.cluster.applied(), view_of(&api, members)))
}

fn check_all(
    members: &[MemberVersion],
    is_fine: fn(Option<bool>) -> bool,
    fault: &str,
) -> Result<(), Problem> {
    match members.iter().find(|member| !is_fine(member.holds)) {
        Some(member) => {
            Err(Problem::conflict(format!("node {} {fault}: start it, or remove it", member.name)))
        }
        None => Ok(()),
    }
}

async fn await_version(api: &Api, wanted: u16) {
    for _ in (0..RAISE_POLL.1).take_while(|_| api.cluster.view().apply_version < wanted) {
        tokio::time::sleep(RAISE_POLL.0).await;
    }
}

fn view_of(api: &Api, members: Vec<MemberVersion>) -> ClusterVersionView {
    let node = |MemberVersion { name, supported, holds }| NodeVersionView { name, supported, holds };
    ClusterVersionView {
        active: api.cluster.view().apply_version,
        held: members.iter().any(|member| member.holds == Some(true)),
        nodes: members.into_iter().map(node).collect(),
    }
}
