//! LCR (least-cost routing): selects the trunks that can carry a call, and orders them by quality, cost, prefix and
//! weight.

use std::cmp::Reverse;

use tandem_state::archive::Stream;
use tandem_state::billing::money::Money;
use tandem_state::billing::rates::USUAL_TALK_S;
use tandem_state::config::{RateDeck, Trunk};
use tandem_state::{Cause, Charge, State, TenantId};

use crate::context::Known;
use crate::routing::rating;

/// A trunk whose prefixes match the number.
#[derive(Debug)]
pub(crate) struct Offer<'a> {
    pub(crate) trunk: &'a Trunk,
    /// The length of the matching prefix.
    length: usize,
    /// The currency and the provider's cost for a typical call, if the rate is known.
    pub(crate) cost: Option<(&'a str, Money)>,
    pub(crate) refused: Option<NotTaken>,
}

/// Why a trunk is skipped. If all trunks are skipped, the earliest variant determines the call's cause.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NotTaken {
    /// All channels are in use.
    Full,
    /// The carrier costs more than the tenant pays.
    BelowCost,
    /// The carrier's rate deck has no rate for the number.
    NoPrice,
    /// The call is outside the trunk's opening hours.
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

/// The trunks that match a number, with their prefix lengths. An emergency number matches the trunks for the tenant's
/// country and, as a last resort, any outbound trunk.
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

/// The matching trunks in the order to try them: cheapest first, or longest prefix first where the cost is unknown.
/// Demoted trunks come after the others. Emergency calls ignore costs and channel limits.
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
    // Rank all priced trunks with the same prefix length, so that cost decides among them.
    let priced = offers.iter().filter(|offer| offer.cost.is_some()).map(|offer| offer.length).max();
    let rank = |offer: &Offer<'a>| {
        let length = Reverse(offer.cost.and(priced).unwrap_or(offer.length));
        let cost = offer.cost.map(|(of, cost)| (of != currency, of, cost));
        let is_demoted = known.view.demotion_of(&offer.trunk.name, known.now.cluster).is_some();
        // For an emergency call, a trunk that does not serve the country is the last resort.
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

/// Shuffles equally ranked trunks, so that each comes first in proportion to its weight. The same state gives the same
/// order.
fn by_weight(equal: &mut [Offer<'_>], chance: &mut u64) {
    let weight = |offer: &Offer<'_>| u64::from(offer.trunk.weight.unwrap_or(0));
    for first in 0..equal.len() {
        let Some(left) = equal.get_mut(first..) else { return };
        let all: u64 = left.iter().map(weight).sum();
        if all == 0 {
            return;
        }
        // SplitMix64, which turns consecutive seeds into unrelated values.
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

/// The call durations that must not make a loss. Fees dominate the short one, and the per-minute price the long one.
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
        // The rate deck is still loading.
        Err(_) => return (None, full),
    };
    // The provider's revenue comes from its direct customer, which is the reseller if there is one.
    let charge = charge.map(|charge| charge.levels().last().map_or(charge, |level| &level.charge));
    let retail = charge.and_then(|charge| known.view.find::<RateDeck>(TenantId::PROVIDER, &charge.deck));
    // Prices in different currencies are not compared.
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
