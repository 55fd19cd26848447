//! Finds the lines of the payments and refunds that staff have entered, so that their money counts once.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{BankCredit, BankTransfer, Purpose, TransferKey, is_outgoing};
use tandem_state::commerce::{Payment, PaymentState};
use tandem_state::{ClusterTime, State, TenantId};

use super::{ENTRY_DAYS, Matcher, date_of, days_between, is_near, is_same_payer};
use crate::accounting::invoice_numbers::plain;

/// The days from the entry of a refund to its line.
const REFUND_DAYS: RangeInclusive<i64> = -ENTRY_DAYS..=30;

/// A payment, or one of its refunds.
#[derive(Debug, Clone, Copy)]
struct Waiting<'a> {
    tenant: TenantId,
    payment: &'a Payment,
    refunded: Option<ClusterTime>,
}

impl Waiting<'_> {
    fn purpose(&self) -> Purpose {
        Purpose::Payment(self.tenant, self.payment.id)
    }

    fn has_reference_of(&self, line: &BankCredit) -> bool {
        let own = plain(&self.payment.request.reference);
        self.refunded.is_none() && !own.is_empty() && own == plain(&line.reference)
    }

    fn fits(&self, line: &BankCredit) -> bool {
        let is_in_time = match self.refunded {
            Some(at) => {
                days_between(&date_of(at), &line.date).is_some_and(|days| REFUND_DAYS.contains(&days))
            }
            None => is_near(self.payment, line) || self.has_reference_of(line),
        };
        is_in_time && self.payment.currency == line.currency
    }
}

/// A seller's entered money that no statement has shown yet, by direction and amount.
pub struct Entered<'a> {
    matcher: Matcher<'a>,
    waiting: BTreeMap<(bool, Money), Vec<Waiting<'a>>>,
}

impl<'a> Entered<'a> {
    /// With a tenant, only its payments count.
    pub fn of(state: &'a State, owner: TenantId, tenant: Option<TenantId>) -> Entered<'a> {
        let (first, last) = tenant.map_or((TenantId(0), TenantId(u32::MAX)), |only| (only, only));
        let mut waiting = BTreeMap::<_, Vec<_>>::new();
        for (&(tenant, _), payment) in state.commerce.payments().range((first, 0)..=(last, u64::MAX)) {
            // An imported payment from before version 6 looks like an entered one.
            if payment.creditor.is_none() || payment.payee(state, tenant) != owner {
                continue;
            }
            let own = Waiting { tenant, payment, refunded: None };
            if payment.lacks_line() {
                waiting.entry((false, payment.request.amount)).or_default().push(own);
            }
            let mut left = payment.refunds_without_line();
            for refund in payment.refunds.iter().rev().filter(|one| one.state == PaymentState::Succeeded) {
                if refund.amount <= left {
                    left = left.minus(refund.amount);
                    let refunded = Some(ClusterTime(refund.id));
                    waiting.entry((true, refund.amount)).or_default().push(Waiting { refunded, ..own });
                }
            }
        }
        Entered { matcher: Matcher::new(state, owner), waiting }
    }

    /// The entered payments or refunds with a line's amount and about its date.
    pub fn like(
        &self,
        is_outgoing: bool,
        line: &BankCredit,
    ) -> impl Iterator<Item = (TenantId, &'a Payment)> {
        let alike = self.waiting.get(&(is_outgoing, line.amount)).into_iter().flatten();
        Vec::from_iter(alike.filter(|one| one.fits(line)).map(|one| (one.tenant, one.payment))).into_iter()
    }

    /// Removes and returns the one whose reference, tenant or invoice the line names.
    pub fn take(&mut self, is_outgoing: bool, line: &BankCredit) -> Option<Purpose> {
        let (matcher, alike) = (&self.matcher, self.waiting.get_mut(&(is_outgoing, line.amount))?);
        let is_named = |one: &Waiting<'_>| {
            let invoice = &one.payment.request.invoice;
            // The line may pay a further invoice of the same amount.
            let is_for_another = || {
                let named = matcher.numbers.named_in(&line.text, &|named| named.tenant == one.tenant);
                !invoice.is_empty()
                    && !named.is_empty()
                    && named.iter().all(|named| named.invoice.number != *invoice)
            };
            matcher.names(one.tenant, line) && (is_outgoing || !is_for_another())
        };
        let by_reference = alike.iter().position(|one| one.fits(line) && one.has_reference_of(line));
        let at = by_reference.or_else(|| alike.iter().position(|one| one.fits(line) && is_named(one)))?;
        Some(alike.remove(at).purpose())
    }

    /// The stored lines whose payment, refund or returned transfer staff have dealt with since their import.
    pub fn links(mut self) -> Vec<(TransferKey, Purpose)> {
        let (commerce, owner) = (&self.matcher.state.commerce, self.matcher.owner);
        let is_open = |(key, line): &(&TransferKey, &BankTransfer)| {
            let is_default = is_outgoing(key) && line.purpose == Some(Purpose::Other);
            !line.is_manual && (line.is_unassigned() || is_default)
        };
        let ignored =
            commerce.transfers_of(owner).map(|(_, one)| one).filter(|one| one.is_reversed && one.is_ignored);
        let mut ignored = Vec::from_iter(ignored);
        let mut link = |key: &TransferKey, line: &BankTransfer| {
            let undoes = |one: &&BankTransfer| {
                one.credit.amount == line.credit.amount && is_same_payer(&one.credit, &line.credit)
            };
            let returned =
                ignored.iter().position(undoes).filter(|_| is_outgoing(key) && line.is_unassigned());
            self.take(is_outgoing(key), &line.credit).or(returned.map(|at| {
                ignored.remove(at);
                Purpose::Other
            }))
        };
        let lines = commerce.transfers_of(owner).chain(commerce.debits_of(owner)).filter(is_open);
        lines.filter_map(|(key, line)| Some((key.clone(), link(key, line)?))).collect()
    }

    /// The purpose of a line that staff ignore.
    pub fn purpose_of_ignored(mut self, key: &TransferKey, line: &BankTransfer) -> Purpose {
        let (is_outgoing, credit) = (is_outgoing(key), &line.credit);
        if let Some(known) = line.purpose.clone().or_else(|| self.take(is_outgoing, credit)) {
            return known;
        }
        match Vec::from_iter(self.like(is_outgoing, credit)).as_slice() {
            _ if line.may_be_duplicate => Purpose::Duplicate,
            _ if line.is_reversed => Purpose::Other,
            [] => Purpose::Other,
            [(tenant, payment)] => Purpose::Payment(*tenant, payment.id),
            _ => Purpose::Entered,
        }
    }
}
