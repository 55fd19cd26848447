//! The CDRs that a node has written alone, until the log has them. The node stores each [`JournalEntry`] in a file.

use std::collections::BTreeMap;
use std::sync::Arc;

use tandem_encoding::Record;

use super::Serial;
use crate::billing::money::Money;
use crate::calls::Cdr;
use crate::ids::{CallId, Incarnation, TenantId};

/// The most CDRs that wait in a journal. Calls that are up when it is full still add theirs.
pub const CDRS_MAX: usize = 200_000;
/// A report ends with the call that brings it to this many CDRs.
const REPORTED_MAX: usize = 50;
/// The serials of the calls that a crash has ended follow all others of their process.
const INTERRUPTED: u64 = 1 << 62;

/// The final CDRs of one call.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct EndedCall {
    #[n(1)]
    pub serial: Serial,
    #[n(2)]
    pub cdrs: Vec<Arc<Cdr>>,
}

/// A record of the journal's file. A later record of a call replaces the earlier ones.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum JournalEntry {
    /// The CDRs that an answered call gets if this process dies now.
    #[n(1)]
    Answered(#[n(1)] Incarnation, #[n(2)] Vec<Arc<Cdr>>),
    #[n(2)]
    Ended(#[n(1)] EndedCall),
}

#[derive(Debug, Clone, Default)]
pub struct Journal {
    ended: BTreeMap<Serial, Vec<Arc<Cdr>>>,
    answered: BTreeMap<CallId, (Incarnation, Vec<Arc<Cdr>>)>,
    /// The number of CDRs in `ended`, by tenant and in all.
    per_tenant: BTreeMap<TenantId, usize>,
    cdrs: usize,
}

impl Journal {
    /// The journal of a process that has ended. Its answered calls end as they were last recorded. Their serials follow
    /// from the file alone, so the node and `tandem salvage` give them the same ones.
    pub fn recover(entries: impl IntoIterator<Item = JournalEntry>) -> Journal {
        let mut journal = Journal::default();
        entries.into_iter().for_each(|entry| journal.add(entry));
        for ((incarnation, cdrs), number) in
            std::mem::take(&mut journal.answered).into_values().zip(INTERRUPTED..)
        {
            journal.add(JournalEntry::Ended(EndedCall { serial: Serial { incarnation, number }, cdrs }));
        }
        journal
    }

    pub(super) fn add(&mut self, entry: JournalEntry) {
        match entry {
            JournalEntry::Answered(incarnation, cdrs) => {
                let call = cdrs.first().map(|cdr| cdr.call);
                self.answered.extend(call.map(|call| (call, (incarnation, cdrs))));
            }
            JournalEntry::Ended(EndedCall { serial, cdrs }) if !self.ended.contains_key(&serial) => {
                for cdr in &cdrs {
                    self.answered.remove(&cdr.call);
                    *self.per_tenant.entry(cdr.tenant).or_default() += 1;
                }
                self.cdrs += cdrs.len();
                self.ended.insert(serial, cdrs);
            }
            JournalEntry::Ended(_) => {}
        }
    }

    /// Drops the calls up to a serial that the log has booked.
    pub(super) fn forget(&mut self, reported: Serial) {
        while let Some(first) = self.ended.first_entry().filter(|first| *first.key() <= reported) {
            for cdr in first.remove() {
                self.per_tenant.entry(cdr.tenant).and_modify(|count| *count -= 1);
                self.cdrs -= 1;
            }
        }
    }

    /// The calls that have ended, in the order of their reports.
    pub fn ended(&self) -> impl Iterator<Item = EndedCall> {
        self.ended.iter().map(|(serial, cdrs)| EndedCall { serial: *serial, cdrs: cdrs.clone() })
    }

    pub(super) fn next_report(&self) -> Vec<EndedCall> {
        let mut count = 0;
        let fits = |call: &EndedCall| {
            let before = count;
            count += call.cdrs.len();
            before < REPORTED_MAX
        };
        self.ended().take_while(fits).collect()
    }

    /// The records of a file that has nothing outdated.
    pub fn entries(&self) -> impl Iterator<Item = JournalEntry> {
        let answered = self.answered.values().map(|(of, cdrs)| JournalEntry::Answered(*of, cdrs.clone()));
        self.ended().map(JournalEntry::Ended).chain(answered)
    }

    /// The number of those records.
    pub fn calls(&self) -> usize {
        self.ended.len() + self.answered.len()
    }

    /// The number of CDRs that wait for the log.
    pub fn waiting_cdrs(&self) -> usize {
        self.cdrs
    }

    /// A tenant gets more only while it holds less than is free, so it cannot take another's room.
    pub(super) fn has_room_for(&self, tenant: TenantId) -> bool {
        self.per_tenant.get(&tenant).copied().unwrap_or(0) < CDRS_MAX.saturating_sub(self.cdrs)
    }

    /// The amounts that the payers owe for the calls that wait.
    pub(super) fn costs(&self) -> impl Iterator<Item = (TenantId, Money)> {
        self.ended.values().flatten().flat_map(|cdr| cdr.costs())
    }
}
