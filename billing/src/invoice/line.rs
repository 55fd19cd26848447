//! The lines of an invoice.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, Fee, FeeKind, Treatment};
use tandem_state::config::{Plan, Product};
use tandem_state::{ClosedMonth, NumberClass, PlanSubscription, State, TenantId};
use utoipa::ToSchema;

use super::amount::{Amount, trimmed};
use super::charges::{Charges, LineKey, Subject, Sum};
use super::day;

/// A group of phone numbers up to this size is listed in its line.
const LISTED_NUMBERS_MAX: usize = 20;

/// The subject of an invoice line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = InvoiceLineKind)]
pub enum LineKind {
    Plan,
    Extensions,
    Number,
    Addon,
    Calls,
    Sms,
    OneTime,
    Correction,
    Surcharge,
}

/// A line of an invoice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = InvoiceLine)]
pub struct Line {
    /// Kind. The subject of the line.
    pub kind: LineKind,
    /// Description. The item that is charged. Example: `"Plan Office"`.
    pub description: String,
    /// Detail. The period and unit price, or the talk time. Example: `"2026-12-01 to 2026-12-31, 10.00 per month"`.
    pub detail: String,
    /// Quantity. The number of calls or units. It is the average if it changed during the period. Example: `"1"`.
    pub quantity: String,
    /// Amount. With tax for gross prices, and without it for net prices. Example: `"10.00"`.
    #[schema(value_type = String)]
    pub amount: Amount,
    /// Net amount. The amount without tax. Example: `"8.40"`.
    #[schema(value_type = String)]
    pub net: Amount,
    /// Taxes. The positions of the line's taxes in the document's `taxes`. Example: `[0]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub taxes: Vec<usize>,
    /// Corrected invoice. The number of the invoice whose charge this line corrects. Example: `"00000016"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub corrects: Option<String>,
}

/// A line, with what selects its taxes.
pub(super) struct Item {
    pub(super) line: Line,
    pub(super) product: ChargeKind,
    pub(super) treatment: Arc<Treatment>,
}

impl Line {
    /// A line for one unit. Its amounts are exact until the invoice is totalled.
    pub(super) fn new(kind: LineKind, description: String, detail: String, cost: Money) -> Line {
        let amount = Amount::exact(cost);
        Line {
            kind,
            description,
            detail,
            quantity: "1".to_owned(),
            amount,
            net: amount,
            taxes: Vec::new(),
            corrects: None,
        }
    }
}

/// Fees share a line if they have the same customer, kind, product, unit price, first day and last day.
type FeeGroup<'a> = (&'a str, FeeKind, &'a str, Money, String, String);

/// Builds the lines of one month.
pub(super) struct MonthLines<'a> {
    pub(super) state: &'a State,
    pub(super) month: &'a ClosedMonth,
    pub(super) zone: &'a TimeZone,
    pub(super) currency: &'a str,
    /// That of the monthly fees.
    pub(super) treatment: &'a Arc<Treatment>,
}

impl MonthLines<'_> {
    /// All lines. The plans come first, in the order of the month's subscriptions, and the charges last.
    pub(super) fn all(&self, charges: &Charges) -> Vec<Item> {
        let plans = self.month.subscriptions.iter().map(|one| self.monthly(self.plan(one), ChargeKind::Plan));
        let charges = charges.lines.iter().map(|(key, sum)| self.charge(key, *sum));
        plans.chain(self.fees()).chain(charges).collect()
    }

    fn monthly(&self, line: Line, product: ChargeKind) -> Item {
        Item { line, product, treatment: Arc::clone(self.treatment) }
    }

    fn charge(&self, key: &LineKey, sum: Sum) -> Item {
        let correction = |text: String| Line::new(LineKind::Correction, text, String::new(), sum.cost);
        let mut line = match &key.subject {
            Subject::Calls { customer, class } => usage(customer, *class, sum),
            Subject::Sms => sms(sum),
            Subject::OneTime { at, text, is_order, .. } => {
                let kind = match (sum.cost < Money(0), *is_order) {
                    (false, _) => "One-time fee",
                    (true, true) => "Refund of a one-time fee",
                    (true, false) => "Discount",
                };
                let detail = format!("{kind}, {}", day(self.zone, *at, false));
                Line::new(LineKind::OneTime, text.clone(), detail, sum.cost)
            }
            Subject::Rerating { customer } => correction(of_customer(customer, "Re-rating of earlier calls")),
            Subject::Refunds => correction("Refunds".to_owned()),
        };
        if let Some(invoice) = &key.corrects {
            let separator = if line.detail.is_empty() { "" } else { ". " };
            line.detail = format!("{}{separator}Corrects invoice {invoice}", line.detail);
            line.corrects = Some(invoice.clone());
        }
        Item { line, product: key.product, treatment: Arc::clone(&key.treatment) }
    }

    /// The first and last day of a subscription in this month.
    pub(super) fn days_of(&self, one: &PlanSubscription) -> (String, String) {
        let until = one.until.unwrap_or(self.month.until).min(self.month.until);
        (day(self.zone, one.since.max(self.month.from), false), day(self.zone, until, true))
    }

    fn plan(&self, one: &PlanSubscription) -> Line {
        let (first, last) = self.days_of(one);
        let (title, detail) = (self.title(FeeKind::Plan, &one.plan), self.period(&first, &last, one.monthly));
        Line::new(LineKind::Plan, title, detail, self.month.cost_of(one))
    }

    fn fees(&self) -> Vec<Item> {
        let mut groups: BTreeMap<FeeGroup<'_>, Vec<&Fee>> = BTreeMap::new();
        for fee in &self.month.fees {
            let first = day(self.zone, fee.from.max(self.month.from), false);
            let last = day(self.zone, fee.until, true);
            let group =
                (fee.customer.as_str(), fee.item.kind, fee.item.name.as_str(), fee.monthly, first, last);
            groups.entry(group).or_default().push(fee);
        }
        groups.iter().map(|(group, fees)| self.fee_line(group, fees)).collect()
    }

    fn fee_line(&self, (customer, kind, name, monthly, first, last): &FeeGroup<'_>, fees: &[&Fee]) -> Item {
        let description = of_customer(customer, &self.title(*kind, name));
        let mut detail = self.period(first, last, *monthly);
        if *kind == FeeKind::Number && fees.len() <= LISTED_NUMBERS_MAX {
            let numbers: Vec<&str> = fees.iter().map(|fee| fee.item.number.as_str()).collect();
            detail = format!("{detail}: {}", numbers.join(", "));
        }
        let (line_kind, product) = match kind {
            FeeKind::Plan => (LineKind::Plan, ChargeKind::Plan),
            FeeKind::Extensions => (LineKind::Extensions, ChargeKind::Extensions),
            FeeKind::Number => (LineKind::Number, ChargeKind::Number),
            FeeKind::Addon => (LineKind::Addon, ChargeKind::Addon),
            FeeKind::Surcharge => (LineKind::Surcharge, ChargeKind::Surcharge),
        };
        let cost = fees.iter().map(|fee| self.month.cost_of_fee(fee)).sum();
        let quantity = trimmed(fees.iter().map(|fee| average_units(fee)).sum());
        self.monthly(Line { quantity, ..Line::new(line_kind, description, detail, cost) }, product)
    }

    fn title(&self, kind: FeeKind, name: &str) -> String {
        let plan = || self.state.find::<Plan>(TenantId::PROVIDER, name).map_or(name, Plan::label);
        let product = || self.state.find::<Product>(TenantId::PROVIDER, name).map_or(name, Product::label);
        match kind {
            FeeKind::Plan => format!("Plan {}", plan()),
            FeeKind::Extensions => format!("Extensions on plan {}", plan()),
            FeeKind::Number | FeeKind::Addon => product().to_owned(),
            FeeKind::Surcharge => name.to_owned(),
        }
    }

    fn period(&self, first: &str, last: &str, monthly: Money) -> String {
        let is_payable = monthly == monthly.rounded(self.currency);
        let price = if is_payable { monthly.in_currency(self.currency) } else { trimmed(monthly) };
        format!("{first} to {last}, {price} per month")
    }
}

/// On a reseller's invoice, a line begins with the customer's name.
fn of_customer(customer: &str, text: &str) -> String {
    if customer.is_empty() { text.to_owned() } else { format!("{customer}: {text}") }
}

/// The average quantity during a fee's period, to two decimal places.
fn average_units(fee: &Fee) -> Money {
    let ms = u128::from(fee.until.since_ms(fee.from)).max(1);
    let hundredths = (u128::from(fee.unit_ms) * 100 + ms / 2) / ms;
    Money(i64::try_from(hundredths * 10_000).unwrap_or(i64::MAX))
}

/// A message that failed in the month after it was sent is refunded on the later invoice.
fn sms(Sum { charged, refunded, cost, .. }: Sum) -> Line {
    let detail = match refunded {
        0 => String::new(),
        _ => format!("{charged} sent, {refunded} failed and refunded"),
    };
    let quantity = charged.abs_diff(refunded).max(1).to_string();
    Line { quantity, ..Line::new(LineKind::Sms, "SMS".to_owned(), detail, cost) }
}

fn usage(customer: &str, class: NumberClass, Sum { charged: calls, seconds, cost, .. }: Sum) -> Line {
    let description = match class {
        NumberClass::Domestic => "Domestic calls",
        NumberClass::International => "International calls",
        NumberClass::Mobile => "Calls to mobile numbers",
        NumberClass::Premium => "Calls to premium-rate numbers",
        NumberClass::Satellite => "Calls to satellite networks",
        NumberClass::HighRisk => "Calls to high-risk destinations",
        NumberClass::Inbound => "Inbound calls",
        NumberClass::Stream => "Audio streams",
    };
    let detail = format!("{}:{:02} minutes", seconds / 60, seconds % 60);
    Line {
        quantity: calls.to_string(),
        ..Line::new(LineKind::Calls, of_customer(customer, description), detail, cost)
    }
}
