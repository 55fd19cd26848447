//! The sums for a tax return, and unpaid invoices by their age.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, InvoicePart, TaxCategory, TaxSum, UnpaidSince};
use tandem_state::bounds::DAY_MS;
use tandem_state::config::Invoice;
use tandem_state::{ClusterTime, LedgerEntry, State, TenantId};

use super::creditors::seller_before;
use super::ledger::Position;
use super::period::Cut;
use super::summary::is_closing;
use super::transaction::currency_of;

/// The subject of a row of the tax report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Levy<'a> {
    /// Older documents whose taxes are not known yet.
    Unknown,
    /// The untaxed lines have no name.
    Tax {
        name: &'a str,
        percent: Money,
        category: TaxCategory,
        place: &'a str,
    },
    Surcharge {
        name: &'a str,
        place: &'a str,
        monthly: Money,
        untaxed: Option<TaxCategory>,
    },
    /// The revenue of one kind of calls.
    Calls(ChargeKind),
}

/// The key of a row of the tax report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaxKey<'a> {
    pub issuer: &'a str,
    pub currency: &'a str,
    /// The buyer's country. It is empty if the rows are not split by it, or if the documents state none.
    pub country: &'a str,
    pub levy: Levy<'a>,
    /// Set for the documents that also state their tax in the issuer's currency.
    pub issuer_currency: Option<&'a str>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TaxTotals {
    pub documents: u64,
    pub net: Money,
    pub tax: Money,
    pub issuer_net: Money,
    pub issuer_tax: Money,
    /// The tax or the surcharge.
    pub owed: Money,
    /// For a surcharge: the number of lines.
    pub lines: Money,
}

/// Converts one row of a document's taxes. The rows add up to the stated tax if `earlier` is the sum of those before.
fn in_issuer_currency(invoice: &Invoice, net: Money, (earlier, tax): (Money, Money)) -> (Money, Money) {
    let Some(stated) = &invoice.issuer_tax else { return (Money(0), Money(0)) };
    let up_to = |part: Money| stated.tax.share(part, invoice.tax()).rounded(&stated.currency);
    (
        net.share(stated.rate, Money(1_000_000)).rounded(&stated.currency),
        up_to(earlier.plus(tax)).minus(up_to(earlier)),
    )
}

/// A document's rows, without their amounts in the issuer's currency. The net amount of a surcharge is in the rows of
/// its taxes, or else in its own.
fn rows_of(invoice: &Invoice, has_calls: bool) -> Vec<(Levy<'_>, TaxTotals)> {
    let one =
        |net: Money, tax: Money| TaxTotals { documents: 1, net, tax, owed: tax, ..TaxTotals::default() };
    if invoice.taxes.is_empty() && !invoice.total.is_zero() {
        return vec![(Levy::Unknown, one(invoice.total, Money(0)))];
    }
    let (mut rows, mut surcharges) = (Vec::new(), Vec::new());
    for InvoicePart { product, net, name, place, monthly, lines, untaxed } in &invoice.parts {
        if *product == ChargeKind::Surcharge && !name.is_empty() {
            let totals =
                TaxTotals { owed: *net, lines: *lines, ..one(untaxed.map_or(Money(0), |_| *net), Money(0)) };
            rows.push((Levy::Surcharge { name, place, monthly: *monthly, untaxed: *untaxed }, totals));
            surcharges.extend(untaxed.map(|category| (category, *net)));
        } else if has_calls && product.is_calls() {
            rows.push((Levy::Calls(*product), one(*net, Money(0))));
        }
    }
    for TaxSum { name, percent, category, net, tax, place, .. } in &invoice.taxes {
        let own = surcharges.extract_if(.., |(of, _)| name.is_empty() && of == category);
        let moved = own.map(|(_, net)| net).reduce(Money::plus);
        if moved != Some(*net) {
            let levy = Levy::Tax { name, percent: *percent, category: *category, place };
            rows.push((levy, one(net.minus(moved.unwrap_or_default()), *tax)));
        }
    }
    rows
}

/// The optional details of a tax report.
#[derive(Debug, Clone, Copy, Default)]
pub struct TaxDetail {
    /// Adds the revenue of each kind of calls.
    pub calls: bool,
    /// Splits each row by the buyer's country.
    pub countries: bool,
}

/// Sums the taxes and surcharges as the invoices and credit notes state them.
pub fn taxes<'a>(
    documents: impl Iterator<Item = &'a Invoice>,
    detail: TaxDetail,
) -> BTreeMap<TaxKey<'a>, TaxTotals> {
    let mut rows = BTreeMap::<TaxKey<'a>, TaxTotals>::new();
    for invoice in documents {
        let issuer_currency = invoice.issuer_tax.as_ref().map(|stated| stated.currency.as_str());
        let mut earlier = Money(0);
        let country = invoice.buyer.as_ref().filter(|_| detail.countries).map_or("", |one| &one.country);
        for (levy, own) in rows_of(invoice, detail.calls) {
            let (issuer_net, issuer_tax) = in_issuer_currency(invoice, own.net, (earlier, own.tax));
            earlier = earlier.plus(own.tax);
            let key = TaxKey {
                issuer: &invoice.issuer,
                currency: &invoice.currency,
                country,
                levy,
                issuer_currency,
            };
            let row = rows.entry(key).or_default();
            *row = TaxTotals {
                documents: row.documents + 1,
                net: row.net.plus(own.net),
                tax: row.tax.plus(own.tax),
                issuer_net: row.issuer_net.plus(issuer_net),
                issuer_tax: row.issuer_tax.plus(issuer_tax),
                owed: row.owed.plus(own.owed),
                lines: row.lines.plus(own.lines),
            };
        }
    }
    rows
}

/// A tenant's debt.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Aged {
    pub not_due: Money,
    /// Overdue by up to 30, 60 and 90 days, and by more.
    pub overdue: [Money; 4],
    /// Debt that is on no invoice.
    pub uninvoiced: Money,
}

/// Selects the sellers whose claims count: a reseller, or with `None` the provider.
pub type Sellers<'a> = &'a dyn Fn(Option<TenantId>) -> bool;

/// An invoice's number, open amount and due time.
type Unpaid<'a> = (&'a str, Money, ClusterTime);

/// Whether this is the number of a month's invoice. A credit note is never sealed.
fn is_invoice(state: &State, number: &str) -> bool {
    !number.is_empty()
        && state.find::<Invoice>(TenantId::PROVIDER, number).is_none_or(|one| one.corrects.is_empty())
}

fn unpaid_before(state: &State, tenant: TenantId, cut: Cut) -> Vec<Unpaid<'_>> {
    let Some(claims) = state.billing.claims_on(tenant) else {
        let was_issued = |number: &str| {
            state.find::<Invoice>(TenantId::PROVIDER, number).is_some_and(|one| one.made < cut.time)
        };
        let issued = state.billing.receivables_of(tenant).filter(|(number, _)| was_issued(number));
        return issued.map(|(number, one)| (number, one.open, one.due)).collect();
    };
    // An invoice that has been sealed has its earlier changes itself.
    let sealed = state.invoices_of(tenant).filter(|one| !one.unpaid.is_empty());
    let mut all: BTreeMap<&str, Vec<UnpaidSince>> =
        sealed.map(|one| (one.number.as_str(), one.unpaid.clone())).collect();
    claims.unpaid().for_each(|(number, changes)| all.entry(number).or_default().extend(changes));
    let before = |(number, changes): (_, Vec<UnpaidSince>)| {
        let (mut former, mut open, mut due) = (Money(0), Money(0), None);
        for one in changes {
            if cut.has(one.date, one.since) {
                (open, due) = (open.plus(one.open).minus(former), Some(one.due));
            }
            former = one.open;
        }
        Some((number, open.max(Money(0)), due?))
    };
    all.into_iter().filter_map(before).collect()
}

impl Aged {
    pub fn of(state: &State, tenant: TenantId, sellers: Sellers<'_>) -> Aged {
        let unpaid = state.billing.receivables_of(tenant).map(|(number, one)| (number, one.open, one.due));
        let debt = state.billing.debt(&state.common, tenant);
        Aged::sum(state, tenant, None, debt, unpaid.collect(), sellers)
    }

    /// The debt just before a cut in the past. No invoice that was unpaid then may be sealed in `state`.
    pub fn before(
        state: &State,
        tenant: TenantId,
        (cut, position): (Cut, &Position),
        sellers: Sellers<'_>,
    ) -> Aged {
        let mut unpaid = unpaid_before(state, tenant, cut);
        let undue = |last: &LedgerEntry| last.booking.as_ref().map_or(Money(0), |booking| booking.undue);
        let booked = position.last.as_ref().map_or(Money(0), |last| last.balance.plus(undue(last)));
        // The entries of a month's invoice are due with that invoice, whatever their dates.
        let is_of_bill = |one: &LedgerEntry| {
            let booking = one.booking.as_deref();
            is_closing(one.entry.kind) && booking.is_some_and(|of| is_invoice(state, &of.invoice))
        };
        let moved: Money =
            position.changes().filter(|(one, _)| !is_of_bill(one)).map(|(_, change)| change).sum();
        let debt = booked.plus(moved).negated().rounded_up(currency_of(state, tenant));
        // A late payment may have found its invoice settled by a credit with a later date.
        let invoiced: Money = unpaid.iter().map(|(_, open, _)| *open).sum();
        let mut excess = invoiced.minus(debt.max(Money(0))).min(moved);
        unpaid.sort_by_key(|(.., due)| *due);
        for (_, open, _) in &mut unpaid {
            let paid = excess.min(*open).max(Money(0));
            (*open, excess) = (open.minus(paid), excess.minus(paid));
        }
        Aged::sum(state, tenant, Some(cut.time), debt, unpaid, sellers)
    }

    /// Ages the debt at a `closing` time, or else now. Debt that is on no invoice is owed to the seller of that time.
    fn sum(
        state: &State,
        tenant: TenantId,
        closing: Option<ClusterTime>,
        debt: Money,
        unpaid: Vec<Unpaid<'_>>,
        sellers: Sellers<'_>,
    ) -> Aged {
        let (time, until) = (closing.unwrap_or(state.time), closing.unwrap_or(ClusterTime(u64::MAX)));
        let (seller, claims) = (seller_before(state, tenant, until), state.billing.claims_on(tenant));
        let owed_to = |number: &str| {
            let known = claims.zip(state.find::<Invoice>(TenantId::PROVIDER, number));
            known.map_or(seller, |(claims, invoice)| claims.owed_to(invoice))
        };
        let invoiced: Money = unpaid.iter().map(|(_, open, _)| *open).sum();
        let uninvoiced = if sellers(seller) { debt.minus(invoiced).max(Money(0)) } else { Money(0) };
        let mut aged = Aged { uninvoiced, ..Aged::default() };
        for (_, open, due) in unpaid.into_iter().filter(|(number, ..)| sellers(owed_to(number))) {
            let Aged { not_due, overdue: [first, second, third, rest], .. } = &mut aged;
            let sum = match time.since_ms(due).div_ceil(DAY_MS) {
                0 => not_due,
                1..=30 => first,
                31..=60 => second,
                61..=90 => third,
                _ => rest,
            };
            *sum = sum.plus(open);
        }
        aged
    }

    pub fn total(&self) -> Money {
        self.overdue.into_iter().chain([self.not_due, self.uninvoiced]).sum()
    }
}
