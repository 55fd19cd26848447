//! LCR (least-cost routing): selects the trunks that can carry a call, and orders them by quality, cost, prefix and
//! weight.

use std::cmp::Reverse;

use tandem_state::archive::Stream;
use tandem_state::billing::money::{Money, Tariff};
use tandem_state::billing::rates::TYPICAL_CALL_S;
use tandem_state::config::{RateDeck, Trunk, check_e164};
use tandem_state::emergency::registration::address_trunk;
use tandem_state::numbers::dial_plan::ExternalNumber;
use tandem_state::numbers::service::ServiceCost;
use tandem_state::{Call, Cause, Charge, LegDirection, LegRecord, State, TenantId};

use super::as_presented;
use crate::context::NodeContext;
use crate::routing::caller_id::Caller;
use crate::routing::fallback;
use crate::routing::rating::{self, RatedCall};

/// A trunk whose prefixes match the number.
#[derive(Debug)]
pub(crate) struct TrunkCandidate<'a> {
    pub(crate) trunk: &'a Trunk,
    /// The length of the matching prefix.
    prefix_length: usize,
    /// The currency and the provider's cost for a typical call, if the rate is known.
    pub(crate) cost: Option<(&'a str, Money)>,
    pub(crate) skip_reason: Option<SkipReason>,
}

/// Why a trunk is skipped. If all trunks are skipped, the earliest variant determines the call's cause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SkipReason {
    /// All channels are in use.
    Full,
    /// The carrier costs more than the tenant pays.
    BelowCost,
    /// The carrier's rate deck bars the number.
    Barred,
    /// The carrier's rate deck has no rate for the number.
    NoPrice,
    /// The call is outside the trunk's opening hours.
    Closed,
}

impl SkipReason {
    pub(super) fn cause(self) -> Cause {
        match self {
            SkipReason::Full | SkipReason::Closed => Cause::LimitReached,
            SkipReason::BelowCost => Cause::BelowCost,
            SkipReason::Barred => Cause::NoRate,
            SkipReason::NoPrice => Cause::UnknownNumber,
        }
    }
}

/// The trunks that the tenant may use and that match a number, with their prefix lengths. An emergency number matches
/// the trunks for the tenant's country and, as a last resort, any other that could take the tenant's calls.
pub(super) fn matching_trunks<'a>(
    ctx: &NodeContext<'a>,
    tenant: TenantId,
    external: &ExternalNumber<'_>,
    caller: Caller<'_>,
) -> Vec<(usize, &'a Trunk)> {
    let Some(config) = ctx.view.tenant(tenant) else { return Vec::new() };
    let (number, named) = (external.number.as_str(), named_by(external));
    let country = emergency_country(ctx.view, tenant, number);
    let is_from_old_system = fallback::is_from_old_system(ctx.view, tenant, caller.source);
    // A service number takes the trunks of its country.
    let rules = config.dial_rules.as_ref().filter(|_| external.service_cost(ctx.view, tenant).is_some());
    let home = rules.map(|rules| format!("+{}", rules.country));
    let fits = |trunk: &Trunk| match &country {
        _ if !trunk.serves(&config.name) => None,
        Some(country) => {
            trunk.takes_emergency_calls(config).then(|| trunk.outbound_prefix_len(country).unwrap_or(0))
        }
        None if is_from_old_system && config.fallback_trunk.as_ref() == Some(&trunk.name) => None,
        None if named.is_empty() => trunk.outbound_prefix_len(home.as_deref().unwrap_or(number)),
        None if !named.contains(&trunk.name) => None,
        // A short number has no price, so only the tenant's own carrier can take it.
        None if !number.starts_with('+') => trunk.tenant.is_some().then_some(0),
        None => trunk.outbound_prefix_len(number).or_else(|| trunk.prefixes.is_empty().then_some(0)),
    };
    let view: &'a State = ctx.view;
    let usable = view.index().trunks.shared().chain(view.index().trunks.of_tenant(&config.name));
    usable.filter_map(|trunk| Some((fits(trunk)?, trunk))).collect()
}

/// The number by which carriers charge: that of the network which has a ported number.
pub(super) fn priced_number(
    view: &State,
    tenant: TenantId,
    external: &ExternalNumber<'_>,
    caller: Caller<'_>,
) -> String {
    let ported = caller.routing_number.filter(|number| check_e164("rn", number).is_ok());
    ported.map_or_else(|| rating::carriers_number(view, tenant, external), str::to_owned)
}

/// The trunks that the number's outbound rule names.
fn named_by<'a>(external: &ExternalNumber<'a>) -> &'a [String] {
    external.rule.map(|rule| rule.trunks.as_slice()).unwrap_or_default()
}

/// The matching trunks in the order to try them: that of the outbound rule, or else the tenant's own and then the
/// cheapest first, or the longest prefix first where the cost is unknown.
/// Trunks that are demoted or fail to register come after the others. Emergency calls ignore costs and channel limits.
/// After a preferred trunk, they take that of the carrier which has the address of the number that `caller` presents.
pub(crate) fn candidates<'a>(
    ctx: &NodeContext<'a>,
    tenant: TenantId,
    external: &ExternalNumber<'_>,
    caller: Caller<'_>,
    charge: Option<&Charge>,
) -> Vec<TrunkCandidate<'a>> {
    let number = external.number.as_str();
    let is_emergency = ctx.view.is_emergency(tenant, number);
    let currency = ctx.view.tenant(tenant).map_or("", |config| config.currency.as_str());
    let is_free = external.service_cost(ctx.view, tenant) == Some(ServiceCost::Free);
    let priced_number = priced_number(ctx.view, tenant, external, caller);
    let candidate = |(prefix_length, trunk): (usize, &'a Trunk)| {
        let call = as_presented(trunk, caller, &priced_number);
        let (cost, skip_reason) =
            if is_emergency || is_free { (None, None) } else { evaluate(ctx, tenant, trunk, call, charge) };
        TrunkCandidate { trunk, prefix_length, cost, skip_reason }
    };
    let mut candidates: Vec<TrunkCandidate<'_>> =
        matching_trunks(ctx, tenant, external, caller).into_iter().map(candidate).collect();
    let currency = common_currency(ctx.view, currency, &candidates);
    // Rank all priced trunks with the same prefix length, so that cost decides among them.
    let priced = candidates
        .iter()
        .filter(|candidate| candidate.cost.is_some())
        .map(|candidate| candidate.prefix_length)
        .max();
    let has_address =
        caller.own.filter(|_| is_emergency).and_then(|own| address_trunk(ctx.view, tenant, &own.number));
    let rank = |candidate: &TrunkCandidate<'a>| {
        let length = Reverse(candidate.cost.and(priced).unwrap_or(candidate.prefix_length));
        // Costs that lack an exchange rate come after the others, by currency.
        let cost = candidate.cost.map(|(of, cost)| {
            ctx.view.convert(cost, of, currency).map_or((true, of, cost), |converted| (false, "", converted))
        });
        let is_demoted = ctx.view.trunks.demotion_of(&candidate.trunk.name, ctx.now.cluster).is_some()
            || ctx.view.trunks.registration_failure(&ctx.view.common, &candidate.trunk.name).is_some()
            || (candidate.trunk.registers() && !candidate.trunk.is_in_service(ctx.view));
        let place = named_by(external).iter().position(|name| *name == candidate.trunk.name);
        let is_preferred = is_emergency && candidate.trunk.emergency_preferred.is_some();
        // For an emergency call, a trunk that does not serve the country is the last resort.
        let serves_all = candidate.trunk.prefixes.is_empty() && (is_preferred || place.is_some());
        let knows_address = has_address == Some(&candidate.trunk.name);
        let is_last_resort = is_emergency && candidate.prefix_length == 0 && !serves_all && !knows_address;
        (
            is_last_resort,
            is_demoted,
            (!is_preferred, !knows_address),
            (place.unwrap_or(usize::MAX), candidate.trunk.tenant.is_none()),
            length,
            cost.is_none(),
            cost,
            Reverse(candidate.prefix_length),
            candidate.trunk.weight.is_none(),
        )
    };
    candidates.sort_by_key(rank);
    let ended = ctx.view.archive.count(Stream::Cdrs);
    let mut seed = ended.wrapping_add(ctx.view.calls.active().len() as u64);
    for equal in candidates.chunk_by_mut(|one, next| rank(one) == rank(next)) {
        shuffle_by_weight(equal, &mut seed);
    }
    candidates
}

/// The currency in which costs are compared: the tenant's, unless more of them convert to one of the carriers'.
fn common_currency<'a>(view: &State, own: &'a str, candidates: &[TrunkCandidate<'a>]) -> &'a str {
    let costs = || candidates.iter().filter_map(|candidate| candidate.cost);
    let missing = |to: &str| costs().filter(|(of, cost)| view.convert(*cost, of, to).is_none()).count();
    // Without an exchange rate that helps, the carriers in the tenant's currency come first.
    let helps = |to: &&str| costs().any(|(of, cost)| of != *to && view.convert(cost, of, to).is_some());
    if missing(own) == 0 {
        return own;
    }
    let others = costs().map(|(of, _)| of).filter(helps);
    std::iter::once(own).chain(others).min_by_key(|to| missing(to)).unwrap_or(own)
}

/// Shuffles equally ranked trunks, so that each comes first in proportion to its weight. The same state gives the same
/// order.
fn shuffle_by_weight(equal: &mut [TrunkCandidate<'_>], seed: &mut u64) {
    let weight = |candidate: &TrunkCandidate<'_>| u64::from(candidate.trunk.weight.unwrap_or(0));
    for first in 0..equal.len() {
        let Some(left) = equal.get_mut(first..) else { return };
        let all: u64 = left.iter().map(weight).sum();
        if all == 0 {
            return;
        }
        // SplitMix64, which turns consecutive seeds into unrelated values.
        *seed = seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (*seed ^ (*seed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        let mut roll = (mixed ^ (mixed >> 31)) % all;
        let chosen = left.iter().position(|candidate| {
            let is_chosen = roll < weight(candidate);
            roll = roll.saturating_sub(weight(candidate));
            is_chosen
        });
        left.swap(0, chosen.unwrap_or(0));
    }
}

/// The call durations that must not make a loss. Fees dominate the short one, and the per-minute price the long one.
const COMPARED_DURATIONS_S: [u32; 3] = [60, TYPICAL_CALL_S, 3_600];

/// Whether a call can cost more than its price. Each tariff comes with its currency. Two currencies that lack an
/// exchange rate are not compared.
pub(crate) fn makes_loss(
    view: &State,
    (price, sold_in): (Tariff, &str),
    (cost, bought_in): (Tariff, &str),
) -> bool {
    COMPARED_DURATIONS_S.into_iter().any(|seconds| {
        price.price(seconds) < cost.price(seconds).and_then(|cost| view.convert(cost, bought_in, sold_in))
    })
}

fn evaluate<'a>(
    ctx: &NodeContext<'a>,
    tenant: TenantId,
    trunk: &'a Trunk,
    call: RatedCall<'_>,
    charge: Option<&Charge>,
) -> (Option<(&'a str, Money)>, Option<SkipReason>) {
    let has_no_channel = is_full(ctx.view, trunk);
    let config = ctx.view.tenant(tenant);
    let is_closed =
        trunk.hours.as_ref().zip(config).is_some_and(|(hours, own)| !rating::is_open(ctx, own, hours));
    let full = has_no_channel.then_some(SkipReason::Full).or_else(|| is_closed.then_some(SkipReason::Closed));
    let deck = ctx.view.find::<RateDeck>(TenantId::PROVIDER, &trunk.rate_deck);
    let Some((config, deck)) = config.zip(deck) else { return (None, full) };
    let rate = match rating::current_price(ctx, config, &trunk.rate_deck, call) {
        Ok(Some(price)) if price.rate.barred => return (None, Some(SkipReason::Barred)),
        Ok(Some(price)) => price.rate,
        Ok(None) => return (None, Some(SkipReason::NoPrice)),
        // The rate deck is still loading.
        Err(_) => return (None, full),
    };
    // The provider's revenue comes from its direct customer, which is the reseller if there is one.
    let charge = charge.map(|charge| charge.reseller_charges().last().map_or(charge, |level| &level.charge));
    let retail = charge.and_then(|charge| ctx.view.find::<RateDeck>(TenantId::PROVIDER, &charge.deck));
    let is_below = retail.zip(charge).is_some_and(|(retail, charge)| {
        let (price, cost) = ((charge.tariff, &*retail.currency), (rate.tariff(), &*deck.currency));
        !retail.below_cost && makes_loss(ctx.view, price, cost)
    });
    let refused = full.or_else(|| is_below.then_some(SkipReason::BelowCost));
    (Some((deck.currency.as_str(), rate.typical_cost())), refused)
}

/// Whether all channels of a trunk are in use, counting the calls to short numbers on a tenant's own trunk.
pub(crate) fn is_full(view: &State, trunk: &Trunk) -> bool {
    let Some(free) = view.trunks.free_channels(trunk) else { return false };
    let is_short = |leg: &&LegRecord| {
        leg.direction == LegDirection::Out && leg.trunk == trunk.name && !leg.party.number.starts_with('+')
    };
    // An attempt is committed before its leg, and a leg can outlast its attempt in a transfer.
    let channels = |call: &Call| {
        let legs = call.legs.iter().filter_map(|leg| view.calls.legs().get(leg)).filter(is_short).count();
        call.open_short_attempts().filter(|attempt| attempt.trunk == trunk.name).count().max(legs)
    };
    let owner = trunk.tenant.as_deref().and_then(|name| view.tenant_by_name(name));
    let short: usize = owner.map_or(0, |(tenant, _)| view.calls.of_tenant(tenant).map(channels).sum());
    usize::try_from(free).is_ok_and(|free| free <= short)
}

fn emergency_country(view: &State, tenant: TenantId, number: &str) -> Option<String> {
    let rules = view.tenant(tenant)?.dial_rules.as_ref()?;
    view.is_emergency(tenant, number).then(|| format!("+{}", rules.country))
}
