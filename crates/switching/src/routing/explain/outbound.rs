//! Explains the price and the trunks of an outbound call.

use tandem_state::billing::money::Money;
use tandem_state::billing::origin::CallOrigin;
use tandem_state::config::{Rate, Tenant, Trunk};
use tandem_state::numbers::barring;
use tandem_state::numbers::dial_plan::ExternalNumber;
use tandem_state::{Party, TenantId, WHOLE_TENANT, message};

use super::Steps;
use crate::context::NodeContext;
use crate::routing::caller_id::Caller;
use crate::routing::rating::{self, RatedCall};
use crate::routing::trunks::{self, SkipReason, TrunkCandidate};

/// The rule, price and trunks of a call that `payer` makes with the caller ID of `shown`.
pub(super) fn explain_outbound(
    ctx: &NodeContext<'_>,
    steps: &mut Steps,
    (tenant, payer): (TenantId, &str),
    shown: &str,
    external: &ExternalNumber<'_>,
) {
    steps.extend(external.rule.map(|rule| {
        let (pattern, trunks) = (&rule.pattern, &rule.trunks);
        let uses = if trunks.is_empty() { "least-cost routing".to_owned() } else { trunks.join(", ") };
        (
            "rule",
            message!(outbound_rule(pattern, trunks), "the outbound rule {pattern} applies, and uses {uses}"),
        )
    }));
    let classed = rating::classed_number(ctx.view, tenant, external);
    let call = rated_call(ctx, tenant, shown, &classed);
    explain_rating(ctx, steps, tenant, payer, call);
    explain_trunks(ctx, steps, (tenant, payer), call, external);
}

/// A call with the caller ID of `from`, which is an extension or a chosen DID.
pub(super) fn rated_call<'a>(
    ctx: &NodeContext<'a>,
    tenant: TenantId,
    from: &str,
    to: &'a str,
) -> RatedCall<'a> {
    RatedCall {
        from: tandem_state::numbers::caller_id::presented(ctx.view, tenant, from).unwrap_or_default(),
        to,
    }
}

/// A rate's prefix, with its name and conditions.
fn describe(rate: &Rate) -> String {
    let parts = [format!("prefix {}", rate.prefix), rate.name.clone(), rate.conditions()];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", ")
}

fn explain_rating(
    ctx: &NodeContext<'_>,
    steps: &mut Steps,
    tenant: TenantId,
    from: &str,
    call: RatedCall<'_>,
) {
    let number = call.to;
    if number.starts_with("+1") {
        steps.push((
            "jurisdiction",
            CallOrigin::of(&ctx.view.common, call.from, number).jurisdiction.to_string().into(),
        ));
    }
    if let Some(rule) = barring::denial_for(ctx.view, tenant, from, number) {
        steps.push((
            "extension",
            message!(
                barred_by_rule(from, rule = rule.to_string()),
                "the `call_barring` of {from} has the rule `{rule}`"
            ),
        ));
    }
    if !rating::may_call(ctx, tenant, from, call) {
        steps.push((
            "extension",
            message!(class_barred(from), "the `allow` setting of {from} does not include this number class"),
        ));
    }
    let Some((config, terms)) = ctx.view.tenant(tenant).and_then(|own| Some((own, own.account.as_deref()?)))
    else {
        return steps.push((
            "price",
            message!(not_charged, "the tenant has no account, so its calls are not charged"),
        ));
    };
    if let Some(block) = ctx.view.billing.fraud_block(tenant, from) {
        let why = block.why.as_text();
        steps.push((
            "block",
            message!(fraud_block(from), "outbound calls from {from} are blocked for suspected fraud: {why}"),
        ));
    }
    let price = rating::current_price(ctx, config, &terms.rate_deck, call).ok().flatten();
    let class = rating::class(config, price.as_ref(), number);
    let to = price.clone().unwrap_or_default().destination(ctx.view, tenant, (number, class));
    let name = class.to_string();
    let allowed = match terms.allow.contains(&class) {
        true if ctx.view.commerce.probation_bars(&ctx.view.common, tenant, class, number) => {
            message!(class_on_probation(name), "{name}: not allowed during the account's probation")
        }
        true => message!(class_allowed(name), "{name}: allowed"),
        false => message!(class_denied(name), "{name}: not allowed"),
    };
    steps.push(("class", allowed));
    steps.push((
        "price",
        match price {
            Some(price) if price.rate.barred => {
                message!(
                    deck_bars,
                    "rate deck {} bars this number ({})",
                    terms.rate_deck,
                    describe(&price.rate)
                )
            }
            Some(price) => {
                let Rate { per_minute, connect, minimum, increments, prefix, name, .. } = &price.rate;
                let currency = &price.currency;
                message!(
                    price(currency, per_minute, connect, minimum, increments, prefix, name),
                    "{currency} {per_minute} per minute, connection fee {connect}, minimum charge {minimum}, \
                     increments {increments} (rate deck {}, {})",
                    terms.rate_deck,
                    describe(&price.rate)
                )
            }
            None => message!(deck_has_no_rate, "rate deck {} has no rate for this number", terms.rate_deck),
        },
    ));
    let free_s = ctx.view.billing.free_seconds_left(&ctx.view.common, tenant, to);
    if free_s > 0 {
        steps.push((
            "free",
            message!(
                free_seconds(seconds = free_s),
                "{free_s} s of the plan's free minutes remain and are used first"
            ),
        ));
    }
    if let Some(by) = ctx.view.reseller(tenant) {
        let left = ctx.view.billing.spendable(&ctx.view.common, &ctx.view.commerce, by, WHOLE_TENANT);
        let name = &config.reseller;
        let found =
            message!(reseller_charged(left), "reseller {name} is also charged, and has {left} available");
        steps.push(("reseller", found));
    }
    let left = ctx.view.billing.spendable(&ctx.view.common, &ctx.view.commerce, tenant, from);
    steps.push(match ctx.view.billing.spend_cap_left(&ctx.view.common, tenant) {
        Some(cap) if cap <= left => {
            ("cap", message!(credit_capped(left), "{left} available, limited by the provider's spend cap"))
        }
        _ => {
            ("credit", message!(credit(left), "{left} available, based on balance, credit and spend limits"))
        }
    });
}

pub(super) fn explain_trunks(
    ctx: &NodeContext<'_>,
    steps: &mut Steps,
    (tenant, from): (TenantId, &str),
    call: RatedCall<'_>,
    external: &ExternalNumber<'_>,
) {
    let number = external.number.as_str();
    if let Some((owner, _)) = ctx.view.numbers.find_hosted_did(&ctx.view.common, number) {
        let name = ctx.view.tenant(owner).map_or("", |owner| owner.name.as_str());
        return steps
            .push(("carrier", message!(on_net, "none: this is an on-net call to a DID of tenant {name}")));
    }
    let charge = rating::charge(ctx, tenant, from, call).ok().flatten();
    let presented = Party { number: call.from.to_owned(), name: String::new() };
    let caller = Caller { own: Some(&presented), ..Caller::default() };
    let Some(config) = ctx.view.tenant(tenant) else { return };
    let mut offers = trunks::candidates(ctx, tenant, external, caller, charge.as_ref());
    offers.sort_by_key(|offer| trunks::unavailable_reason(ctx, offer.trunk).is_some());
    for TrunkCandidate { trunk, cost, skip_reason, .. } in offers {
        let name = &trunk.name;
        let is_free = cost.is_none() && trunk.tenant.is_some();
        let cost = match cost {
            Some(cost) => explain_cost(ctx, config, trunk, call, cost),
            None if is_free => "is the tenant's own trunk, so a call on it is not charged".to_owned(),
            None => "has no known cost".to_owned(),
        };
        let demotion = ctx.view.trunks.demotion_of(&trunk.name, ctx.now.cluster).map(|demotion| demotion.why);
        let why = match skip_reason {
            Some(SkipReason::Full) => "; skipped: all channels are in use",
            Some(SkipReason::Closed) => "; skipped: outside its opening hours",
            Some(SkipReason::Barred) => "; skipped: its rate deck bars this number",
            Some(SkipReason::NoPrice) => "; skipped: its rate deck has no rate for this number",
            Some(SkipReason::BelowCost) => {
                "; skipped: it costs more than the tenant pays for a call of 1, 3 or 60 minutes"
            }
            None => match (demotion, trunks::unavailable_reason(ctx, trunk)) {
                (Some(why), _) => &format!("; demoted because it {}", why.as_text()),
                (None, Some(trouble)) => &format!("; this node prefers other trunks because it {trouble}"),
                (None, None) => &ctx
                    .view
                    .trunks
                    .registration_failure(&ctx.view.common, &trunk.name)
                    .map_or_else(String::new, |status| {
                        format!("; tried last because its registration failed with {status}")
                    }),
            },
        };
        let found = match is_free && why.is_empty() {
            true => message!(own_trunk(name), "{name} {cost}"),
            false => message!(trunk_candidate(name), "{name} {cost}{why}"),
        };
        steps.push(("carrier", found));
    }
}

/// A carrier's cost, also in the tenant's currency, and the rate if it depends on the caller.
fn explain_cost(
    ctx: &NodeContext<'_>,
    tenant: &Tenant,
    trunk: &Trunk,
    call: RatedCall<'_>,
    (currency, cost): (&str, Money),
) -> String {
    let own = tenant.currency.as_str();
    let converted = match ctx.view.convert(cost, currency, own) {
        _ if currency == own => String::new(),
        Some(converted) => format!(" ({own} {converted})"),
        None => format!(" (no exchange rate to {own})"),
    };
    let price = rating::current_price(ctx, tenant, &trunk.rate_deck, call).ok().flatten();
    let rate = price
        .filter(|price| price.rate.has_conditions())
        .map(|price| format!(" ({})", describe(&price.rate)));
    format!("costs {currency} {cost} for three minutes{converted}{}", rate.unwrap_or_default())
}
