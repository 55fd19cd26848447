//! The calls of an invoice as CSV, at their exact prices.

use serde_json::Value;
use tandem_state::{Cdr, ClusterTime, State, TenantId};

use super::price_for;
use crate::csv;

const COLUMNS: [&str; 10] =
    ["start", "tenant", "from", "to", "class", "duration_s", "billed_s", "cost", "currency", "cdr"];

/// The header line.
pub fn header() -> String {
    csv::header(&COLUMNS)
}

/// The line of a call, if `payer` was charged for it. It has only the payer's own price.
pub fn line(state: &State, cdr: &Cdr, payer: TenantId, currency: &str) -> Option<String> {
    let (cost, class) = price_for(cdr, payer)?;
    let values: [Value; COLUMNS.len()] = [
        timestamp(cdr.start)?.into(),
        state.tenant(cdr.tenant).map_or("", |tenant| tenant.name.as_str()).into(),
        cdr.from.number.as_str().into(),
        cdr.to.number.as_str().into(),
        class.to_string().into(),
        cdr.duration_s.into(),
        cdr.billed_s.into(),
        cost.to_string().into(),
        currency.into(),
        cdr.id.as_str().into(),
    ];
    Some(csv::line(values.iter().map(Some)))
}

fn timestamp(at: ClusterTime) -> Option<String> {
    Some(format!("{:.3}", jiff::Timestamp::from_millisecond(i64::try_from(at.0).ok()?).ok()?))
}
