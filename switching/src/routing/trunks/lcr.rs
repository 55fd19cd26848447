//! Least-cost routing: which trunks take a number, and in which order they are tried.

use std::cmp::Reverse;

use tandem_state::archive::Stream;
use tandem_state::billing::money::Money;
use tandem_state::billing::rates::USUAL_TALK_S;
use tandem_state::config::{RateDeck, Trunk};
use tandem_state::{Cause, Charge, State, TenantId};

use crate::context::Known;
use crate::routing::rating;

/// A trunk that takes numbers like this one.
#[derive(Debug)]
pub(crate) struct Offer<'a> {
    pub(crate) trunk: &'a Trunk,
    /// How many characters of the number it is named for.
    length: usize,
    /// What a usual talk costs the provider, if its price list is known.
    pub(crate) cost: Option<(&'a str, Money)>,
    /// Why it does not get this call.
    pub(crate) refused: Option<NotTaken>,
}

/// Why a trunk does not get a call. What a caller hears is the first of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NotTaken {
    /// All channels are taken.
    Full,
    /// It costs more than the tenant pays.
    BelowCost,
    /// The carrier has no price for the number.
    NoPrice,
    /// It takes no calls at this hour.
    Closed,
}

impl NotTaken {
    pub(super) fn cause(self) -> Cause {
        match self {
            NotTaken::Full | NotTaken::Closed => Cause::LimitReached,
            NotTaken::BelowCost => Cause::BelowCost,
            NotTaken::NoPrice => Cause::UnknownNumber,
        }
    }
}

/// Who takes calls to a country takes its emergency calls, and if nobody does, whoever takes calls.
pub(super) fn fitting<'a>(
    known: &Known<'a>,
    tenant: TenantId,
    number: &str,
) -> impl Iterator<Item = (usize, &'a Trunk)> + use<'a> {
    let country = emergency_country(known.view, tenant, number);
    let like = country.clone().unwrap_or_else(|| number.to_owned());
    let is_better_than_nobody = move |trunk: &Trunk| country.is_some() && !trunk.prefixes.is_empty();
    let fits = move |trunk: &Trunk| trunk.fits(&like).or_else(|| is_better_than_nobody(trunk).then_some(0));
    known.view.all_of::<Trunk>(TenantId::PROVIDER).filter_map(move |trunk| Some((fits(trunk)?, trunk)))
}

/// The trunks that take numbers like this one, in the order in which they are tried: the cheapest first, and the longest prefix
/// where a price is not known. Those that serve badly come after all others.
/// An emergency call asks for no price and no room.
pub(crate) fn offers<'a>(
    known: &Known<'a>,
    tenant: TenantId,
    number: &str,
    charge: Option<&Charge>,
) -> Vec<Offer<'a>> {
    let is_emergency = known.view.is_emergency(tenant, number);
    let currency = known.view.tenant(tenant).map_or("", |config| config.currency.as_str());
    let offer = |(length, trunk): (usize, &'a Trunk)| {
        let (cost, refused) =
            if is_emergency { (None, None) } else { judged(known, tenant, trunk, number, charge) };
        Offer { trunk, length, cost, refused }
    };
    let mut offers: Vec<Offer<'_>> = fitting(known, tenant, number).map(offer).collect();
    // Trunks with prices stand together, so that their prefixes don't go before their prices.
    let priced = offers.iter().filter(|offer| offer.cost.is_some()).map(|offer| offer.length).max();
    let rank = |offer: &Offer<'a>| {
        let length = Reverse(offer.cost.and(priced).unwrap_or(offer.length));
        let cost = offer.cost.map(|(of, cost)| (of != currency, of, cost));
        let is_demoted = known.view.demotion_of(&offer.trunk.name, known.now.cluster).is_some();
        // Who takes no calls to the country is better than nobody, where help is needed.
        let is_makeshift = offer.length == 0 && is_emergency;
        (
            is_makeshift,
            is_demoted,
            length,
            cost.is_none(),
            cost,
            Reverse(offer.length),
            offer.trunk.weight.is_none(),
        )
    };
    offers.sort_by_key(rank);
    let ended = known.view.streams.get(&Stream::Cdrs).map_or(0, |head| head.count);
    let mut chance = ended.wrapping_add(known.view.calls.active.len() as u64);
    for equal in offers.chunk_by_mut(|one, next| rank(one) == rank(next)) {
        by_weight(equal, &mut chance);
    }
    offers
}

/// Puts trunks that are as good into an order in which each comes first as often as its weight says. Whoever asks by the same state gets the same.
fn by_weight(equal: &mut [Offer<'_>], chance: &mut u64) {
    let weight = |offer: &Offer<'_>| u64::from(offer.trunk.weight.unwrap_or(0));
    for first in 0..equal.len() {
        let Some(left) = equal.get_mut(first..) else { return };
        let all: u64 = left.iter().map(weight).sum();
        if all == 0 {
            return;
        }
        // SplitMix64: numbers that follow each other give others that don't.
        *chance = chance.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (*chance ^ (*chance >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        let mut drawn = (mixed ^ (mixed >> 31)) % all;
        let chosen = left.iter().position(|offer| {
            let is_it = drawn < weight(offer);
            drawn = drawn.saturating_sub(weight(offer));
            is_it
        });
        left.swap(0, chosen.unwrap_or(0));
    }
}

/// Talks that must not be a loss. Fees show in the short one, and the price of a minute in the long one.
const COMPARED_S: [u32; 3] = [60, USUAL_TALK_S, 3_600];

fn judged<'a>(
    known: &Known<'a>,
    tenant: TenantId,
    trunk: &'a Trunk,
    number: &str,
    charge: Option<&Charge>,
) -> (Option<(&'a str, Money)>, Option<NotTaken>) {
    let is_full = known.view.free_channels(trunk) == Some(0);
    let config = known.view.tenant(tenant);
    let is_closed =
        trunk.hours.as_ref().zip(config).is_some_and(|(hours, own)| !rating::is_open(known, own, hours));
    let full = is_full.then_some(NotTaken::Full).or_else(|| is_closed.then_some(NotTaken::Closed));
    let deck = known.view.find::<RateDeck>(TenantId::PROVIDER, &trunk.rate_deck);
    let Some((config, deck)) = config.zip(deck) else { return (None, full) };
    let rate = match rating::of(known, config, &trunk.rate_deck, number) {
        Ok(Some(price)) => price.rate,
        Ok(None) => return (None, Some(NotTaken::NoPrice)),
        // It is read in a moment.
        Err(_) => return (None, full),
    };
    // The provider earns what his own customer pays: a reseller, where there is one.
    let charge = charge.map(|charge| charge.levels().last().map_or(charge, |level| &level.charge));
    let retail = charge.and_then(|charge| known.view.find::<RateDeck>(TenantId::PROVIDER, &charge.deck));
    // What is in another currency can't be compared.
    let is_below = retail.is_some_and(|retail| {
        let loses =
            |seconds| charge.and_then(|charge| charge.tariff.price(seconds)) < rate.tariff().price(seconds);
        !retail.below_cost && retail.currency == deck.currency && COMPARED_S.into_iter().any(loses)
    });
    let refused = full.or_else(|| is_below.then_some(NotTaken::BelowCost));
    (Some((deck.currency.as_str(), rate.usual_price())), refused)
}

fn emergency_country(view: &State, tenant: TenantId, number: &str) -> Option<String> {
    let rules = view.tenant(tenant)?.dial_rules.as_ref()?;
    view.is_emergency(tenant, number).then(|| format!("+{}", rules.country))
}
