//! The lines of an invoice.

use std::collections::BTreeMap;

use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::billing::{Fee, FeeKind};
use tandem_state::config::{Plan, Product};
use tandem_state::{ClosedMonth, NumberClass, PlanSubscription, State, TenantId};
use utoipa::ToSchema;

use super::amount::{Amount, trimmed};
use super::{CallTotals, SmsTotals, day};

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
}

impl Line {
    /// A line for one unit. Its amounts are exact until the invoice is totalled.
    pub(super) fn new(kind: LineKind, description: String, detail: String, cost: Money) -> Line {
        let amount = Amount::exact(cost);
        Line { kind, description, detail, quantity: "1".to_owned(), amount, net: amount }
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
}

impl MonthLines<'_> {
    /// All lines. The plans come first, in the order of the month's subscriptions.
    pub(super) fn all(&self, calls: &CallTotals) -> Vec<Line> {
        let plans = self.month.subscriptions.iter().map(|one| self.plan(one));
        let usage = calls.by_class.iter().map(|(class, sums)| usage(*class, *sums));
        let one_time = calls.one_time.iter().map(|((at, _), (subject, cost))| {
            let kind = if *cost < Money(0) { "Refund of a one-time fee" } else { "One-time fee" };
            let detail = format!("{kind}, {}", day(self.zone, *at, false));
            Line::new(LineKind::OneTime, subject.clone(), detail, *cost)
        });
        let corrections = [(RERATING, calls.rerated), (REFUNDS, calls.refunds)];
        let corrections = corrections.into_iter().filter(|(_, cost)| *cost != 0);
        let corrections = corrections
            .map(|(text, cost)| Line::new(LineKind::Correction, text.to_owned(), String::new(), Money(cost)));
        plans
            .chain(self.fees())
            .chain(usage)
            .chain(sms(calls.sms))
            .chain(one_time)
            .chain(corrections)
            .collect()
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

    fn fees(&self) -> Vec<Line> {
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

    fn fee_line(&self, (customer, kind, name, monthly, first, last): &FeeGroup<'_>, fees: &[&Fee]) -> Line {
        let title = self.title(*kind, name);
        let description = if customer.is_empty() { title } else { format!("{customer}: {title}") };
        let mut detail = self.period(first, last, *monthly);
        if *kind == FeeKind::Number && fees.len() <= LISTED_NUMBERS_MAX {
            let numbers: Vec<&str> = fees.iter().map(|fee| fee.item.number.as_str()).collect();
            detail = format!("{detail}: {}", numbers.join(", "));
        }
        let line_kind = match kind {
            FeeKind::Plan => LineKind::Plan,
            FeeKind::Extensions => LineKind::Extensions,
            FeeKind::Number => LineKind::Number,
            FeeKind::Addon => LineKind::Addon,
        };
        let cost = fees.iter().map(|fee| self.month.cost_of_fee(fee)).sum();
        let quantity = trimmed(fees.iter().map(|fee| average_units(fee)).sum());
        Line { quantity, ..Line::new(line_kind, description, detail, cost) }
    }

    fn title(&self, kind: FeeKind, name: &str) -> String {
        let plan = || self.state.find::<Plan>(TenantId::PROVIDER, name).map_or(name, Plan::label);
        let product = || self.state.find::<Product>(TenantId::PROVIDER, name).map_or(name, Product::label);
        match kind {
            FeeKind::Plan => format!("Plan {}", plan()),
            FeeKind::Extensions => format!("Extensions on plan {}", plan()),
            FeeKind::Number | FeeKind::Addon => product().to_owned(),
        }
    }

    fn period(&self, first: &str, last: &str, monthly: Money) -> String {
        let is_payable = monthly == monthly.rounded(self.currency);
        let price = if is_payable { monthly.in_currency(self.currency) } else { trimmed(monthly) };
        format!("{first} to {last}, {price} per month")
    }
}

pub(super) const RERATING: &str = "Re-rating of earlier calls";
pub(super) const REFUNDS: &str = "Refunds";

/// The average quantity during a fee's period, to two decimal places.
fn average_units(fee: &Fee) -> Money {
    let ms = u128::from(fee.until.since_ms(fee.from)).max(1);
    let hundredths = (u128::from(fee.unit_ms) * 100 + ms / 2) / ms;
    Money(i64::try_from(hundredths * 10_000).unwrap_or(i64::MAX))
}

/// A message that failed in the month after it was sent is refunded on the later invoice.
fn sms(SmsTotals { charged, refunded, cost }: SmsTotals) -> Option<Line> {
    let detail = match refunded {
        0 => String::new(),
        _ => format!("{charged} sent, {refunded} failed and refunded"),
    };
    let quantity = charged.abs_diff(refunded).max(1).to_string();
    (cost != 0).then(|| Line { quantity, ..Line::new(LineKind::Sms, "SMS".to_owned(), detail, Money(cost)) })
}

fn usage(class: NumberClass, (calls, seconds, cost): (u64, u64, i64)) -> Line {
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
        ..Line::new(LineKind::Calls, description.to_owned(), detail, Money(cost))
    }
}
