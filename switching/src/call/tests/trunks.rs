//! Trunk fixtures for call tests.

use std::sync::Arc;

use tandem_state::billing::money::{Increments, Money, Tariff};
use tandem_state::config::{Login, Secret, Shows};
use tandem_state::{Charge, ClusterTime, NumberClass, Party};

use crate::routing::caller_id::{self, Caller};
use crate::routing::trunks::Line;

/// A trunk with credentials, on which the parties have E.164 numbers.
pub(super) fn line(trunk: &str) -> Arc<Line> {
    let own = Party { number: "+44101".into(), name: String::new() };
    let caller = Caller { own: Some(&own), ..Caller::default() };
    let auth = Login { username: "us".into(), password: Secret("trunk-secret".into()), register: false };
    Arc::new(Line {
        trunk: trunk.into(),
        auth: Some(auth),
        shown: caller_id::to_outside(&format!("{trunk}.example"), "+44102", Shows::Own, caller),
        called: format!("sip:+44102@{trunk}.example"),
        ..Line::of_nobody()
    })
}

/// The trunk `first`, with a rate of 0.10 per minute.
pub(super) fn paid_line() -> Arc<Line> {
    let increments = Increments { first_s: 1, then_s: 1 };
    let tariff = Tariff { per_minute: Money(100_000), increments, ..Tariff::default() };
    let (deck, prefix, class) = ("retail".into(), "+44".into(), NumberClass::Domestic);
    let charge = Charge {
        deck,
        prefix,
        tariff,
        paid_s: 60,
        class,
        since: ClusterTime(0),
        turns: Vec::new(),
        free_s: 0,
        resold: None,
    };
    Arc::new(Line { charge: Some(charge), ..Line::clone(&line("first")) })
}
