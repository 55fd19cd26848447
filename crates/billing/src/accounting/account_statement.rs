//! A statement of account: a customer's documents and payments in a period, with the amount owed after each.

use tandem_state::billing::Day;
use tandem_state::billing::money::Money;
use tandem_state::config::Invoice;
use tandem_state::{EntryKind, TenantId};

use super::journal::Books;
use super::reports::Aged;
use super::transaction::{Subject, Transaction, currency_of};
use crate::texts::Locale;

/// Amounts are positive if the customer owes them. Charges count once they are invoiced, and credits at once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccountStatement {
    pub first: Day,
    pub last: Day,
    pub opening: Money,
    pub rows: Vec<AccountRow>,
    /// The part of the invoices that is overdue now.
    pub overdue: Money,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccountRow {
    pub date: Day,
    pub kind: EntryKind,
    /// The number of the invoice or credit note, or empty.
    pub invoice: String,
    pub description: String,
    pub amount: Money,
    pub balance: Money,
}

fn describe(t: Locale, kind: EntryKind, one: &Transaction) -> String {
    let number = [("number", &one.invoice as &dyn std::fmt::Display)];
    let text = match kind {
        EntryKind::Invoice if !one.invoice.is_empty() => return t.tr_with("Invoice {number}", &number),
        EntryKind::CreditNote => return t.tr_with("Credit note {number}", &number),
        EntryKind::TopUp => t.tr("Payment"),
        EntryKind::PaymentReversal => match one.reason.split(' ').next() {
            _ if debit(one) < Money(0) => t.tr("Payment booked again"),
            Some("refund") => t.tr("Payment refunded"),
            Some("cancellation") => t.tr("Payment cancelled"),
            _ => t.tr("Payment returned by the bank"),
        },
        EntryKind::Opening => t.tr("Opening balance"),
        EntryKind::Adjustment => t.tr("Adjustment"),
        EntryKind::WriteOff => t.tr("Written off"),
        EntryKind::Refund => t.tr("Refunds"),
        _ => t.tr("Charges without an invoice"),
    };
    text.to_owned()
}

fn debit(one: &Transaction) -> Money {
    one.postings.iter().map(|(_, amount)| *amount).sum::<Money>().negated()
}

impl AccountStatement {
    pub fn closing(&self) -> Money {
        self.rows.last().map_or(self.opening, |row| row.balance)
    }
}

impl Books<'_> {
    /// The statement from the period's first day to `last`. The period must have no end: the opening balance is counted
    /// back from the present one, so nothing earlier is read. `sealed` has the tenant's sealed invoices of the period.
    pub fn account_statement(
        self,
        tenant: TenantId,
        sealed: &[Invoice],
        last: Day,
    ) -> Result<AccountStatement, String> {
        let (state, all) = (self.state, self.summary(tenant, sealed)?);
        let present = state.billing.stated_balance(tenant).negated().rounded(currency_of(state, tenant));
        let (opening, t) = (present.minus(all.iter().map(debit).sum()), Locale::of_tenant(state, tenant));
        let (mut rows, mut balance) = (Vec::new(), opening);
        for one in all.iter().filter(|one| one.date <= last) {
            let (Subject::Entry(kind), amount) = (one.subject, debit(one)) else { continue };
            // The transfers between issuers come in pairs, and change nothing for the customer.
            if kind != EntryKind::IssuerTransfer && !amount.is_zero() {
                balance = balance.plus(amount);
                let (date, invoice, description) = (one.date, one.invoice.clone(), describe(t, kind, one));
                rows.push(AccountRow { date, kind, invoice, description, amount, balance });
            }
        }
        let date = state.billing.issuers_day_at(tenant, self.now);
        let amount = state.billing.unbilled_credits(tenant).negated().rounded(currency_of(state, tenant));
        if date <= last && !amount.is_zero() {
            let (description, balance) =
                (t.tr("Credits for the next invoice").to_owned(), balance.plus(amount));
            let (kind, invoice) = (EntryKind::Refund, String::new());
            rows.push(AccountRow { date, kind, invoice, description, amount, balance });
        }
        let overdue = Aged::of(state, tenant, &|_| true).overdue.into_iter().sum();
        Ok(AccountStatement { first: self.period.first_day(), last, opening, rows, overdue })
    }
}
