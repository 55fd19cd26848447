//! Finds the place of a cut in an account's ledger.
//!
//! A cut divides the entries by their number, so consecutive periods have each entry once, even if a step of the clock
//! has put their times out of order. The few entries with a date of their own then change sides.

use std::collections::BTreeMap;
use std::ops::Range;

use tandem_state::billing::money::Money;
use tandem_state::billing::{CreditorBalance, DatedLink, Day, LedgerSource};
use tandem_state::{ClusterTime, LedgerEntry, State, TenantId};

use super::creditors::{creditor_of, shares_after};
use super::period::Cut;

/// One account's ledger.
#[derive(Clone, Copy)]
pub struct Ledger<'a> {
    pub source: &'a dyn LedgerSource,
    pub tenant: TenantId,
    pub now: ClusterTime,
}

/// The entries of a ledger that are before a cut.
#[derive(Debug, Clone, Default)]
pub struct Position {
    /// The last entry that was booked before the cut.
    pub(super) last: Option<LedgerEntry>,
    /// The entries that their date puts on the other side, by number.
    pub(super) moved: BTreeMap<u64, LedgerEntry>,
}

impl Ledger<'_> {
    pub(super) fn entry_before(&self, number: u64) -> Result<Option<LedgerEntry>, String> {
        Ok(self.source.entries_before(self.tenant, number, 1)?.pop())
    }

    /// The entries with these numbers, oldest first.
    pub(super) fn entries(&self, numbers: Range<u64>) -> Result<Vec<LedgerEntry>, String> {
        let count = usize::try_from(numbers.end.saturating_sub(numbers.start)).unwrap_or(0);
        let newest_first = self.source.entries_before(self.tenant, numbers.end, count)?;
        Ok(newest_first.into_iter().rev().filter(|entry| entry.number >= numbers.start).collect())
    }

    /// An entry that a wrong clock has put in the future goes with the next one that is not.
    fn is_booked_before(&self, cut: Cut, number: u64, last: &LedgerEntry) -> Result<bool, String> {
        for number in number..last.number {
            // A recovery may have lost the ledger's beginning.
            let Some(entry) = self.entry_before(number + 1)? else { return Ok(true) };
            if entry.at <= self.now {
                return Ok(cut.has_booking(&entry, self.now));
            }
        }
        Ok(cut.has_booking(last, self.now))
    }

    /// Reads about log2 of the ledger's entries.
    fn last_before(&self, cut: Cut, last: &LedgerEntry) -> Result<Option<LedgerEntry>, String> {
        if cut.has_booking(last, self.now) {
            return Ok(Some(last.clone()));
        }
        // The probes do not depend on the ledger's length, so later entries do not move the cut.
        let mut found = 0;
        for bit in (0..u64::BITS).rev() {
            let probe = found | (1 << bit);
            if probe < last.number && self.is_booked_before(cut, probe, last)? {
                found = probe;
            }
        }
        self.entry_before(found + 1)
    }

    /// The entries with a date of their own, newest first: at least those after a number, and those from a day on.
    pub(super) fn dated(&self, after: u64, from: Option<Day>) -> Result<Vec<LedgerEntry>, String> {
        let is_needed = |link: &DatedLink| link.entry > after || from.is_some_and(|day| link.latest >= day);
        let (mut next, mut found) = (self.entry_before(u64::MAX)?, Vec::new());
        while let Some(entry) = next.take() {
            let link = entry.booking.as_ref().and_then(|booking| booking.previous);
            if let Some(link) = link.filter(|link| is_needed(link) && link.entry < entry.number) {
                next = self.entry_before(link.entry + 1)?;
            }
            found.extend(entry.own_date().map(|_| entry));
        }
        Ok(found)
    }

    /// The numbers of the entries that were booked in a period.
    pub fn numbers_in(&self, period: &Range<ClusterTime>) -> Result<Range<u64>, String> {
        let after = |time| self.position(Cut::at(time)).map(|position| position.number() + 1);
        Ok(after(period.start)?..after(period.end)?)
    }

    pub fn position(&self, cut: Cut) -> Result<Position, String> {
        let Some(last) = self.entry_before(u64::MAX)?.filter(|_| cut.time.0 > 0) else {
            return Ok(Position::default());
        };
        let mut position = Position { last: self.last_before(cut, &last)?, moved: BTreeMap::new() };
        if let Some(day) = cut.day() {
            let number = position.number();
            let is_moved = |one: &LedgerEntry| cut.has(one.own_date(), one.at) != (one.number <= number);
            let moved = self.dated(number, Some(day))?.into_iter().filter(is_moved);
            position.moved = moved.map(|entry| (entry.number, entry)).collect();
        }
        Ok(position)
    }
}

impl Position {
    /// The number of the last entry that was booked before the cut; 0 if there is none.
    pub(super) fn number(&self) -> u64 {
        self.last.as_ref().map_or(0, |entry| entry.number)
    }

    pub(super) fn has(&self, number: u64) -> bool {
        (number <= self.number()) != self.moved.contains_key(&number)
    }

    /// Each entry that has changed sides, with what that adds to the balance.
    pub(super) fn changes(&self) -> impl Iterator<Item = (&LedgerEntry, Money)> {
        self.moved.values().map(|one| {
            (one, if one.number > self.number() { one.entry.amount } else { one.entry.amount.negated() })
        })
    }

    /// Each creditor's share of the balance. The first is that of the last entry's creditor, and can be zero.
    pub fn shares(&self, state: &State) -> Vec<CreditorBalance> {
        let mut shares = self.last.as_ref().map(|last| shares_after(state, last)).unwrap_or_default();
        for (entry, balance) in self.changes() {
            let creditor = creditor_of(state, entry);
            match shares.iter_mut().find(|share| share.creditor == creditor) {
                Some(share) => share.balance = share.balance.plus(balance),
                None => shares.push(CreditorBalance { creditor, balance }),
            }
        }
        shares
    }
}
