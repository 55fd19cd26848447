//! Tracks the unpaid part of each invoice.
//!
//! All money goes through the account's balance. An invoice is unpaid to the extent that the balance does not cover it
//! when it is issued, so a prepaid account's invoices are paid from the start.

use tandem_encoding::Record;

use crate::apply::ApplyStep;
use crate::billing::currency::minor_unit;
use crate::billing::money::Money;
use crate::billing::{Billing, Day, InvoiceFiles, ReversedLine, ReversedSubject, legacy};
use crate::bounds::DAY_MS;
use crate::commerce::{Commerce, CommerceEvent};
use crate::config::{Common, Invoice};
use crate::ids::*;
use crate::outbox::Outbox;
use crate::tables::State;

/// The unpaid part of an invoice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Receivable {
    #[n(1)]
    pub open: Money,
    #[n(2)]
    pub due: ClusterTime,
    /// The automatic attempts to collect it. `u32::MAX` bars any further one.
    #[n(3)]
    pub attempts: u32,
}

/// Whether an invoice is paid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PaymentStatus {
    /// Nothing is to be paid, or the payment is not tracked.
    Issued,
    Open,
    Overdue,
    Paid,
    /// Credit notes cancel all of it.
    Credited,
    /// Nothing is unpaid, but money has not covered all of it.
    WrittenOff,
}

/// A reversed payment reopens invoices up to this age.
pub(crate) const REOPENED_MS: u64 = 400 * DAY_MS;

impl State {
    /// Uses a credit that is also a line of the next invoice: a refund of a call or a fee, or a re-rating.
    pub(crate) fn use_refund(&mut self, step: &mut ApplyStep<'_>, tenant: TenantId) {
        if legacy::defers_refunds(self) {
            return;
        }
        let covered = self.billing.covered_after_refund(&self.common, tenant);
        let Some(account) = self.billing.accounts.get_mut(&tenant) else { return };
        account.settled_early = account.settled_early.plus(covered);
        self.use_credit(step, tenant, "", covered);
    }
}

impl Billing {
    /// A tenant's unpaid invoices by number, which within a series is oldest first.
    pub fn receivables_of(&self, tenant: TenantId) -> impl Iterator<Item = (&str, &Receivable)> {
        let rows = self.receivables.range((tenant, String::new())..);
        rows.take_while(move |((of, _), _)| *of == tenant).map(|((_, number), one)| (number.as_str(), one))
    }

    pub fn status_of(&self, common: &Common, invoice: &Invoice) -> PaymentStatus {
        let (total, credited) = (invoice.total.rounded(&invoice.currency), common.credited(&invoice.number));
        match self.receivables.get(&(invoice.tenant, invoice.number.clone())) {
            Some(unpaid) if unpaid.due < common.time => PaymentStatus::Overdue,
            Some(_) => PaymentStatus::Open,
            None if self.written_off.contains_key(&invoice.number) => PaymentStatus::WrittenOff,
            None if total > Money(0) && credited >= total => PaymentStatus::Credited,
            None if invoice.due.is_some() && (total >= Money(0) || invoice.carried > Money(0)) => {
                PaymentStatus::Paid
            }
            None => PaymentStatus::Issued,
        }
    }

    /// The part of an invoice that credit notes, write-offs and refunds of its charges have not cancelled.
    pub fn creditable(&self, common: &Common, invoice: &Invoice) -> Money {
        let refunded = self.refunded(invoice).rounded(&invoice.currency);
        invoice
            .total
            .rounded(&invoice.currency)
            .minus(self.cancelled(common, invoice))
            .minus(refunded)
            .max(Money(0))
    }

    /// Like [`Billing::creditable`], for a credit note that names these lines. Refunds of earlier charges can outweigh a
    /// month's fees, and then only their own lines limit the credit for them.
    pub fn creditable_for(&self, common: &Common, invoice: &Invoice, lines: &[ReversedLine]) -> Money {
        let has_only_fees =
            !lines.is_empty() && lines.iter().all(|line| line.subject == ReversedSubject::Other);
        let is_outweighed = invoice.total <= Money(0)
            && invoice.corrects.is_empty()
            && !legacy::credits_no_negative_month(common);
        if has_only_fees && is_outweighed { Money(i64::MAX) } else { self.creditable(common, invoice) }
    }

    pub(super) fn cancelled(&self, common: &Common, invoice: &Invoice) -> Money {
        common
            .credited(&invoice.number)
            .plus(self.written_off.get(&invoice.number).copied().unwrap_or_default())
    }

    /// The payable amount that the tenant owes, without the charges that await an invoice.
    pub fn debt(&self, common: &Common, tenant: TenantId) -> Money {
        self.debt_after(common, tenant, Money(0))
    }

    /// The debt once the oldest closed month is billed with this total, of which the ledger already has `booked`.
    pub fn debt_after_bill(&self, common: &Common, tenant: TenantId, booked: Money, total: Money) -> Money {
        let period = self.accounts.get(&tenant).and_then(|one| one.closed_months.first()?.period.as_ref());
        let due = period.map_or(Money(0), |period| {
            period
                .unbilled
                .debits
                .plus(period.coverage.legacy.as_ref().map_or(Money(0), |legacy| legacy.spent))
        });
        self.debt_after(common, tenant, total.minus(booked).plus(due))
    }

    /// Whether [`Billing::debt_after_bill`] is exact. It is not while a later month has entries without a booking.
    pub fn knows_debt_after_bill(&self, common: &Common, tenant: TenantId) -> bool {
        let Some(account) = self.with_books(common, tenant) else { return false };
        let period = account.closed_months.first().and_then(|month| month.period.as_ref());
        let own_legacies = usize::from(period.is_some_and(|period| period.coverage.legacy.is_some()));
        !legacy::predates_books(common) && account.legacies().count() == own_legacies
    }

    /// The debt after a further debit.
    pub fn debt_after(&self, common: &Common, tenant: TenantId, debit: Money) -> Money {
        let Some(account) = self.accounts.get(&tenant) else { return Money(0) };
        let currency = common.tenant(tenant).map_or("", |config| &config.currency);
        debit.minus(account.balance).minus(account.undue_debits()).max(Money(0)).rounded_up(currency)
    }

    /// The balance without the charges that await an invoice: that of a statement of account.
    pub fn stated_balance(&self, tenant: TenantId) -> Money {
        self.accounts.get(&tenant).map_or(Money(0), |account| account.balance.plus(account.unbilled().cost()))
    }

    /// The refunds and other credits that await an invoice. They lower the debt at once.
    pub fn unbilled_credits(&self, tenant: TenantId) -> Money {
        self.accounts.get(&tenant).map_or(Money(0), |account| account.unbilled().credits)
    }

    /// The sum of a tenant's unpaid invoices.
    pub fn total_open(&self, tenant: TenantId) -> Money {
        self.receivables_of(tenant).map(|(_, one)| one.open).sum()
    }

    /// The part of the unpaid invoices that the balance covers.
    fn covered(&self, common: &Common, tenant: TenantId) -> Money {
        self.total_open(tenant).minus(self.debt(common, tenant)).max(Money(0))
    }

    /// Like [`Billing::covered`], without the refunds that await their invoice.
    fn covered_without_refunds(&self, common: &Common, tenant: TenantId) -> Money {
        let refunds = self.unbilled_credits(tenant);
        self.total_open(tenant).minus(self.debt_after(common, tenant, refunds)).max(Money(0))
    }

    /// Like [`Billing::covered`]. A debt that remains is rounded up, and that must not let a refund settle a fraction
    /// of a cent more than its own amount.
    fn covered_after_refund(&self, common: &Common, tenant: TenantId) -> Money {
        let covered = self.covered(common, tenant);
        let Some(account) = self.accounts.get(&tenant).filter(|_| self.knows_debt(tenant)) else {
            return covered;
        };
        let unused = account.unbilled().credits.minus(account.settled_early).max(Money(0));
        let funded = self.covered_without_refunds(common, tenant).plus(unused);
        let is_rounding = covered.minus(funded) < minor_unit(self.account_currency(common, tenant));
        if is_rounding && covered < self.total_open(tenant) { covered.min(funded) } else { covered }
    }

    /// The covered amount, for settling it. The part that refunds cover is noted, so that they do not count twice.
    pub(super) fn take_covered(&mut self, common: &Common, tenant: TenantId) -> Money {
        let covered = self.covered(common, tenant);
        // Refunds from before version 5 are not known, so until they are invoiced all of it may be theirs.
        let has_legacy = self.accounts.get(&tenant).is_some_and(|one| one.legacies().next().is_some());
        let early =
            if has_legacy { covered } else { covered.minus(self.covered_without_refunds(common, tenant)) };
        if early > Money(0)
            && let Some(account) = self.accounts.get_mut(&tenant)
        {
            account.settled_early = account.settled_early.plus(early);
        }
        covered
    }

    /// Whether the state knows which part of the balance awaits an invoice.
    pub(super) fn knows_debt(&self, tenant: TenantId) -> bool {
        self.accounts.get(&tenant).is_some_and(|one| one.has_books() && one.legacies().next().is_none())
    }

    /// Makes a new invoice unpaid. Returns the debt that was on no invoice, and that this one carries too.
    pub(super) fn open_receivable(
        &mut self,
        common: &Common,
        tenant: TenantId,
        files: &InvoiceFiles,
        total: Money,
    ) -> Money {
        self.add_receivable(tenant, files, total);
        self.take_back_early_settlements(common, tenant, files.due);
        if !self.knows_debt(tenant) {
            return Money(0);
        }
        let carried = self.debt(common, tenant).minus(self.total_open(tenant)).max(Money(0));
        self.add_receivable(tenant, files, carried);
        carried
    }

    pub(super) fn add_receivable(&mut self, tenant: TenantId, files: &InvoiceFiles, amount: Money) {
        if amount > Money(0) {
            let fresh = Receivable { open: Money(0), due: files.due, attempts: 0 };
            let unpaid = self.receivables.entry((tenant, files.number.clone())).or_insert(fresh);
            unpaid.open = unpaid.open.plus(amount);
        }
    }

    /// Notes a credit that is no payment, or with a negative amount takes one back.
    pub(super) fn add_goodwill(&mut self, tenant: TenantId, amount: Money) {
        if let Some(account) = self.accounts.get_mut(&tenant).filter(|account| account.has_books()) {
            account.books.goodwill = account.books.goodwill.plus(amount).max(Money(0));
        }
    }

    /// Removes and returns the goodwill that is used up. Money is used first, so any credit that is left is goodwill.
    fn take_used_goodwill(&mut self, tenant: TenantId) -> Money {
        let Some(account) = self.accounts.get(&tenant).filter(|one| one.books.goodwill > Money(0)) else {
            return Money(0);
        };
        let credit = account.balance.plus(account.undue_debits()).minus(account.unbilled().credits);
        let used = account.books.goodwill.minus(credit.max(Money(0))).max(Money(0));
        self.add_goodwill(tenant, used.negated());
        used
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

    /// Reduces the unpaid invoices by `amount`: the invoice `first`, and then the oldest. `date` is that of the
    /// credit, if it is not today.
    pub(crate) fn settle_invoices(
        &mut self,
        common: &Common,
        outbox: &mut Outbox,
        commerce: &mut Commerce,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        (first, amount, date): (&str, Money, Option<Day>),
    ) {
        let mut unpaid: Vec<_> =
            self.receivables_of(tenant).map(|(key, one)| (key.to_owned(), *one)).collect();
        let issued = |number: &str| common.find::<Invoice>(TenantId::PROVIDER, number).map(|one| one.made);
        unpaid.sort_by_cached_key(|(number, _)| (number != first, issued(number)));
        // An unpaid amount is rounded up, so a payment of the exact debt is a little less.
        let covered = self.knows_debt(tenant).then(|| self.covered_without_refunds(common, tenant));
        let mut left = amount.max(covered.unwrap_or(amount));
        left = left.plus(self.take_rest_of_refunds(common, tenant, left));
        let mut goodwill = self.take_used_goodwill(tenant);
        for (number, one) in unpaid {
            let paid = one.open.min(left.max(Money(0)));
            let unfunded = paid.min(goodwill);
            (left, goodwill) = (left.minus(paid), goodwill.minus(unfunded));
            self.add_written_off(&number, unfunded);
            if paid < one.open {
                self.receivables.insert((tenant, number), Receivable { open: one.open.minus(paid), ..one });
            } else {
                self.receivables.remove(&(tenant, number.clone()));
                if !self.written_off.contains_key(&number) {
                    step.commerce_event(tenant, CommerceEvent::InvoicePaid { number });
                }
            }
        }
        self.place_goodwill(common, tenant, goodwill);
        self.follow_receivables(common, step, tenant, date);
        commerce.close_stale_pages(common, outbox, tenant, self.total_open(tenant));
        commerce.update_dunning(common, outbox, self, step, tenant);
    }

    /// Once nothing is owed, refunds settle what `paid` leaves unpaid: the fraction of a cent that they had kept.
    fn take_rest_of_refunds(&mut self, common: &Common, tenant: TenantId, paid: Money) -> Money {
        let rest = self.total_open(tenant).minus(paid);
        if rest <= Money(0) || !self.knows_debt(tenant) || self.debt(common, tenant) > Money(0) {
            return Money(0);
        }
        let payable = rest.rounded_up(self.account_currency(common, tenant));
        if let Some(account) = self.accounts.get_mut(&tenant) {
            account.settled_early = account.settled_early.plus(payable);
        }
        rest
    }

    /// Makes up to `most` of one invoice unpaid again, unless the balance still covers it. Returns the rest.
    pub(crate) fn reopen_invoice(
        &mut self,
        common: &Common,
        tenant: TenantId,
        number: &str,
        most: Money,
    ) -> Money {
        let invoice = common.find::<Invoice>(TenantId::PROVIDER, number).filter(|one| one.tenant == tenant);
        let Some((invoice, due)) = invoice.and_then(|one| Some((one, one.due?))) else { return most };
        let key = (tenant, number.to_owned());
        let fresh = Receivable { open: Money(0), due: due.max(common.time), attempts: u32::MAX };
        let known = self.receivables.get(&key).copied().unwrap_or(fresh);
        let uncovered = self.debt(common, tenant).minus(self.total_open(tenant));
        let more = self.collectable(common, invoice).minus(known.open).min(most).min(uncovered);
        if more <= Money(0) {
            return most;
        }
        self.receivables.insert(key, Receivable { open: known.open.plus(more), ..known });
        most.minus(more)
    }

    /// Reopens the latest invoices after a payment was reversed, unless the balance still covers them.
    pub(crate) fn reopen_invoices(&mut self, common: &Common, tenant: TenantId, reversed: Money) {
        let before = self.total_open(tenant);
        // A payment that was taken back is not collected again automatically.
        self.reopen(
            common,
            tenant,
            reversed,
            Receivable { open: Money(0), due: common.time, attempts: u32::MAX },
        );
        // Goodwill that takes the place of the payment keeps the invoices settled, but not paid.
        let used = self.take_used_goodwill(tenant);
        let rest = self.write_off_latest(common, tenant, used);
        self.place_goodwill(common, tenant, rest);
        // So does a refund that awaits its invoice, and it must not count twice.
        let kept = reversed.minus(self.total_open(tenant).minus(before));
        let currency = common.tenant(tenant).map_or("", |config| &config.currency);
        if let Some(account) = self.accounts.get_mut(&tenant).filter(|account| account.has_books()) {
            let has_legacy = account.legacies().next().is_some();
            let refunds = if has_legacy { kept } else { account.unbilled().credits.rounded_up(currency) };
            account.settled_early = account.settled_early.plus(kept.min(refunds));
        }
    }

    /// Accounts for used goodwill that has settled no invoice. It takes the place of refunds that have settled one
    /// early, and the rest has paid debt that was on no invoice. While the debt is an estimate, the goodwill is kept.
    fn place_goodwill(&mut self, common: &Common, tenant: TenantId, used: Money) {
        if used <= Money(0) {
            return;
        }
        if !self.knows_debt(tenant) {
            return self.add_goodwill(tenant, used);
        }
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        let replaced = used.min(account.settled_early);
        account.settled_early = account.settled_early.minus(replaced);
        let unplaced = used.minus(replaced).plus(self.write_off_latest(common, tenant, replaced));
        self.add_goodwill(tenant, unplaced.min(self.rounded_away(common, tenant)));
    }

    /// The fraction of a cent by which the unpaid invoices are rounded up. Credit of that amount is not used yet.
    fn rounded_away(&self, common: &Common, tenant: TenantId) -> Money {
        let open = self.total_open(tenant);
        let Some(account) = self.accounts.get(&tenant).filter(|_| open > Money(0)) else { return Money(0) };
        let currency = self.account_currency(common, tenant);
        // Just after the last month from before version 5, `settled_early` is still an estimate.
        let early = account.settled_early.min(account.unbilled().credits.rounded_up(currency));
        let excess = open.plus(account.balance).plus(account.unbilled().cost()).plus(early).max(Money(0));
        if excess < minor_unit(currency) { excess } else { Money(0) }
    }

    /// After a bill, only the refunds that still await their invoice can count twice.
    pub(super) fn end_early_settlements(&mut self, common: &Common, tenant: TenantId) {
        if !self.knows_debt(tenant) {
            return;
        }
        let used = self.take_used_goodwill(tenant);
        self.place_goodwill(common, tenant, used);
        let currency = common.tenant(tenant).map_or("", |config| &config.currency);
        if let Some(account) = self.accounts.get_mut(&tenant) {
            account.settled_early =
                account.settled_early.min(account.unbilled().credits.rounded_up(currency));
        }
    }

    /// Records the settled parts of the latest invoices as written off, up to `left`. Returns the rest.
    fn write_off_latest(&mut self, common: &Common, tenant: TenantId, mut left: Money) -> Money {
        for invoice in common.invoices_of(tenant).rev().filter(|invoice| invoice.due.is_some()) {
            if left <= Money(0) {
                break;
            }
            let open =
                self.receivables.get(&(tenant, invoice.number.clone())).map_or(Money(0), |one| one.open);
            let part = self.collectable(common, invoice).minus(open).min(left).max(Money(0));
            self.add_written_off(&invoice.number, part);
            left = left.minus(part);
        }
        left
    }

    /// The part of an invoice, and of the debt that it carries, that needs money.
    fn collectable(&self, common: &Common, invoice: &Invoice) -> Money {
        let uncounted = if invoice.total > Money(0) { Money(0) } else { common.credited(&invoice.number) };
        invoice
            .total
            .max(Money(0))
            .plus(invoice.carried)
            .minus(self.cancelled(common, invoice))
            .plus(uncounted)
    }

    fn add_written_off(&mut self, invoice: &str, amount: Money) {
        if amount > Money(0) {
            let sum = self.written_off.entry(invoice.to_owned()).or_default();
            *sum = sum.plus(amount);
        }
    }

    /// Reopens up to `most` of the latest invoices. A paid one gets the attempts of `terms`, and no earlier due time.
    fn reopen(&mut self, common: &Common, tenant: TenantId, most: Money, terms: Receivable) {
        let mut left = most.min(self.debt(common, tenant).minus(self.total_open(tenant)));
        let latest = common.invoices_of(tenant).rev();
        let recent = latest.take_while(|invoice| common.time.since_ms(invoice.made) < REOPENED_MS);
        let mut reopened = Vec::new();
        for invoice in recent {
            if left <= Money(0) {
                break;
            }
            let (key, Some(due)) = ((tenant, invoice.number.clone()), invoice.due) else { continue };
            let fresh = Receivable { due: due.max(terms.due), ..terms };
            let known = self.receivables.get(&key).copied().unwrap_or(fresh);
            let more = self.collectable(common, invoice).minus(known.open).min(left);
            if more > Money(0) {
                left = left.minus(more);
                reopened.push((key, Receivable { open: known.open.plus(more), ..known }));
            }
        }
        self.receivables.extend(reopened);
    }

    pub(crate) fn set_collection_attempts(&mut self, tenant: TenantId, invoice: &str, attempts: u32) {
        if let Some(unpaid) = self.receivables.get_mut(&(tenant, invoice.to_owned())) {
            unpaid.attempts = attempts;
        }
    }

    /// Makes an unpaid invoice due no earlier than at this time.
    pub(crate) fn defer_due_time(&mut self, tenant: TenantId, invoice: &str, time: ClusterTime) {
        if let Some(unpaid) = self.receivables.get_mut(&(tenant, invoice.to_owned())) {
            unpaid.due = unpaid.due.max(time);
        }
    }

    pub(crate) fn count_collection_attempt(&mut self, tenant: TenantId, invoice: &str) {
        if let Some(unpaid) = self.receivables.get_mut(&(tenant, invoice.to_owned())) {
            unpaid.attempts = unpaid.attempts.saturating_add(1);
        }
    }
}
