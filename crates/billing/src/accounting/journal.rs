//! The double-entry journal of a period, and the balances at its ends.
//!
//! A time cuts each ledger in two, and a period has the entries between its cuts. So consecutive periods have each
//! entry once, and agree with the balances, even if a step of the clock has put the entries' times out of order.

use std::ops::Range;

use tandem_state::billing::LedgerSource;
use tandem_state::billing::money::Money;
use tandem_state::{ClusterTime, EntryKind, LedgerEntry, State, TenantId};

/// The entries in one read.
const PAGE: u64 = 250;
/// The ISO 4217 code for "no currency".
const UNKNOWN_CURRENCY: &str = "XXX";
/// The account that balances those that a period begins with.
pub const BROUGHT_FORWARD: &str = "equity:brought_forward";

/// One account's ledger.
#[derive(Clone, Copy)]
pub struct Ledger<'a> {
    pub source: &'a dyn LedgerSource,
    pub tenant: TenantId,
    pub now: ClusterTime,
}

impl Ledger<'_> {
    fn entry_before(&self, number: u64) -> Result<Option<LedgerEntry>, String> {
        Ok(self.source.entries_before(self.tenant, number, 1)?.pop())
    }

    /// The entries with these numbers, oldest first.
    fn entries(&self, numbers: Range<u64>) -> Result<Vec<LedgerEntry>, String> {
        let count = usize::try_from(numbers.end.saturating_sub(numbers.start)).unwrap_or(0);
        let newest_first = self.source.entries_before(self.tenant, numbers.end, count)?;
        Ok(newest_first.into_iter().rev().filter(|entry| entry.number >= numbers.start).collect())
    }

    /// The time of an entry. One that a wrong clock has put in the future has that of the next entry that is not.
    fn time_of(&self, number: u64, last: &LedgerEntry) -> Result<ClusterTime, String> {
        for number in number..last.number {
            if let Some(entry) = self.entry_before(number + 1)?.filter(|entry| entry.at <= self.now) {
                return Ok(entry.at);
            }
        }
        Ok(last.at.min(self.now))
    }

    /// The last entry before a time. It reads about log2 of the ledger's entries.
    pub fn last_before(&self, time: ClusterTime) -> Result<Option<LedgerEntry>, String> {
        let Some(last) = self.entry_before(u64::MAX)?.filter(|_| time.0 > 0) else { return Ok(None) };
        if last.at.min(self.now) < time {
            return Ok(Some(last));
        }
        // The probes do not depend on the ledger's length, so later entries do not move the cut.
        let mut found = 0;
        for bit in (0..u64::BITS).rev() {
            let probe = found | (1 << bit);
            if probe < last.number && self.time_of(probe, &last)? < time {
                found = probe;
            }
        }
        self.entry_before(found + 1)
    }

    /// The numbers of a period's entries.
    pub fn numbers_in(&self, period: &Range<ClusterTime>) -> Result<Range<u64>, String> {
        let cut = |time| self.last_before(time).map(|last| last.map_or(1, |entry| entry.number + 1));
        Ok(cut(period.start)?..cut(period.end)?)
    }
}

/// A transaction of the journal.
#[derive(Debug, Clone)]
pub enum Item {
    /// The last entry before the period, for its balance.
    BroughtForward(LedgerEntry),
    /// An entry whose time is within the period.
    Entry(LedgerEntry),
}

impl Item {
    /// The position in the journal.
    pub fn key(&self) -> (TenantId, u64) {
        let (Item::BroughtForward(entry) | Item::Entry(entry)) = self;
        (entry.tenant, entry.number)
    }
}

/// The journal of some accounts, one after the other. It holds one page of entries, and omits amounts of zero.
pub struct Journal<'a, T> {
    source: &'a dyn LedgerSource,
    now: ClusterTime,
    period: Range<ClusterTime>,
    /// In ascending order.
    tenants: T,
    after: (TenantId, u64),
    /// The current account, and its entries that are not read yet.
    unread: (TenantId, Range<u64>),
    page: std::vec::IntoIter<Item>,
}

impl<'a, T: Iterator<Item = TenantId>> Journal<'a, T> {
    /// The items that follow the one with the key `after`.
    pub fn new(
        (source, now): (&'a dyn LedgerSource, ClusterTime),
        tenants: T,
        period: Range<ClusterTime>,
        after: Option<(TenantId, u64)>,
    ) -> Self {
        let (after, unread) = (after.unwrap_or_default(), (TenantId::PROVIDER, 0..0));
        Journal { source, now, period, tenants, after, unread, page: Vec::new().into_iter() }
    }

    /// The next items, of which there may be none. `None` at the end.
    fn read_page(&mut self) -> Result<Option<Vec<Item>>, String> {
        let (tenant, numbers) = self.unread.clone();
        if numbers.is_empty() {
            let first = self.after.0;
            return self.tenants.find(|tenant| *tenant >= first).map(|tenant| self.open(tenant)).transpose();
        }
        let end = numbers.end.min(numbers.start.saturating_add(PAGE));
        self.unread.1.start = end;
        let entries = Ledger { source: self.source, tenant, now: self.now }.entries(numbers.start..end)?;
        let latest = ClusterTime(self.period.end.0.saturating_sub(1)).min(self.now);
        let within =
            |entry: LedgerEntry| LedgerEntry { at: entry.at.min(latest).max(self.period.start), ..entry };
        Ok(Some(
            entries
                .into_iter()
                .filter(|one| !one.entry.amount.is_zero())
                .map(within)
                .map(Item::Entry)
                .collect(),
        ))
    }

    /// Turns to an account, and returns its balance at the period's start.
    fn open(&mut self, tenant: TenantId) -> Result<Vec<Item>, String> {
        let ledger = Ledger { source: self.source, tenant, now: self.now };
        let end = ledger.last_before(self.period.end)?.map_or(0, |last| last.number + 1);
        let before = if end == 0 { None } else { ledger.last_before(self.period.start)? };
        let done = if tenant == self.after.0 { self.after.1 } else { 0 };
        let first = before.as_ref().map_or(0, |entry| entry.number).max(done).saturating_add(1);
        self.unread = (tenant, first..end);
        let is_shared =
            |entry: &LedgerEntry| entry.booking.as_ref().is_some_and(|one| !one.other_balances.is_empty());
        let before =
            before.filter(|entry| entry.number > done && (!entry.balance.is_zero() || is_shared(entry)));
        Ok(before
            .map(|entry| Item::BroughtForward(LedgerEntry { at: self.period.start, ..entry }))
            .into_iter()
            .collect())
    }
}

impl<T: Iterator<Item = TenantId>> Iterator for Journal<'_, T> {
    type Item = Result<Item, String>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            if let Some(item) = self.page.next() {
                return Some(Ok(item));
            }
            match self.read_page() {
                Ok(page) => self.page = page?.into_iter(),
                Err(error) => return Some(Err(error)),
            }
        }
    }
}

/// The currency of a ledger. That of a tenant which was deleted before version 5 is known only from its invoices.
pub fn currency_of(state: &State, tenant: TenantId) -> &str {
    match state.billing.account_currency(&state.common, tenant) {
        "" => state
            .invoices_of(tenant)
            .next_back()
            .map_or(UNKNOWN_CURRENCY, |invoice| invoice.currency.as_str()),
        known => known,
    }
}

/// The contra account of a kind of entry, below the top-level account from which hledger infers its type.
pub fn contra_account(kind: EntryKind) -> String {
    let class = match kind {
        EntryKind::TopUp | EntryKind::PaymentReversal | EntryKind::IssuerTransfer => "assets",
        EntryKind::Tax | EntryKind::Surcharge => "liabilities",
        EntryKind::Opening => "equity",
        EntryKind::WriteOff | EntryKind::Adjustment => "expenses",
        EntryKind::Call
        | EntryKind::Sms
        | EntryKind::Invoice
        | EntryKind::Order
        | EntryKind::Charge
        | EntryKind::Refund
        | EntryKind::CreditNote
        | EntryKind::Rounding
        | EntryKind::IncludedTax => "revenues",
    };
    format!("{class}:{}", kind.contra_account())
}

/// A transaction in the plain-text format of hledger and Ledger.
pub struct PlainText<'a> {
    pub date: &'a str,
    pub code: &'a str,
    pub description: &'a str,
    /// Those with an empty value are omitted.
    pub tags: &'a [(&'a str, &'a str)],
    pub currency: &'a str,
}

impl PlainText<'_> {
    /// Moves an amount from the account `credit` to the account `debit`.
    pub fn transfer(&self, debit: &str, credit: &str, amount: Money) -> String {
        let (head, currency) = (self.head(), self.currency);
        format!("{head}    {debit}  {amount} {currency}\n    {credit}  {} {currency}\n\n", amount.negated())
    }

    /// Sets a balance. It books nothing if the preceding period's file is read too.
    pub fn assignment(&self, account: &str, other: &str, balance: Money) -> String {
        format!("{}    {account}  = {balance} {}\n    {other}\n\n", self.head(), self.currency)
    }

    fn head(&self) -> String {
        // A semicolon would start a comment, and a line break a posting.
        let plain = |text: &str| text.replace(|c: char| c.is_control() || c == ';', " ");
        let tags = self.tags.iter().filter(|(_, value)| !value.is_empty());
        let tags: Vec<String> =
            tags.map(|(name, value)| format!("    ; {name}: {}\n", plain(value))).collect();
        format!("{} ({}) {}\n{}", self.date, self.code, plain(self.description).trim(), tags.concat())
    }
}
