//! The double-entry journal of a period, with a transaction for each ledger entry.

use std::ops::Range;

use tandem_state::billing::{CreditorBalance, LedgerSource};
use tandem_state::{ClusterTime, LedgerEntry, State, TenantId};

use super::creditors::shares_after;
use super::ledger::{Ledger, Position};
use super::period::Period;
use super::transaction::{Subject, Transaction};

/// The entries in one read.
pub(super) const PAGE: u64 = 250;
/// The account that balances those that a period begins with.
pub(super) const BROUGHT_FORWARD: &str = "equity:brought_forward";

/// The place of an item in a journal: its tenant, and a number that rises.
pub type Key = (TenantId, u64);
/// The transactions that stay together on a page.
pub type Item = (Key, Vec<Transaction>);

/// A period of all ledgers, as they are at the time `now`.
#[derive(Clone, Copy)]
pub struct Books<'a> {
    pub state: &'a State,
    pub source: &'a dyn LedgerSource,
    pub period: &'a Period,
    pub now: ClusterTime,
}

/// The entries of one ledger in a period, in the order of their numbers. It holds one page of them.
pub(super) struct Entries<'a> {
    pub(super) ledger: Ledger<'a>,
    pub(super) start: Position,
    end: Position,
    /// The numbers between the cuts that are not read yet.
    unread: Range<u64>,
    page: std::vec::IntoIter<LedgerEntry>,
    /// The entries that were booked after the period.
    late: Vec<LedgerEntry>,
}

impl<'a> Entries<'a> {
    /// The entries after the number `done`.
    pub(super) fn new(books: Books<'a>, tenant: TenantId, done: u64) -> Result<Entries<'a>, String> {
        let Books { source, period, now, .. } = books;
        let ledger = Ledger { source, tenant, now };
        let until =
            if period.until.is_after(now) { super::period::Cut::at(now.plus_ms(1)) } else { period.until };
        let (start, end) = (ledger.position(period.since)?, ledger.position(until)?);
        let between = start.number() + 1..end.number().max(start.number()) + 1;
        let mut moved = start.moved.clone();
        moved.extend(end.moved.clone());
        moved.retain(|number, _| *number > done && !between.contains(number));
        let (early, late): (Vec<_>, _) = moved.into_values().partition(|entry| entry.number < between.start);
        let unread = between.start.max(done.saturating_add(1))..between.end;
        Ok(Entries { ledger, start, end, unread, page: early.into_iter(), late })
    }

    pub(super) fn has(&self, entry: &LedgerEntry) -> bool {
        self.end.has(entry.number) && !self.start.has(entry.number) && !entry.entry.amount.is_zero()
    }
}

impl Iterator for Entries<'_> {
    type Item = Result<LedgerEntry, String>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            match self.page.next() {
                Some(entry) if self.has(&entry) => return Some(Ok(entry)),
                Some(_) => {}
                None if self.unread.is_empty() && self.late.is_empty() => return None,
                None if self.unread.is_empty() => self.page = std::mem::take(&mut self.late).into_iter(),
                None => {
                    let numbers =
                        self.unread.start..self.unread.end.min(self.unread.start.saturating_add(PAGE));
                    self.unread.start = numbers.end;
                    match self.ledger.entries(numbers) {
                        Ok(page) => self.page = page.into_iter(),
                        Err(error) => return Some(Err(error)),
                    }
                }
            }
        }
    }
}

impl<'a> Books<'a> {
    /// The journal of some accounts in ascending order, after the item with the key `after`. Each account begins with
    /// its balances brought forward. Amounts of zero are omitted.
    pub fn journal(
        self,
        tenants: impl Iterator<Item = TenantId>,
        after: Option<Key>,
    ) -> impl Iterator<Item = Result<Item, String>> {
        tenants.filter(move |tenant| after.is_none_or(|(first, _)| *tenant >= first)).flat_map(
            move |tenant| {
                let done = after.filter(|(first, _)| *first == tenant).map(|(_, number)| number);
                let (head, entries) = match Entries::new(self, tenant, done.unwrap_or(0)) {
                    Ok(entries) if done.is_some() => (None, Some(entries)),
                    Ok(entries) => (Some(Ok(((tenant, 0), self.brought_forward(&entries)))), Some(entries)),
                    Err(error) => (Some(Err(error)), None),
                };
                let item = move |entry: LedgerEntry| ((tenant, entry.number), vec![self.transaction(&entry)]);
                head.into_iter().chain(entries.into_iter().flatten().map(move |entry| entry.map(item)))
            },
        )
    }

    fn transaction(self, entry: &LedgerEntry) -> Transaction {
        let Books { state, period, now, .. } = self;
        let latest = ClusterTime(period.until.time.0.saturating_sub(1)).min(now);
        let is_dated = entry.booking.as_ref().is_some_and(|booking| booking.day.is_some()) && entry.at <= now;
        Transaction {
            at: if is_dated { entry.at } else { entry.at.min(latest).max(period.since.time) },
            balance: shares_after(state, entry).first().map(|share| share.balance),
            ..Transaction::of_entry(state, entry, period.date_of(entry, now))
        }
    }

    fn brought_forward(self, entries: &Entries<'_>) -> Vec<Transaction> {
        let (tenant, when) = (entries.ledger.tenant, (self.period.first_day(), self.period.since.time));
        let shares = entries.start.shares(self.state).into_iter().filter(|share| !share.balance.is_zero());
        let transaction =
            |(CreditorBalance { creditor, balance }, nth): (CreditorBalance, u32)| Transaction {
                id: format!(
                    "{tenant}-{}-b{}",
                    entries.start.number(),
                    if nth > 1 { nth.to_string() } else { String::new() }
                ),
                subject: Subject::BroughtForward,
                postings: vec![(BROUGHT_FORWARD.to_owned(), balance)],
                balance: Some(balance),
                ..Transaction::blank(tenant, creditor, when)
            };
        shares.zip(1..).map(transaction).collect()
    }
}
