//! Invoices and credit notes: their content, and their forms as PDF, UBL and CSV.
//!
//! Start reading at [`Closing::of`], which turns a closed period's ledger entries into its bill (decision 0100).
//! A [`Statement`] is stored as JSON, next to its PDF. A [`Document`] is the unrounded invoice of state machine version
//! 2. Its PDF is always byte-identical, and a [`Backfill`] stores it.

mod amount;
mod backfill;
mod charges;
mod closing;
mod credit_note;
mod debit_terms;
mod entries;
pub mod itemised;
mod line;
mod memory;
mod parts;
mod pdf;
mod printable;
mod printer;
mod reissue;
mod remainder;
mod sheet;
mod statement;
mod tax;
mod ubl;

use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan};
use serde::{Deserialize, Serialize};
use tandem_state::billing::money::Money;
use tandem_state::config::{InvoiceSettings, Issuer, Tenant};
use tandem_state::{Cdr, Charge, ClosedMonth, ClusterTime, NumberClass, State, TenantId};

pub use self::amount::Amount;
pub use self::backfill::{Backfill, faults_of};
pub use self::charges::Charges;
use self::charges::Subject;
pub use self::closing::{Closing, Draft, Numbering, billed_tenants, due_months};
pub use self::credit_note::CreditNote;
pub use self::entries::CoveredEntries;
pub use self::line::{Line, LineKind, LineSurcharge};
pub use self::memory::MemoryLedger;
pub use self::printable::{check_change, check_details, check_printable, unprintable};
pub use self::printer::{Printed, Printer, check_logo};
pub use self::reissue::Replacing;
pub use self::remainder::{NamedLine, Remainder};
pub use self::statement::{CorrectedInvoice, Party, Statement, StoredDocument};
pub use self::tax::{ConvertedTax, TaxLine};
pub(crate) use self::ubl::xml::Xml;

/// The content of an unrounded invoice, without its number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// The tenant's name in the configuration.
    pub tenant: String,
    /// The issuer's address lines.
    pub issuer: Vec<String>,
    /// The page footer.
    pub foot: String,
    /// The recipient's address lines.
    pub address: Vec<String>,
    /// ISO 4217.
    pub currency: String,
    /// The date of issue.
    #[serde(default)]
    pub issued: String,
    /// The first day of the billed month, such as `2026-12-01`.
    pub from: String,
    /// The last day of the billed month.
    pub until: String,
    /// Calls, by number class.
    pub usage: Vec<Usage>,
    /// The difference, positive or negative, from calls that were re-rated in this month.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub rated_anew: Money,
    /// Refunds in this month, as a negative amount.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub refunds: Money,
    /// Monthly fees.
    pub plans: Vec<PlanLine>,
    /// Includes tax.
    pub total: Money,
    pub tax_percent: Money,
    /// The tax that `total` includes.
    pub tax: Money,
}

/// An invoice line for the calls to one number class.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage<M = Money> {
    pub class: NumberClass,
    /// Answered calls.
    pub calls: u64,
    /// Billed seconds.
    pub seconds: u64,
    pub cost: M,
}

/// An invoice line for a plan's monthly fee.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanLine<M = Money> {
    pub plan: String,
    /// The plan's first day in this month.
    pub from: String,
    /// The plan's last day in this month.
    pub until: String,
    pub cost: M,
}

/// The cost and class of a call for `payer`, which is the call's tenant or its reseller.
fn price_for(cdr: &Cdr, payer: TenantId) -> Option<(Money, &Charge)> {
    let own = cdr.charge.as_ref().filter(|_| cdr.tenant == payer).map(|charge| (cdr.cost, charge));
    let resold = || cdr.charge.as_ref()?.reseller_charges().find(|level| level.reseller == payer);
    let (cost, charge) = own.or_else(|| resold().map(|level| (level.cost, &level.charge)))?;
    Some((cost?, charge))
}

impl Document {
    /// Builds the invoice for a month. Returns `None` if there is nothing to invoice or the tenant has no `invoices`
    /// settings.
    pub fn of(state: &State, tenant: TenantId, month: &ClosedMonth, calls: &Charges) -> Option<Document> {
        let config = state.tenant(tenant)?;
        let InvoiceSettings { issuer, address, tax_percent, .. } =
            config.account.as_ref()?.invoices.as_ref()?;
        let issuer = state.find::<Issuer>(TenantId::PROVIDER, issuer)?;
        let total = Money(calls.cost().0.checked_add(month.cost().0)?);
        if calls.lines.is_empty() && total == Money(0) {
            return None;
        }
        let zone = TimeZone::get(&config.timezone).unwrap_or(TimeZone::UTC);
        let (first, last) = (|at| day(&zone, at, false), |at| day(&zone, at, true));
        let usage = calls.by_class(calls.lines.values().map(|sum| sum.cost)).into_iter();
        let usage = usage.map(|(class, (calls, seconds, cost))| Usage { class, calls, seconds, cost });
        let plan_lines = month.subscriptions.iter().map(|one| PlanLine {
            plan: one.plan.clone(),
            from: first(one.since.max(month.from)),
            until: last(one.until.unwrap_or(month.until).min(month.until)),
            cost: month.cost_of(one),
        });
        Some(Document {
            tenant: config.name.clone(),
            issuer: issuer.address.clone(),
            foot: issuer.foot.clone(),
            address: if address.is_empty() { vec![config.name.clone()] } else { address.clone() },
            currency: config.currency.clone(),
            issued: first(state.time),
            from: first(month.from),
            until: last(month.until),
            usage: usage.collect(),
            rated_anew: calls.cost_of(|subject| matches!(subject, Subject::Rerating { .. })),
            refunds: calls.cost_of(|subject| matches!(subject, Subject::Refunds)),
            plans: plan_lines.collect(),
            total,
            tax_percent: *tax_percent,
            tax: included_tax(total, *tax_percent),
        })
    }

    /// The labelled correction lines, which follow the calls and plans.
    pub fn corrections(&self) -> impl Iterator<Item = (&'static str, Money)> {
        let all = [("Re-rating of earlier calls", self.rated_anew), ("Refunds", self.refunds)];
        all.into_iter().filter(|(_, amount)| !is_zero(amount))
    }

    /// The total without tax.
    pub fn net(&self) -> Money {
        Money(self.total.0.saturating_sub(self.tax.0))
    }

    /// Serialises the document for storage.
    pub fn to_bytes(&self) -> Vec<u8> {
        serde_json::to_vec_pretty(self).unwrap_or_default()
    }

    /// Parses a stored document.
    pub fn from_bytes(bytes: &[u8]) -> Option<Document> {
        serde_json::from_slice(bytes).ok()
    }

    /// Renders the PDF. Returns `None` only if the font or PDF library fails.
    pub fn pdf(&self, number: &str) -> Option<Vec<u8>> {
        pdf::print(self, number)
    }
}

/// A tenant's display name, or its name if the font lacks a character of that.
fn printed_name(tenant: &Tenant) -> &str {
    Some(tenant.label()).filter(|label| unprintable(label).is_none()).unwrap_or(&tenant.name)
}

fn is_zero(amount: &Money) -> bool {
    *amount == Money(0)
}

/// The local date at `at`. With `is_end`, `at` is an exclusive bound, and the date is that of the preceding
/// millisecond.
fn day(zone: &TimeZone, at: ClusterTime, is_end: bool) -> String {
    let ms = i64::try_from(at.0).unwrap_or(i64::MAX);
    let at = Timestamp::from_millisecond(ms).unwrap_or(Timestamp::MAX);
    let at = if is_end { at.checked_sub(1.millisecond()).unwrap_or(at) } else { at };
    zone.to_datetime(at).date().to_string()
}

/// The tax included in a gross amount, rounded to the nearest 0.000001.
fn included_tax(total: Money, percent: Money) -> Money {
    let (percent, whole) = (i128::from(percent.0), 100_000_000 + i128::from(percent.0));
    let tax = (i128::from(total.0) * percent * 2 + whole).div_euclid(2 * whole);
    Money(i64::try_from(tax).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn document(plans: usize) -> Document {
        let plan_line = |nth: usize| PlanLine {
            plan: format!("plan-{nth}"),
            from: "2026-12-01".into(),
            until: "2026-12-31".into(),
            cost: Money(10_000_000),
        };
        let total = Money(12_345_678 + 10_000_000 * i64::try_from(plans).unwrap());
        Document {
            tenant: "acme".into(),
            issuer: vec!["Tandem Ltd.".into(), "1 Exchange Street".into(), "London".into()],
            foot: "VAT GB 123 4567 89".into(),
            address: vec!["Acme Müller & Søn".into(), "2 Main Street".into()],
            currency: "GBP".into(),
            issued: "2027-01-01".into(),
            from: "2026-12-01".into(),
            until: "2026-12-31".into(),
            usage: vec![Usage {
                class: NumberClass::Mobile,
                calls: 7,
                seconds: 3_725,
                cost: Money(12_345_678),
            }],
            rated_anew: Money(0),
            refunds: Money(0),
            plans: (0..plans).map(plan_line).collect(),
            total,
            tax_percent: Money(20_000_000),
            tax: included_tax(total, Money(20_000_000)),
        }
    }

    #[test]
    fn the_total_includes_tax() {
        let tax = |total: &str, percent: &str| {
            included_tax(total.parse().unwrap(), percent.parse().unwrap()).to_string()
        };
        assert_eq!([tax("12.00", "20"), tax("1.00", "7.7"), tax("5.00", "0")], ["2.00", "0.071495", "0.00"]);
    }

    #[test]
    fn a_document_is_serialised_deterministically_and_round_trips() {
        let document = document(2);
        assert_eq!(Document::from_bytes(&document.to_bytes()).as_ref(), Some(&document));
        let first = document.pdf("00000017").unwrap();
        assert!(first.starts_with(b"%PDF-") && first == document.pdf("00000017").unwrap());
        assert_ne!(first, document.pdf("00000018").unwrap());
    }

    #[test]
    fn a_long_invoice_has_several_pages() {
        let pages = |plans| {
            let pdf = document(plans).pdf("1").unwrap();
            pdf.windows(11).filter(|bytes| *bytes == b"/Type/Page/").count()
        };
        assert_eq!([pages(1), pages(70)], [1, 3]);
    }
}
