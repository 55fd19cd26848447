//! JSON types for a tenant's shares of the cluster's tables.

use serde::Serialize;
use tandem_state::shares::{Share, TenantShares};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

/// A tenant's shares of the tables that all tenants use.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct SharesView {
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
    pub(crate) fn of(state: &State, tenant: TenantId) -> SharesView {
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
