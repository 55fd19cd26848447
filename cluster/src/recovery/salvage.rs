//! Recovers CDRs that the cluster may lack from a lost node's data directory.
//!
//! These are the CDRs in its archive, plus those that its Raft log produces but that it had not yet archived.

use std::path::Path;

use tandem_encoding::encode;
use tandem_state::archive::{ArchivePayload, ArchiveRecord, Archived, Stream};
use tandem_state::{Cdr, ClusterId};

use crate::cluster::StartError;
use crate::config::Timing;
use crate::membership::identity::{from_hex, to_hex};
use crate::recovery::offline::OfflineNode;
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
    /// Set if the storage key is missing. `cdrs` then lacks those that were only in the Raft log.
    pub key_error: Option<String>,
}

/// Bytes read at once.
const CHUNK_BYTES: usize = 4 * 1024 * 1024;

/// Reads the CDRs in a stopped node's data directory. The directory is opened as the node would open it: this locks it,
/// truncates torn tails, writes durable marks and updates the index. It must therefore be writable, and may be a copy.
/// No acknowledged record is removed.
pub async fn salvage(directory: &DataDirectory) -> Result<Salvaged, StartError> {
    let data = directory.path.as_path();
    let (identity, cdrs, key_error) = match OfflineNode::open(directory).await {
        Ok(node) => {
            let cdrs = all_cdrs(data, &node.replayed).await;
            node.log.close().await;
            (node.identity, cdrs?, None)
        }
        // The archive is not encrypted, and the key may have been lost with the machine.
        Err(StartError::StorageKey(why)) => {
            let (identity, _lock) = super::directory::lock(data)?;
            (identity, all_cdrs(data, &[]).await?, Some(why))
        }
        Err(error) => return Err(error),
    };
    Ok(Salvaged { cluster_id: identity.cluster, generation: identity.generation, cdrs, key_error })
}

/// The CDRs of the archive, and then the later ones among `replayed`.
async fn all_cdrs(data: &Path, replayed: &[Archived]) -> Result<Vec<Cdr>, StartError> {
    let damaged = |e: &dyn std::fmt::Display| StartError::Damaged(e.to_string());
    let (disk, health) = (crate::storage::disk::system(), std::sync::Arc::default());
    let bytes = Timing::default().segment_bytes;
    let archive =
        ArchiveStore::open(&disk, &health, &data.join("archive"), bytes).map_err(|e| damaged(&e))?;
    let mut cdrs = Vec::new();
    let count = archive.head(Stream::Cdrs).count;
    let mut seq = archive.reader().first_retained(Stream::Cdrs);
    while seq < count {
        let found =
            archive.reader().shared.stored_from(Stream::Cdrs, seq, CHUNK_BYTES).map_err(|e| damaged(&e))?;
        if found.is_empty() {
            return Err(StartError::Damaged(format!("CDR {seq} of {count} is missing")));
        }
        seq += found.len() as u64;
        for stored in found {
            cdrs.extend(cdr_of(stored.decode().map_err(|e| damaged(&e))?));
        }
    }
    let later = replayed.iter().map(|archived| &archived.record);
    let later = later.filter(|record| record.stream == Stream::Cdrs && record.seq >= count);
    cdrs.extend(later.cloned().filter_map(cdr_of));
    archive.sync_handle().close().await;
    Ok(cdrs)
}

/// Encodes a CDR as text, for import into another cluster.
pub fn cdr_to_text(cdr: &Cdr) -> String {
    to_hex(&encode(cdr))
}

/// Decodes the output of [`cdr_to_text`]. `None` if the text is invalid.
pub fn cdr_from_text(text: &str) -> Option<Cdr> {
    read_stored(&from_hex(text)?).ok()
}

fn cdr_of(record: ArchiveRecord) -> Option<Cdr> {
    match record.payload {
        ArchivePayload::Cdr(cdr) => Some(*cdr),
        ArchivePayload::Event(_)
        | ArchivePayload::Audit(_)
        | ArchivePayload::Entry(_)
        | ArchivePayload::Chat(_) => None,
    }
}
