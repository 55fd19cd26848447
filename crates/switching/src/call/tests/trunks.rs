//! Trunk fixtures for call tests.

use std::sync::Arc;

use tandem_state::billing::money::{Increments, Money, Tariff};
use tandem_state::config::{Login, Secret, Trunk};
use tandem_state::{Charge, ClusterTime, NumberClass, Party};

use crate::routing::caller_id::{self, Caller};
use crate::routing::trunks::TrunkLine;

/// A trunk with credentials, on which the parties have E.164 numbers.
pub(super) fn trunk_line(trunk: &str) -> Arc<TrunkLine> {
    let own = Party { number: "+44101".into(), name: String::new() };
    let caller = Caller { own: Some(&own), ..Caller::default() };
    let auth = Login { username: "us".into(), password: Secret("trunk-secret".into()), register: false };
    Arc::new(TrunkLine {
        trunk: trunk.into(),
        auth: Some(auth),
        caller_id: caller_id::outbound(&format!("{trunk}.example"), "+44102", &Trunk::default(), caller),
        called: format!("sip:+44102@{trunk}.example"),
        early_media_ms: Some(30_000),
        redirects_left: 2,
        ..TrunkLine::empty()
    })
}

/// The trunk `first`, with a rate of 0.10 per minute.
pub(super) fn charged_trunk_line() -> Arc<TrunkLine> {
    let increments = Increments { first_s: 1, subsequent_s: 1 };
    let tariff = Tariff { per_minute: Money(100_000), increments, ..Tariff::default() };
    let (deck, prefix, class) = ("retail".into(), "+44".into(), NumberClass::Domestic);
    let charge = Charge {
        deck,
        prefix,
        tariff,
        paid_s: 60,
        class,
        since: ClusterTime(0),
        price_steps: Vec::new(),
        free_s: 0,
        reseller_charge: None,
        jurisdiction: None,
        bundles: Default::default(),
    };
    Arc::new(TrunkLine { charge: Some(charge), ..TrunkLine::clone(&trunk_line("first")) })
}
