//! Corrects the carrier costs of past calls after a rate sheet was backdated. The archive never changes, so the cost is
//! computed when a CDR is read.

use std::ops::Range;

use tandem_state::config::{RateDeck, RateTable};
use tandem_state::{Cdr, ClusterTime, State, TenantId};

use crate::api::Api;

/// Gives a CDR the carrier cost of the backdated version that covers it, if there is one.
pub fn correct(api: &Api, view: &State, cdr: &mut Cdr) {
    let deck = cdr.carrier_deck(&view.common).filter(|_| cdr.answer.is_some());
    if deck.is_some_and(|deck| periods_of(view, deck).any(|period| period.contains(&cdr.start))) {
        let call = cdr.call;
        api.switch
            .correct_carrier_cost(cdr, &|| api.cluster.archive().cdrs_of_call(call).unwrap_or_default());
    }
}

/// The periods in which the stored cost of a call may be wrong, by their start. They can overlap.
pub fn backdated_periods(view: &State) -> Vec<Range<ClusterTime>> {
    // A trunk may have had any deck.
    let mut periods: Vec<_> = view.all_of::<RateTable>(TenantId::PROVIDER).filter_map(period_of).collect();
    periods.sort_by_key(|period| period.start);
    periods
}

/// The backdated periods of a deck, and of the bases of its markup.
fn periods_of<'a>(view: &'a State, deck: &str) -> impl Iterator<Item = Range<ClusterTime>> + use<'a> {
    let layers = view.find::<RateDeck>(TenantId::PROVIDER, deck).map(|deck| deck.layers(view));
    layers.into_iter().flatten().flat_map(move |layer| view.rate_tables(&layer.name)).filter_map(period_of)
}

fn period_of(table: &RateTable) -> Option<Range<ClusterTime>> {
    Some(table.since..table.backdated_until?)
}
