//! Finds the closed months that can be invoiced, and decides how each is booked.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::billing::{InvoiceFiles, LedgerSource, MonthBill, legacy};
use tandem_state::{ClosedMonth, ClusterTime, FileHash, State, TenantId};

use super::{Charges, Statement};
use crate::accounting::period::date_at;

const DAY_MS: u64 = 86_400_000;

/// The oldest closed month of each account, if it is due. Before version 5 a call belongs to the month in which it
/// starts, so the month waits for it.
pub fn due_months(view: &State) -> impl Iterator<Item = (TenantId, &ClosedMonth)> {
    let accounts = view.billing.accounts().iter();
    let closed = accounts.filter_map(|(tenant, account)| Some((*tenant, account.closed_months.first()?)));
    // Version 4 has kept the accounts of deleted tenants.
    let closed = closed.filter(|(tenant, _)| view.tenant(*tenant).is_some());
    let closed = closed.filter(|(tenant, _)| !view.billing.is_bill_held(&view.common, *tenant));
    let mut oldest_calls = (!legacy::bills_calls_by_start(view)).then(BTreeMap::new);
    closed.filter(move |(tenant, month)| {
        let starts = oldest_calls.get_or_insert_with(|| oldest_active_calls(view));
        // A closed month has not ended yet if an operator has set the time back.
        month.ends() <= view.time && starts.get(tenant).is_none_or(|start| *start >= month.until)
    })
}

/// The start of the oldest active call that each tenant pays for.
fn oldest_active_calls(view: &State) -> BTreeMap<TenantId, ClusterTime> {
    let mut starts: BTreeMap<TenantId, ClusterTime> = BTreeMap::new();
    for call in view.calls.active().values() {
        for payer in std::iter::once(call.tenant).chain(view.reseller(call.tenant)) {
            starts.entry(payer).and_modify(|start| *start = call.start.min(*start)).or_insert(call.start);
        }
    }
    starts
}

/// The tenants whose calls `tenant` pays for: itself and, for a reseller, its customers.
pub fn billed_tenants(view: &State, tenant: TenantId) -> Vec<TenantId> {
    let name = view.tenant(tenant).map_or("", |config| config.name.as_str());
    std::iter::once(tenant).chain(view.resold_by(name).map(|(id, _)| id)).collect()
}

/// Numbers the invoices of one command.
#[derive(Debug, Default)]
pub struct Numbering {
    /// The numbers that are given out, by the prefix of their series.
    taken: BTreeMap<String, u64>,
}

impl Numbering {
    fn take(&mut self, state: &State, issuer: &str) -> String {
        let taken = self.taken.entry(state.series_of(issuer).prefix).or_default();
        *taken += 1;
        state.next_number_of(issuer, *taken - 1)
    }
}

/// A period's bookings, and its invoice.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Closing {
    /// It has no files yet.
    pub bill: MonthBill,
    /// `None` if the period has no issuer, or nothing to invoice.
    pub invoice: Option<Draft>,
}

/// An invoice whose files are not stored yet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Draft {
    pub number: String,
    pub statement: Statement,
    pub due: ClusterTime,
}

impl Closing {
    /// Closes the tenant's oldest period. An error says what it has to wait for.
    pub fn of(
        state: &State,
        source: &dyn LedgerSource,
        tenant: TenantId,
        numbering: &mut Numbering,
    ) -> Result<Closing, String> {
        let (billing, unknown) = (&state.billing, "the tenant has no closed month");
        let month = billing.oldest_closed_month(state, tenant).ok_or(unknown)?;
        let treatment = &month.period.as_ref().ok_or(unknown)?.treatment;
        let nth = billing.accounts().get(&tenant).ok_or(unknown)?.books.next_bill();
        let total = Some(month.cost().rounded(billing.account_currency(state, tenant)));
        let (until, booked, added_tax) = (month.until, Money(0), Money(0));
        let bill = MonthBill { tenant, until, booked, added_tax, total, files: None, nth };
        if !treatment.is_invoiced() {
            return Ok(Closing { bill, invoice: None });
        }
        if let Some(pair) = state.missing_exchange_rate(tenant, treatment) {
            return Err(format!("the invoice needs the exchange rate {pair}"));
        }
        let charges = Charges::read(state, source, tenant, &month)?;
        let mut statement = Statement::of(state, tenant, &month, &charges).ok_or(unknown)?;
        let (booked, total) = (charges.cost(), statement.total.value());
        let added_tax = statement.taxes.iter().map(|one| one.tax.minus(one.included).value()).sum();
        let bill = MonthBill { booked, added_tax, total: Some(total), ..bill };
        // An estimate must not be brought forward.
        let most =
            if billing.knows_debt_after_bill(state, tenant) { Money(i64::MAX) } else { total.max(Money(0)) };
        let debt = billing.debt_after_bill(state, tenant, booked, total).min(most);
        let is_blank = statement.lines.iter().all(|line| line.amount.value().is_zero()) && total.is_zero();
        if is_blank && debt <= billing.total_open(tenant) {
            return Ok(Closing { bill, invoice: None });
        }
        let term_days = billing.recipient(state, tenant).map_or(0, |settings| settings.payment_term_days());
        let due = state.time.plus_ms(u64::from(term_days) * DAY_MS);
        let creditor = billing.creditor_of(state, tenant, &treatment.issuer);
        let day = |time: ClusterTime| date_at(state, tenant, &creditor, time).to_string();
        statement.set_terms(day(due), debt);
        statement.follow_mandate(state, tenant);
        statement.keep_earlier_terms(
            billing.receivables_of(tenant).map(|(_, one)| (day(one.due), one.open)).collect(),
        );
        let number = numbering.take(state, &treatment.issuer);
        Ok(Closing { bill, invoice: Some(Draft { number, statement, due }) })
    }

    /// The bill, given the stored files of the invoice. Without an invoice they are ignored.
    pub fn into_bill(self, document: FileHash, pdf: FileHash, ubl: Option<FileHash>) -> MonthBill {
        let files = |Draft { number, statement, due }| InvoiceFiles {
            number,
            document,
            pdf,
            due,
            ubl,
            ..statement.facts()
        };
        MonthBill { files: self.invoice.map(files), ..self.bill }
    }
}

#[cfg(test)]
mod tests;
