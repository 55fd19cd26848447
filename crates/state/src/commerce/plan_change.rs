//! Changes of plan by order. An upgrade starts at once, and a downgrade with the next month (decision 0104).

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::order::fulfil::cancel_order;
use super::{Commerce, legacy};
use crate::apply::ApplyStep;
use crate::billing::Billing;
use crate::billing::money::Money;
use crate::config::{Common, ConfigChange, Extension, Plan};
use crate::ids::{ClusterTime, TenantId};
use crate::outcome::Refusal;
use crate::tables::State;

/// A downgrade that waits for the end of the month.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NextPlan {
    #[n(1)]
    pub plan: String,
    /// The ID of its order.
    #[n(2)]
    pub order: u64,
    /// The public plans that it replaces. If staff change them meanwhile, the downgrade is void.
    #[n(3)]
    replaces: Vec<String>,
}

/// The effect of ordering a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PlanChange {
    /// The tenant has this plan, and keeps it.
    Unchanged,
    Immediate,
    NextMonth,
}

impl PlanChange {
    /// A plan is a downgrade if its monthly fee is lower, with or without the tenant's extensions. Both count, because
    /// the tenant can add and delete extensions around its order.
    pub fn of(common: &Common, billing: &Billing, tenant: TenantId, wanted: &Plan) -> PlanChange {
        let present: Vec<&Plan> = public_plans(common, tenant).collect();
        if legacy::changes_plans_at_once(common) {
            return PlanChange::Immediate;
        }
        if present == [wanted] {
            return PlanChange::Unchanged;
        }
        let running = billing.accounts().get(&tenant).into_iter().flat_map(|account| &account.subscriptions);
        let running =
            running.filter(|one| one.until.is_none() && present.iter().any(|plan| plan.name == one.plan));
        let fee: Money = running.map(|one| one.monthly).sum();
        let total = fee.plus(present.iter().map(|plan| extension_fees(common, tenant, plan)).sum());
        let is_cheaper =
            common.plan_price(tenant, wanted).0 < fee || monthly_cost(common, tenant, wanted) < total;
        if is_cheaper { PlanChange::NextMonth } else { PlanChange::Immediate }
    }
}

fn public_plans(common: &Common, tenant: TenantId) -> impl Iterator<Item = &Plan> {
    common.plans_of(tenant).filter(|plan| plan.public)
}

/// The tenant's extensions. One without any counts as having one, as it cannot call otherwise.
pub(super) fn billed_extensions(common: &Common, tenant: TenantId) -> u32 {
    u32::try_from(common.all_of::<Extension>(tenant).count()).unwrap_or(u32::MAX).max(1)
}

fn extension_fees(common: &Common, tenant: TenantId, plan: &Plan) -> Money {
    let beyond = billed_extensions(common, tenant).saturating_sub(plan.included_extensions);
    Money(common.plan_price(tenant, plan).1.0.saturating_mul(beyond.into()))
}

/// The tenant's price of a whole month of the plan, with its extensions.
pub(super) fn monthly_cost(common: &Common, tenant: TenantId, plan: &Plan) -> Money {
    common.plan_price(tenant, plan).0.plus(extension_fees(common, tenant, plan))
}

impl Commerce {
    /// The downgrade that starts with the tenant's next month.
    pub fn next_plan(&self, common: &Common, tenant: TenantId) -> Option<&NextPlan> {
        let next = self.customer(tenant).next_plan.as_ref()?;
        public_plans(common, tenant).map(|plan| &plan.name).eq(&next.replaces).then_some(next)
    }

    pub(super) fn forget_next_plan(&mut self, tenant: TenantId) {
        if let Some(customer) = self.customers.get_mut(&tenant) {
            customer.next_plan = None;
        }
    }

    /// A tenant that waits for this plan.
    pub(crate) fn tenant_with_next_plan(&self, common: &Common, plan: &str) -> Option<TenantId> {
        let waits = |tenant: &TenantId| self.next_plan(common, *tenant).is_some_and(|next| next.plan == plan);
        self.customers.keys().copied().find(waits)
    }
}

/// The change that replaces the tenant's public plans with `plan`.
fn replacement(common: &Common, tenant: TenantId, plan: &str) -> Result<ConfigChange, Refusal> {
    let mut config = common.known_tenant(tenant)?.clone();
    let is_kept =
        |name: &String| common.find::<Plan>(TenantId::PROVIDER, name).is_some_and(|one| !one.public);
    let terms = config.account.get_or_insert_default();
    terms.plans.retain(is_kept);
    terms.plans.push(plan.to_owned());
    Ok(ConfigChange::tenant(config))
}

/// Delivers the plan of an order. Returns the change to the tenant's settings, if the plan starts at once.
pub(super) fn deliver(
    state: &mut State,
    tenant: TenantId,
    plan: &str,
    order: u64,
) -> Result<Option<ConfigChange>, Refusal> {
    let change = replacement(&state.common, tenant, plan)?;
    let wanted =
        state.find::<Plan>(TenantId::PROVIDER, plan).filter(|_| !legacy::changes_plans_at_once(state));
    let Some(wanted) = wanted else { return Ok(Some(change)) };
    let effect = PlanChange::of(&state.common, &state.billing, tenant, wanted);
    state.commerce.forget_next_plan(tenant);
    match effect {
        PlanChange::Unchanged => Ok(None),
        PlanChange::Immediate => {
            state.billing.prorate_free_minutes(&state.common, tenant);
            Ok(Some(change))
        }
        PlanChange::NextMonth => {
            state.check_changes([&change].into_iter())?;
            let replaces = public_plans(&state.common, tenant).map(|one| one.name.clone()).collect();
            let next = NextPlan { plan: plan.to_owned(), order, replaces };
            state.commerce.customers.entry(tenant).or_default().next_plan = Some(next);
            Ok(None)
        }
    }
}

/// Withdraws the tenant's downgrade, and cancels its order unless that has other items.
pub(super) fn cancel(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) -> Result<(), Refusal> {
    let none = || Refusal::Conflict(reason!(WrongState, "no change of plan waits for the next month"));
    let id = state.commerce.next_plan(&state.common, tenant).ok_or_else(none)?.order;
    if state.commerce.order(tenant, id).is_some_and(|order| order.items.len() == 1) {
        cancel_order(state, step, tenant, id, false)?;
    }
    state.commerce.forget_next_plan(tenant);
    Ok(())
}

/// Starts the tenant's downgrade if its month has ended by `now`. Call it before that month is closed, so that the new
/// month has only the new plan.
pub(crate) fn start_if_due(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId, now: ClusterTime) {
    let ends = state.billing.accounts().get(&tenant).map(|account| account.month.ends);
    let has_ended = ends.is_some_and(|ends| ClusterTime(0) < ends && ends <= now);
    if has_ended && state.commerce.customer(tenant).next_plan.is_some() {
        start_next(state, step, tenant);
    }
}

pub(super) fn start_next(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
    let next = state.commerce.next_plan(&state.common, tenant).map(|next| next.plan.clone());
    state.commerce.forget_next_plan(tenant);
    let Some(plan) = next else { return };
    // Staff may have given the tenant settings that rule the plan out. It then keeps the one that it has.
    let _ = state.atomically(step, |state, step| {
        let change = replacement(&state.common, tenant, &plan)?;
        state.change_all(step, [&change].into_iter())
    });
}
