//! The calls of an invoice as CSV, at their exact prices.

use serde_json::Value;
use tandem_state::billing::money::Increments;
use tandem_state::{Cdr, ClusterTime, State, TenantId};

use super::price_for;
use crate::csv;

const COLUMNS: [&str; 15] = [
    "start",
    "tenant",
    "from",
    "to",
    "class",
    "duration_s",
    "billed_s",
    "cost",
    "currency",
    "cdr",
    "charged_s",
    "free_s",
    "per_minute",
    "increments",
    "connect",
];

/// The header line.
pub fn header() -> String {
    csv::header(&COLUMNS)
}

/// The line of a call, if `payer` was charged for it. It has only the payer's own price.
pub fn line(state: &State, cdr: &Cdr, payer: TenantId, currency: &str) -> Option<String> {
    let (cost, charge) = price_for(cdr, payer)?;
    let values: [Value; COLUMNS.len()] = [
        timestamp(cdr.start)?.into(),
        state.tenant(cdr.tenant).map_or("", |tenant| tenant.name.as_str()).into(),
        cdr.from.number.as_str().into(),
        cdr.to.number.as_str().into(),
        charge.class.to_string().into(),
        cdr.duration_s.into(),
        cdr.billed_s.into(),
        cost.to_string().into(),
        currency.into(),
        cdr.id.as_str().into(),
        charged_s(charge.tariff.increments, cdr.billed_s, charge.free_s).into(),
        charge.free_s.min(cdr.billed_s).into(),
        charge.tariff.per_minute.to_string().into(),
        charge.tariff.increments.to_string().into(),
        charge.tariff.connect.to_string().into(),
    ];
    Some(csv::line(values.iter().map(Some)))
}

/// The talk time beyond the free minutes, rounded up to the rate's increments.
fn charged_s(increments: Increments, billed_s: u32, free_s: u32) -> u64 {
    match billed_s.saturating_sub(free_s) {
        0 => 0,
        rest => increments.round_up(rest),
    }
}

fn timestamp(at: ClusterTime) -> Option<String> {
    Some(format!("{:.3}", jiff::Timestamp::from_millisecond(i64::try_from(at.0).ok()?).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn charged_seconds_follow_the_increments_after_the_free_minutes() {
        let increments = Increments { first_s: 60, subsequent_s: 1 };
        let charged =
            [(2, 0), (61, 0), (30, 30), (100, 30)].map(|(s, free_s)| charged_s(increments, s, free_s));
        assert_eq!(charged, [60, 61, 0, 70]);
    }
}
