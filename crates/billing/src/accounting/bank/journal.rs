//! The journal of the bank accounts. It follows that of the tenants.

use std::collections::BTreeMap;
use std::ops::{Bound, Range};

use tandem_state::billing::Day;
use tandem_state::billing::money::Money;
use tandem_state::commerce::bank::{AccountBooks, BankPosting, Place};
use tandem_state::{ClusterTime, EntryKind, LedgerEntry, TenantId};

use crate::accounting::journal::{BROUGHT_FORWARD, Books, Key, PAGE};
use crate::accounting::ledger::Ledger;
use crate::accounting::period::Cut;
use crate::accounting::transaction::{contra_account, gateway_account};

/// Takes the place of the tenant in the keys of the journal's items.
const BANKS: TenantId = TenantId(u32::MAX);

/// The event that a bank's transaction stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum BankSubject {
    BroughtForward,
    BankOpening,
    BankLine,
    BankAssignment,
    GatewayFee,
    /// No money moves. The amount is the balance that a statement gives the debit account.
    BankBalance,
}

/// Debits one account, and credits another. A negative amount swaps them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BankTransaction {
    pub id: String,
    pub seller: TenantId,
    pub issuer: String,
    /// The name of the bank account.
    pub account: String,
    pub date: Day,
    pub at: ClusterTime,
    pub subject: BankSubject,
    pub debit: String,
    pub credit: String,
    pub amount: Money,
    pub currency: String,
    pub reason: String,
}

/// The transactions that stay together on a page.
pub type BankItem = (Key, Vec<BankTransaction>);

fn account_of(place: &Place, bank: &str) -> String {
    match place {
        Place::Bank => format!("{}:{bank}", contra_account(EntryKind::Bank)),
        Place::Suspense => format!("liabilities:suspense:{bank}"),
        Place::Payments => contra_account(EntryKind::TopUp),
        Place::Gateway(name) => gateway_account(name),
        Place::Fees => "expenses:payment_fees".to_owned(),
        Place::Other => "equity:other_bank_lines".to_owned(),
        Place::Opening => contra_account(EntryKind::Opening),
    }
}

fn posting_of(entry: &LedgerEntry) -> Option<&BankPosting> {
    entry.booking.as_ref()?.bank.as_deref()
}

/// The accounts of some sellers in a period.
pub struct BankJournal<'a> {
    books: Books<'a>,
    accounts: BTreeMap<u64, (TenantId, &'a AccountBooks)>,
}

impl<'a> BankJournal<'a> {
    pub fn of(books: Books<'a>, is_shown: impl Fn(TenantId) -> bool) -> BankJournal<'a> {
        let commerce = &books.state.commerce;
        let sellers = commerce.bank_books().keys().copied().filter(|seller| is_shown(*seller));
        let own = |seller| commerce.bank_books_of(seller).map(move |(id, one)| (id, (seller, one)));
        BankJournal { books, accounts: sellers.flat_map(own).collect() }
    }

    fn ledger(&self) -> Ledger<'a> {
        Ledger { source: self.books.source, tenant: TenantId::PROVIDER, now: self.books.now }
    }

    fn blank(
        &self,
        id: u64,
        subject: BankSubject,
        (debit, amount): (&Place, Money),
    ) -> Option<BankTransaction> {
        let (seller, books) = self.accounts.get(&id)?;
        let account = books.account().name.clone();
        Some(BankTransaction {
            id: format!("bank-{account}-b"),
            seller: *seller,
            issuer: String::new(),
            date: self.books.period.first_day(),
            at: self.books.period.since.time,
            subject,
            debit: account_of(debit, &account),
            credit: BROUGHT_FORWARD.to_owned(),
            amount,
            currency: books.account().currency.clone(),
            reason: String::new(),
            account,
        })
    }

    /// A range of numbers that has all entries between two cuts.
    fn numbers(&self, since: Cut, until: Cut) -> Result<Range<u64>, String> {
        let days = (since.day().map_or(Bound::Unbounded, Bound::Included), Bound::Unbounded);
        let days = self.accounts.values().flat_map(|(_, books)| books.days().range::<_, Day>(days));
        let ranges = days
            .filter(|(day, _)| until.day().is_none_or(|end| **day < end))
            .filter_map(|(_, one)| one.entries());
        let span = ranges
            .map(|range| (*range.start(), *range.end()))
            .reduce(|all, one| (all.0.min(one.0), all.1.max(one.1)));
        let Some((first, last)) = span else { return Ok(0..0) };
        let booked_before = |cut: Cut| self.ledger().position(cut).map(|position| position.number());
        let first = if since.day().is_some() { first } else { first.max(booked_before(since)? + 1) };
        let last = if until.day().is_some() { last } else { last.min(booked_before(until)?) };
        Ok(first..last + 1)
    }

    /// The entries between two cuts whose number is above `done`.
    fn entries(
        &self,
        since: Cut,
        until: Cut,
        done: u64,
    ) -> impl Iterator<Item = Result<LedgerEntry, String>> {
        let (numbers, failure) =
            self.numbers(since, until).map_or_else(|why| (0..0, Some(why)), |all| (all, None));
        let (ledger, end) = (self.ledger(), numbers.end);
        let starts =
            (numbers.start.max(done.saturating_add(1))..end).step_by(usize::try_from(PAGE).unwrap_or(1));
        let read = move |first: u64| match ledger.entries(first..end.min(first + PAGE)) {
            Ok(page) => page.into_iter().map(Ok).collect(),
            Err(why) => vec![Err(why)],
        };
        // A cut by time goes by the numbers, so that a step of the clock loses no entry.
        let is_within = move |one: &LedgerEntry| {
            let is_before = |cut: Cut| cut.day().map(|_| cut.has(one.own_date(), one.at));
            is_before(since) != Some(true) && is_before(until) != Some(false)
        };
        failure
            .map(Err)
            .into_iter()
            .chain(starts.flat_map(read).filter(move |one| one.as_ref().map_or(true, is_within)))
    }

    fn transaction(&self, entry: &LedgerEntry) -> Option<BankTransaction> {
        let BankPosting { account, debit, credit } = posting_of(entry)?;
        let subject = match (debit, credit) {
            (_, Place::Opening) => BankSubject::BankOpening,
            (Place::Bank, _) => BankSubject::BankLine,
            (Place::Fees, _) => BankSubject::GatewayFee,
            _ => BankSubject::BankAssignment,
        };
        let blank = self.blank(*account, subject, (debit, entry.entry.amount))?;
        Some(BankTransaction {
            id: format!("bank-{}", entry.number),
            issuer: entry.issuer().to_owned(),
            date: self.books.period.date_of(entry, self.books.now),
            at: entry.at,
            credit: account_of(credit, &blank.account),
            reason: entry.entry.reason.clone(),
            ..blank
        })
    }

    /// The period's entries after the item with the key `after`.
    pub fn items(&self, after: Option<Key>) -> impl Iterator<Item = Result<BankItem, String>> {
        let done = after.filter(|(tenant, _)| *tenant == BANKS).map_or(0, |(_, number)| number);
        let item = |entry: LedgerEntry| ((BANKS, entry.number), Vec::from_iter(self.transaction(&entry)));
        self.entries(self.books.period.since, self.books.period.until, done).map(move |entry| entry.map(item))
    }

    /// The balances of the banks and of suspense at the period's start, unless the item `after` follows them.
    pub fn brought_forward(&self, after: Option<Key>) -> Option<Result<BankItem, String>> {
        let since = self.books.period.since;
        if since == Cut::START || after.is_some_and(|(tenant, _)| tenant == BANKS) {
            return None;
        }
        let before = |books: &AccountBooks| books.balances_before(since.day().unwrap_or(Day(u32::MAX)));
        let mut balances =
            BTreeMap::from_iter(self.accounts.iter().map(|(id, (_, books))| (*id, before(books))));
        // The days do not say what was booked after an instant.
        for entry in self.entries(since, Cut::END, 0).take(if since.day().is_some() { 0 } else { usize::MAX })
        {
            let entry = match entry {
                Ok(entry) => entry,
                Err(why) => return Some(Err(why)),
            };
            let Some(posting) = posting_of(&entry) else { continue };
            if let Some((bank, suspense)) = balances.get_mut(&posting.account) {
                *bank = bank.minus(posting.change_of(&Place::Bank, entry.entry.amount));
                *suspense = suspense.minus(posting.change_of(&Place::Suspense, entry.entry.amount));
            }
        }
        let both = |(id, (bank, suspense))| [(id, Place::Bank, bank), (id, Place::Suspense, suspense)];
        let balances =
            balances.into_iter().flat_map(both).filter(|(.., balance): &(u64, _, Money)| !balance.is_zero());
        let all = balances.filter_map(|(id, place, balance)| {
            self.blank(id, BankSubject::BroughtForward, (&place, balance))
        });
        Some(Ok(((BANKS, 0), all.collect())))
    }

    /// The balances that statements give the period's days. They are the last item. A period between instants has none.
    pub fn stated_balances(&self, after: Option<Key>) -> Option<BankItem> {
        let (key, period) = ((BANKS, u64::MAX), self.books.period);
        let first = period.since.day().or((period.since == Cut::START).then_some(Day(0)))?;
        let end = period.until.day().or((period.until == Cut::END).then_some(Day(u32::MAX)))?;
        let of_account = |(id, (_, books)): (&u64, &(TenantId, &'a AccountBooks))| {
            let (id, days) = (*id, books.days().range(first..end.max(first)));
            days.filter_map(move |(day, one)| {
                let blank = self.blank(id, BankSubject::BankBalance, (&Place::Bank, one.asserted?))?;
                Some(BankTransaction { id: format!("bank-{}-{day}", blank.account), date: *day, ..blank })
            })
        };
        (after != Some(key)).then(|| (key, self.accounts.iter().flat_map(of_account).collect()))
    }
}
