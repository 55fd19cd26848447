//! Compares the books of the bank accounts with their statements, for `doctor` and the alert `bank_differs`.

use std::collections::BTreeMap;

use super::books::AccountBooks;
use super::signed;
use crate::alerts::{Alert, AlertKind};
use crate::billing::Day;
use crate::billing::money::Money;
use crate::ids::TenantId;
use crate::tables::State;

/// The accounts of the sellers that are in this cluster.
fn accounts(state: &State) -> impl Iterator<Item = (TenantId, u64, &AccountBooks)> {
    let is_here = |owner: &TenantId| {
        *owner == TenantId::PROVIDER || (state.tenant(*owner).is_some() && !state.is_moving(*owner))
    };
    let owners = state.commerce.bank_books.keys().copied().filter(is_here);
    owners.flat_map(|owner| state.commerce.bank_books_of(owner).map(move |(id, books)| (owner, id, books)))
}

fn name_of(state: &State, owner: TenantId, books: &AccountBooks) -> String {
    let seller = state.tenant(owner).map(|reseller| format!(" of {}", reseller.name));
    format!("{}{}", books.account().name, seller.unwrap_or_default())
}

impl AccountBooks {
    /// Says how the books differ from the latest stated balance.
    pub fn difference_text(&self) -> Option<String> {
        let ((since, lacking), currency) = (self.difference()?, &self.account().currency);
        let (amount, side) = if lacking > Money(0) { (lacking, "less") } else { (lacking.negated(), "more") };
        let amount = amount.in_currency(currency);
        Some(format!(
            "has {amount} {currency} {side} in the books than on its statement, and differs since {since}"
        ))
    }
}

pub(crate) fn alerts(
    state: &State,
    is_wanted: impl Fn(Option<TenantId>) -> bool,
) -> impl Iterator<Item = Alert> {
    accounts(state).filter_map(move |(owner, _, books)| {
        let (name, text) = (&books.account().name, books.difference_text()?);
        let message =
            format!("Bank account {name} {text}. A statement is missing, or a line was imported twice.");
        let alert = Alert::warning(AlertKind::BankDiffers, name, message).of(owner);
        is_wanted(alert.tenant).then_some(Alert { is_tenants_own: alert.tenant.is_some(), ..alert })
    })
}

/// Each account whose books differ from its statement, or whose suspense differs from its unassigned lines. It reads
/// all lines.
pub fn differences(state: &State) -> Vec<String> {
    let mut waiting = BTreeMap::<u64, Money>::new();
    for (key, line) in state.commerce.transfers.iter().filter(|(_, line)| line.is_unassigned()) {
        let sum = waiting.entry(line.account).or_default();
        *sum = sum.plus(signed(key, line.credit.amount));
    }
    let of_account = |(owner, id, books): (TenantId, u64, &AccountBooks)| {
        let suspense = books.balances_before(Day(u32::MAX)).1.negated();
        let lines = waiting.get(&id).copied().unwrap_or_default();
        let off = (suspense != lines)
            .then(|| format!("has {suspense} in suspense, but unassigned lines of {lines}"));
        let name = name_of(state, owner, books);
        books.difference_text().into_iter().chain(off).map(move |text| format!("bank account {name} {text}"))
    };
    accounts(state).flat_map(of_account).collect()
}
