//! A fee in advance is returned at most once, whether by a credit note, a write-off or the credit for unused time.

use std::sync::Arc;

use tandem_encoding::Record;

use super::Contracts;
use super::prepaid::Prepaid;
use crate::apply::ApplyStep;
use crate::billing::ledger::Facts;
use crate::billing::money::Money;
use crate::billing::{Billing, ChargeKind, ClosedMonth, Day, EntryKind, NewEntry, Treatment};
use crate::config::Common;
use crate::ids::TenantId;

/// The part of an invoice's fees in advance that a later invoice has credited as unused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Returned {
    #[n(1)]
    pub product: ChargeKind,
    /// As the invoice's lines state it.
    #[n(2)]
    pub price: Money,
    /// With tax.
    #[n(3)]
    pub gross: Money,
}

impl Contracts {
    /// The credits for unused time that correct an invoice, by kind of fee.
    pub fn returned(&self, invoice: &str) -> &[Returned] {
        self.returned.get(invoice).map_or(&[], Vec::as_slice)
    }

    fn change_prepaid(&mut self, is_meant: impl Fn(&Prepaid) -> bool, change: impl Fn(&mut Prepaid)) {
        let meant = self.prepaid.iter().filter(|(_, one)| is_meant(one));
        for key in Vec::from_iter(meant.map(|(key, _)| key.clone())) {
            self.prepaid.get_mut(&key).into_iter().for_each(&change);
        }
    }

    /// Gives the fees in advance of one invoice to the invoice that replaces it.
    pub(in crate::billing) fn move_advances(&mut self, from: &str, to: &str, treatment: &Arc<Treatment>) {
        let moved = |one: &mut Prepaid| (one.invoice, one.treatment) = (to.to_owned(), Arc::clone(treatment));
        self.change_prepaid(|one| one.invoice == from, moved);
    }

    fn note_returned(&mut self, invoice: &str, Returned { product, price, gross }: Returned) {
        let all = self.returned.entry(invoice.to_owned()).or_default();
        match all.iter_mut().find(|one| one.product == product) {
            Some(sum) => (sum.price, sum.gross) = (sum.price.plus(price), sum.gross.plus(gross)),
            None => all.push(Returned { product, price, gross }),
        }
    }
}

impl Billing {
    /// Links a billed month's fees in advance to its invoice, and its credits to theirs. A credit for an invoice that is
    /// written off reduces the bad debt.
    pub(in crate::billing) fn note_advances(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        (tenant, month): (TenantId, &ClosedMonth),
        (number, date): (&str, Option<Day>),
    ) {
        let Some((settlement, account)) = month.settlement.as_ref().zip(self.accounts.get_mut(&tenant))
        else {
            return;
        };
        let is_new = |one: &Prepaid| one.charged == month.until && one.invoice.is_empty();
        account.contracts.change_prepaid(is_new, |one| number.clone_into(&mut one.invoice));
        let mut credits = std::collections::BTreeMap::<&str, (Money, Money)>::new();
        for line in settlement.lines.iter().filter(|line| !line.corrects.is_empty()) {
            let (product, price) = (line.item.kind.product(), line.amount.negated());
            let gross =
                line.treatment.as_ref().map_or(price, |own| price.plus(own.added_tax(product, price)));
            account.contracts.note_returned(&line.corrects, Returned { product, price, gross });
            let refunded = account.books.refunded.entry(line.corrects.clone()).or_default();
            *refunded = refunded.plus(gross);
            let sums = credits.entry(line.corrects.as_str()).or_default();
            *sums = (sums.0.plus(price), sums.1.plus(gross.minus(price)));
        }
        for (invoice, (price, tax)) in credits {
            // The document rounds the prices first, and then their tax.
            let currency = common.tenant(tenant).map_or("", |config| &config.currency);
            let printed = price.rounded(currency);
            let paid = printed.plus(tax.share(printed, price).rounded(currency));
            self.recover_bad_debt(common, step, (tenant, invoice), (date, paid));
        }
    }

    /// A credit note has returned `part / whole` of an invoice's advance, so that is no longer deferred, and only
    /// the rest can be credited if it stays unused.
    pub(in crate::billing) fn credit_advance(
        &mut self,
        common: &Common,
        step: &mut ApplyStep<'_>,
        (tenant, invoice, facts): (TenantId, &str, &Facts),
        (part, whole): (Money, Money),
    ) {
        let currency = common.tenant(tenant).map_or("", |config| &config.currency);
        let Some(account) = self.accounts.get_mut(&tenant).filter(|_| part > Money(0)) else { return };
        let (before, left) = (account.contracts.deferred(), |all: Money| all.minus(all.share(part, whole)));
        let reduce = |one: &mut Prepaid| {
            one.returnable = left(one.returnable);
            one.months.iter_mut().for_each(|month| month.deferred = left(month.deferred).rounded(currency));
        };
        account.contracts.change_prepaid(|one| one.invoice == invoice, reduce);
        let released = before.minus(account.contracts.deferred());
        for (kind, credit) in [(EntryKind::Deferred, released), (EntryKind::Invoice, released.negated())] {
            if !credit.is_zero() {
                let entry = NewEntry::of(kind, credit, format!("credit note {}", facts.invoice));
                self.append(common, step, tenant, entry, facts.clone());
            }
        }
    }
}
