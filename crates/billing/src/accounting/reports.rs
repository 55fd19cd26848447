//! The sums for a tax return, and unpaid invoices by their age.

use std::collections::BTreeMap;

use tandem_state::billing::TaxCategory;
use tandem_state::billing::money::Money;
use tandem_state::bounds::DAY_MS;
use tandem_state::config::Invoice;
use tandem_state::{ClusterTime, LedgerEntry, State, TenantId};

use super::creditors::seller_before;
use super::journal::currency_of;

/// The key of a row of the tax report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaxKey<'a> {
    pub issuer: &'a str,
    pub currency: &'a str,
    /// The tax's name, percentage and category. `None` for older documents whose taxes are not known yet.
    pub tax: Option<(&'a str, Money, TaxCategory)>,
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
}

/// Converts one row of a document's taxes. The rows add up to the stated tax if `earlier` is the sum of those before.
fn in_issuer_currency(invoice: &Invoice, net: Money, (earlier, tax): (Money, Money)) -> (Money, Money) {
    let Some(stated) = &invoice.issuer_tax else { return (Money(0), Money(0)) };
    let signed = |amount: Money| if invoice.tax() < Money(0) { amount.negated() } else { amount };
    let up_to = |part: Money| stated.tax.share(signed(part), signed(invoice.tax())).rounded(&stated.currency);
    (
        net.share(stated.rate, Money(1_000_000)).rounded(&stated.currency),
        up_to(earlier.plus(tax)).minus(up_to(earlier)),
    )
}

/// Sums the taxes as the invoices and credit notes state them.
pub fn taxes<'a>(documents: impl Iterator<Item = &'a Invoice>) -> BTreeMap<TaxKey<'a>, TaxTotals> {
    let mut rows = BTreeMap::<TaxKey<'a>, TaxTotals>::new();
    for invoice in documents {
        let known = invoice
            .taxes
            .iter()
            .map(|one| (Some((one.name.as_str(), one.percent, one.category)), one.net, one.tax));
        let unknown =
            (invoice.taxes.is_empty() && !invoice.total.is_zero()).then_some((None, invoice.total, Money(0)));
        let issuer_currency = invoice.issuer_tax.as_ref().map(|stated| stated.currency.as_str());
        let mut earlier = Money(0);
        for (tax, net, amount) in known.chain(unknown) {
            let (issuer_net, issuer_tax) = in_issuer_currency(invoice, net, (earlier, amount));
            earlier = earlier.plus(amount);
            let key = TaxKey { issuer: &invoice.issuer, currency: &invoice.currency, tax, issuer_currency };
            let row = rows.entry(key).or_default();
            *row = TaxTotals {
                documents: row.documents + 1,
                net: row.net.plus(net),
                tax: row.tax.plus(amount),
                issuer_net: row.issuer_net.plus(issuer_net),
                issuer_tax: row.issuer_tax.plus(issuer_tax),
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

impl Aged {
    pub fn of(state: &State, tenant: TenantId, sellers: Sellers<'_>) -> Aged {
        let unpaid = state.billing.receivables_of(tenant).map(|(number, one)| (number, one.open, one.due));
        let debt = state.billing.debt(&state.common, tenant);
        Aged::sum(state, tenant, None, debt, unpaid.collect(), sellers)
    }

    /// The debt just before a past time. `last` is the tenant's last entry before it. No invoice that was unpaid then
    /// may be sealed in `state`.
    pub fn before(state: &State, time: ClusterTime, last: &LedgerEntry, sellers: Sellers<'_>) -> Aged {
        let was_issued = |number: &str| {
            state.find::<Invoice>(TenantId::PROVIDER, number).is_some_and(|one| one.made < time)
        };
        let unpaid: Vec<Unpaid<'_>> = match state.billing.claims_on(last.tenant) {
            Some(claims) => {
                let sealed = state
                    .invoices_of(last.tenant)
                    .filter_map(|one| Some((one.number.as_str(), one.unpaid_before(time)?)));
                let all = BTreeMap::from_iter(sealed.chain(claims.unpaid_before(time)));
                all.into_iter().map(|(number, one)| (number, one.open, one.due)).collect()
            }
            None => {
                let issued =
                    state.billing.receivables_of(last.tenant).filter(|(number, _)| was_issued(number));
                issued.map(|(number, one)| (number, one.open, one.due)).collect()
            }
        };
        let undue = last.booking.as_ref().map_or(Money(0), |booking| booking.undue);
        let debt = last.balance.plus(undue).negated().rounded_up(currency_of(state, last.tenant));
        Aged::sum(state, last.tenant, Some(time), debt, unpaid, sellers)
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
