//! Recovers what the cluster may lack from a lost or diverged node's data directory: CDRs, payments, audio, and the
//! list of other changes.
//!
//! These are the records in its archive, plus those that its Raft log produces but that it had not yet archived. A part
//! that cannot be read costs only that part, and is listed.

pub(crate) mod audio;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;
use std::path::Path;

use tandem_encoding::{Record, encode};
use tandem_state::archive::{ArchivePayload, ArchiveRecord, Archived, Stream};
use tandem_state::billing::EntryKind;
use tandem_state::calls::refused_cdr;
use tandem_state::survival::EndedCall;
use tandem_state::{Cdr, ClusterId, LedgerEntry, NodeId, State, TenantId};
use tandem_storage::archive::record::{StoredRecord, noun};
use tandem_storage::archive::store::ArchiveStore;
use tandem_storage::archive::{Archive, ArchiveError};

use super::offline::{OfflineNode, open_archive};
use crate::cluster::StartError;
use crate::membership::identity::{Identity, from_hex, to_hex};
use crate::membership::lost::Progress;
use crate::membership::starts::Starts;
use crate::membership::superseded;
use crate::security::storage_key::DataDirectory;
use crate::version::read_stored;

/// The result of [`salvage`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Salvaged {
    /// The node's cluster.
    pub cluster_id: ClusterId,
    /// That cluster's generation.
    pub generation: u64,
    /// All its CDRs with their log positions, oldest first.
    pub cdrs: Vec<(u64, Cdr)>,
    /// The node.
    pub node: NodeId,
    /// The calls in its survival journal that its archive lacks.
    pub journal: Vec<EndedCall>,
    /// Its ledger entries that no CDR or invoice brings back, with their log positions, oldest first.
    pub payments: Vec<(u64, LedgerEntry)>,
    /// Its state, which has its recordings and messages.
    state: Option<Box<State>>,
    /// Its latest audit records, newest first.
    pub changes: VecDeque<ArchiveRecord>,
    /// The names of its tenants. Two histories can give one ID to different tenants.
    pub tenants: BTreeMap<TenantId, String>,
    /// Set if the storage key is missing. The records that were only in the Raft log are then left out.
    pub key_error: Option<String>,
    /// The older records that the node had yet to fetch, in words.
    pub unfetched: Vec<String>,
    /// The parts that are damaged, in words.
    pub damaged: Vec<String>,
    /// `None` unless all that the node had was read.
    pub receipt: Option<SalvageReceipt>,
}

/// Tells the cluster how far a node's disk has been salvaged.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SalvageReceipt {
    #[n(1)]
    pub(crate) node: NodeId,
    #[n(2)]
    pub(crate) progress: Progress,
}

/// Bytes read at once.
const CHUNK_BYTES: usize = 4 * 1024 * 1024;
/// The most audit records that are compared with the cluster's.
const CHANGES_MAX: usize = 100_000;

/// Reads a stopped node's data directory. The directory is opened as the node would open it: this locks it, truncates
/// torn tails, writes durable marks and updates the index. It must therefore be writable, and may be a copy. No
/// acknowledged record is removed.
pub async fn salvage(directory: &DataDirectory) -> Result<Salvaged, StartError> {
    let without_log = match OfflineNode::open(directory).await {
        Ok(node) => {
            node.log.close().await;
            let tenants =
                node.state.index().by_name.iter().map(|(name, id)| (*id, name.to_string())).collect();
            let mut found = Salvaged { tenants, ..Salvaged::default() }
                .read(directory, &node.identity, &node.replayed)
                .await;
            found.add_emergency_cdrs(&directory.path, &node.state);
            found.state = Some(Box::new(node.state.clone()));
            let receipt = SalvageReceipt { node: found.node, progress: node.progress(&directory.path) };
            return Ok(Salvaged { receipt: found.damaged.is_empty().then_some(receipt), ..found });
        }
        // The archive is not encrypted, and the key may have been lost with the machine.
        Err(StartError::StorageKey(why)) => Salvaged { key_error: Some(why), ..Salvaged::default() },
        Err(StartError::Damaged(why)) => {
            let what = format!("the last records, which only the Raft log has: {why}");
            Salvaged { damaged: vec![what], ..Salvaged::default() }
        }
        Err(error) => return Err(error),
    };
    let (identity, _lock) = super::directory::lock(&directory.path)?;
    Ok(without_log.read(directory, &identity, &[]).await)
}

/// Keeps a stopped node from ever starting again, if its cluster has reached a higher generation.
pub fn keep_out(data: &Path, generation: u64) -> Result<(), StartError> {
    let (identity, _lock) = super::directory::lock(data)?;
    if generation > identity.generation {
        Starts::open(data)?.note_refusal(superseded::refusal(generation, identity.generation));
    }
    Ok(())
}

impl Salvaged {
    async fn read(mut self, directory: &DataDirectory, of: &Identity, replayed: &[Archived]) -> Salvaged {
        (self.cluster_id, self.generation, self.node) = (of.cluster, of.generation, of.node);
        let archive =
            open_archive(directory).inspect_err(|error| self.damaged.push(format!("the archive: {error}")));
        for stream in [Stream::Cdrs, Stream::Ledger, Stream::Audit] {
            let count = archive.as_ref().map_or(0, |archive| self.read_stream(archive, stream));
            let later = replayed.iter().map(|archived| &archived.record);
            later
                .filter(|record| record.stream == stream && record.seq >= count)
                .for_each(|one| self.take(one.clone()));
        }
        if let Ok(archive) = archive {
            archive.sync_handle().close().await;
        }
        let archived: BTreeSet<_> = self.cdrs.iter().map(|(_, cdr)| cdr.call).collect();
        match crate::survival::read_journal(&directory.path) {
            Ok(journal) => self.journal = journal.ended().collect(),
            Err(error) => self.damaged.push(format!("the calls of survival mode: {error}")),
        }
        if crate::survival::has_damaged_journal(&directory.path) {
            self.damaged.push("some calls of survival mode".to_owned());
        }
        self.journal.retain(|call| call.cdrs.iter().any(|cdr| !archived.contains(&cdr.call)));
        self
    }

    /// Adds the CDRs of emergency calls that are in no log, and so have no position.
    fn add_emergency_cdrs(&mut self, data: &Path, state: &State) {
        let stored = crate::alerts::memory::emergency_cdrs(data)
            .inspect_err(|error| self.damaged.push(format!("the emergency calls without a quorum: {error}")));
        for call in stored.into_iter().flatten() {
            let is_logged = state.calls.active().contains_key(&call.id)
                || self.cdrs.iter().rev().any(|(_, cdr)| cdr.call == call.id);
            if let Some(tenant) = state.tenant(call.tenant).filter(|_| !is_logged) {
                let end = call.end.unwrap_or(call.start).max(call.start);
                self.cdrs.push((u64::MAX, refused_cdr(&call, self.node, end, tenant.currency.clone())));
            }
        }
    }

    fn take(&mut self, record: ArchiveRecord) {
        match record.payload {
            ArchivePayload::Cdr(cdr) => self.cdrs.push((record.position, *cdr)),
            ArchivePayload::Entry(entry) if is_payment(entry.entry.kind) => {
                self.payments.push((record.position, *entry))
            }
            ArchivePayload::Audit(_) => {
                self.changes.push_front(record);
                self.changes.truncate(CHANGES_MAX);
            }
            _ => {}
        }
    }

    /// Returns the number of records in the stream.
    fn read_stream(&mut self, store: &ArchiveStore, stream: Stream) -> u64 {
        let (archive, count) = (store.reader(), store.head(stream).count);
        // Moved records are from closed months, which the cluster has too. The objects of a removed node are deleted.
        let mut seq = archive.first_retained(stream).max(archive.end_of_moved(stream).unwrap_or(0));
        if stream == Stream::Audit {
            seq = seq.max(count.saturating_sub(CHANGES_MAX as u64));
        }
        while seq < count {
            if let Some(gap) = archive.gap_at(stream, seq) {
                self.unfetched.push(format!("{} {}", gap.to.count - seq, noun(stream)));
                seq = gap.to.count;
                continue;
            }
            let (found, end) = intact_from(&archive, stream, seq..count);
            let records = Vec::from_iter(found.iter().filter_map(|stored| stored.decode().ok()));
            let lost = (end - seq).saturating_sub(records.len() as u64);
            self.damaged
                .extend((lost > 0).then(|| format!("{lost} of the {} {seq} to {}", noun(stream), end - 1)));
            records.into_iter().for_each(|record| self.take(record));
            seq = end;
        }
        count
    }
}

fn is_payment(kind: EntryKind) -> bool {
    matches!(kind, EntryKind::TopUp | EntryKind::PaymentReversal | EntryKind::Refund | EntryKind::Adjustment)
}

/// The intact ones among the first records of a range, and the number after those that were tried.
fn intact_from(
    archive: &Archive,
    stream: Stream,
    Range { start, end }: Range<u64>,
) -> (Vec<StoredRecord>, u64) {
    let of_damaged_file = || -> Result<_, ArchiveError> {
        let reader = archive.shared.reader(stream)?;
        let file = reader.file_of(start)?;
        let intact = reader.intact_records(&file)?.split_off(&start).into_values().map(StoredRecord);
        let next_gap = archive.gap_after(stream, start).map_or(end, |gap| gap.from.count);
        Ok((intact.collect(), file.end.min(next_gap).clamp(start + 1, end)))
    };
    match archive.shared.stored_from(stream, start, CHUNK_BYTES) {
        Ok(found) if !found.is_empty() => {
            let next = start + found.len() as u64;
            (found, next)
        }
        _ => of_damaged_file().unwrap_or((Vec::new(), end)),
    }
}

/// Encodes a salvaged record as text, for the API.
pub fn salvaged_to_text(record: &impl Record) -> String {
    to_hex(&encode(record))
}

/// Decodes the output of [`salvaged_to_text`]. `None` if the text is invalid.
pub fn salvaged_from_text<T: Record>(text: &str) -> Option<T> {
    read_stored(&from_hex(text)?).ok()
}
