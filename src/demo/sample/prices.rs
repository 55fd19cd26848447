//! Prices sample calls by the configured rate decks.

use tandem_state::config::{Rate, RateDeck, Trunk};
use tandem_state::{CarrierCost, Cdr, Charge, ClusterTime, NumberClass, ResellerCharge, State, TenantId};

pub(super) fn rate<'a>(view: &'a State, deck: &str, number: &str) -> Option<(&'a RateDeck, &'a Rate)> {
    let deck = view.find::<RateDeck>(TenantId::PROVIDER, deck)?;
    Some((deck, deck.rate(number)?))
}

/// The tariff of a tenant, and that of its reseller.
pub(super) fn charge(view: &State, tenant: TenantId, number: &str, paid_s: u32) -> Option<Charge> {
    let (deck, rate) = rate(view, &view.tenant(tenant)?.account.as_ref()?.rate_deck, number)?;
    let of_reseller = |reseller: TenantId| {
        Some(Box::new(ResellerCharge {
            reseller,
            charge: charge(view, reseller, number, paid_s)?,
            cost: None,
        }))
    };
    Some(Charge {
        deck: deck.name.clone(),
        prefix: rate.prefix.clone(),
        tariff: rate.tariff(),
        paid_s,
        class: NumberClass::of(number, Some(rate), "44"),
        since: ClusterTime(0),
        price_steps: Vec::new(),
        free_s: 0,
        reseller_charge: view.reseller(tenant).and_then(of_reseller),
        jurisdiction: None,
        bundles: Default::default(),
    })
}

pub(super) fn carrier_cost(view: &State, cdr: &Cdr) -> Option<CarrierCost> {
    let (deck, rate) =
        rate(view, &view.find::<Trunk>(TenantId::PROVIDER, &cdr.trunk)?.rate_deck, &cdr.to.number)?;
    let tariff = rate.tariff();
    Some(CarrierCost {
        amount: tariff.price(cdr.billed_s)?,
        currency: deck.currency.clone(),
        prefix: rate.prefix.clone(),
        per_minute: Some(tariff.per_minute),
        charged_s: u32::try_from(tariff.increments.round_up(cdr.billed_s)).ok(),
        inbound_call_id: String::new(),
        deck: deck.name.clone(),
    })
}
