//! A ledger in memory, for simulations and benchmarks that have no archive.

use std::collections::BTreeMap;
use std::ops::Range;

use tandem_state::archive::ArchivePayload;
use tandem_state::billing::LedgerSource;
use tandem_state::{Applied, Cdr, ClusterTime, LedgerEntry, TenantId};

/// The ledger entries and CDRs of the log entries that it was given.
#[derive(Debug, Clone, Default)]
pub struct MemoryLedger {
    entries: BTreeMap<TenantId, Vec<LedgerEntry>>,
    cdrs: BTreeMap<String, Cdr>,
}

impl MemoryLedger {
    pub fn add(&mut self, applied: &Applied) {
        for archived in &applied.archive {
            match &archived.record.payload {
                ArchivePayload::Entry(entry) => {
                    self.entries.entry(entry.tenant).or_default().push(LedgerEntry::clone(entry));
                }
                ArchivePayload::Cdr(cdr) => drop(self.cdrs.insert(cdr.id.clone(), Cdr::clone(cdr))),
                ArchivePayload::Event(_)
                | ArchivePayload::Audit(_)
                | ArchivePayload::Chat(_)
                | ArchivePayload::Queue(_)
                | ArchivePayload::Lost => {}
            }
        }
    }

    /// An account's entries, oldest first.
    pub fn entries(&self, tenant: TenantId) -> &[LedgerEntry] {
        self.entries.get(&tenant).map_or(&[], Vec::as_slice)
    }
}

impl LedgerSource for MemoryLedger {
    fn entries_before(&self, payer: TenantId, before: u64, limit: usize) -> Result<Vec<LedgerEntry>, String> {
        let all = self.entries(payer);
        let end = all.partition_point(|entry| entry.number < before);
        Ok(all.iter().take(end).rev().take(limit).cloned().collect())
    }

    fn cdr_by_id(&self, id: &str) -> Result<Option<Cdr>, String> {
        Ok(self.cdrs.get(id).cloned())
    }

    fn visit_cdrs(
        &self,
        tenant: TenantId,
        started: Range<ClusterTime>,
        visit: &mut dyn FnMut(Cdr),
    ) -> Result<(), String> {
        self.cdrs
            .values()
            .filter(|cdr| cdr.tenant == tenant && started.contains(&cdr.start))
            .cloned()
            .for_each(visit);
        Ok(())
    }
}
