//! Recovers the CDRs and payments that the cluster may lack from a lost or diverged node's data directory.
//!
//! These are the records in its archive, plus those that its Raft log produces but that it had not yet archived.

use std::collections::{BTreeMap, BTreeSet};

use tandem_encoding::{Record, encode};
use tandem_state::archive::{ArchivePayload, Archived, Stream};
use tandem_state::billing::EntryKind;
use tandem_state::survival::EndedCall;
use tandem_state::{Cdr, ClusterId, LedgerEntry, NodeId, TenantId};

use super::offline::{OfflineNode, damaged, open_archive};
use crate::cluster::StartError;
use crate::membership::identity::{Identity, from_hex, to_hex};
use crate::security::storage_key::DataDirectory;
use crate::storage::archive::store::ArchiveStore;
use crate::version::read_stored;

/// The result of [`salvage`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Salvaged {
    /// The node's cluster.
    pub cluster_id: ClusterId,
    /// That cluster's generation.
    pub generation: u64,
    /// All its CDRs, oldest first.
    pub cdrs: Vec<Cdr>,
    /// The node.
    pub node: NodeId,
    /// The calls in its survival journal that its archive lacks.
    pub journal: Vec<EndedCall>,
    /// Its ledger entries that no CDR or invoice brings back, oldest first.
    pub payments: Vec<LedgerEntry>,
    /// The names of its tenants. Two histories can give one ID to different tenants.
    pub tenants: BTreeMap<TenantId, String>,
    /// Set if the storage key is missing. The records that were only in the Raft log are then left out.
    pub key_error: Option<String>,
}

/// Bytes read at once.
const CHUNK_BYTES: usize = 4 * 1024 * 1024;

/// Reads a stopped node's data directory. The directory is opened as the node would open it: this locks it, truncates
/// torn tails, writes durable marks and updates the index. It must therefore be writable, and may be a copy. No
/// acknowledged record is removed.
pub async fn salvage(directory: &DataDirectory) -> Result<Salvaged, StartError> {
    match OfflineNode::open(directory).await {
        Ok(node) => {
            node.log.close().await;
            let tenants =
                node.state.index().by_name.iter().map(|(name, id)| (*id, name.to_string())).collect();
            Ok(Salvaged { tenants, ..read(directory, &node.identity, &node.replayed).await? })
        }
        // The archive is not encrypted, and the key may have been lost with the machine.
        Err(StartError::StorageKey(why)) => {
            let (identity, _lock) = super::directory::lock(&directory.path)?;
            Ok(Salvaged { key_error: Some(why), ..read(directory, &identity, &[]).await? })
        }
        Err(error) => Err(error),
    }
}

async fn read(
    directory: &DataDirectory,
    of: &Identity,
    replayed: &[Archived],
) -> Result<Salvaged, StartError> {
    let (archive, mut cdrs, mut payments) = (open_archive(directory)?, Vec::new(), Vec::new());
    let read = [Stream::Cdrs, Stream::Ledger].into_iter().try_for_each(|stream| {
        visit(&archive, stream, replayed, &mut |payload| match payload {
            ArchivePayload::Cdr(cdr) => cdrs.push(*cdr),
            ArchivePayload::Entry(entry) if is_payment(entry.entry.kind) => payments.push(*entry),
            _ => {}
        })
    });
    archive.sync_handle().close().await;
    let (cluster_id, generation) = (of.cluster, of.generation);
    let archived: BTreeSet<_> = cdrs.iter().map(|cdr| cdr.call).collect();
    let mut journal: Vec<EndedCall> = crate::survival::read_journal(&directory.path)?.ended().collect();
    journal.retain(|call| call.cdrs.iter().any(|cdr| !archived.contains(&cdr.call)));
    read.map(|()| Salvaged {
        cluster_id,
        generation,
        node: of.node,
        journal,
        cdrs,
        payments,
        tenants: BTreeMap::new(),
        key_error: None,
    })
}

fn is_payment(kind: EntryKind) -> bool {
    matches!(kind, EntryKind::TopUp | EntryKind::PaymentReversal | EntryKind::Refund | EntryKind::Adjustment)
}

/// Visits a stream's records in the archive, and then the later ones among `replayed`.
fn visit(
    archive: &ArchiveStore,
    stream: Stream,
    replayed: &[Archived],
    visit: &mut dyn FnMut(ArchivePayload),
) -> Result<(), StartError> {
    let count = archive.head(stream).count;
    // Moved records are from closed months, which the cluster has too. The objects of a removed node are deleted.
    let mut seq =
        archive.reader().first_retained(stream).max(archive.reader().end_of_moved(stream).map_err(damaged)?);
    while seq < count {
        let found = archive.reader().shared.stored_from(stream, seq, CHUNK_BYTES).map_err(damaged)?;
        if found.is_empty() {
            return Err(damaged(format!("record {seq} of {count} {stream:?} is missing")));
        }
        seq += found.len() as u64;
        for stored in found {
            visit(stored.decode().map_err(damaged)?.payload);
        }
    }
    let later = replayed.iter().map(|archived| &archived.record);
    later
        .filter(|record| record.stream == stream && record.seq >= count)
        .for_each(|one| visit(one.payload.clone()));
    Ok(())
}

/// Encodes a salvaged record as text, for the API.
pub fn salvaged_to_text(record: &impl Record) -> String {
    to_hex(&encode(record))
}

/// Decodes the output of [`salvaged_to_text`]. `None` if the text is invalid.
pub fn salvaged_from_text<T: Record>(text: &str) -> Option<T> {
    read_stored(&from_hex(text)?).ok()
}
