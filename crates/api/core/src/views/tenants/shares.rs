//! JSON types for the tenants' shares of the cluster's tables.

use serde::Serialize;
use tandem_state::shares::{Share, TenantShares};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

/// A tenant's shares of the tables that all tenants use.
#[derive(Debug, Serialize, ToSchema)]
pub struct SharesView {
    /// Shares. Empty until state machine version 5 is active.
    shares: Vec<ShareView>,
}

/// One share and its use.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ShareView {
    /// Name. The key in a tenant's `shares`, and the `limit` of the event `limit.hit`. Example: `"voicemail"`.
    name: String,
    /// Description. The items that count towards the share. Example: `"Voicemail messages and faxes"`.
    description: String,
    /// Used. How much the tenant holds. It can exceed a share that was lowered. Example: `120`.
    used: u64,
    /// Limit. The tenant can add no more once it holds this much. Example: `50000`.
    limit: u32,
}

impl SharesView {
    pub fn of(state: &State, tenant: TenantId) -> SharesView {
        let own = TenantShares::of(&state.common, &state.commerce, tenant);
        let calls = state.tenant(tenant).and_then(|tenant| tenant.limits.calls);
        let view = |share: &Share| {
            let limit = own.limit(*share)?;
            Some(ShareView {
                name: share.name().to_owned(),
                description: share.terms().meaning.to_owned(),
                used: share.used_by(state, tenant) as u64,
                limit: calls.filter(|_| *share == Share::Calls).unwrap_or(limit),
            })
        };
        SharesView { shares: Share::ALL.iter().filter_map(view).collect() }
    }
}

/// The default shares, and the use of the cluster's tables.
#[derive(Debug, Serialize, ToSchema)]
pub struct ClusterSharesView {
    /// Shares. They apply once state machine version 5 is active.
    shares: Vec<ClusterShareView>,
}

/// The default of one share, with the changes in `default_shares`.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct ClusterShareView {
    /// Name. The key in `default_shares` and in a tenant's `shares`. Example: `"voicemail"`.
    name: String,
    /// Description. The items that count towards the share. Example: `"Voicemail messages and faxes"`.
    description: String,
    /// Default. The share of a tenant that has none of its own. Example: `50000`.
    standard: u32,
    /// On probation. The share of such a tenant during its probation. Example: `500`.
    probation: u32,
    /// In the cluster. The size of the cluster's table. `null` if only the shares bound it. Example: `200000`.
    cluster: Option<u32>,
    /// Used. How much of `cluster` is in use. `null` if there is no such limit. Example: `8400`.
    used: Option<u64>,
}

impl ClusterSharesView {
    pub fn of(state: &State) -> ClusterSharesView {
        let view = |share: &Share| {
            let terms = share.terms_in(state);
            ClusterShareView {
                name: terms.name.to_owned(),
                description: terms.meaning.to_owned(),
                standard: terms.standard,
                probation: terms.probation,
                cluster: terms.cluster,
                used: share.in_cluster(state).map(|(rows, _)| rows as u64),
            }
        };
        ClusterSharesView { shares: Share::ALL.iter().map(view).collect() }
    }
}
