//! The alerts about tables and shares that are nearly full.

use super::{Share, TenantShares};
use crate::alerts::{Alert, AlertKind};
use crate::ids::TenantId;
use crate::tables::State;

/// This is below the point at which tenants on probation are refused.
const NEARLY_FULL_PERCENT: usize = 80;

fn is_nearly_full(used: usize, limit: u32) -> bool {
    used * 100 >= limit as usize * NEARLY_FULL_PERCENT
}

/// A full trash refuses nothing, so it has no alert.
pub(crate) fn of_cluster(state: &State) -> impl Iterator<Item = Alert> {
    Share::ALL.iter().filter(|share| **share != Share::TrashMb).filter_map(move |share| {
        let (rows, _) = share.in_cluster(state)?;
        let limit = share.built_in_terms(state).for_tenants().filter(|limit| is_nearly_full(rows, *limit))?;
        let name = share.name();
        let message = format!("The cluster holds {rows} of the {limit} {name} that all tenants share.");
        Some(Alert::warning(AlertKind::ShareNearlyFull, name, message).critical_if(rows >= limit as usize))
    })
}

/// Only the shares that an operator can raise have alerts. Anybody can sign up, so tenants on probation have none.
pub(crate) fn of_tenants(state: &State, is_wanted: impl Fn(TenantId) -> bool) -> Vec<Alert> {
    let alert = |(tenant, share, used): (TenantId, Share, u32)| {
        let shares = TenantShares::of(&state.common, &state.commerce, tenant);
        let limit = shares.limit(share).filter(|_| !shares.is_on_probation && !share.terms().is_capped)?;
        is_nearly_full(used as usize, limit).then(|| {
            let (owner, name) = (state.tenant_label(tenant), share.name());
            let message = format!("Tenant {owner} holds {used} {name}, and its share is {limit}.");
            Alert::warning(AlertKind::ShareNearlyFull, name, message).of(tenant)
        })
    };
    state.index().usage.all().filter(|(tenant, _, _)| is_wanted(*tenant)).filter_map(alert).collect()
}
