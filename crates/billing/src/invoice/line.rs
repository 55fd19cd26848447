//! The lines of an invoice.

mod terms;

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
use super::{day, printed_name};
use crate::texts::Locale;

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
    /// Monthly fees for a time after the invoice's period.
    Advance,
    /// A recurring discount on monthly fees.
    Discount,
}

impl From<FeeKind> for LineKind {
    fn from(kind: FeeKind) -> LineKind {
        match kind {
            FeeKind::Plan => LineKind::Plan,
            FeeKind::Extensions => LineKind::Extensions,
            FeeKind::Number => LineKind::Number,
            FeeKind::Addon => LineKind::Addon,
            FeeKind::Surcharge => LineKind::Surcharge,
        }
    }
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
    /// Kind of charge. It has selected the line's taxes. An older document has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub product: Option<ChargeKind>,
    /// Number class. For a line of calls. An older document has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub class: Option<NumberClass>,
    /// Customer. For a line of calls on a reseller's invoice. An older document has none. Example: `"acme"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<String>,
    /// Surcharge. For such a line, what the tax report needs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub surcharge: Option<LineSurcharge>,
}

/// The facts of a surcharge on an invoice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = InvoiceLineSurcharge)]
pub struct LineSurcharge {
    /// Place. The authority that gets the surcharge, or empty. Example: `"US-TX"`.
    pub place: String,
    /// Monthly amount. The fee of one line for a whole month. Example: `"1.50"`.
    #[schema(value_type = String)]
    pub monthly: Money,
    /// Lines. The number of lines, with fractions for parts of the month. It is negative on a credit note. Example:
    /// `"2.50"`.
    #[schema(value_type = String)]
    pub lines: Money,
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
            product: None,
            class: None,
            customer: None,
            surcharge: None,
        }
    }
}

/// Fees share a line if they have the same customer, kind, product, unit price, first day and last day.
type FeeGroup<'a> = (&'a str, FeeKind, &'a str, Money, String, String);

/// Builds the lines of one month.
pub(super) struct MonthLines<'a> {
    pub(super) state: &'a State,
    pub(super) tenant: TenantId,
    pub(super) month: &'a ClosedMonth,
    pub(super) zone: &'a TimeZone,
    pub(super) currency: &'a str,
    /// That of the monthly fees.
    pub(super) treatment: &'a Arc<Treatment>,
    pub(super) t: Locale,
}

impl MonthLines<'_> {
    /// All lines. The plans come first, in the order of the month's subscriptions, and the charges last.
    pub(super) fn all(&self, charges: &Charges) -> Vec<Item> {
        let plans = self.month.subscriptions.iter().map(|one| self.monthly(self.plan(one), ChargeKind::Plan));
        let charges = charges.lines.iter().map(|(key, sum)| self.charge(key, *sum));
        plans.chain(self.fees()).chain(self.terms()).chain(charges).collect()
    }

    fn monthly(&self, line: Line, product: ChargeKind) -> Item {
        Item { line: Line { product: Some(product), ..line }, product, treatment: Arc::clone(self.treatment) }
    }

    fn charge(&self, key: &LineKey, sum: Sum) -> Item {
        let t = self.t;
        let correction = |text: String| Line::new(LineKind::Correction, text, String::new(), sum.cost);
        let mut line = match &key.subject {
            Subject::Calls { customer, class } => self.usage(customer, *class, sum),
            Subject::Sms => sms(t, sum),
            Subject::OneTime { at, text, is_order, .. } => {
                let kind = match (sum.cost < Money(0), *is_order) {
                    (false, _) => t.tr("One-time fee"),
                    (true, true) => t.tr("Refund of a one-time fee"),
                    (true, false) => t.tr("Discount"),
                };
                let detail = format!("{kind}, {}", t.day(&day(self.zone, *at, false)));
                Line::new(LineKind::OneTime, text.clone(), detail, sum.cost)
            }
            Subject::Porting { text } => {
                let line =
                    Line::new(LineKind::OneTime, text.clone(), t.tr("One-time fee").to_owned(), sum.cost);
                Line { quantity: sum.charged.to_string(), ..line }
            }
            Subject::Rerating { customer } => {
                correction(self.of_customer(customer, t.tr("Re-rating of earlier calls")))
            }
            Subject::Refunds => correction(t.tr("Refunds").to_owned()),
        };
        let scope = match key.product {
            ChargeKind::InterstateCalls => t.tr("interstate"),
            ChargeKind::IntrastateCalls => t.tr("intrastate"),
            ChargeKind::InternationalCalls if line.kind == LineKind::Correction => {
                t.tr("International calls")
            }
            _ => "",
        };
        if !scope.is_empty() {
            line.description = format!("{} ({scope})", line.description);
        }
        line.product = Some(key.product);
        if let Some(invoice) = &key.corrects {
            let separator = if line.detail.is_empty() { "" } else { ". " };
            let corrects = t.tr_with("Corrects invoice {number}", &[("number", invoice)]);
            line.detail = format!("{}{separator}{corrects}", line.detail);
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
        let description = self.of_customer(customer, &self.title(*kind, name));
        let mut detail = self.period(first, last, *monthly);
        if *kind == FeeKind::Number && fees.len() <= LISTED_NUMBERS_MAX {
            let numbers: Vec<&str> = fees.iter().map(|fee| fee.item.number.as_str()).collect();
            detail = format!("{detail}: {}", numbers.join(", "));
        }
        let cost: Money = fees.iter().map(|fee| self.month.cost_of_fee(fee)).sum();
        let quantity = trimmed(fees.iter().map(|fee| average_units(fee)).sum());
        let surcharge = (*kind == FeeKind::Surcharge).then(|| {
            let settings = self.state.billing.recipient(self.state, self.tenant);
            let known =
                settings.and_then(|one| one.surcharges.iter().flatten().find(|one| one.name == *name));
            let lines = Amount::share(Money(1_000_000), (cost, *monthly), 2).value();
            LineSurcharge {
                place: known.map(|one| one.place.clone()).unwrap_or_default(),
                monthly: *monthly,
                lines,
            }
        });
        self.monthly(
            Line { quantity, surcharge, ..Line::new((*kind).into(), description, detail, cost) },
            kind.product(),
        )
    }

    fn title(&self, kind: FeeKind, name: &str) -> String {
        let plan = || self.state.find::<Plan>(TenantId::PROVIDER, name).map_or(name, Plan::label);
        let product = || self.state.find::<Product>(TenantId::PROVIDER, name).map_or(name, Product::label);
        match kind {
            FeeKind::Plan => self.t.tr_with("Plan {plan}", &[("plan", &plan())]),
            FeeKind::Extensions => self.t.tr_with("Extensions on plan {plan}", &[("plan", &plan())]),
            FeeKind::Number | FeeKind::Addon => product().to_owned(),
            FeeKind::Surcharge => name.to_owned(),
        }
    }

    fn period(&self, first: &str, last: &str, monthly: Money) -> String {
        let is_payable = monthly == monthly.rounded(self.currency);
        let price = if is_payable { monthly.in_currency(self.currency) } else { trimmed(monthly) };
        let (first, last, price) = (self.t.day(first), self.t.day(last), self.t.number(&price));
        self.t.tr_with(
            "{first} to {last}, {price} per month",
            &[("first", &first), ("last", &last), ("price", &price)],
        )
    }

    /// On a reseller's invoice, a line begins with the customer's name.
    fn of_customer(&self, customer: &str, text: &str) -> String {
        let name = self.state.tenant_by_name(customer).map_or(customer, |(_, tenant)| printed_name(tenant));
        if name.is_empty() { text.to_owned() } else { format!("{name}: {text}") }
    }

    fn usage(
        &self,
        customer: &str,
        class: NumberClass,
        Sum { charged: calls, seconds, cost, .. }: Sum,
    ) -> Line {
        let t = self.t;
        let description = match class {
            NumberClass::Domestic => t.tr("Domestic calls"),
            NumberClass::International => t.tr("International calls"),
            NumberClass::Mobile => t.tr("Calls to mobile numbers"),
            NumberClass::Premium => t.tr("Calls to premium-rate numbers"),
            NumberClass::Satellite => t.tr("Calls to satellite networks"),
            NumberClass::HighRisk => t.tr("Calls to high-risk destinations"),
            NumberClass::Inbound => t.tr("Inbound calls"),
            NumberClass::Stream => t.tr("Audio streams"),
        };
        let detail = format!("{} min {} s", seconds / 60, seconds % 60);
        Line {
            quantity: calls.to_string(),
            class: Some(class),
            customer: (!customer.is_empty()).then(|| customer.to_owned()),
            ..Line::new(LineKind::Calls, self.of_customer(customer, description), detail, cost)
        }
    }
}

/// The average quantity during a fee's period, to two decimal places.
fn average_units(fee: &Fee) -> Money {
    if let Some(units) = fee.whole {
        return Money(i64::from(units) * 1_000_000);
    }
    let ms = u128::from(fee.until.since_ms(fee.from)).max(1);
    let hundredths = (u128::from(fee.unit_ms) * 100 + ms / 2) / ms;
    Money(i64::try_from(hundredths * 10_000).unwrap_or(i64::MAX))
}

/// A message that failed in the month after it was sent is refunded on the later invoice.
fn sms(t: Locale, Sum { charged, refunded, cost, .. }: Sum) -> Line {
    let detail = match refunded {
        0 => String::new(),
        _ => t.tr_with(
            "{sent} sent, {failed} failed and refunded",
            &[("sent", &charged), ("failed", &refunded)],
        ),
    };
    let quantity = charged.abs_diff(refunded).max(1).to_string();
    Line { quantity, ..Line::new(LineKind::Sms, "SMS".to_owned(), detail, cost) }
}
