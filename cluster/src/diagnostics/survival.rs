//! `doctor`'s check of survival mode: the tenants that could make no charged call in it.

use tandem_state::billing::money::Money;
use tandem_state::{State, TenantId};

use super::doctor::{Finding, Level};

const CHECK: &str = "survival allowances";
/// The most tenants that the finding names.
const LISTED_MAX: usize = 10;

/// `None` while the mode is off.
pub(super) fn finding(view: &State) -> Option<Finding> {
    let lacks_allowance = |id: &TenantId| {
        let terms = view.tenant(*id).and_then(|tenant| tenant.account.as_ref());
        terms.is_some_and(|terms| terms.survival_allowance.is_none_or(|amount| amount <= Money(0)))
    };
    let describe = |id: TenantId| {
        let payer = std::iter::successors(Some(id), |below| view.reseller(*below)).find(lacks_allowance)?;
        let (name, reseller) = (view.tenant_name(id), view.tenant_name(payer));
        Some(if payer == id { name } else { format!("{name} (its reseller {reseller} has none)") })
    };
    let tenants = view.config().tenants.keys().filter(|_| view.survival.is_allowed());
    let uncovered: Vec<String> = tenants.filter_map(|(id, _)| describe(*id)).collect();
    if uncovered.is_empty() {
        return view.survival.is_allowed().then(|| Finding::ok(CHECK, "each account has one"));
    }
    let named = uncovered.iter().take(LISTED_MAX).cloned().collect::<Vec<_>>().join(", ");
    Some(Finding::bad(
        CHECK,
        Level::Warning,
        format!("tenants that can make no charged call without a quorum ({}): {named}", uncovered.len()),
        "set `survival_allowance` in their accounts: docs/guide/survival-mode.md",
    ))
}
