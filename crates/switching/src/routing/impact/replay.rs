//! Routes and rates past calls in one state, by the code that decides real calls.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::billing::{Destination, MinuteBundle};
use tandem_state::config::{CallOptions, Trunk};
use tandem_state::{CallDirection, CarrierRate, Cause, Charge, ClusterTime, Party, State, TenantId};

use super::{Fate, PastCall, Seller};
use crate::context::NodeContext;
use crate::machine::Now;
use crate::routing::caller_id::Caller;
use crate::routing::explain::{self, CallDestination};
use crate::routing::rating::{self, RatedCall};
use crate::routing::{NoRoute, Route, trunks};

/// A call in one state. The amounts are the seller's, in the tenant's currency.
pub(super) struct Replayed {
    /// That of the call, and then that of each forward to the PSTN.
    pub(super) fates: Vec<Fate>,
    pub(super) revenue: Money,
    /// `None` if a carrier has no rate, or its currency no exchange rate.
    pub(super) cost: Option<Money>,
}

/// A copy of the state without its active calls, and what the replayed calls have used so far.
pub(super) struct Replay {
    state: State,
    usage: Usage,
}

struct Usage {
    seller: Seller,
    /// The end of each call in progress, for the tenants that have a limit.
    calls: BTreeMap<TenantId, Vec<ClusterTime>>,
    /// The used seconds of each bundle.
    free_s: BTreeMap<(TenantId, String), u64>,
}

impl Replay {
    pub(super) fn of(state: &State, seller: Seller) -> Replay {
        let state =
            State { calls: Default::default(), trunks: state.trunks.without_calls(), ..state.clone() };
        Replay { state, usage: Usage { seller, calls: BTreeMap::new(), free_s: BTreeMap::new() } }
    }

    /// Decides a call that starts at `start`. The calls must come in the order of their starts.
    pub(super) fn run(&mut self, node: &NodeContext<'_>, call: &PastCall, start: ClusterTime) -> Replayed {
        self.state.common.time = start;
        let ctx = NodeContext { view: &self.state, now: Now { cluster: start, ..node.now }, ..*node };
        let mut sums = Replayed { fates: Vec::new(), revenue: Money(0), cost: Some(Money(0)) };
        let fate = match self.usage.has_room(&ctx, call) {
            true => self.usage.decide(&ctx, call, &mut sums),
            false => Fate::Refused(Cause::LimitReached),
        };
        if matches!(fate, Fate::Refused(_)) {
            return Replayed { fates: vec![fate], revenue: Money(0), cost: Some(Money(0)) };
        }
        if let Some(ends) = self.usage.calls.get_mut(&call.tenant) {
            ends.push(start.plus_ms(call.end.since_ms(call.start)));
        }
        sums.fates.push(fate);
        for forward in &call.forwards {
            let by = party(&forward.by);
            let caller = Caller { own: Some(&by), is_pin_verified: true, ..Caller::default() };
            let fate = match trunks::route_for_caller(&ctx, call.tenant, caller, &forward.to) {
                Ok(route) => self.usage.send(&ctx, call.tenant, (&route, forward.seconds), &mut sums),
                Err(refused) => unrouted(refused),
            };
            sums.fates.push(fate);
        }
        sums
    }
}

impl Usage {
    /// Whether the call is within the tenant's limit of concurrent calls.
    fn has_room(&mut self, ctx: &NodeContext<'_>, call: &PastCall) -> bool {
        let Some(limit) = ctx.view.tenant(call.tenant).and_then(|config| config.limits.calls) else {
            return true;
        };
        let ends = self.calls.entry(call.tenant).or_default();
        ends.retain(|end| *end > ctx.now.cluster);
        u32::try_from(ends.len()).is_ok_and(|used| used < limit)
            || ctx.view.is_emergency(call.tenant, &call.dialled)
    }

    fn decide(&mut self, ctx: &NodeContext<'_>, call: &PastCall, sums: &mut Replayed) -> Fate {
        let (tenant, from) = (call.tenant, party(&call.from));
        let routed = if call.direction == CallDirection::Inbound {
            if let Err(cause) = self.receive(ctx, call, sums) {
                return Fate::Refused(cause);
            }
            explain::route_inbound(ctx, &mut Vec::new(), tenant, &from, &call.dialled)
        } else {
            let account_code = Some(call.account_code.as_str()).filter(|code| !code.is_empty());
            let options = CallOptions { account_code, ..CallOptions::default() };
            let caller = Caller {
                own: Some(&from),
                is_pin_verified: true,
                is_dialled: true,
                options,
                ..Caller::default()
            };
            trunks::route_for_caller(ctx, tenant, caller, &call.dialled)
        };
        match routed {
            Ok(route) if route.direction == CallDirection::Outbound => {
                self.send(ctx, tenant, (&route, call.seconds), sums)
            }
            Ok(route) => explain::destination_of(
                ctx,
                tenant,
                (&from, &call.keys, call.rings_out),
                (call.direction, &route),
            )
            .map_or_else(Fate::Refused, Fate::Internal),
            Err(refused) => unrouted(refused),
        }
    }

    /// Rates an inbound call. It fails only if the tenant's inbound rate deck bars it.
    fn receive(&self, ctx: &NodeContext<'_>, call: &PastCall, sums: &mut Replayed) -> Result<(), Cause> {
        let rated = RatedCall { from: &call.from, to: &call.dialled };
        let charge = match rating::inbound(ctx, call.tenant, rated) {
            Err(Cause::NoRate) => return Err(Cause::NoRate),
            charge => charge.ok().flatten(),
        };
        let trunk = ctx.view.find::<Trunk>(TenantId::PROVIDER, &call.trunk);
        let rate = trunk.and_then(|trunk| rating::inbound_carrier_rate(ctx, call.tenant, trunk, rated));
        let cost = rate.map_or(Some(Money(0)), |rate| carrier_cost(ctx, call.tenant, &rate, call.seconds));
        self.book(ctx, charge.as_ref(), (call.seconds, cost), sums);
        Ok(())
    }

    /// Rates an outbound call on its first trunk.
    fn send(
        &mut self,
        ctx: &NodeContext<'_>,
        tenant: TenantId,
        (route, seconds): (&Route, u32),
        sums: &mut Replayed,
    ) -> Fate {
        let number = route.to.number.clone();
        let Some(line) = route.targets.first().and_then(|target| target.trunk_line.as_deref()) else {
            return Fate::Outbound { number, trunk: String::new() };
        };
        let is_free = line.trunk.is_empty() || ctx.view.is_own_trunk(&line.trunk);
        let cost = match line.carrier_rate.as_deref() {
            Some(rate) => carrier_cost(ctx, tenant, rate, seconds),
            None => (is_free || seconds == 0).then_some(Money(0)),
        };
        let charge = line.charge.as_ref().filter(|_| !is_free).map(|charge| {
            let to =
                Destination { number: &number, class: charge.class, is_mobile: charge.bundles.is_mobile };
            Charge { free_s: self.take_free_seconds(ctx.view, tenant, to, seconds), ..charge.clone() }
        });
        self.book(ctx, charge.as_ref(), (seconds, cost), sums);
        let trunk = if self.seller == Seller::Provider { line.trunk.clone() } else { String::new() };
        Fate::Outbound { number, trunk }
    }

    /// The replayed weeks count as one month, which begins with all its free minutes.
    fn take_free_seconds(
        &mut self,
        view: &State,
        tenant: TenantId,
        to: Destination<'_>,
        seconds: u32,
    ) -> u32 {
        MinuteBundle::of_month(view, tenant, to).into_iter().fold(0, |taken, (name, whole)| {
            let used = self.free_s.entry((tenant, name.to_owned())).or_default();
            let more = u32::try_from(whole.saturating_sub(*used)).unwrap_or(u32::MAX).min(seconds - taken);
            *used += u64::from(more);
            taken + more
        })
    }

    /// Adds the seller's revenue and cost of one charge. `at_carrier` is the provider's cost.
    fn book(
        &self,
        ctx: &NodeContext<'_>,
        charge: Option<&Charge>,
        (seconds, at_carrier): (u32, Option<Money>),
        sums: &mut Replayed,
    ) {
        let price = |charge: Option<&Charge>| {
            charge
                .filter(|_| seconds > 0)
                .and_then(|charge| charge.price(ctx.now.cluster, seconds))
                .unwrap_or_default()
        };
        let wholesale = charge.and_then(|charge| charge.reseller_charges().last()).map(|level| &level.charge);
        let (revenue, cost) = match self.seller {
            Seller::Provider => (price(wholesale.or(charge)), at_carrier),
            Seller::Reseller if wholesale.is_some() => (price(charge), Some(price(wholesale))),
            Seller::Reseller | Seller::Nobody => return,
        };
        sums.revenue = sums.revenue.plus(revenue);
        sums.cost = sums.cost.zip(cost).map(|(sum, cost)| sum.plus(cost));
    }
}

fn party(number: &str) -> Party {
    Party { number: number.to_owned(), name: String::new() }
}

fn carrier_cost(ctx: &NodeContext<'_>, tenant: TenantId, rate: &CarrierRate, seconds: u32) -> Option<Money> {
    if seconds == 0 {
        return Some(Money(0));
    }
    let amount = rate.charge.price(ctx.now.cluster, seconds)?;
    ctx.view.convert(amount, &rate.currency, &ctx.view.tenant(tenant)?.currency)
}

/// A call to a phone that is offline or busy at present still goes to that extension.
fn unrouted(NoRoute { to, cause }: NoRoute) -> Fate {
    match cause {
        Cause::NotRegistered | Cause::Busy => {
            Fate::Internal(CallDestination { steps: Vec::new(), parties: vec![to.number] })
        }
        cause => Fate::Refused(cause),
    }
}
