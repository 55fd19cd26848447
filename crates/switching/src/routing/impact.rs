//! The effect of a change (decision 0220): routes and rates recent calls in the state before it and in the state after
//! it, and reports the differences. [`past_call`] reads the calls from CDRs, and [`replay`] decides each one.

mod past_call;
mod replay;
mod stand_in;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::{Cause, Cdr, ClusterTime, FileHash, State, TenantId};

use super::explain::CallDestination;
use super::rating::LoadedRates;
use super::rating::below_cost::{self, Loss};
use crate::context::NodeContext;
use crate::machine::Now;
pub use past_call::{PastCall, WINDOW_MS};
use replay::{Replay, Replayed};
use stand_in::StandIn;

/// The most calls that are listed for each kind of effect, and the most losses.
const LISTED_MAX: usize = 100;

/// The seller whose revenue and margin count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Seller {
    Provider,
    Reseller,
    /// A tenant, which learns neither money nor trunks.
    Nobody,
}

/// A change to try.
pub struct Change<'a> {
    pub after: &'a State,
    /// The files of new rate deck versions, which no node has loaded.
    pub rates: &'a [(FileHash, LoadedRates)],
    /// When it takes effect.
    pub at: ClusterTime,
    pub seller: Seller,
}

/// How a change affects one call, from the worst to the mildest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    Refused,
    Rerouted,
    /// The call is refused now, and would connect.
    Admitted,
    Repriced,
}

/// The route of a replayed call, or its refusal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fate {
    Refused(Cause),
    /// The number, and the first trunk. That is empty for an on-net call, and for a reader who may not know it.
    Outbound {
        number: String,
        trunk: String,
    },
    Internal(CallDestination),
}

/// A call that the change affects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AffectedCall {
    pub call: PastCall,
    pub effect: Effect,
    pub before: Fate,
    pub after: Fate,
}

/// The effect on one tenant's calls. The amounts are in its currency.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TenantImpact {
    pub calls: BTreeMap<Effect, u64>,
    pub revenue_change: Money,
    pub margin_change: Money,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Impact {
    pub calls_tried: u64,
    /// The time has run out before the last call.
    pub is_cut_short: bool,
    /// The affected calls whose margin is missing, because a carrier's cost is not known.
    pub calls_without_cost: u64,
    /// The calls in which the caller has dialled something in a menu that the replay cannot repeat.
    pub calls_with_unknown_choice: u64,
    /// Only the affected tenants.
    pub tenants: BTreeMap<TenantId, TenantImpact>,
    /// The latest calls of each effect.
    pub calls: Vec<AffectedCall>,
}

/// Replays the calls of `cdrs` in `ctx.view` and after the change, until `is_over` says that the time has run out.
pub fn of_change(
    ctx: &NodeContext<'_>,
    change: &Change<'_>,
    cdrs: &mut dyn Iterator<Item = Cdr>,
    is_over: &dyn Fn() -> bool,
) -> Impact {
    let local = StandIn { node: ctx.local, rates: change.rates };
    let ctx = NodeContext { local: &local, ..*ctx };
    let (mut before, mut after) =
        (Replay::of(ctx.view, change.seller), Replay::of(change.after, change.seller));
    let (mut impact, mut listed) = (Impact::default(), BTreeMap::<Effect, Vec<AffectedCall>>::new());
    for (start, call) in past_call::in_order_from(ctx.view, cdrs, change.at) {
        if is_over() {
            impact.is_cut_short = true;
            break;
        }
        impact.calls_tried += 1;
        impact.calls_with_unknown_choice += u64::from(call.has_unknown_choice);
        let both = (before.run(&ctx, &call, start), after.run(&ctx, &call, start));
        if let Some(affected) = impact.count(call, both) {
            let latest = listed.entry(affected.effect).or_default();
            latest.drain(..(latest.len() + 1).saturating_sub(LISTED_MAX));
            latest.push(affected);
        }
    }
    Impact { calls: listed.into_values().flat_map(|calls| calls.into_iter().rev()).collect(), ..impact }
}

/// The first destinations that the change puts below cost, whether or not anybody has called them.
pub fn new_losses(ctx: &NodeContext<'_>, change: &Change<'_>, is_over: &dyn Fn() -> bool) -> Vec<Loss> {
    let local = StandIn { node: ctx.local, rates: change.rates };
    let before = NodeContext { local: &local, now: Now { cluster: change.at, ..ctx.now }, ..*ctx };
    below_cost::new_losses((&before, &NodeContext { view: change.after, ..before }), LISTED_MAX, is_over)
}

impl Impact {
    /// Adds a call to the sums, and returns it if the change affects it.
    fn count(&mut self, call: PastCall, (before, after): (Replayed, Replayed)) -> Option<AffectedCall> {
        let revenue = after.revenue.minus(before.revenue);
        let cost = after.cost.zip(before.cost).map(|(after, before)| after.minus(before));
        let parts = before.fates.into_iter().zip(after.fates);
        let effects = parts.map(|(before, after)| (Effect::between(&before, &after), before, after));
        let (effect, before, after) = effects.min_by_key(|(effect, ..)| *effect)?;
        if effect == Effect::Repriced && revenue.is_zero() && cost.is_none_or(|cost| cost.is_zero()) {
            return None;
        }
        let tenant = self.tenants.entry(call.tenant).or_default();
        *tenant.calls.entry(effect).or_default() += 1;
        tenant.revenue_change = tenant.revenue_change.plus(revenue);
        // An unknown cost stays as it is while the call takes the same trunk.
        match cost.or_else(|| (effect == Effect::Repriced).then_some(Money(0))) {
            Some(cost) => tenant.margin_change = tenant.margin_change.plus(revenue.minus(cost)),
            None => self.calls_without_cost += 1,
        }
        Some(AffectedCall { call, effect, before, after })
    }
}

impl Effect {
    /// `Repriced` if the call takes the same way.
    fn between(before: &Fate, after: &Fate) -> Effect {
        match (before, after) {
            (Fate::Refused(_), Fate::Refused(_)) => Effect::Repriced,
            (_, Fate::Refused(_)) => Effect::Refused,
            (Fate::Refused(_), _) => Effect::Admitted,
            _ if before == after => Effect::Repriced,
            _ => Effect::Rerouted,
        }
    }
}
