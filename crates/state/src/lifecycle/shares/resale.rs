//! Bounds the number of a reseller's customers, and the sums of their limits.
//!
//! The sums are of limits and not of use, so they refuse a setting and never a call.

use super::{Share, Shortage, TenantShares};
use crate::config::{Limits, Tenant};
use crate::tables::State;

type Field = fn(&Limits) -> Option<u32>;

/// The name of each sum, the reseller's bound, and the limit of its customers that it adds up.
const SUMS: [(&str, Field, Field); 5] = [
    ("customers_calls", |own| own.customers_calls, |one| one.calls),
    ("customers_calls_per_second", |own| own.customers_calls_per_second, |one| one.calls_per_second),
    ("customers_registrations", |own| own.customers_registrations, |one| one.registrations),
    ("customers_storage_mb", |own| own.customers_storage_mb, |one| one.storage_mb),
    ("customers_sms_per_day", |own| own.customers_sms_per_day, |one| one.sms_per_day),
];

/// Checks a tenant's new settings against its reseller's bounds. A change that raises no limit always passes.
pub(super) fn check(state: &State, wanted: &Tenant) -> Result<(), Shortage> {
    let Some((id, seller)) = state.tenant_by_name(&wanted.reseller) else { return Ok(()) };
    let former = state.tenant_by_name(&wanted.name).map(|(_, former)| former);
    let former = former.filter(|former| former.reseller == wanted.reseller);
    if former.is_none() {
        let customers = Share::Customers.used_by(state, id);
        TenantShares::of(&state.common, &state.commerce, id).check(Share::Customers, customers, 0)?;
    }
    for (name, bound, field) in SUMS {
        let Some(limit) = bound(&seller.limits) else { continue };
        // A customer without the limit exceeds every sum.
        let amount = |customer: &Tenant| field(&customer.limits).map_or(u64::MAX, u64::from);
        let others = state.resold_by(&seller.name).filter(|(_, other)| other.name != wanted.name);
        let sum = others.map(|(_, other)| amount(other)).fold(amount(wanted), u64::saturating_add);
        if sum > u64::from(limit) && former.is_none_or(|former| amount(wanted) > amount(former)) {
            return Err(Shortage { tenant: id, name: name.to_owned(), limit });
        }
    }
    Ok(())
}
