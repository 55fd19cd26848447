//! The calls of an invoice as CSV, at their exact prices.

use serde_json::Value;
use tandem_state::billing::money::Increments;
use tandem_state::billing::{CallUsage, LedgerSource};
use tandem_state::{Cdr, ClusterTime, LedgerEntry, State, TenantId};

use super::price_for;
use crate::csv;

const COLUMNS: [&str; 17] = [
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
    "customer",
    "product",
];

/// The header line.
pub fn header() -> String {
    csv::header(&COLUMNS)
}

/// The line of a call, if `payer` was charged for it. It has only the payer's own price.
pub fn line(state: &State, cdr: &Cdr, payer: TenantId, currency: &str) -> Option<String> {
    booked_line(state, cdr, (payer, currency), &[Value::Null, Value::Null])
}

/// The `customer` and the `product` of a charge. With its class, they name its line on the invoice.
fn invoice_line_of(entry: &LedgerEntry) -> [Value; 2] {
    let booking = entry.booking.as_ref();
    let product = serde_json::to_value(booking.and_then(|booking| booking.product)).unwrap_or_default();
    [booking.map_or("", |booking| booking.customer.as_str()).into(), product]
}

fn booked_line(
    state: &State,
    cdr: &Cdr,
    (payer, currency): (TenantId, &str),
    [customer, product]: &[Value; 2],
) -> Option<String> {
    let (cost, charge) = price_for(cdr, payer)?;
    let values: [Value; COLUMNS.len()] = [
        timestamp(cdr.start)?.into(),
        state.billing.account_name(state, cdr.tenant).into(),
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
        customer.clone(),
        product.clone(),
    ];
    Some(csv::line(values.iter().map(Some)))
}

/// The lines of the calls among an invoice's charges; see [`super::CoveredEntries`].
pub fn lines_of(
    state: &State,
    source: &dyn LedgerSource,
    charges: &[LedgerEntry],
    currency: &str,
) -> Result<String, String> {
    let mut text = String::new();
    for entry in charges {
        let Some(call) = entry.booking.as_ref().and_then(|booking| booking.call) else { continue };
        let cdr = source.cdr_by_id(&entry.entry.cdr)?;
        let full =
            cdr.and_then(|cdr| booked_line(state, &cdr, (entry.tenant, currency), &invoice_line_of(entry)));
        text += &full.unwrap_or_else(|| line_without_cdr(entry, call, currency));
    }
    Ok(text)
}

/// The line of a call whose CDR has expired. It has only the facts in the ledger.
fn line_without_cdr(entry: &LedgerEntry, call: CallUsage, currency: &str) -> String {
    let [customer, product] = invoice_line_of(entry);
    let value = |column: &str| -> Value {
        match column {
            "class" => call.class.to_string().into(),
            "billed_s" => call.billed_s.into(),
            "cost" => entry.entry.amount.negated().to_string().into(),
            "currency" => currency.into(),
            "cdr" => entry.entry.cdr.as_str().into(),
            "customer" => customer.clone(),
            "product" => product.clone(),
            _ => "".into(),
        }
    };
    csv::line(COLUMNS.map(value).iter().map(Some))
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
