//! Finds the debits of a statement that take back an incoming transfer.

use std::collections::BTreeMap;

use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::BankCredit;
use tandem_state::{State, TenantId};

use super::{Undone, is_same_payer};
use crate::accounting::invoice_numbers::plain;

/// A shorter text is in unrelated ones by chance.
const TELLING_MIN: usize = 6;

/// The outgoing transactions of a statement, with positive amounts.
#[derive(Debug, Default)]
pub struct Debits {
    /// Those that the bank marks as a reversal or a return.
    pub reversals: Vec<BankCredit>,
    pub others: Vec<BankCredit>,
}

/// The debits that have taken back no transfer yet, by amount. Each says whether the bank has marked it.
pub(super) struct Reversals(BTreeMap<Money, Vec<(BankCredit, bool)>>);

impl Reversals {
    pub(super) fn of(Debits { reversals, others }: Debits) -> Reversals {
        let mut by_amount = BTreeMap::<Money, Vec<_>>::new();
        for (debit, is_marked) in
            reversals.into_iter().map(|one| (one, true)).chain(others.into_iter().map(|one| (one, false)))
        {
            by_amount.entry(debit.amount).or_default().push((debit, is_marked));
        }
        Reversals(by_amount)
    }

    /// Removes and returns the debit that takes this transfer back. An unmarked one must repeat the transfer's text.
    pub(super) fn take(&mut self, credit: &BankCredit) -> Option<BankCredit> {
        let (debits, text) = (self.0.get_mut(&credit.amount)?, plain(&credit.text));
        let undoes = |(debit, is_marked): &(BankCredit, bool)| {
            let repeats_text = text.len() >= TELLING_MIN && plain(&debit.text).contains(&text);
            let has_payer = !debit.payer.is_empty() && !credit.payer.is_empty();
            let is_alike = repeats_text || (*is_marked && (has_payer || debit.text.is_empty()));
            debit.currency == credit.currency
                && debit.date >= credit.date
                && is_alike
                && is_same_payer(debit, credit)
        };
        Some(debits.remove(debits.iter().position(undoes)?).0)
    }

    /// The debits that take back a booked or unassigned transfer of an earlier import.
    pub(super) fn of_earlier(mut self, state: &State, owner: TenantId) -> Vec<Undone> {
        let newest_first =
            state.commerce.transfers_of(owner).rev().take(if self.0.is_empty() { 0 } else { usize::MAX });
        let found = newest_first.filter_map(|((_, date, number), transfer)| {
            // A transfer that staff have refunded or ignored uses its debit up too.
            let debit = self.take(&transfer.credit)?;
            let is_booked = state.commerce.is_booked(transfer);
            (is_booked || transfer.is_unassigned()).then(|| (debit, (date.clone(), *number), is_booked))
        });
        found.collect()
    }
}
