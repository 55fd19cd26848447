//! Rating: looks up prices in rate decks and computes a call's first credit reservation. Covers outbound and inbound
//! charges for tenants and resellers, and carrier costs.

pub mod below_cost;
mod carrier;

pub use carrier::correct_carrier_cost;
pub(crate) use carrier::{FORWARDED_ORIGIN_MAX, carrier_rate, inbound_carrier_rate};

use std::sync::Arc;

use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};
use tandem_callflow::step::Schedule;
use tandem_state::billing::money::{Money, Tariff};
use tandem_state::billing::origin::{CallOrigin, Jurisdiction};
use tandem_state::billing::rates::Rates;
use tandem_state::billing::{BundleUse, Destination, MinuteBundle};
use tandem_state::config::{AccountSettings, Rate, RateDeck, Tenant};
use tandem_state::numbers::class::is_mobile;
use tandem_state::numbers::dial_plan::ExternalNumber;
use tandem_state::numbers::service::ServiceCost;
use tandem_state::{
    Cause, Cdr, Charge, ClusterTime, FileHash, NumberClass, PriceStep, RESERVATION_S, ResellerCharge, State,
    TenantId, WHOLE_TENANT,
};

use crate::context::NodeContext;
use crate::refusal;

/// The numbers that select a call's rate, in E.164 form.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RatedCall<'a> {
    /// The caller ID; empty if the call has none.
    pub(crate) from: &'a str,
    pub(crate) to: &'a str,
}

/// The times that decide a price.
#[derive(Debug, Clone, Copy)]
struct PricedAt {
    /// The start of the call, for peak hours.
    begins: ClusterTime,
    /// The rate deck's version is the one in effect at this time.
    version: ClusterTime,
}

impl PricedAt {
    fn current_rates(ctx: &NodeContext<'_>, begins: ClusterTime) -> PricedAt {
        PricedAt { begins, version: ctx.now.cluster }
    }
}

/// The rate that applies at the start of a call. The default is free of charge.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Price {
    deck: String,
    pub(crate) rate: Rate,
    /// For a rate without a class: the rate of a shorter prefix that states one.
    inherits_from: Option<Rate>,
    /// When this version of the rate deck took effect.
    pub(crate) since: ClusterTime,
    /// Later changes of the per-minute price, between peak and off-peak.
    pub(crate) price_changes: Vec<PriceStep>,
    pub(crate) currency: String,
}

impl Price {
    /// The rate that can give the number its class.
    pub(crate) fn classed(&self) -> &Rate {
        self.inherits_from.as_ref().unwrap_or(&self.rate)
    }

    /// The number as a tenant's free minutes see it.
    pub(crate) fn destination<'a>(
        &self,
        view: &State,
        tenant: TenantId,
        (number, class): (&'a str, NumberClass),
    ) -> Destination<'a> {
        let is_open = self.classed().class.is_none()
            && matches!(class, NumberClass::Domestic | NumberClass::International);
        let has_bundles = MinuteBundle::of(view, tenant).next().is_some();
        Destination { number, class, is_mobile: is_open && has_bundles && is_mobile(number) }
    }

    fn charged(self, class: NumberClass, paid_s: u32) -> Charge {
        let Price { deck, rate, since, price_changes, .. } = self;
        Charge {
            deck,
            tariff: rate.tariff(),
            prefix: rate.prefix,
            paid_s,
            class,
            since,
            price_steps: price_changes,
            free_s: 0,
            reseller_charge: None,
            jurisdiction: None,
            bundles: Default::default(),
        }
    }
}

/// The rates of an imported rate deck file, loaded into a node's memory.
pub type LoadedRates = Arc<Rates>;

/// The charge for an outbound call, with its first reservation interval; `None` if the tenant has no account. The
/// called number is not an emergency number.
pub(crate) fn charge(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    caller: &str,
    call: RatedCall<'_>,
) -> Result<Option<Charge>, Cause> {
    let Some((config, terms)) = ctx.view.tenant(tenant).and_then(|own| Some((own, own.account.as_deref()?)))
    else {
        return Ok(None);
    };
    if ctx.view.billing.fraud_block(tenant, caller).is_some() {
        return Err(Cause::ExtensionBlocked);
    }
    let (price, class) = allowed_price(ctx, config, terms, call)?;
    if ctx.view.commerce.probation_bars(&ctx.view.common, tenant, class, call.to) {
        return Err(Cause::ClassNotAllowed);
    }
    let wholesale = |by| {
        let terms = terms_of(ctx, by).ok_or(Cause::NoRate)?;
        let (price, class) = allowed_price(ctx, config, terms, call)?;
        Ok(resold(ctx, by, price, class))
    };
    let resold = ctx.view.reseller(tenant).map(wholesale).transpose()?;
    let funds = ctx.view.billing.spendable(&ctx.view.common, &ctx.view.commerce, tenant, caller);
    let jurisdiction = Some(CallOrigin::of(&ctx.view.common, call.from, call.to).jurisdiction)
        .filter(|found| *found != Jurisdiction::Indeterminate);
    Ok(Some(Charge {
        jurisdiction,
        ..first_reservation(ctx, tenant, funds, price, (call.to, class), resold)
    }))
}

/// Like [`charge`], on the tenant's own trunk. It is free, but a charge of zero keeps the call subject to the
/// account's number classes and fraud detection.
pub(crate) fn own_trunk_charge(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    caller: &str,
    call: RatedCall<'_>,
) -> Result<Option<Charge>, Cause> {
    let Some((config, terms)) = ctx.view.tenant(tenant).zip(terms_of(ctx, tenant)) else { return Ok(None) };
    if ctx.view.billing.fraud_block(tenant, caller).is_some() {
        return Err(Cause::ExtensionBlocked);
    }
    let price = current_price(ctx, config, &terms.rate_deck, call)?;
    let class = class(config, price.as_ref(), call.to);
    if !terms.allow.contains(&class)
        || ctx.view.commerce.probation_bars(&ctx.view.common, tenant, class, call.to)
    {
        return Err(Cause::ClassNotAllowed);
    }
    if price.is_some_and(|price| price.rate.barred) {
        return Err(Cause::NoRate);
    }
    let free = || Price::default().charged(class, RESERVATION_S);
    let resold =
        ctx.view.reseller(tenant).map(|reseller| ResellerCharge { reseller, charge: free(), cost: None });
    Ok(Some(Charge { reseller_charge: resold.map(Box::new), ..free() }))
}

/// The E.164 number whose class applies to a call. A short number on a tenant's own trunk is domestic, unless it starts
/// with 1 as service numbers do, such as the premium-rate 118118.
pub(crate) fn classed_number(view: &State, tenant: TenantId, external: &ExternalNumber<'_>) -> String {
    let number = external.number.as_str();
    if number.starts_with('+') {
        return number.to_owned();
    }
    let is_service = number.starts_with('1') || external.rule.is_none();
    format!("+{}{}", view.tenant(tenant).map_or("", home), if is_service { number } else { "" })
}

/// The number as a carrier's rate deck has it: a charged service number follows its country's calling code.
pub(crate) fn carriers_number(view: &State, tenant: TenantId, external: &ExternalNumber<'_>) -> String {
    match external.service_cost(view, tenant) {
        Some(ServiceCost::Charged | ServiceCost::Premium) => classed_number(view, tenant, external),
        Some(ServiceCost::Free) | None => external.number.clone(),
    }
}

/// Whether the tenant has an account that allows premium-rate numbers, and the extension's own list does too.
pub(crate) fn allows_premium(view: &State, tenant: TenantId, caller: &str) -> bool {
    let account = view.tenant(tenant).and_then(|config| config.account.as_deref());
    let own = view.extension(tenant, caller).and_then(|extension| extension.allow.as_ref());
    account.is_some_and(|terms| terms.allow.contains(&NumberClass::Premium))
        && own.is_none_or(|allow| allow.contains(&NumberClass::Premium))
}

/// The charge for an inbound call to the tenant's DID; `None` if neither the tenant nor its reseller pays.
pub(crate) fn inbound(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    call: RatedCall<'_>,
) -> Result<Option<Charge>, Cause> {
    let Some(config) = ctx.view.tenant(tenant).filter(|own| own.account.is_some()) else { return Ok(None) };
    let price = |payer: TenantId| {
        inbound_price(ctx, config, payer, call, PricedAt::current_rates(ctx, ctx.now.cluster))
    };
    let reseller = ctx.view.reseller(tenant);
    let (own, wholesale) = (price(tenant)?, reseller.map_or(Ok(None), price)?);
    if own.is_none() && wholesale.is_none() {
        return Ok(None);
    }
    let resold = reseller.map(|by| resold(ctx, by, wholesale.unwrap_or_default(), NumberClass::Inbound));
    // Reserve at most half of the funds, because a forward to the PSTN needs its share.
    let funds =
        Money(ctx.view.billing.spendable(&ctx.view.common, &ctx.view.commerce, tenant, WHOLE_TENANT).0 / 2);
    let charge = first_reservation(
        ctx,
        tenant,
        funds,
        own.unwrap_or_default(),
        (call.to, NumberClass::Inbound),
        resold,
    );
    // Refuse early, so that a flood of unfunded calls opens no media sessions.
    let refused = ctx.view.billing.credit_refusal(
        &ctx.view.common,
        &ctx.view.commerce,
        tenant,
        WHOLE_TENANT,
        &charge,
        ctx.now.cluster,
    );
    refused.map_or(Ok(Some(charge)), |refused| Err(refusal::cause_of_refusal(&refused)))
}

fn inbound_price(
    ctx: &NodeContext<'_>,
    tenant: &Tenant,
    payer: TenantId,
    call: RatedCall<'_>,
    at: PricedAt,
) -> Result<Option<Price>, Cause> {
    let deck = terms_of(ctx, payer).and_then(|terms| terms.inbound_rate_deck.as_deref());
    match deck.map_or(Ok(None), |deck| price_at(ctx, tenant, deck, call, at))? {
        Some(price) if price.rate.barred => Err(Cause::NoRate),
        price => Ok(price),
    }
}

fn terms_of<'a>(ctx: &NodeContext<'a>, payer: TenantId) -> Option<&'a AccountSettings> {
    ctx.view.tenant(payer)?.account.as_deref()
}

/// The price and class of a number, if the account allows that class. Peak hours use the tenant's time zone.
fn allowed_price(
    ctx: &NodeContext<'_>,
    tenant: &Tenant,
    terms: &AccountSettings,
    call: RatedCall<'_>,
) -> Result<(Price, NumberClass), Cause> {
    let price = current_price(ctx, tenant, &terms.rate_deck, call)?;
    let class = NumberClass::for_call(Some(terms), call.to, price.as_ref().map(Price::classed), home(tenant));
    if !terms.allow.contains(&class) {
        return Err(Cause::ClassNotAllowed);
    }
    Ok((price.filter(|price| !price.rate.barred).ok_or(Cause::NoRate)?, class))
}

/// The charge for as much of the first reservation interval as free minutes and each payer's funds cover.
fn first_reservation(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    funds: Money,
    price: Price,
    (number, class): (&str, NumberClass),
    resold: Option<ResellerCharge>,
) -> Charge {
    let tariff = price.rate.tariff();
    let to = price.destination(ctx.view, tenant, (number, class));
    let free_s = ctx.view.billing.free_seconds_left(&ctx.view.common, tenant, to).min(RESERVATION_S);
    let paid_s = match (free_s, tariff.affordable_seconds(funds, RESERVATION_S)) {
        (0, Some(paid_s)) => paid_s,
        // The funds do not cover the first increment. `apply` will refuse the call.
        (0, None) => tariff.increments.first_s,
        (RESERVATION_S, _) => RESERVATION_S,
        (free_s, _) => {
            let tariff = Tariff { connect: Money(0), minimum: Money(0), ..tariff };
            free_s + tariff.affordable_seconds(funds, RESERVATION_S - free_s).unwrap_or(0)
        }
    };
    let above = resold.as_ref().map_or(u32::MAX, |resold| resold.charge.paid_s);
    let paid_s = paid_s.min(above.max(tariff.increments.first_s));
    let bundles = BundleUse::to_mobile(to.is_mobile);
    Charge { free_s, bundles, reseller_charge: resold.map(Box::new), ..price.charged(class, paid_s) }
}

/// The reseller's charge for a call of its tenant.
fn resold(ctx: &NodeContext<'_>, reseller: TenantId, price: Price, class: NumberClass) -> ResellerCharge {
    let tariff = price.rate.tariff();
    let paid_s = tariff
        .affordable_seconds(
            ctx.view.billing.spendable(&ctx.view.common, &ctx.view.commerce, reseller, WHOLE_TENANT),
            RESERVATION_S,
        )
        .unwrap_or(tariff.increments.first_s);
    ResellerCharge { reseller, charge: price.charged(class, paid_s), cost: None }
}

/// Whether the extension's `allow` list permits this external number. The account's own list is checked separately.
pub(crate) fn may_call(ctx: &NodeContext<'_>, tenant: TenantId, caller: &str, call: RatedCall<'_>) -> bool {
    let allow = ctx.view.extension(tenant, caller).and_then(|extension| extension.allow.as_ref());
    let Some((allow, config)) = allow.zip(ctx.view.tenant(tenant)) else { return true };
    let deck = config.account.as_deref().map(|terms| terms.rate_deck.as_str());
    let price = deck.and_then(|deck| current_price(ctx, config, deck, call).ok()?);
    allow.contains(&class(config, price.as_ref(), call.to))
}

/// The number's class, from its rate and the tenant's country.
pub(crate) fn class(tenant: &Tenant, price: Option<&Price>, number: &str) -> NumberClass {
    NumberClass::for_call(tenant.account.as_deref(), number, price.map(Price::classed), home(tenant))
}

/// The calling code of the tenant's country.
fn home(tenant: &Tenant) -> &str {
    tenant.dial_rules.as_ref().map_or("", |rules| rules.country.as_str())
}

/// A number's current price in a rate deck, in the tenant's time zone. Fails if this node has not loaded the deck's
/// file yet.
pub(crate) fn current_price(
    ctx: &NodeContext<'_>,
    tenant: &Tenant,
    deck: &str,
    call: RatedCall<'_>,
) -> Result<Option<Price>, Cause> {
    price_at(ctx, tenant, deck, call, PricedAt::current_rates(ctx, ctx.now.cluster))
}

/// The call of a CDR, with the tenant's caller ID. A CDR of an earlier release has none, and gets the present one.
fn rated_call<'a>(ctx: &NodeContext<'a>, cdr: &'a Cdr) -> RatedCall<'a> {
    let stored = cdr.last_carrier().map(|carrier| carrier.caller_id.as_str()).filter(|id| !id.is_empty());
    let present = || tandem_state::numbers::caller_id::presented(ctx.view, cdr.tenant, &cdr.from.number);
    RatedCall { from: stored.or_else(present).unwrap_or_default(), to: &cdr.to.number }
}

/// Re-rates an answered call with the versions that the rate decks had at the time `version`. Gives each payer's cost,
/// so that a CDR's charge can be corrected. `None` if a deck has no rate for the number, or no longer has that version.
pub fn rerate(ctx: &NodeContext<'_>, cdr: &Cdr, version: ClusterTime) -> Option<Vec<(TenantId, Money)>> {
    let (config, charge, answer) = (ctx.view.tenant(cdr.tenant)?, cdr.charge.as_ref()?, cdr.answer?);
    let (seconds, at) = (cdr.billed_s.min(charge.paid_s), PricedAt { begins: answer, version });
    let own = std::iter::once((cdr.tenant, charge.free_s, charge));
    let levels = own.chain(charge.reseller_charges().map(|level| (level.reseller, 0, &level.charge)));
    let cost = |(payer, free_s, charged): (TenantId, u32, &Charge)| {
        if is_version_dropped(ctx, charged, version) {
            return None;
        }
        if cdr.is_stream() {
            return Some((payer, Charge { free_s, ..ctx.view.stream_rate(payer) }.price(answer, seconds)?));
        }
        // The call used the tenant's own trunk.
        if charge.deck.is_empty() && !charge.is_inbound() {
            return Some((payer, Money(0)));
        }
        let price = if charge.is_inbound() {
            let call = RatedCall { from: &cdr.from.number, to: &cdr.to.number };
            inbound_price(ctx, config, payer, call, at).ok()?.unwrap_or_default()
        } else {
            let deck = &terms_of(ctx, payer)?.rate_deck;
            let to = classed_number(
                ctx.view,
                cdr.tenant,
                &ExternalNumber { number: cdr.to.number.clone(), rule: None },
            );
            price_at(ctx, config, deck, RatedCall { to: &to, ..rated_call(ctx, cdr) }, at)
                .ok()?
                .filter(|price| !price.rate.barred)?
        };
        let (tariff, price_changes) = (price.rate.tariff(), price.price_changes);
        let charge =
            Charge { tariff, price_steps: price_changes, free_s, reseller_charge: None, ..charge.clone() };
        Some((payer, charge.price(answer, seconds)?))
    };
    levels.map(cost).collect()
}

/// Whether later imports may have displaced the version that has priced a call, so that the one before it would seem
/// to apply at the time `version`.
fn is_version_dropped(ctx: &NodeContext<'_>, charged: &Charge, version: ClusterTime) -> bool {
    let deck = ctx.view.find::<RateDeck>(TenantId::PROVIDER, &charged.deck);
    let layers = deck.map(|deck| deck.layers(ctx.view)).unwrap_or_default();
    let times = || layers.iter().flat_map(|layer| ctx.view.rate_tables(&layer.name)).map(|table| table.since);
    charged.since > ClusterTime(0)
        && !times().any(|since| (charged.since..=version).contains(&since))
        && times().any(|since| since > version && since <= ctx.now.cluster)
}

/// Like [`current_price`], at other times.
fn price_at(
    ctx: &NodeContext<'_>,
    tenant: &Tenant,
    deck: &str,
    call: RatedCall<'_>,
    PricedAt { begins, version }: PricedAt,
) -> Result<Option<Price>, Cause> {
    let Some(config) = ctx.view.find::<RateDeck>(TenantId::PROVIDER, deck) else { return Ok(None) };
    let layers = config.layers(ctx.view);
    let Some((mut rate, since, rated_by)) = layered_rate(ctx, &layers, call, version)? else {
        return Ok(None);
    };
    let hours = rated_by.peak.as_ref().zip(rate.off_peak);
    let price_changes =
        hours.map(|(peak, off_peak)| apply_peak_hours(begins, tenant, peak, &mut rate, off_peak));
    let currency = config.currency.clone();
    let decks = layers.into_iter().filter(|_| rate.class.is_none());
    let classed = decks.filter_map(|deck| Version::of(ctx, deck, version).ok()?.classed_rate(call.to));
    let inherits_from = classed.max_by_key(|rate| rate.prefix.len());
    Ok(Some(Price {
        deck: deck.to_owned(),
        rate,
        inherits_from,
        since,
        price_changes: price_changes.unwrap_or_default(),
        currency,
    }))
}

/// The rate of the last of a deck's layers. Also returns the layer that it comes from, whose peak hours apply.
fn layered_rate<'a>(
    ctx: &NodeContext<'_>,
    layers: &[&'a RateDeck],
    call: RatedCall<'_>,
    version: ClusterTime,
) -> Result<Option<(Rate, ClusterTime, &'a RateDeck)>, Cause> {
    let mut best: Option<(Rate, ClusterTime, &'a RateDeck)> = None;
    for &layer in layers {
        let marked_up = best.map(|(rate, since, from)| (layer.marked_up(rate), since, from));
        let own = effective_rate(ctx, layer, call, version)?.map(|(rate, since)| (rate, since, layer));
        // With prefixes of equal length, the layer's own rate wins over the marked-up one.
        let longest = marked_up.into_iter().chain(own).max_by_key(|(rate, ..)| rate.prefix.len());
        best = longest.map(|(rate, since, from)| (layer.repriced(rate, version), since, from));
    }
    Ok(best)
}

/// The rate of the deck's version at a time, and when that version took effect.
fn effective_rate(
    ctx: &NodeContext<'_>,
    deck: &RateDeck,
    call: RatedCall<'_>,
    version: ClusterTime,
) -> Result<Option<(Rate, ClusterTime)>, Cause> {
    let origin = CallOrigin::of(&ctx.view.common, call.from, call.to);
    Ok(match Version::of(ctx, deck, version)? {
        Version::Inline(deck) => deck.rate_from(call.to, origin).map(|rate| (rate.clone(), ClusterTime(0))),
        Version::Imported(list, since) => list.rate_from(call.to, origin).map(|rate| (rate, since)),
    })
}

/// The rates of a deck that are in effect.
enum Version<'a> {
    Inline(&'a RateDeck),
    Imported(LoadedRates, ClusterTime),
}

impl<'a> Version<'a> {
    /// The latest import that is in effect at a time and loaded on this node, or else the deck's inline rates.
    fn of(ctx: &NodeContext<'_>, deck: &'a RateDeck, at: ClusterTime) -> Result<Version<'a>, Cause> {
        let mut begun = ctx.view.rate_tables(&deck.name).filter(|table| table.since <= at).peekable();
        if begun.peek().is_none() {
            return Ok(Version::Inline(deck));
        }
        match begun.find_map(|table| Some(Version::Imported(ctx.local.rate_deck(table.file)?, table.since))) {
            Some(imported) => Ok(imported),
            None if deck.rates.is_empty() => Err(Cause::Internal),
            None => Ok(Version::Inline(deck)),
        }
    }

    fn classed_rate(&self, number: &str) -> Option<Rate> {
        match self {
            Version::Inline(deck) => deck.classed_rate(number).cloned(),
            Version::Imported(list, _) => list.classed_rate(number),
        }
    }
}

/// Whether the schedule is open at present, in the tenant's time zone.
pub(crate) fn is_open(ctx: &NodeContext<'_>, tenant: &Tenant, hours: &Schedule) -> bool {
    let zone = TimeZone::get(&tenant.timezone).unwrap_or(TimeZone::UTC);
    let now = i64::try_from(ctx.now.cluster.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    now.is_none_or(|now| hours.is_open_at(zone.to_datetime(now)))
}

/// Sets the peak or off-peak price for the start of the call, and returns the price changes of the next 48 hours.
fn apply_peak_hours(
    begins: ClusterTime,
    tenant: &Tenant,
    peak: &Schedule,
    rate: &mut Rate,
    off_peak: Money,
) -> Vec<PriceStep> {
    let zone = TimeZone::get(&tenant.timezone).unwrap_or(TimeZone::UTC);
    let now = i64::try_from(begins.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let Some((now, until)) = now.and_then(|now| Some((now, now.checked_add(48.hours()).ok()?))) else {
        return Vec::new();
    };
    let prices = [off_peak, rate.per_minute];
    let price_when = |is_peak: bool| if is_peak { prices[1] } else { prices[0] };
    rate.per_minute = price_when(peak.is_open_at(zone.to_datetime(now)));
    let price_changes = peak.transitions(&zone, now, until).into_iter();
    let price_change = |(at, is_peak): (Timestamp, bool)| {
        let at = ClusterTime(u64::try_from(at.as_millisecond()).ok()?);
        Some(PriceStep { at, per_minute: price_when(is_peak) })
    };
    price_changes.filter_map(price_change).collect()
}

/// The rate deck files that a node must load.
pub fn rate_deck_files(view: &tandem_state::State) -> impl Iterator<Item = FileHash> {
    view.config().rate_tables.values().map(|table| table.file)
}
