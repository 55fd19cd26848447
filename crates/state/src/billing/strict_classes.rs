//! Gives new accounts the strict number classes, while older accounts keep what they can call.

use crate::billing::legacy;
use crate::config::{Common, Tenant};

/// The tenant as it is stored, if its account omits `strict_classes` and must have a value.
pub(crate) fn completed(common: &Common, wanted: &Tenant) -> Option<Tenant> {
    wanted
        .account
        .as_ref()
        .filter(|account| account.strict_classes.is_none() && !legacy::predates_strict_classes(common))?;
    let former = common.tenant_by_name(&wanted.name).and_then(|(_, former)| former.account.as_ref());
    let strict = former.map_or(Some(true), |former| former.strict_classes)?;
    let mut tenant = wanted.clone();
    tenant.account.as_mut()?.strict_classes = Some(strict);
    Some(tenant)
}
