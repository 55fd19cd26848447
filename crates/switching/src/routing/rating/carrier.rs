//! Carrier costs: the rate of a trunk for a call, and the cost of a past call under a backdated rate sheet.

use tandem_state::billing::InboundUsage;
use tandem_state::config::Trunk;
use tandem_state::{CallDirection, CarrierRate, Cdr, ClusterTime, NumberClass, TenantId};

use super::{PricedAt, RatedCall, price_at, rated_call};
use crate::context::NodeContext;

/// How much of a forwarded caller's number a CDR keeps to price the call again: as much as `+1` with NPA and NXX.
pub(crate) const FORWARDED_ORIGIN_MAX: usize = 8;

/// The carrier's rate for an outbound call; `None` if the trunk has no rate deck, or the deck has no such rate.
pub(crate) fn carrier_rate(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    trunk: &Trunk,
    call: RatedCall<'_>,
) -> Option<CarrierRate> {
    rate_at(ctx, tenant, &trunk.rate_deck, call, NumberClass::International, ctx.now.cluster)
}

/// Like [`carrier_rate`], for a call that the trunk has brought to a DID.
pub(crate) fn inbound_carrier_rate(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    trunk: &Trunk,
    call: RatedCall<'_>,
) -> Option<CarrierRate> {
    rate_at(ctx, tenant, trunk.inbound_rate_deck.as_deref()?, call, NumberClass::Inbound, ctx.now.cluster)
}

fn rate_at(
    ctx: &NodeContext<'_>,
    tenant: TenantId,
    deck: &str,
    call: RatedCall<'_>,
    class: NumberClass,
    start: ClusterTime,
) -> Option<CarrierRate> {
    let at = PricedAt { begins: start, version: start };
    let price =
        price_at(ctx, ctx.view.tenant(tenant)?, deck, call, at).ok()?.filter(|price| !price.rate.barred)?;
    Some(CarrierRate { currency: price.currency.clone(), charge: price.charged(class, 0) })
}

/// Gives a CDR the carrier cost of the rates that were in effect at its start. It keeps its cost if these have no price
/// for it. `call` reads all CDRs of its call.
pub fn correct_carrier_cost(ctx: &NodeContext<'_>, cdr: &mut Cdr, call: &dyn Fn() -> Vec<Cdr>) {
    let Some((deck, answer)) = cdr.carrier_deck(&ctx.view.common).zip(cdr.answer) else { return };
    let cost = match cdr.direction {
        CallDirection::Inbound => inbound_cost(ctx, deck, cdr, &call()),
        CallDirection::Outbound if !cdr.lacks_destination() => {
            let own = rated_call(ctx, cdr);
            let forwarded = cdr.last_carrier().map(|carrier| carrier.forwarded_origin.as_str());
            let from = forwarded.filter(|origin| !origin.is_empty()).unwrap_or(own.from);
            let (presented, class) = (RatedCall { from, ..own }, NumberClass::International);
            let rate = rate_at(ctx, cdr.tenant, deck, presented, class, cdr.start);
            rate.and_then(|rate| rate.cost(answer, cdr.billed_s))
        }
        _ => None,
    };
    if let Some(cost) = cost {
        let inbound_call_id = cdr.carrier_cost.take().map(|old| old.inbound_call_id).unwrap_or_default();
        cdr.carrier_cost = Some(tandem_state::CarrierCost { inbound_call_id, ..cost });
    }
}

fn inbound_cost(
    ctx: &NodeContext<'_>,
    deck: &str,
    cdr: &Cdr,
    all: &[Cdr],
) -> Option<tandem_state::CarrierCost> {
    let usage = InboundUsage::of(all).filter(|usage| usage.attempt == cdr.attempt)?;
    let first = all.first()?;
    let dialled = first.summary.as_ref().map(|summary| summary.timeline.dialled());
    let to = dialled.filter(|did| !did.is_empty()).unwrap_or(&first.to.number);
    let call = RatedCall { from: &cdr.from.number, to };
    usage.cost(&rate_at(ctx, cdr.tenant, deck, call, NumberClass::Inbound, cdr.start)?)
}
