//! Outbound calls: checks the caller's rights to a number that the dial plan has read, and lines up the trunks.

use tandem_state::commerce::Standing;
use tandem_state::config::Trunk;
use tandem_state::numbers::barring;
use tandem_state::numbers::dial_plan::ExternalNumber;
use tandem_state::numbers::service::{self, ServiceCost};
use tandem_state::{Call, CallDirection, Cause, Party, TenantId};

use super::lcr::{self, SkipReason};
use super::{
    as_presented, chosen_caller_id, in_sequence, outbound_caller_id, own_number, route_for_caller, targets,
};
use crate::context::NodeContext;
use crate::routing::caller_id::{self, Caller};
use crate::routing::fallback::{self, Fallback};
use crate::routing::rating::{self, RatedCall};
use crate::routing::screening;
use crate::routing::{self, NoRoute, Route, Target, feature_codes, on_net};

/// The minimum number of digits: a country code and two more.
const DIGITS_MIN: usize = "1112".len();
/// The maximum number of digits (E.164).
const DIGITS_MAX: usize = 15;

/// Routes an outbound call.
pub(super) fn route_outbound(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    caller: Caller<'_>,
    external: &ExternalNumber<'_>,
) -> Result<Route, NoRoute> {
    let to = Party { number: external.number.clone(), name: String::new() };
    if ctx.view.is_emergency(tenant, &to.number) {
        return routing::emergency::route(ctx, tenant, caller, to);
    }
    let service = external.service_cost(ctx.view, tenant);
    let is_free = service == Some(ServiceCost::Free);
    // The calls that a moved tenant still has here can be forwarded and transferred.
    if ctx.view.is_off_net(tenant) && !ctx.view.has_moved(tenant) && !is_free {
        return Err(NoRoute { to, cause: Cause::Forbidden });
    }
    let is_odd = to.number.strip_prefix('+').is_some_and(|digits| {
        !(DIGITS_MIN..=DIGITS_MAX).contains(&digits.len()) || !digits.bytes().all(|b| b.is_ascii_digit())
    });
    // No North American area code starts with 0 or 1. Those digits are dialling prefixes, as in 011.
    let has_prefix = ["+10", "+11"].iter().any(|start| to.number.starts_with(start));
    // A downstream switch could read such a number as a different one.
    if is_odd || has_prefix {
        return Err(NoRoute { to, cause: Cause::UnknownNumber });
    }
    let rule = ctx.view.tenant(tenant).and_then(|config| config.account_codes.as_deref());
    if caller.is_dialled && !is_free && rule.is_some_and(|rule| !rule.accepts(caller.options.account_code)) {
        return Err(NoRoute { to, cause: Cause::AccountCodeRequired });
    }
    let payer = caller.own.map_or("", |own| own.number.as_str());
    // If the original caller is an extension, it presents its own caller ID even when forwarded.
    let internal_caller = caller.original.filter(|first| ctx.view.extension(tenant, &first.number).is_some());
    let own = internal_caller.or(caller.own);
    let asserted_caller = |number: &str| {
        let name = own.map_or_else(String::new, |own| own.name.clone());
        Party { number: number.to_owned(), name }
    };
    let chosen = match caller.options.caller_id.map(|key| chosen_caller_id(ctx.view, tenant, key)) {
        Some(None) => return Err(NoRoute { to, cause: Cause::Forbidden }),
        chosen => chosen.flatten(),
    };
    let own = chosen
        .or(caller.asserted_number)
        .map(asserted_caller)
        .or_else(|| outbound_caller_id(ctx.view, tenant, own?));
    let is_private = caller.is_private || caller.options.is_withheld;
    // A chosen caller ID also replaces the number of a transferred caller.
    let original = caller.original.filter(|_| chosen.is_none());
    let original = original.map(|first| caller_id::without_tenants_name(ctx.view, tenant, first));
    let caller = Caller { own: own.as_ref(), original: original.as_ref(), is_private, ..caller };
    if ctx.view.commerce.standing(&ctx.view.common, tenant) != Standing::Active && !is_free {
        return Err(NoRoute { to, cause: Cause::AccountSuspended });
    }
    let needs_pin =
        ctx.view.extension(tenant, payer).is_some_and(|own| own.asks_pin) && !caller.is_pin_verified;
    let classed = rating::classed_number(ctx.view, tenant, external);
    let rated = RatedCall { from: own_number(caller), to: &classed };
    let is_barred = needs_pin
        || barring::denial_for(ctx.view, tenant, payer, &to.number).is_some()
        || !rating::may_call(ctx, tenant, payer, rated)
        || (service == Some(ServiceCost::Premium) && !rating::allows_premium(ctx.view, tenant, payer));
    if is_barred && !is_free {
        return Err(NoRoute { to, cause: Cause::ClassNotAllowed });
    }
    // A DID that is hosted here stays on-net: a carrier would only send the call back.
    if ctx.view.numbers.find_hosted_did(&ctx.view.common, &to.number).is_some() {
        let target = on_net::target(ctx, &to, caller).into_iter();
        return Ok(Route {
            direction: CallDirection::Outbound,
            to,
            targets: target.collect(),
            position: None,
        });
    }
    if !is_free && crate::survival::bars(ctx, tenant, rated) {
        return Err(NoRoute { to, cause: Cause::Forbidden });
    }
    match trunk_target(ctx, (tenant, payer), caller, external, rated) {
        Ok(target) => {
            Ok(Route { direction: CallDirection::Outbound, to, targets: vec![target], position: None })
        }
        Err(cause) => Err(NoRoute { to, cause }),
    }
}

/// The addresses of all eligible trunks as one target. Each has its own charge, as the tenant's own trunks are free.
fn trunk_target(
    ctx: &NodeContext<'_>,
    (tenant, payer): (TenantId, &str),
    caller: Caller<'_>,
    external: &ExternalNumber<'_>,
    rated: RatedCall<'_>,
) -> Result<Target, Cause> {
    let matching = lcr::matching_trunks(ctx, tenant, external, caller);
    if matching.is_empty() {
        return Err(Cause::UnknownNumber);
    }
    let is_free = external.service_cost(ctx.view, tenant) == Some(ServiceCost::Free);
    let paid = if is_free { Ok(None) } else { rating::charge(ctx, tenant, payer, rated) };
    let has_own = !is_free && matching.iter().any(|(_, trunk)| trunk.tenant.is_some());
    let own = if has_own { rating::own_trunk_charge(ctx, tenant, payer, rated)? } else { paid.clone()? };
    let charge = paid.as_ref().ok().and_then(Option::as_ref);
    let mut offers = lcr::candidates(ctx, tenant, external, caller, charge);
    offers.retain(|offer| paid.is_ok() || offer.trunk.tenant.is_some());
    let refused = offers.iter().filter_map(|offer| offer.skip_reason).min();
    offers.retain(|offer| offer.skip_reason.is_none());
    if offers.is_empty() {
        return Err(refused.map_or(Cause::UnknownNumber, SkipReason::cause));
    }
    let to = Party { number: external.number.clone(), name: String::new() };
    let priced = lcr::priced_number(ctx.view, tenant, external, caller);
    let hops_of = |trunk: &Trunk| {
        let has_channel_limit = trunk.limits_calls();
        let charge = if trunk.tenant.is_some() { own.as_ref() } else { charge };
        let rate = rating::carrier_rate(ctx, tenant, trunk, as_presented(trunk, caller, &priced));
        let hops = targets(ctx, false, (tenant, trunk), &to, caller, (charge, rate.as_ref())).into_iter();
        hops.map(move |hop| Target { has_channel_limit, ..hop })
    };
    let mut hops: Vec<Target> = offers.iter().flat_map(|offer| hops_of(offer.trunk)).collect();
    hops.sort_by_key(|hop| ctx.local.is_avoided(hop.flow.remote));
    // The handler of a phone's INVITE screens that call itself, because it also writes the response.
    if caller.invite.is_none() && !hops.is_empty() {
        hops.retain_mut(|hop| screening::passes(ctx, hop.trunk_line.as_mut()));
        return in_sequence(hops.into_iter()).ok_or(Cause::Screened);
    }
    in_sequence(hops.into_iter()).ok_or(Cause::Unreachable)
}

/// The targets of a call that was ringing when its node failed. `dialled` is the number in its INVITE.
pub(crate) fn reroute(
    ctx: &NodeContext<'_>,
    call: &Call,
    caller: Caller<'_>,
    dialled: &str,
) -> Option<Vec<Target>> {
    let (tenant, to) = (call.tenant, call.to.number.as_str());
    if call.direction == CallDirection::Inbound && fallback::is_unmoved(ctx.view, tenant, to) {
        return Some(Fallback::of(ctx, tenant, caller)?.route(to)?.targets);
    }
    if call.direction != CallDirection::Outbound || ctx.view.is_emergency(tenant, to) {
        return Some(route_for_caller(ctx, tenant, caller, to).ok()?.targets);
    }
    // The record has only the result of an outbound rule, and not the rule.
    let (_, called) = feature_codes::with_options(ctx.view, tenant, &call.from.number, dialled);
    let is_same = routing::external_number(ctx.view, tenant, called).is_some_and(|number| number == to);
    let service = service::dialled(ctx.view, tenant, called).filter(|service| service.number == to);
    let route = match service {
        Some(service) => route_outbound(ctx, tenant, caller, &service),
        None => route_for_caller(ctx, tenant, caller, if is_same { called } else { to }),
    };
    let mut first = route.ok()?.targets.pop()?;
    // The attempt keeps its charge, so the call must not start on a trunk that is charged differently.
    let was_own = call.attempts.values().any(|attempt| ctx.view.is_own_trunk(&attempt.trunk));
    let is_other = |hop: &Target| {
        hop.trunk_line.as_ref().is_some_and(|line| ctx.view.is_own_trunk(&line.trunk)) != was_own
    };
    let rest = std::mem::take(&mut first.fallbacks);
    let hops = std::iter::once(first).chain(rest).skip_while(is_other);
    Some(vec![in_sequence(hops)?])
}
