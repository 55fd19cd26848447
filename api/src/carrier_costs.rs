//! Corrects the carrier costs of past calls after a rate sheet was backdated. The archive never changes, so the cost is
//! computed when a CDR is read.

use std::ops::Range;

use tandem_state::config::{RateDeck, Trunk};
use tandem_state::{CallDirection, Cdr, ClusterTime, State, TenantId};

use crate::api::Api;

/// Gives a CDR the carrier cost of the backdated version that covers it, if there is one.
pub(crate) fn correct(api: &Api, view: &State, cdr: &mut Cdr) {
    let trunk = view.find::<Trunk>(TenantId::PROVIDER, &cdr.trunk).filter(|_| cdr.answer.is_some());
    let deck = trunk.and_then(|trunk| match cdr.direction {
        CallDirection::Inbound => trunk.inbound_rate_deck.as_deref(),
        _ => Some(trunk.rate_deck.as_str()),
    });
    if deck.is_some_and(|deck| periods_of(view, deck).any(|period| period.contains(&cdr.start))) {
        let call = cdr.call;
        api.switch
            .correct_carrier_cost(cdr, &|| api.cluster.archive().cdrs_of_call(call).unwrap_or_default());
    }
}

/// The periods in which the stored cost of a call may be wrong, by their start. They can overlap.
pub(crate) fn backdated_periods(view: &State) -> Vec<Range<ClusterTime>> {
    let trunks = view.all_of::<Trunk>(TenantId::PROVIDER);
    let decks = trunks.flat_map(|trunk| trunk.inbound_rate_deck.iter().chain([&trunk.rate_deck]));
    let mut periods: Vec<Range<ClusterTime>> = decks.flat_map(|deck| periods_of(view, deck)).collect();
    periods.sort_by_key(|period| period.start);
    periods
}

/// The backdated periods of a deck, and of the base of its markup.
fn periods_of<'a>(view: &'a State, deck: &str) -> impl Iterator<Item = Range<ClusterTime>> + use<'a> {
    let deck = view.find::<RateDeck>(TenantId::PROVIDER, deck);
    let names =
        deck.into_iter().flat_map(|deck| deck.markup.iter().map(|markup| &markup.on).chain([&deck.name]));
    let tables = names.flat_map(move |name| view.rate_tables(name));
    tables.filter_map(|table| Some(table.since..table.backdated_until?))
}
