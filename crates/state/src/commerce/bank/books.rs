//! The books of bank accounts (decision 0175).
//!
//! The entries of all sellers' accounts are one ledger, that of [`TenantId::PROVIDER`], which has no account of its
//! own. So the archive keeps them, and the state has only each day's sums.

use std::ops::RangeInclusive;
use std::sync::Arc;

use tandem_encoding::Record;

use super::NAME_MAX;
use super::account::AccountChoice;
use crate::apply::{ApplyStep, Publication};
use crate::billing::money::Money;
use crate::billing::{Booking, Creditor, Day, EntryKind, LedgerEntry, NewEntry, Treatment};
use crate::bounds::{PARTNERS_MAX, check_len};
use crate::commerce::Commerce;
use crate::config::Common;
use crate::ids::TenantId;
use crate::outcome::Refusal;
use crate::tables::{OrdMap, State};

/// An account of the journal that a bank's entry debits or credits.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Place {
    #[n(1)]
    Bank,
    /// The lines that nobody has explained yet.
    #[n(2)]
    Suspense,
    /// The other side of customers' payments and refunds.
    #[n(3)]
    Payments,
    #[n(4)]
    Gateway(#[n(1)] String),
    #[n(5)]
    Fees,
    /// Business that Tandem does not book, such as rent or interest.
    #[n(6)]
    Other,
    #[n(7)]
    Opening,
}

/// The two sides of a bank's entry. With a negative amount, they swap.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct BankPosting {
    /// The ID of the account's books.
    #[n(1)]
    pub account: u64,
    #[n(2)]
    pub debit: Place,
    #[n(3)]
    pub credit: Place,
}

impl BankPosting {
    /// The debit that an entry of this amount gives a place.
    pub fn change_of(&self, place: &Place, amount: Money) -> Money {
        match (self.debit == *place, self.credit == *place) {
            (true, _) => amount,
            (_, true) => amount.negated(),
            _ => Money(0),
        }
    }
}

/// The books of one seller's bank accounts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct BankBooks {
    /// The length of the ledger. Only the provider's row counts it.
    #[n(1)]
    entries: u64,
    #[n(2)]
    accounts: OrdMap<u64, AccountBooks>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct AccountBooks {
    /// As the last import has named it.
    #[n(1)]
    account: AccountChoice,
    /// The day and the amount of the opening balance, as booked.
    #[n(2)]
    opening: Option<(Day, Money)>,
    #[n(3)]
    days: OrdMap<Day, BankDay>,
    /// The day since which the statements' balances differ from the books, and the amount that the books lack.
    #[n(4)]
    difference: Option<(Day, Money)>,
}

/// One day of an account. A line of a closed period counts in the `lines` of its own day, and in the `bank` of the
/// first open one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct BankDay {
    /// The sum of the lines that the bank has booked on this day.
    #[n(1)]
    lines: Money,
    /// The balance at the day's end, if a statement has it.
    #[n(2)]
    pub stated: Option<Money>,
    /// The stated balance that the journal asserts. It stays as it is once the day is closed.
    #[n(3)]
    pub asserted: Option<Money>,
    /// The debits less the credits of the bank's account that count on this day.
    #[n(4)]
    pub bank: Money,
    /// The same for the suspense account.
    #[n(5)]
    pub suspense: Money,
    /// The first and the last entry that count on this day.
    #[n(6)]
    entries: Option<(u64, u64)>,
}

impl BankDay {
    /// The entries of other days and accounts can lie between them.
    pub fn entries(&self) -> Option<RangeInclusive<u64>> {
        self.entries.map(|(first, last)| first..=last)
    }
}

impl AccountBooks {
    pub fn account(&self) -> &AccountChoice {
        &self.account
    }

    pub fn days(&self) -> &OrdMap<Day, BankDay> {
        &self.days
    }

    pub fn difference(&self) -> Option<(Day, Money)> {
        self.difference
    }

    /// The balances of the bank's account and of its suspense account before a day.
    pub fn balances_before(&self, day: Day) -> (Money, Money) {
        let add = |(bank, suspense): (Money, Money), (_, one): (_, &BankDay)| {
            (bank.plus(one.bank), suspense.plus(one.suspense))
        };
        self.days.range(..day).fold(Default::default(), add)
    }

    /// The last day of which a statement has a line or a balance.
    pub fn last_day(&self) -> Option<Day> {
        self.known_days().next_back()
    }

    fn known_days(&self) -> impl DoubleEndedIterator<Item = Day> {
        self.days.iter().filter(|(_, one)| one.stated.is_some() || !one.lines.is_zero()).map(|(day, _)| *day)
    }

    /// For each stated balance, its day and the part of it that the lines do not explain.
    fn rests(&self) -> Vec<(Day, Money)> {
        let rest = |sum: &mut Money, (day, one): (&Day, &BankDay)| {
            *sum = sum.plus(one.lines);
            Some(one.stated.map(|stated| (*day, stated.minus(*sum))))
        };
        self.days.iter().scan(Money(0), rest).flatten().collect()
    }
}

impl Commerce {
    /// The books of an owner's accounts, with their IDs.
    pub fn bank_books_of(&self, owner: TenantId) -> impl Iterator<Item = (u64, &AccountBooks)> {
        self.bank_books.get(&owner).into_iter().flat_map(|books| &books.accounts).map(|(id, one)| (*id, one))
    }

    pub fn account_books(&self, owner: TenantId, id: u64) -> Option<&AccountBooks> {
        self.bank_books.get(&owner)?.accounts.get(&id)
    }

    /// Stores how an import names an account, and returns the account.
    pub(super) fn open_bank_account(
        &mut self,
        common: &Common,
        owner: TenantId,
        choice: &AccountChoice,
    ) -> Result<Posting, Refusal> {
        check_len("currency", &choice.currency, 3)?;
        [&choice.name, &choice.number, &choice.issuer]
            .into_iter()
            .try_for_each(|text| check_len("account", text, NAME_MAX))?;
        let is_same = |(id, books): &(u64, &AccountBooks)| {
            books.account.currency == choice.currency
                && (*id == choice.id || books.account.name == choice.name)
        };
        let known =
            self.bank_books_of(owner).filter(is_same).map(|(id, _)| id).max_by_key(|id| *id == choice.id);
        if known.is_none() && self.bank_books_of(owner).count() >= PARTNERS_MAX {
            let limit = u32::try_from(PARTNERS_MAX).unwrap_or(u32::MAX);
            return Err(Refusal::LimitReached { name: "bank accounts".to_owned(), limit });
        }
        let posting = Posting { owner, id: known.unwrap_or_else(|| self.next_commerce_id(common)) };
        posting.books(self).account = AccountChoice { id: posting.id, ..choice.clone() };
        Ok(posting)
    }
}

/// Writes to the books of one account.
#[derive(Debug, Clone, Copy)]
pub(super) struct Posting {
    pub(super) owner: TenantId,
    pub(super) id: u64,
}

impl Posting {
    fn books(self, commerce: &mut Commerce) -> &mut AccountBooks {
        commerce.bank_books.entry(self.owner).or_default().accounts.entry(self.id).or_default()
    }

    fn creditor(self, commerce: &Commerce) -> Creditor {
        let issuer = commerce.account_books(self.owner, self.id).map(|books| books.account.issuer.clone());
        let reseller = Some(self.owner).filter(|owner| *owner != TenantId::PROVIDER);
        Creditor { issuer: issuer.unwrap_or_default(), reseller }
    }

    /// Books an amount on a day, or on the first open one.
    pub(super) fn post(
        self,
        state: &mut State,
        step: &mut ApplyStep<'_>,
        (debit, credit): (Place, Place),
        (day, amount): (Day, Money),
        reason: &str,
    ) {
        if amount.is_zero() {
            return;
        }
        let creditor = self.creditor(&state.commerce);
        let date = day.max(state.billing.open_from(&creditor));
        let ledger = state.commerce.bank_books.entry(TenantId::PROVIDER).or_default();
        ledger.entries = ledger.entries.saturating_add(1);
        let number = ledger.entries;
        let posting = BankPosting { account: self.id, debit, credit };
        let change = |place: Place| posting.change_of(&place, amount);
        let books = self.books(&mut state.commerce);
        let sums = books.days.entry(date).or_default();
        sums.bank = sums.bank.plus(change(Place::Bank));
        sums.suspense = sums.suspense.plus(change(Place::Suspense));
        sums.entries = Some((sums.entries.map_or(number, |(first, _)| first), number));
        if posting.credit != Place::Opening {
            let own = books.days.entry(day).or_default();
            own.lines = own.lines.plus(change(Place::Bank));
        }
        let booking = Booking {
            treatment: Arc::new(Treatment { issuer: creditor.issuer, ..Treatment::default() }),
            reseller: creditor.reseller,
            date: Some(date),
            bank: Some(Box::new(posting)),
            ..Booking::default()
        };
        step.effects.push(Publication::LedgerEntry(Box::new(LedgerEntry {
            tenant: TenantId::PROVIDER,
            number,
            at: step.now,
            entry: NewEntry::of(EntryKind::Bank, amount, reason.to_owned()),
            balance: Money(0),
            author: step.principal.clone(),
            booking: Some(Box::new(booking)),
        })));
    }

    /// Sets or removes the balance at a day's end.
    pub(super) fn state_balance(self, state: &mut State, day: Day, balance: Option<Money>) {
        let is_open = day >= state.billing.open_from(&self.creditor(&state.commerce));
        let days = &mut self.books(&mut state.commerce).days;
        let former = days.get(&day).copied().unwrap_or_default();
        let now =
            BankDay { stated: balance, asserted: if is_open { balance } else { former.asserted }, ..former };
        if now != former {
            days.insert(day, now);
        }
    }

    /// Books the opening balance with which the lines lead to the earliest stated balance, and compares the later ones.
    pub(super) fn follow_balances(self, state: &mut State, step: &mut ApplyStep<'_>) {
        let books = self.books(&mut state.commerce);
        let (rests, former) = (books.rests(), books.opening);
        let Some((&(_, amount), &(_, last))) = rests.first().zip(rests.last()) else {
            books.difference = None;
            return;
        };
        let since = rests.iter().rev().take_while(|(_, rest)| *rest != amount).last();
        books.difference = since.map(|(day, _)| (*day, last.minus(amount)));
        let first = books.known_days().next();
        books.opening = first.map(|day| (day, amount));
        let opening = books.opening;
        if opening != former {
            let undone = former.map(|(day, amount)| ((day, amount.negated()), "former opening balance"));
            for (entry, reason) in undone.into_iter().chain(opening.map(|entry| (entry, "opening balance"))) {
                self.post(state, step, (Place::Bank, Place::Opening), entry, reason);
            }
        }
    }
}
