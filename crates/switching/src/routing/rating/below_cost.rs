//! Finds the destinations that a customers' rate deck sells for less than any carrier charges.

use std::collections::{BTreeMap, BTreeSet};

use tandem_state::TenantId;
use tandem_state::config::{Rate, RateDeck, Tenant, Trunk};

use super::{Price, RatedCall, Version, current_price};
use crate::context::NodeContext;
use crate::routing::trunks::makes_loss;

/// A destination of a rate deck on which every trunk makes a loss.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Loss {
    pub deck: String,
    pub prefix: String,
    pub price: Rate,
    pub currency: String,
    /// The cheapest trunk.
    pub trunk: String,
    pub cost: Rate,
    pub cost_currency: String,
    /// The provider's direct customers who have the deck and these trunks.
    pub tenants: Vec<String>,
    /// Without `below_cost` in the deck, calls are refused.
    pub is_refused: bool,
}

/// Visits each loss at `ctx.now`, by deck and prefix, while `visit` returns true.
pub fn visit_losses(ctx: &NodeContext<'_>, visit: &mut dyn FnMut(Loss) -> bool) {
    for offer in Offer::all(ctx) {
        let prefixes = offer.prefixes(ctx);
        let losses = prefixes.iter().filter_map(|prefix| offer.loss(ctx, prefix));
        if !losses.map(|loss| loss.of(offer.tenants.iter().copied())).all(&mut *visit) {
            return;
        }
    }
}

/// The destinations that are sold below cost after a change, and were not before it. Each lists only the customers for
/// whom the loss is new. The scan ends with `most` losses, or when `is_over` returns true.
pub fn new_losses(
    (before, after): (&NodeContext<'_>, &NodeContext<'_>),
    most: usize,
    is_over: &dyn Fn() -> bool,
) -> Vec<Loss> {
    let former = Offer::all(before);
    let places = former.iter().enumerate();
    let by_tenant: BTreeMap<&str, (usize, &Offer<'_>)> =
        places.clone().flat_map(|place| place.1.tenants.iter().map(move |one| (&*one.name, place))).collect();
    let mut new = Vec::new();
    for offer in Offer::all(after) {
        // A new customer adds no loss to a deck that has it already.
        let like = places.clone().find(|(_, other)| other.deck.name == offer.deck.name);
        let mut groups = BTreeMap::<Option<usize>, (Option<&Offer<'_>>, Vec<&Tenant>)>::new();
        for tenant in &offer.tenants {
            let (place, was) = by_tenant.get(&*tenant.name).copied().or(like).unzip();
            groups.entry(place).or_insert((was, Vec::new())).1.push(tenant);
        }
        for prefix in offer.prefixes(after) {
            if new.len() == most || is_over() {
                return new;
            }
            let Some(loss) = offer.loss(after, &prefix) else { continue };
            let hit =
                groups.values().filter(|(was, _)| was.is_none_or(|was| was.loss(before, &prefix).is_none()));
            let loss = loss.of(hit.flat_map(|(_, tenants)| tenants).copied());
            new.extend((!loss.tenants.is_empty()).then_some(loss));
        }
    }
    new
}

impl Loss {
    fn of<'a>(self, tenants: impl Iterator<Item = &'a Tenant>) -> Loss {
        Loss { tenants: tenants.map(|tenant| tenant.name.clone()).collect(), ..self }
    }
}

/// The customers who have one rate deck and the same trunks.
struct Offer<'a> {
    deck: &'a RateDeck,
    trunks: Vec<&'a Trunk>,
    tenants: Vec<&'a Tenant>,
}

impl<'a> Offer<'a> {
    /// Those of the provider's direct customers, by deck.
    fn all(ctx: &NodeContext<'a>) -> Vec<Offer<'a>> {
        let mut offers = BTreeMap::<(&str, Vec<&str>), Offer<'a>>::new();
        let tenants = ctx.view.index().by_name.values().filter_map(|id| ctx.view.tenant(*id));
        for tenant in tenants.filter(|tenant| tenant.reseller.is_empty()) {
            let name = tenant.account.as_deref().map_or("", |terms| &terms.rate_deck);
            let Some(deck) = ctx.view.find::<RateDeck>(TenantId::PROVIDER, name) else { continue };
            let trunks: Vec<&Trunk> =
                ctx.view.index().trunks.shared().filter(|one| one.serves(&tenant.name)).collect();
            let key = (name, trunks.iter().map(|trunk| trunk.name.as_str()).collect());
            offers.entry(key).or_insert(Offer { deck, trunks, tenants: Vec::new() }).tenants.push(tenant);
        }
        offers.into_values().collect()
    }

    /// Each prefix at which a price, a cost or the set of trunks can change.
    fn prefixes(&self, ctx: &NodeContext<'_>) -> BTreeSet<String> {
        let find = |name: &str| ctx.view.find::<RateDeck>(TenantId::PROVIDER, name);
        let own = self.trunks.iter().filter_map(|trunk| find(&trunk.rate_deck)).chain([self.deck]);
        let decks =
            own.flat_map(|deck| std::iter::successors(Some(deck), |deck| find(&deck.markup.as_ref()?.on)));
        let decks: BTreeMap<&str, &RateDeck> = decks.map(|deck| (deck.name.as_str(), deck)).collect();
        let mut all: BTreeSet<String> = self.trunks.iter().flat_map(|trunk| trunk.prefixes.clone()).collect();
        for version in decks.values().filter_map(|deck| Version::of(ctx, deck, ctx.now.cluster).ok()) {
            match version {
                Version::Inline(deck) => all.extend(deck.rates.iter().map(|rate| rate.prefix.clone())),
                Version::Imported(rates, _) => all.extend(rates.prefixes()),
            }
        }
        all
    }

    /// It names no tenants yet.
    fn loss(&self, ctx: &NodeContext<'_>, prefix: &str) -> Option<Loss> {
        let tenant = self.tenants.first()?;
        // A rate that depends on the caller ID is that of a caller in the customers' country.
        let home = tenant.dial_rules.as_ref().map(|rules| format!("+{}", rules.country)).unwrap_or_default();
        let price_in = |deck: &str| {
            let price = current_price(ctx, tenant, deck, RatedCall { from: &home, to: prefix });
            price.ok().flatten().filter(|price| !price.rate.barred)
        };
        let price = price_in(&self.deck.name)?;
        let mut costs: Vec<(&Trunk, Price)> = Vec::new();
        for trunk in self.trunks.iter().filter(|trunk| trunk.outbound_prefix_len(prefix).is_some()) {
            // A trunk without a rate deck takes the call at an unknown cost.
            ctx.view.find::<RateDeck>(TenantId::PROVIDER, &trunk.rate_deck)?;
            let Some(cost) = price_in(&trunk.rate_deck) else { continue };
            let tariffs = ((price.rate.tariff(), &*price.currency), (cost.rate.tariff(), &*cost.currency));
            if !makes_loss(ctx.view, tariffs.0, tariffs.1) {
                return None;
            }
            costs.push((trunk, cost));
        }
        let typical =
            |cost: &Price| ctx.view.convert(cost.rate.typical_cost(), &cost.currency, &price.currency);
        let (trunk, cost) = costs.into_iter().min_by_key(|(_, cost)| typical(cost))?;
        Some(Loss {
            deck: self.deck.name.clone(),
            prefix: prefix.to_owned(),
            price: price.rate,
            currency: price.currency,
            trunk: trunk.name.clone(),
            cost: cost.rate,
            cost_currency: cost.currency,
            tenants: Vec::new(),
            is_refused: !self.deck.below_cost,
        })
    }
}
