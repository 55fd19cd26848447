//! The moves of tenants between clusters.

use serde::{Deserialize, Serialize};
use tandem_state::State;
use tandem_state::moves::MovePhase;
use utoipa::ToSchema;

/// The cluster to which a tenant is to move.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TenantMoveBody {
    /// URL. The other cluster's API. Several comma-separated URLs are tried in turn.
    /// Example: `"https://b.provider.example"`.
    pub to: String,
    /// Token. An operator's API token of the other cluster. It is stored, and must stay valid while this cluster
    /// forwards. Example: `"tdm_example"`.
    #[schema(write_only)]
    pub token: String,
    /// SIP addresses. Where this cluster forwards to, as `GET /v1/tenant-moves` of the other one lists them.
    /// Example: `["sip:192.0.2.21:5060;transport=udp"]`.
    pub sip: Vec<String>,
}

/// A tenant's move out of this cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TenantMoveView {
    /// Tenant. The name of the tenant, or of the reseller that moves with its customers. Example: `"acme"`.
    pub tenant: String,
    /// URL. The other cluster's API. Example: `"https://b.provider.example"`.
    pub to: String,
    /// Phase. How far the move has come.
    pub phase: MovePhase,
    /// Since. When the phase began. Example: `"2026-01-15T09:30:00.000Z"`.
    pub since: String,
    /// Error. The last failure, or why the move was undone. Empty if there is none.
    /// Example: `"this cluster has no plan office"`.
    pub error: String,
    /// Active calls. The tenant's calls in this cluster. Example: `3`.
    pub calls: u32,
    /// Backlog. The CDRs, messages and notifications that wait for the other cluster. Example: `0`.
    pub backlog: u64,
}

impl TenantMoveView {
    pub fn of(view: &State, name: &str) -> Option<TenantMoveView> {
        let departure = view.moves.departures().get(name)?;
        let tenants = view.tenant_by_name(name).into_iter().chain(view.resold_by(name));
        Some(TenantMoveView {
            tenant: name.to_owned(),
            to: departure.to.url.clone(),
            phase: departure.phase,
            since: departure.since.rfc3339(),
            error: departure.error.clone(),
            calls: tenants.map(|(id, _)| view.calls.count_of(id)).sum(),
            backlog: view.moves.waiting(name),
        })
    }
}

/// The moves out of this cluster, and what a move into it needs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TenantMovesView {
    /// Moves. The latest move of each tenant, by its name.
    pub moves: Vec<TenantMoveView>,
    /// SIP addresses. The first SIP address of each full node. Example: `["sip:192.0.2.21:5060;transport=udp"]`.
    pub sip: Vec<String>,
}

/// The response to the cluster from which a tenant moves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TenantMoveReceipt {
    /// Next item. The sequence number that this cluster expects next. It is `null` unless the request was a step of a
    /// move whose tenant is active here. Example: `0`.
    pub next: Option<u64>,
}
