//! Sums the ledger entries, CDRs and SMS of each account, and compares the sums with its balance and invoices.

mod checkpoint;

use std::collections::{BTreeMap, VecDeque};

use tandem_state::archive::{ArchivePayload, Stream};
use tandem_state::billing::money::Money;
use tandem_state::billing::{Audit, LedgerSums};
use tandem_state::messaging::chat::ChatRecord;
use tandem_state::{EntryKind, State, TenantId};

use super::record::StoredRecord;
use super::{Archive, ArchiveError};
use crate::segment::Cursor;

/// Per-tenant totals of the archive records read so far.
#[derive(Debug)]
pub struct Reconciler {
    tallies: [StreamTally; 3],
    sums: BTreeMap<TenantId, Sums>,
    audit: Audit,
    /// The records of each stream that the last checkpoint has.
    saved: [u64; 3],
    /// If records are lost: each account's differences at the first comparison. Only a change of them is an alarm.
    unexplained: Option<BTreeMap<TenantId, (i128, i128)>>,
}

#[derive(Debug)]
struct StreamTally {
    stream: Stream,
    cursor: Cursor,
    /// Records read but not summed yet, because they may be newer than the state being compared.
    pending: VecDeque<(u64, TenantId, Sums)>,
}

/// The totals of an account's records.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize)]
struct Sums {
    /// The sum of its ledger entries. Must equal its balance.
    entries: i128,
    /// The cost of its CDRs and SMS minus the ledger's charges for them. Must be zero.
    calls: i128,
    /// Must agree with its invoices.
    ledger: LedgerSums,
}

impl Sums {
    fn of_calls(cost: Money) -> Sums {
        Sums { calls: cost.0.into(), ..Sums::default() }
    }
}

impl Default for Reconciler {
    fn default() -> Reconciler {
        let tally = |stream| StreamTally { stream, cursor: Cursor::at(0), pending: VecDeque::new() };
        Reconciler {
            tallies: [Stream::Ledger, Stream::Cdrs, Stream::Chat].map(tally),
            sums: BTreeMap::new(),
            audit: Audit::default(),
            saved: [0; 3],
            unexplained: None,
        }
    }
}

impl Archive {
    /// Reconciles this node's archive from the first record up to `state`. Returns the mismatched accounts.
    pub fn reconcile(&self, state: &State) -> Result<Vec<String>, ArchiveError> {
        let mut reconciler = Reconciler::default();
        loop {
            if let Some(mismatches) = reconciler.step(self, state)? {
                return Ok(mismatches);
            }
        }
    }
}

impl Reconciler {
    /// Whether it has a checkpoint.
    pub fn is_resumed(&self) -> bool {
        self.saved != [0; 3]
    }

    /// Reads one chunk. Returns the mismatched accounts once all records up to `state` are read.
    pub fn step(&mut self, archive: &Archive, state: &State) -> Result<Option<Vec<String>>, ArchiveError> {
        // After a start, the node may still be replaying the entries of the checkpoint.
        if self.tallies.iter().zip(self.saved).any(|(tally, saved)| state.archive.count(tally.stream) < saved)
        {
            return Ok(None);
        }
        self.skip_expired(state);
        let mut is_done = true;
        for tally in &mut self.tallies {
            let end = state.archive.count(tally.stream);
            if tally.cursor.number() < end {
                tally.read_chunk(archive)?;
            }
            is_done &= tally.cursor.number() >= end;
            while tally.pending.front().is_some_and(|(number, ..)| *number < end)
                && let Some((_, tenant, sums)) = tally.pending.pop_front()
            {
                let sum = self.sums.entry(tenant).or_default();
                (sum.entries, sum.calls) = (sum.entries + sums.entries, sum.calls + sums.calls);
                sum.ledger = sum.ledger.plus(sums.ledger);
            }
        }
        Ok(is_done.then(|| self.mismatches(archive, state)))
    }

    /// Starts again at the state's floor if CDRs have expired that were not read. The state has their sums.
    fn skip_expired(&mut self, state: &State) {
        let first = state.privacy.first_retained(Stream::Cdrs);
        if self.tallies.iter().all(|tally| tally.stream != Stream::Cdrs || tally.cursor.number() >= first) {
            return;
        }
        *self = Reconciler::default();
        for tally in self.tallies.iter_mut().filter(|tally| tally.stream == Stream::Cdrs) {
            tally.cursor = Cursor::at(first);
        }
        let costs = state.privacy.expired_costs().iter();
        self.sums = costs.map(|(payer, cost)| (*payer, Sums::of_calls(*cost))).collect();
    }

    /// One text for each account that has a difference.
    fn mismatches(&mut self, archive: &Archive, state: &State) -> Vec<String> {
        let sums_of = |tenant: TenantId| self.sums.get(&tenant).copied().unwrap_or_default();
        let mut found: BTreeMap<TenantId, Vec<String>> = BTreeMap::new();
        let imported = state.imports.unmatched_costs();
        let differences = state.billing.accounts().iter().map(|(tenant, account)| {
            let Sums { entries, calls, .. } = sums_of(*tenant);
            let calls = calls - imported.get(tenant).map_or(0, |cost| i128::from(cost.0));
            (*tenant, (entries - i128::from(account.balance.0), calls))
        });
        let differences: BTreeMap<_, _> = differences.collect();
        if self.tallies.iter().any(|tally| archive.shared.has_lost(tally.stream)) {
            self.unexplained.get_or_insert_with(|| differences.clone());
        }
        for (tenant, (off, calls)) in differences {
            let known =
                self.unexplained.as_ref().and_then(|all| all.get(&tenant).copied()).unwrap_or_default();
            let (off, calls) = (off - known.0, calls - known.1);
            if (off, calls) != (0, 0) {
                found.insert(tenant, vec![format!("ledger {off:+}, CDRs {calls:+} millionths")]);
            }
        }
        if !archive.shared.has_lost(Stream::Ledger) {
            for (tenant, difference) in self.audit.differences(state, |tenant| sums_of(tenant).ledger) {
                found.entry(tenant).or_default().push(difference);
            }
        }
        found
            .into_iter()
            .filter(|(tenant, _)| !state.imports.is_ahead(*tenant))
            .map(|(tenant, all)| format!("{} ({})", state.tenant_name(tenant), all.join(", ")))
            .collect()
    }
}

impl StreamTally {
    fn read_chunk(&mut self, archive: &Archive) -> Result<(), ArchiveError> {
        let mut cursor = self.cursor;
        let records = archive.shared.scan(self.stream, &mut cursor)?;
        if cursor.number() != self.cursor.number() + records.len() as u64 {
            return Err(ArchiveError::Storage("CDRs have expired since this state".into()));
        }
        self.cursor = cursor;
        for record in records {
            let (tenant, sums) = match StoredRecord(record.payload).decode()?.payload {
                ArchivePayload::Cdr(cdr) => {
                    let sums = |cost: Option<Money>| Sums::of_calls(cost.unwrap_or_default());
                    let reseller_charges = cdr.charge.iter().flat_map(|charge| charge.reseller_charges());
                    let reseller_charges =
                        reseller_charges.map(|level| (record.number, level.reseller, sums(level.cost)));
                    self.pending.extend(reseller_charges.filter(|(_, _, sums)| *sums != Sums::default()));
                    (cdr.tenant, sums(cdr.cost))
                }
                ArchivePayload::Entry(entry) => {
                    let amount = i128::from(entry.entry.amount.0);
                    let is_of_cdr = entry.entry.is_cost_of_call();
                    let calls = if is_of_cdr || entry.entry.kind == EntryKind::Sms { amount } else { 0 };
                    (entry.tenant, Sums { entries: amount, calls, ledger: LedgerSums::of(&entry) })
                }
                ArchivePayload::Chat(chat) => {
                    let sms = match *chat {
                        ChatRecord::Message(message) => message.sms,
                        ChatRecord::Update(update) => Some(update.sms),
                    };
                    for (payer, cost) in sms.into_iter().flat_map(|sms| sms.bookings) {
                        self.pending.push_back((record.number, payer, Sums::of_calls(cost)));
                    }
                    continue;
                }
                ArchivePayload::Event(_)
                | ArchivePayload::Audit(_)
                | ArchivePayload::Queue(_)
                | ArchivePayload::Lost => continue,
            };
            if sums != Sums::default() {
                self.pending.push_back((record.number, tenant, sums));
            }
        }
        Ok(())
    }
}
