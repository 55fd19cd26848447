//! Keeps the refunds of an invoice's charges within what its credit notes and write-offs have left, so that a customer
//! never gains more than was charged.

use std::collections::BTreeMap;

use tandem_callflow::reason;

use super::currency::minor_unit;
use super::money::Money;
use super::{Billing, ChargeKind, Corrected, ReversedLine, ReversedSubject, UsageRest, legacy};
use crate::bounds::invalid;
use crate::config::{Common, Invoice};
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::State;

/// Follows the refunds of calls in one request.
#[derive(Debug)]
pub struct RefundRoom<'a> {
    common: &'a Common,
    billing: &'a Billing,
    /// The gross amounts that are left of each invoice, and of its lines.
    left: BTreeMap<&'a str, (Money, Vec<UsageRest>)>,
}

impl<'a> RefundRoom<'a> {
    pub fn new(state: &'a State) -> RefundRoom<'a> {
        RefundRoom::of(&state.common, &state.billing)
    }

    fn of(common: &'a Common, billing: &'a Billing) -> RefundRoom<'a> {
        RefundRoom { common, billing, left: BTreeMap::new() }
    }

    /// The part of a failed message's price that goes back to its payer.
    pub(crate) fn for_sms(
        common: &Common,
        billing: &Billing,
        payer: TenantId,
        charge: &Corrected,
        price: Money,
    ) -> Money {
        if legacy::refunds_cancelled_calls(common) {
            return price;
        }
        RefundRoom::of(common, billing).fit(payer, charge, (ChargeKind::Sms, &ReversedSubject::Sms), price)
    }

    /// Counts a refund of a call, and returns the part of it that fits.
    pub fn take(&mut self, payer: TenantId, charge: &Corrected, amount: Money) -> Money {
        let (kind, class) = charge.call.unzip();
        self.fit(payer, charge, (kind.unwrap_or(ChargeKind::Calls), &ReversedSubject::Calls(class)), amount)
    }

    fn fit(
        &mut self,
        payer: TenantId,
        charge: &Corrected,
        (kind, subject): (ChargeKind, &ReversedSubject),
        amount: Money,
    ) -> Money {
        let (common, billing) = (self.common, self.billing);
        let invoice = common.invoice_with(payer, charge).filter(|one| billing.limits_refunds(common, one));
        let Some(invoice) = invoice.filter(|_| amount > Money(0)) else { return amount };
        let books = billing.accounts.get(&payer).map(|account| &account.books);
        let treatment = books.and_then(|books| books.treatment_of_refund(common, payer, charge));
        let tax = treatment.map(|treatment| treatment.added_tax(kind, amount));
        let gross = amount.plus(tax.unwrap_or_default());
        let (left, lines) = self.left.entry(&invoice.number).or_insert_with(|| {
            let lines = books.and_then(|books| books.usage_left.get(&invoice.number));
            (billing.creditable(common, invoice), lines.cloned().unwrap_or_default())
        });
        let fitting = UsageRest::take(lines, subject, gross.min(*left));
        *left = left.minus(fitting);
        if fitting == gross { amount } else { amount.share(fitting, gross) }
    }
}

fn added_tax(document: &Invoice) -> Money {
    document.taxes.iter().map(|one| one.tax.minus(one.included)).sum()
}

fn naming<'a>(note: &'a Invoice, subject: &ReversedSubject) -> Option<&'a ReversedLine> {
    note.reversed.iter().find(|line| line.subject.covers(subject))
}

/// Refuses refunds of calls that do not fit, but for the rounding of their invoices.
pub(super) fn check<'a>(
    state: &State,
    refunds: impl IntoIterator<Item = (TenantId, &'a Corrected, Money)>,
) -> Result<(), Refusal> {
    let (mut room, mut excess) = (RefundRoom::new(state), Money(0));
    for (payer, charge, amount) in refunds.into_iter().filter(|_| !legacy::refunds_cancelled_calls(state)) {
        excess = excess.plus(amount.minus(room.take(payer, charge, amount)));
        if excess >= minor_unit(state.billing.account_currency(&state.common, payer)) {
            let why = reason!(
                OutOfRange,
                "is more than credit notes and write-offs have left of the call's invoice"
            );
            return Err(invalid("amount", why));
        }
    }
    Ok(())
}

impl Billing {
    /// The amount that refunds of its charges have returned of an invoice, with tax.
    pub fn refunded(&self, invoice: &Invoice) -> Money {
        let own = self.accounts.get(&invoice.tenant).and_then(|one| one.books.refunded.get(&invoice.number));
        own.copied().unwrap_or_default()
    }

    /// Whether a credit note or write-off has returned some of an invoice's charges. The write-off of an invoice
    /// without a positive total has forgiven only the debt that it carried.
    fn limits_refunds(&self, common: &Common, invoice: &Invoice) -> bool {
        invoice.total.rounded(&invoice.currency) > Money(0) && self.cancelled(common, invoice) > Money(0)
    }

    /// The amount by which credit notes and refunds together have returned more than an invoice has charged. Each
    /// refund can be rounded, so a few cents do not count.
    pub(super) fn overcorrection(&self, common: &Common, invoice: &Invoice) -> Option<Money> {
        let credited = Some(common.credited(&invoice.number))
            .filter(|sum| *sum > Money(0) && invoice.total > Money(0))?;
        let excess = credited.plus(self.refunded(invoice)).minus(invoice.total).rounded(&invoice.currency);
        (excess.0 > 5 * minor_unit(&invoice.currency).0).then_some(excess)
    }

    /// The part of a fee on this invoice that is not returned yet. A write-off, or a credit note that names no line,
    /// has returned the same share of all that was left. No more than the rest of the invoice is refunded.
    pub(crate) fn refundable(&self, common: &Common, invoice: &Invoice, (text, fee): (&str, Money)) -> Money {
        if !self.limits_refunds(common, invoice) {
            return fee;
        }
        let (total, cancelled) = (invoice.total.rounded(&invoice.currency), self.cancelled(common, invoice));
        // The fee's part was `part` when `whole` was left of the invoice.
        let (subject, mut part, mut whole, mut rest) =
            (ReversedSubject::Fee(text.to_owned()), fee, total, total);
        let mut refunds = Money(0);
        for note in common.credit_notes_of(&invoice.number) {
            let further = note.earlier_refunds.rounded(&invoice.currency).minus(refunds);
            if further > Money(0) {
                (part, whole) = (part.share(rest, whole), rest.minus(further));
                (rest, refunds) = (whole, refunds.plus(further));
            }
            let before = rest;
            rest = rest.plus(note.total);
            if !note.reversed.is_empty() {
                let named = naming(note, &subject).map(|line| fee.share(line.left, line.whole));
                (part, whole) = (named.unwrap_or_else(|| part.share(before, whole)), rest);
            }
        }
        let (left, creditable) = (total.minus(cancelled).max(Money(0)), self.creditable(common, invoice));
        let (mut share, rest) = (part.share(left.minus(refunds).max(Money(0)), whole), rest.plus(refunds));
        if creditable < left {
            share = share.min(creditable.share(total.minus(added_tax(invoice)), total));
        }
        // Beside a negative line, a fee's share can be more than the whole rest.
        let tax_left = invoice.tax().plus(common.credit_notes_of(&invoice.number).map(Invoice::tax).sum());
        let tax = added_tax(invoice).share(tax_left, invoice.tax());
        let most = creditable.share(rest.minus(tax), rest).max(Money(0));
        if share > most.plus(minor_unit(&invoice.currency)) && !legacy::refunds_cancelled_calls(common) {
            share = most;
        }
        share.rounded(&invoice.currency).min(fee)
    }
}
