//! The summary journal: one transaction for each document and each payment, in the currency's minor unit.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::billing::{ChargeKind, InvoicePart, levy_title};
use tandem_state::config::Invoice;
use tandem_state::{EntryKind, LedgerEntry, State, TenantId};

use super::creditors::{creditor_of, creditor_of_invoice};
use super::journal::{Books, Entries};
use super::period::date_of;
use super::transaction::{Subject, Transaction, contra_account, currency_of, levy_account};

/// The revenue of a document from before version 6, whose kinds of charge the state does not know.
const UNDIVIDED_REVENUE: &str = "revenues:invoices";

impl Books<'_> {
    /// A tenant's transactions by date. `sealed` has its sealed invoices of the period.
    pub fn summary(self, tenant: TenantId, sealed: &[Invoice]) -> Result<Vec<Transaction>, String> {
        let Books { state, period, now, .. } = self;
        let documents = sealed.iter().chain(state.invoices_of(tenant));
        let documents = documents.filter(|one| period.has_document(one));
        let mut all: Vec<Transaction> = documents.map(|one| self.of_document(one)).collect();
        let mut uninvoiced: Vec<Transaction> = Vec::new();
        self.visit_other_entries(tenant, &mut |entry| {
            let mut one = Transaction::of_entry(state, &entry, period.date_of(&entry, now));
            if is_on_document(state, &entry) {
                // The document has its fees in advance as revenue.
                one.postings.push((contra_account(EntryKind::Invoice), entry.entry.amount.negated()));
                all.push(one);
            } else if is_sale(&entry) {
                add_to_its_month(&mut uninvoiced, one);
            } else {
                all.push(one);
            }
        })?;
        all.extend(uninvoiced);
        let currency = currency_of(state, tenant);
        for one in &mut all {
            one.postings.iter_mut().for_each(|(_, amount)| *amount = amount.rounded(currency));
            one.postings.retain(|(_, amount)| !amount.is_zero());
        }
        all.retain(|one| !one.postings.is_empty());
        all.sort_by_key(|one| (one.date, one.at));
        Ok(all)
    }

    /// Visits the deferrals, and the entries that are on no document. If each has a date of its own, no charge is read.
    fn visit_other_entries(self, tenant: TenantId, visit: &mut dyn FnMut(LedgerEntry)) -> Result<(), String> {
        let entries = Entries::new(self, tenant, 0)?;
        let first = entries.ledger.entry_before(entries.start.number() + 2)?;
        let claims = self.state.billing.claims_on(tenant);
        let is_linked = first.is_none_or(|first| first.booking.is_some_and(|booking| booking.day.is_some()))
            && claims.is_some_and(|claims| claims.creditors().all(|one| !one.issuer.is_empty()));
        let mut visit_other = |entry: LedgerEntry| {
            if entry.entry.kind == EntryKind::Deferred || !is_on_document(self.state, &entry) {
                visit(entry);
            }
        };
        if !is_linked {
            return entries.into_iter().try_for_each(|entry| entry.map(&mut visit_other));
        }
        let dated = entries.ledger.dated(entries.start.number(), self.period.since.day())?;
        dated.into_iter().rev().filter(|entry| entries.has(entry)).for_each(visit_other);
        Ok(())
    }

    fn of_document(self, invoice: &Invoice) -> Transaction {
        let mut postings: BTreeMap<String, Money> = BTreeMap::new();
        let taxes = invoice.taxes.iter();
        let taxes =
            taxes.map(|one| (levy_account(EntryKind::Tax, &levy_title(&one.name, &one.place)), one.tax));
        let parts = invoice.parts.iter().map(|part| (account_of(part), part.net));
        let net = invoice.total.rounded(&invoice.currency).minus(invoice.tax());
        let undivided = invoice.parts.is_empty().then(|| (UNDIVIDED_REVENUE.to_owned(), net));
        for (account, amount) in parts.chain(undivided).chain(taxes) {
            let sum = postings.entry(account).or_default();
            *sum = sum.minus(amount);
        }
        let is_credit = !invoice.corrects.is_empty() || invoice.total < Money(0);
        let when = (self.period.clamp(date_of(invoice)), invoice.made);
        Transaction {
            id: invoice.number.clone(),
            subject: Subject::Entry(if is_credit { EntryKind::CreditNote } else { EntryKind::Invoice }),
            postings: postings.into_iter().rev().collect(),
            invoice: invoice.number.clone(),
            reason: match invoice.corrects.as_str() {
                "" => invoice.number.clone(),
                corrected => format!("{} for {corrected}", invoice.number),
            },
            ..Transaction::blank(invoice.tenant, creditor_of_invoice(self.state, invoice), when)
        }
    }
}

fn account_of(part: &InvoicePart) -> String {
    let of_calls = |kind: &str| format!("{}:{kind}", contra_account(EntryKind::Call));
    match part.product {
        ChargeKind::Surcharge if !part.name.is_empty() => {
            levy_account(EntryKind::Surcharge, &levy_title(&part.name, &part.place))
        }
        ChargeKind::Plan | ChargeKind::Extensions | ChargeKind::Number | ChargeKind::Addon => {
            contra_account(EntryKind::Invoice)
        }
        ChargeKind::Calls => contra_account(EntryKind::Call),
        ChargeKind::InterstateCalls => of_calls("interstate"),
        ChargeKind::IntrastateCalls => of_calls("intrastate"),
        ChargeKind::InternationalCalls => of_calls("international"),
        ChargeKind::Sms => contra_account(EntryKind::Sms),
        ChargeKind::OneTime | ChargeKind::Hardware | ChargeKind::Surcharge => {
            contra_account(EntryKind::Charge)
        }
    }
}

/// Whether an invoice has the entry, if its tenant gets invoices.
fn is_sale(one: &LedgerEntry) -> bool {
    one.entry.product().is_some() || is_closing(one.entry.kind)
}

/// Whether entries of this kind are booked when a month is billed.
pub(super) fn is_closing(kind: EntryKind) -> bool {
    use EntryKind::{Deferred, IncludedTax, Invoice, Rounding, Surcharge, Tax};
    matches!(kind, Invoice | Deferred | Surcharge | Tax | IncludedTax | Rounding)
}

fn is_on_document(state: &State, one: &LedgerEntry) -> bool {
    let has_document = one.booking.as_ref().is_some_and(|booking| !booking.invoice.is_empty());
    one.entry.kind == EntryKind::CreditNote
        || (is_sale(one) && (has_document || !creditor_of(state, one).issuer.is_empty()))
}

/// Sums the sales without an invoice by month and kind. A sum has the ID and the date of its last entry.
fn add_to_its_month(sums: &mut Vec<Transaction>, mut one: Transaction) {
    let month = |of: &Transaction| of.date.date().first_of_month();
    let is_same = |sum: &Transaction| {
        (month(sum), sum.subject, &sum.creditor) == (month(&one), one.subject, &one.creditor)
    };
    if let Some(earlier) = sums.iter().rposition(is_same).map(|at| sums.remove(at)) {
        let before: Money = earlier.postings.iter().map(|(_, amount)| *amount).sum();
        one.postings.iter_mut().for_each(|(_, amount)| *amount = amount.plus(before));
    }
    sums.push(Transaction { cdr: String::new(), reason: "without an invoice".to_owned(), ..one });
}
