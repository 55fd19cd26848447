//! Issues invoices and credit notes, and tracks the unpaid part of each invoice.
//!
//! All money goes through the account's balance. An invoice is unpaid to the extent that the balance does not cover it
//! when it is issued, so a prepaid account's invoices are paid from the start.

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::month::mail_invoice;
use crate::apply::{ApplyStep, Publication};
use crate::billing::money::Money;
use crate::billing::{Billing, EntryKind};
use crate::bounds::{ACTION_MAX, DAY_MS, check_non_blank_len, invalid};
use crate::commerce::{Commerce, CommerceEvent};
use crate::config::{Common, Invoice, Kind, Reference};
use crate::ids::*;
use crate::outbox::Outbox;
use crate::outcome::Refusal;
use crate::tables::State;

/// The state machine version from which a refund is used at once.
const REFUNDS_USED_SINCE: u16 = 4;

/// The unpaid part of an invoice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Receivable {
    #[n(1)]
    pub open: Money,
    #[n(2)]
    pub due: ClusterTime,
    /// The automatic attempts to charge a saved card for it.
    #[n(3)]
    pub attempts: u32,
}

/// The result of invoicing a closed month.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MonthBill {
    #[n(1)]
    pub tenant: TenantId,
    /// The month's end.
    #[n(2)]
    pub until: ClusterTime,
    /// The part of the total that the ledger already has: calls, set-up fees and corrections.
    #[n(3)]
    pub booked: Money,
    /// The tax that is added to net prices; zero for gross prices.
    #[n(4)]
    pub added_tax: Money,
    /// The rounded total, or `None` for a tenant that gets no invoices.
    #[n(5)]
    pub total: Option<Money>,
    /// `None` if the total is zero.
    #[n(6)]
    pub files: Option<InvoiceFiles>,
}

/// The stored files of an invoice or credit note.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct InvoiceFiles {
    /// The number that is printed in the PDF. It must be [`crate::config::Common::next_invoice_number`].
    #[n(1)]
    pub number: String,
    #[n(2)]
    pub document: FileHash,
    #[n(3)]
    pub pdf: FileHash,
    #[n(4)]
    pub due: ClusterTime,
}

/// A reversed payment reopens invoices up to this age.
const REOPENED_MS: u64 = 400 * DAY_MS;

impl State {
    /// Books a closed month's fees, tax and rounding, so that the ledger's debits add up to the invoice's total.
    pub(crate) fn bill_month(&mut self, step: &mut ApplyStep<'_>, bill: &MonthBill) -> Result<(), Refusal> {
        let (tenant, month) = (bill.tenant, self.billing.take_closed_month(bill.tenant, bill.until)?);
        let reason = bill.files.as_ref().map_or("plans".into(), |files| format!("invoice {}", files.number));
        let exact = bill.booked.plus(month.cost()).plus(bill.added_tax);
        let rounding = bill.total.map_or(Money(0), |total| total.minus(exact));
        let debits = [(EntryKind::Invoice, month.cost()), (EntryKind::Tax, bill.added_tax)];
        for (kind, debit) in debits.into_iter().chain([(EntryKind::Rounding, rounding)]) {
            self.billing.book(&self.common, step, tenant, kind, debit.negated(), &reason);
        }
        let Some((files, total)) = bill.files.as_ref().zip(bill.total) else { return Ok(()) };
        let invoice = Invoice { tenant, from: month.from, until: month.until, total, ..Invoice::default() };
        store_invoice(self, step, files, Invoice { due: Some(files.due), ..invoice })?;
        if total > Money(0) {
            let unpaid = Receivable { open: total, due: files.due, attempts: 0 };
            self.billing.receivables.insert((tenant, files.number.clone()), unpaid);
        }
        self.billing.take_back_early_settlements(&self.common, tenant, files.due);
        self.billing.settle_invoices(
            &self.common,
            &mut self.outbox,
            &mut self.commerce,
            step,
            tenant,
            ("", self.billing.covered(&self.common, tenant)),
        );
        Ok(())
    }

    /// Uses a credit that is also a line of the next invoice: a refund of a call or a fee, or a re-rating.
    pub(crate) fn use_refund(&mut self, step: &mut ApplyStep<'_>, tenant: TenantId) {
        if self.apply_version < REFUNDS_USED_SINCE {
            return;
        }
        let covered = self.billing.covered(&self.common, tenant);
        let Some(account) = self.billing.accounts.get_mut(&tenant) else { return };
        account.settled_early = account.settled_early.plus(covered);
        self.use_credit(step, tenant, "", covered);
    }

    /// Issues a credit note for a part or all of an invoice, and credits the amount.
    pub(crate) fn issue_credit_note(
        &mut self,
        step: &mut ApplyStep<'_>,
        invoice: &str,
        (amount, reason): (Money, &str),
        files: &InvoiceFiles,
    ) -> Result<(), Refusal> {
        check_non_blank_len("reason", reason, ACTION_MAX)?;
        let known = self.find::<Invoice>(TenantId::PROVIDER, invoice);
        let known = known.ok_or_else(|| Refusal::NoSuch(format!("invoice {invoice}")))?.clone();
        self.billing.account_of(&self.common, known.tenant)?;
        let left = known.total.rounded(&known.currency).minus(self.credited(invoice)).max(Money(0));
        if amount <= Money(0) || amount > left || amount != amount.rounded(&known.currency) {
            let why = reason!(
                OutOfRange,
                "must be a payable amount above zero, and at most {left} {}",
                known.currency
            );
            return Err(invalid("amount", why));
        }
        let (tenant, corrects) = (known.tenant, invoice.to_owned());
        store_invoice(self, step, files, Invoice { total: amount.negated(), corrects, due: None, ..known })?;
        self.billing.book(
            &self.common,
            step,
            tenant,
            EntryKind::CreditNote,
            amount,
            &format!("credit note {}: {reason}", files.number),
        );
        self.use_credit(step, tenant, invoice, amount);
        Ok(())
    }
}

impl Common {
    /// The number of the invoice or credit note that is issued after `skipped` others.
    pub fn next_invoice_number(&self, skipped: u64) -> String {
        let last = self.config().invoices.get_max().and_then(|((_, number), _)| number.parse::<u64>().ok());
        Invoice::number(last.unwrap_or(0).saturating_add(skipped).saturating_add(1))
    }

    /// The sum of the credit notes for an invoice, as a positive amount.
    pub fn credited(&self, invoice: &str) -> Money {
        let own = Reference { kind: Kind::Invoice, key: invoice.to_owned() };
        let notes = self.referring_to(TenantId::PROVIDER, &own).filter(|by| by.kind == Kind::Invoice);
        notes
            .filter_map(|by| self.find::<Invoice>(TenantId::PROVIDER, &by.key))
            .map(|n| n.total.negated())
            .sum()
    }

    /// Whether credit notes cancel the whole invoice that has the tenant's ledger entries of this time.
    pub(crate) fn is_credited_in_full(&self, tenant: TenantId, at: ClusterTime) -> bool {
        let later = self.config().invoices.values().rev().take_while(|one| one.made >= at);
        let mut own = later.filter(|one| one.tenant == tenant && (one.from..one.until).contains(&at));
        own.any(|one| one.total > Money(0) && self.credited(&one.number) >= one.total.rounded(&one.currency))
    }
}

impl Billing {
    /// A tenant's unpaid invoices by number, oldest first.
    pub fn receivables_of(&self, tenant: TenantId) -> impl Iterator<Item = (&str, &Receivable)> {
        let rows = self.receivables.range((tenant, String::new())..);
        rows.take_while(move |((of, _), _)| *of == tenant).map(|((_, number), one)| (number.as_str(), one))
    }

    /// The amount that would be unpaid if a month were invoiced now with this total.
    pub fn amount_due(&self, common: &Common, tenant: TenantId, booked: Money, total: Money) -> Money {
        self.debt(common, tenant, total.minus(booked)).min(total).max(Money(0))
    }

    /// The amount that the tenant owes after a further debit, without the calls of the running month.
    fn debt(&self, common: &Common, tenant: TenantId, debit: Money) -> Money {
        let Some(account) = self.accounts.get(&tenant) else { return Money(0) };
        let currency = common.tenant(tenant).map_or("", |config| &config.currency);
        debit.minus(account.balance).minus(account.month.spent).max(Money(0)).rounded_up(currency)
    }

    fn total_open(&self, tenant: TenantId) -> Money {
        self.receivables_of(tenant).map(|(_, one)| one.open).sum()
    }

    /// The part of the unpaid invoices that the balance covers.
    fn covered(&self, common: &Common, tenant: TenantId) -> Money {
        self.total_open(tenant).minus(self.debt(common, tenant, Money(0))).max(Money(0))
    }

    /// A refund must not count twice. If it has settled an earlier invoice and now reduces the new one, the earlier
    /// invoice is unpaid again as far as the balance does not cover it.
    fn take_back_early_settlements(&mut self, common: &Common, tenant: TenantId, due: ClusterTime) {
        let early = self.accounts.get(&tenant).map_or(Money(0), |account| account.settled_early);
        if early.is_zero() {
            return;
        }
        let before = self.total_open(tenant);
        self.reopen(common, tenant, early, Receivable { open: Money(0), due, attempts: 0 });
        let reopened = self.total_open(tenant).minus(before);
        if let Some(account) = self.accounts.get_mut(&tenant) {
            account.settled_early = early.minus(reopened);
        }
    }

    /// Reduces the unpaid invoices by `amount`: the invoice `first`, and then the oldest.
    pub(crate) fn settle_invoices(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        commerce: &mut Commerce,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        (first, amount): (&str, Money),
    ) {
        let mut unpaid: Vec<_> =
            self.receivables_of(tenant).map(|(key, one)| (key.to_owned(), *one)).collect();
        unpaid.sort_by_key(|(number, _)| number != first);
        let mut left = amount;
        for (number, one) in unpaid {
            let paid = one.open.min(left.max(Money(0)));
            left = left.minus(paid);
            if paid < one.open {
                self.receivables.insert((tenant, number), Receivable { open: one.open.minus(paid), ..one });
            } else {
                self.receivables.remove(&(tenant, number.clone()));
                step.commerce_event(tenant, CommerceEvent::InvoicePaid { number });
            }
        }
        commerce.update_dunning(common, outbox, self, step, tenant);
    }

    /// Reopens the latest invoices after a payment was reversed, unless the balance still covers them.
    pub(crate) fn reopen_invoices(&mut self, common: &Common, tenant: TenantId, reversed: Money) {
        // A payment that was taken back is not collected again automatically.
        self.reopen(
            common,
            tenant,
            reversed,
            Receivable { open: Money(0), due: common.time, attempts: u32::MAX },
        );
    }

    /// Reopens up to `most` of the latest invoices. A paid one gets the attempts of `terms`, and no earlier due time.
    fn reopen(&mut self, common: &Common, tenant: TenantId, most: Money, terms: Receivable) {
        let mut left = most.min(self.debt(common, tenant, Money(0)).minus(self.total_open(tenant)));
        let latest = common.config().invoices.values().rev();
        let recent = latest.take_while(|invoice| common.time.since_ms(invoice.made) < REOPENED_MS);
        let mut reopened = Vec::new();
        for invoice in recent.filter(|invoice| invoice.tenant == tenant) {
            if left <= Money(0) {
                break;
            }
            let (key, Some(due)) = ((tenant, invoice.number.clone()), invoice.due) else { continue };
            let fresh = Receivable { due: due.max(terms.due), ..terms };
            let known = self.receivables.get(&key).copied().unwrap_or(fresh);
            let more = invoice.total.minus(common.credited(&invoice.number)).minus(known.open).min(left);
            if more > Money(0) {
                left = left.minus(more);
                reopened.push((key, Receivable { open: known.open.plus(more), ..known }));
            }
        }
        self.receivables.extend(reopened);
    }

    pub(crate) fn count_collection_attempt(&mut self, tenant: TenantId, invoice: &str) {
        if let Some(unpaid) = self.receivables.get_mut(&(tenant, invoice.to_owned())) {
            unpaid.attempts = unpaid.attempts.saturating_add(1);
        }
    }
}

fn store_invoice(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    files: &InvoiceFiles,
    invoice: Invoice,
) -> Result<(), Refusal> {
    let (number, tenant, total) = (files.number.clone(), invoice.tenant, invoice.total);
    if number != state.next_invoice_number(0) {
        return Err(Refusal::Conflict(reason!(
            WrongState,
            "{number} is not the next invoice number; try again"
        )));
    }
    let currency = state.tenant(tenant).map_or_else(String::new, |config| config.currency.clone());
    let (document, pdf, made) = (files.document, Some(files.pdf), step.now);
    let invoice = Invoice { number: number.clone(), currency, document, pdf, made, ..invoice };
    state.put_resource(TenantId::PROVIDER, invoice);
    mail_invoice(state, tenant, &number);
    step.effects.push(Publication::Audit(format!("write invoice {number}")));
    step.commerce_event(tenant, CommerceEvent::InvoiceIssued { number, total });
    Ok(())
}
