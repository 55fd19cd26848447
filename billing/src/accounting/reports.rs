//! The sums for a tax return, and unpaid invoices by their age.

use std::collections::BTreeMap;

use tandem_state::billing::TaxCategory;
use tandem_state::billing::money::Money;
use tandem_state::bounds::DAY_MS;
use tandem_state::config::Invoice;
use tandem_state::{State, TenantId};

/// The key of a row of the tax report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaxKey<'a> {
    pub issuer: &'a str,
    pub currency: &'a str,
    /// The tax's name, percentage and category. `None` for older documents whose taxes are not known yet.
    pub tax: Option<(&'a str, Money, TaxCategory)>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TaxTotals {
    pub documents: u64,
    pub net: Money,
    pub tax: Money,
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
        for (tax, net, amount) in known.chain(unknown) {
            let row =
                rows.entry(TaxKey { issuer: &invoice.issuer, currency: &invoice.currency, tax }).or_default();
            *row =
                TaxTotals { documents: row.documents + 1, net: row.net.plus(net), tax: row.tax.plus(amount) };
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

impl Aged {
    pub fn of(state: &State, tenant: TenantId) -> Aged {
        let debt = state.billing.debt(&state.common, tenant);
        let mut aged = Aged {
            uninvoiced: debt.minus(state.billing.total_open(tenant)).max(Money(0)),
            ..Aged::default()
        };
        for (_, unpaid) in state.billing.receivables_of(tenant) {
            let Aged { not_due, overdue: [first, second, third, rest], .. } = &mut aged;
            let sum = match state.time.since_ms(unpaid.due).div_ceil(DAY_MS) {
                0 => not_due,
                1..=30 => first,
                31..=60 => second,
                61..=90 => third,
                _ => rest,
            };
            *sum = sum.plus(unpaid.open);
        }
        aged
    }

    pub fn total(&self) -> Money {
        self.overdue.into_iter().chain([self.not_due, self.uninvoiced]).sum()
    }
}
