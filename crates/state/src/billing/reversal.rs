//! Reverses an entry that staff have made, and a write-off whose invoice is paid after all.

use std::sync::Arc;

use tandem_callflow::reason;

use super::ledger::Facts;
use super::money::Money;
use super::{
    Billing, Booking, Books, ChargeKind, Creditor, EntryKind, LedgerEntry, NewEntry, ReversedSubject, Tax,
    TaxSum, Treatment, legacy,
};
use crate::apply::{ApplyStep, Publication};
use crate::bounds::{ACTION_MAX, check_non_blank_len, truncate};
use crate::commerce::payment::undo::{cancel_refund, cancel_transfer};
use crate::config::{Common, Invoice, Pricing};
use crate::ids::TenantId;
use crate::outcome::{Outcome, Refusal, Reply};
use crate::tables::State;

/// The reasons of a payment's entries begin so, and its ID follows.
const OF_PAYMENT: [&str; 6] = [
    "bank transfer ",
    "card payment ",
    "direct debit ",
    "refund of payment ",
    "dispute of payment ",
    "return of payment ",
];
/// An ID follows the clock, so no number in a typed reason is as long.
const ID_DIGITS_MIN: usize = 13;

fn payment_of(state: &State, one: &LedgerEntry) -> Option<u64> {
    let rest = OF_PAYMENT.iter().find_map(|start| one.entry.reason.strip_prefix(start))?;
    let word = rest.split(' ').next()?;
    word.parse()
        .ok()
        .filter(|id| word.len() >= ID_DIGITS_MIN || state.commerce.payment(one.tenant, *id).is_some())
}

fn refuse<T>(why: tandem_callflow::Reason) -> Result<T, Refusal> {
    Err(Refusal::Conflict(why))
}

impl LedgerEntry {
    /// Whether staff can reverse an entry of this sort. Later entries can still rule it out.
    pub fn is_reversible(&self) -> bool {
        let is_by_card = || {
            ["card payment ", "dispute of payment "].iter().any(|start| self.entry.reason.starts_with(start))
        };
        self.booking.as_ref().is_none_or(|booking| booking.reverses.is_none() && booking.gateway.is_empty())
            && match self.entry.kind {
                EntryKind::TopUp => !is_by_card(),
                EntryKind::PaymentReversal => !is_by_card() && self.entry.amount < Money(0),
                EntryKind::CreditNote => self.entry.amount > Money(0),
                kind => matches!(
                    kind,
                    EntryKind::Adjustment | EntryKind::WriteOff | EntryKind::Charge | EntryKind::Refund
                ),
            }
    }
}

pub(super) fn reverse(
    state: &mut State,
    step: &mut ApplyStep<'_>,
    one: &LedgerEntry,
    reason: &str,
) -> Outcome {
    check_non_blank_len("reason", reason, ACTION_MAX)?;
    let (tenant, number) = (one.tenant, one.number);
    let books = &state.billing.account_of(&state.common, tenant)?.books;
    let amount = one.entry.amount.minus(books.reversed.get(&number).copied().unwrap_or_default());
    if amount.is_zero() {
        return refuse(reason!(WrongState, "entry {number} is reversed already"));
    }
    let booking = one.booking.as_deref().cloned().unwrap_or_default();
    let text = truncate(&format!("reversal of entry {number}: {reason}"), ACTION_MAX).to_owned();
    let entry = |kind| NewEntry::of(kind, amount.negated(), text.clone());
    let creditor = Creditor { issuer: booking.treatment.issuer.clone(), reseller: booking.reseller };
    let facts = one.booking.as_ref().map(|_| state.billing.facts_in(tenant, &creditor)).unwrap_or_default();
    let (facts, is_credit) = (Facts { reverses: Some(number), ..facts }, amount > Money(0));
    let State { common, billing, .. } = &mut *state;
    match (one.entry.kind, booking.reverses) {
        (_, Some(first)) => {
            return refuse(reason!(WrongState, "entry {number} is the reversal of entry {first}"));
        }
        (EntryKind::TopUp | EntryKind::PaymentReversal, _) => {
            match (payment_of(state, one), one.entry.kind) {
                (Some(id), EntryKind::TopUp) => cancel_transfer(state, step, tenant, id)?,
                (Some(id), _) if !is_credit => {
                    cancel_refund(state, step, (tenant, id), (booking.date, amount.negated()))?
                }
                (None, EntryKind::TopUp) => {
                    let (date, State { common, billing, .. }) = (booking.date, &mut *state);
                    billing.post(
                        common,
                        step,
                        tenant,
                        entry(EntryKind::PaymentReversal),
                        Facts { date, ..facts },
                    );
                    billing.reopen_invoices(common, tenant, amount);
                    billing.follow_receivables(common, step, tenant, date);
                }
                _ => {
                    return refuse(reason!(
                        WrongState,
                        "entry {number} corrects another one; enter that one again"
                    ));
                }
            }
        }
        (kind @ (EntryKind::WriteOff | EntryKind::Adjustment), _) if is_credit => {
            billing.post(common, step, tenant, entry(kind), Facts { invoice: booking.invoice, ..facts });
            billing.take_back_goodwill(common, step, (tenant, number), "", amount);
        }
        (EntryKind::Adjustment, _) => {
            state.post_manual_entry(step, tenant, &entry(EntryKind::Adjustment), None)?;
        }
        (EntryKind::Charge | EntryKind::Refund, _) => {
            let facts = billing.facts_of_reversed_charge(common, one, &booking)?;
            billing.post(common, step, tenant, entry(EntryKind::Charge), facts);
            if is_credit {
                billing.forget_refund(common, one, &booking);
                let uncovered = billing.debt(common, tenant).minus(billing.total_open(tenant));
                let most =
                    billing.with_added_tax(tenant, booking.product.unwrap_or(ChargeKind::OneTime), amount);
                billing.reopen_invoices(
                    common,
                    tenant,
                    uncovered.min(most.rounded_up(billing.account_currency(common, tenant))).max(Money(0)),
                );
                billing.end_early_settlements(common, tenant);
                billing.follow_receivables(common, step, tenant, None);
            } else {
                state.use_refund(step, tenant);
            }
        }
        (EntryKind::CreditNote, _) if is_credit => {
            billing.charge_again(common, step, &booking.invoice, tenant)?
        }
        _ => {
            return refuse(reason!(
                WrongState,
                "staff have not typed entry {number}: refund a call, undo an order, or credit an invoice instead"
            ));
        }
    }
    step.effects
        .push(Publication::Audit(format!("reverse entry {number} of account {}", state.tenant_name(tenant))));
    let account = state.billing.accounts.entry(tenant).or_default();
    account.books.reversed.insert(number, one.entry.amount);
    Ok(Reply::Entered(account.entries, account.balance))
}

impl Books {
    /// Takes up to `most` from the bad debts that `is_meant` selects by invoice and write-off.
    fn take_bad_debts(
        &mut self,
        is_meant: impl Fn(&(String, u64)) -> bool,
        mut most: Money,
    ) -> Vec<((String, u64), Money)> {
        let mut taken = Vec::new();
        for (key, debt) in self.bad_debts.clone().iter().filter(|(key, _)| is_meant(key)) {
            let part = most.min(*debt);
            most = most.minus(part);
            taken.extend((part > Money(0)).then(|| (key.clone(), part)));
            if part == *debt {
                self.bad_debts.remove(key);
            } else {
                self.bad_debts.insert(key.clone(), debt.minus(part));
            }
        }
        taken
    }
}

impl Billing {
    /// The facts of an entry that undoes a charge, a discount or a refund, with the same tax. A charge and its reversal
    /// are on no invoice.
    fn facts_of_reversed_charge(
        &self,
        common: &Common,
        one: &LedgerEntry,
        booking: &Booking,
    ) -> Result<Facts, Refusal> {
        let Some(account) = self.accounts.get(&one.tenant) else { return Ok(Facts::default()) };
        let (books, issuer) = (&account.books, &booking.treatment.issuer);
        let is_waiting =
            books.is_running(one.number) && books.debits_of(issuer) >= one.entry.amount.negated();
        if one.entry.amount < Money(0) && booking.treatment.is_invoiced() && !is_waiting {
            return refuse(reason!(
                WrongState,
                "the charge is on an invoice; issue a credit note for its line"
            ));
        }
        let present = common.invoice_settings(one.tenant).map_or("", |settings| settings.issuer.as_str());
        let treatment = (issuer == present || is_waiting).then(|| Arc::clone(&booking.treatment));
        Ok(Facts { treatment, product: booking.product, reverses: Some(one.number), ..Facts::default() })
    }

    /// An issued credit note stays, so its reversal charges each of its parts again, on the next invoice.
    fn charge_again(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        number: &str,
        tenant: TenantId,
    ) -> Result<(), Refusal> {
        let present = self.accounts.get(&tenant).and_then(|account| account.books.treatment.clone());
        let Some((note, present)) = common.find::<Invoice>(TenantId::PROVIDER, number).zip(present) else {
            return refuse(reason!(
                WrongState,
                "an earlier release has issued the credit note; enter a charge instead"
            ));
        };
        let is_replacement =
            |one: &Invoice| one.replaces.as_ref().is_some_and(|replaced| replaced.invoice == note.corrects);
        if common.invoices_of(tenant).any(is_replacement) {
            return refuse(reason!(
                WrongState,
                "invoice {} was issued again, so nothing is to be charged",
                note.corrects
            ));
        } else if note.parts.is_empty() || note.issuer != present.issuer {
            return refuse(reason!(
                WrongState,
                "credit note {number} is of an earlier issuer or release; enter a charge instead"
            ));
        }
        // The note does not say which of several taxes each part has had. The present settings then decide that.
        let rates = note.taxes.iter().filter(|row| !row.percent.is_zero());
        let tax = |row: &TaxSum| Tax {
            name: row.name.clone(),
            percent: row.percent,
            on: Vec::new(),
            place: row.place.clone(),
        };
        let own = note.taxes.first().filter(|_| note.taxes.iter().all(|row| row.net == note.net()));
        let own = own.map(|row| Treatment {
            category: row.category,
            taxes: rates.map(tax).collect(),
            ..Treatment::clone(&present)
        });
        let treatment = Arc::new(Treatment {
            pricing: Pricing::Net,
            ..own.unwrap_or_else(|| Treatment::clone(&present))
        });
        for part in &note.parts {
            let entry =
                NewEntry::of(EntryKind::Charge, part.net, format!("Reversal of credit note {number}"));
            let facts = Facts {
                treatment: Some(Arc::clone(&treatment)),
                product: Some(part.product),
                ..Facts::default()
            };
            self.post(common, step, tenant, entry, facts);
        }
        Ok(())
    }

    /// A refund that is reversed no longer counts against the invoice of its call.
    fn forget_refund(&mut self, common: &Common, one: &LedgerEntry, booking: &Booking) {
        let Some((charge, kind)) = booking.corrects.as_ref().zip(booking.product) else { return };
        let gross = one.entry.amount.plus(booking.treatment.added_tax(kind, one.entry.amount));
        let (invoice, subject) =
            (self.number_with(common, one.tenant, charge), ReversedSubject::of_refund(&one.entry, charge));
        let Some(account) = self.accounts.get_mut(&one.tenant) else { return };
        let rests = invoice.as_ref().and_then(|number| account.books.usage_left.get_mut(number));
        if let Some(rest) = rests.and_then(|all| all.iter_mut().find(|rest| rest.subject.covers(&subject))) {
            rest.gross = rest.gross.plus(gross);
        }
        // With a negative amount, this takes nothing from the lines.
        account.note_refund(invoice, charge, &subject, gross.negated());
    }

    /// Runs a write-off's settlement, and notes how much of each invoice it has given up.
    pub(super) fn noting_bad_debts(
        state: &mut State,
        (tenant, entry): (TenantId, u64),
        settle: impl FnOnce(&mut State),
    ) {
        let given_up =
            |state: &State, number: &str| state.billing.written_off.get(number).copied().unwrap_or_default();
        let unpaid = state
            .billing
            .receivables_of(tenant)
            .map(|(number, _)| (number.to_owned(), given_up(state, number)));
        let before: Vec<(String, Money)> = unpaid.filter(|_| !legacy::keeps_bad_debts(state)).collect();
        settle(state);
        for (number, before) in before {
            let more = given_up(state, &number).minus(before);
            if let Some(account) = state.billing.accounts.get_mut(&tenant).filter(|_| more > Money(0)) {
                account.books.bad_debts.insert((number, entry), more);
            }
        }
    }

    /// The part of an invoice that write-offs have given up, and that a payment for it would recover.
    pub fn bad_debt(&self, tenant: TenantId, invoice: &str) -> Money {
        let all = self.accounts.get(&tenant).into_iter().flat_map(|account| &account.books.bad_debts);
        let noted: Money = all.filter(|((number, _), _)| number == invoice).map(|(_, debt)| *debt).sum();
        noted.min(self.written_off.get(invoice).copied().unwrap_or_default())
    }

    /// Reverses an invoice's write-offs, as far as a payment for it exceeds its unpaid part.
    pub(crate) fn recover_bad_debt(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        (tenant, invoice): (TenantId, &str),
        (date, paid): (Option<super::Day>, Money),
    ) {
        let open = self.receivables.get(&(tenant, invoice.to_owned())).map_or(Money(0), |one| one.open);
        let most = paid.minus(open).min(self.bad_debt(tenant, invoice));
        let Some(account) = self.accounts.get_mut(&tenant).filter(|_| most > Money(0)) else { return };
        for ((_, entry), amount) in account.books.take_bad_debts(|(number, _)| number == invoice, most) {
            let found = common.find::<Invoice>(TenantId::PROVIDER, invoice);
            let creditor =
                self.claims_on(tenant).zip(found).map(|(claims, one)| claims.creditor_of_invoice(one));
            let facts = creditor.map(|creditor| self.facts_in(tenant, &creditor)).unwrap_or_default();
            let facts = Facts { invoice: invoice.to_owned(), date, reverses: Some(entry), ..facts };
            let reason = format!("reversal of entry {entry}: the invoice is paid or credited");
            self.post(
                common,
                step,
                tenant,
                NewEntry::of(EntryKind::WriteOff, amount.negated(), reason),
                facts,
            );
            self.take_back_goodwill(common, step, (tenant, 0), invoice, amount);
            let reversed = self.accounts.entry(tenant).or_default().books.reversed.entry(entry).or_default();
            *reversed = reversed.plus(amount);
        }
    }

    /// Makes the invoices unpaid again that a credit without money has settled: `first`, those of the write-off
    /// `entry`, and then the latest. The balance has lost the credit already.
    fn take_back_goodwill(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        (tenant, entry): (TenantId, u64),
        first: &str,
        amount: Money,
    ) {
        let Some(account) = self.accounts.get_mut(&tenant) else { return };
        let own = account.books.take_bad_debts(|(_, of)| *of == entry, Money(i64::MAX));
        let unused = account.books.goodwill.min(amount);
        self.add_goodwill(tenant, unused.negated());
        let named =
            own.into_iter().map(|((number, _), debt)| (number, debt)).chain([(first.to_owned(), amount)]);
        let latest = common.invoices_of(tenant).rev().map(|invoice| (invoice.number.clone(), amount));
        let (mut left, mut not_reopened) = (amount.minus(unused), Money(0));
        for (number, most) in Vec::from_iter(named.chain(latest)) {
            let given_up = self.written_off.get(&number).copied().unwrap_or_default();
            let part = left.min(most).min(given_up);
            if part <= Money(0) || common.find::<Invoice>(TenantId::PROVIDER, &number).is_none() {
                continue;
            }
            left = left.minus(part);
            if part == given_up {
                self.written_off.remove(&number);
            } else {
                self.written_off.insert(number.clone(), given_up.minus(part));
            }
            not_reopened = not_reopened.plus(self.reopen_invoice(common, tenant, &number, part));
        }
        self.reopen_invoices(common, tenant, not_reopened);
        self.follow_receivables(common, step, tenant, None);
    }
}
