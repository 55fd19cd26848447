//! A stopped node's data directory, or a copy of it, with the state that its Raft log gives.

use std::path::Path;
use std::sync::Arc;

use openraft::storage::RaftLogReader;
use openraft::{BasicNode, EntryPayload, Membership};
use tandem_state::State;
use tandem_state::archive::Archived;
use tandem_storage::archive::store::ArchiveStore;
use tandem_storage::segment::SegmentError;

use super::intact_log::IntactLog;
use crate::cluster::StartError;
use crate::config::Timing;
use crate::integrity::failed_entry::{FailedEntry, RefusedEntries};
use crate::membership::identity::{self, DirectoryLock, Identity};
use crate::membership::lost::Progress;
use crate::raft::LogId;
use crate::raft::log::Log;
use crate::raft::snapshot::SnapshotFiles;
use crate::security::encryption::Encryption;
use crate::security::storage_key::DataDirectory;

/// A node that is opened offline.
pub(super) struct OfflineNode {
    pub(super) identity: Identity,
    pub(super) state: State,
    pub(super) membership: Membership<u64, BasicNode>,
    /// The last entry that was replayed.
    pub(super) last: LogId,
    /// The entry at which the replay has stopped, if one panics.
    pub(super) failed: Option<FailedEntry>,
    /// The archive records produced by replaying its Raft log.
    pub(super) replayed: Vec<Archived>,
    pub(super) log: Log,
    /// Set if `log` is only the part before some damage.
    pub(super) intact: Option<IntactLog>,
    _lock: DirectoryLock,
}

impl OfflineNode {
    pub(super) async fn open(directory: &DataDirectory) -> Result<OfflineNode, StartError> {
        OfflineNode::open_with(directory, false).await
    }

    /// With `skips_damage`, a damaged Raft log gives the state from before the damage. Such a node must not be changed.
    pub(super) async fn open_with(
        directory: &DataDirectory,
        skips_damage: bool,
    ) -> Result<OfflineNode, StartError> {
        let data = directory.path.as_path();
        let (identity, lock) = super::directory::lock(data)?;
        let encryption = Encryption::open(data, &directory.storage_key)?;
        let (disk, health) = (tandem_storage::disk::system(), Arc::default());
        let (mut log, intact) =
            match Log::of_node(&disk, &health, &encryption, data, Timing::default().segment_bytes) {
                Err(damage) if skips_damage => {
                    IntactLog::open(data, &encryption, damage).map(|(log, intact)| (log, Some(intact)))?
                }
                opened => (opened?, None),
            };
        let (mut state, mut applied, mut membership) = (State::default(), None, Membership::default());
        let snapshots = SnapshotFiles::open(&disk, &data.join("snapshots"))?.with(&encryption);
        snapshots.check_covers(log.begins_after())?;
        if let Some(found) = snapshots.newest()? {
            state = found.snapshot.read()?.1;
            applied = found.meta.last_log_id;
            membership = found.meta.last_membership.membership().clone();
        }
        let (refused, mut replayed, mut failed) = (RefusedEntries::load(data)?, Vec::new(), None);
        let next = applied.map_or(0, |id: LogId| id.index + 1);
        for entry in log.try_get_log_entries(next..).await.map_err(damaged)? {
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(batch) => {
                    let batch =
                        &batch.to_batch().map_err(|e| SegmentError::unreadable(&data.join("raft"), 0, &e))?;
                    let before = state.clone();
                    match refused.apply(&mut state, (entry.log_id.index, batch), || before) {
                        Ok(applied) => replayed.extend(applied.archive),
                        Err(entry) => {
                            failed = Some(entry);
                            break;
                        }
                    }
                    if state.apply_version > crate::version::newest() {
                        let what = format!("state machine version {} is active", state.apply_version);
                        return Err(SegmentError::newer(data, what).into());
                    }
                }
                EntryPayload::Membership(newer) => membership = newer,
            }
            applied = Some(entry.log_id);
        }
        let last = applied.ok_or_else(|| damaged("the Raft log is empty: there is no state to recover"))?;
        Ok(OfflineNode { identity, state, membership, last, failed, replayed, log, intact, _lock: lock })
    }

    pub(super) fn progress(&self, data: &Path) -> Progress {
        let incarnation = identity::last_incarnation(data).unwrap_or_default();
        Progress { incarnation, log: self.log.last_entry(), has_journal: crate::survival::has_journal(data) }
    }
}

/// Opens the archive of a directory that is locked.
pub(super) fn open_archive(directory: &DataDirectory) -> Result<ArchiveStore, StartError> {
    let (disk, health) = (tandem_storage::disk::system(), Arc::default());
    let path = directory.path.join("archive");
    ArchiveStore::open(&disk, &health, &path, Timing::default().segment_bytes).map_err(damaged)
}

pub(super) fn damaged(error: impl std::fmt::Display) -> StartError {
    StartError::Damaged(error.to_string())
}

/// Why an entry was not marked as refused. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum RefuseEntryError {
    /// The directory can't be used.
    #[error(transparent)]
    Directory(#[from] StartError),
    /// The node would have another state than those that refuse the entry.
    #[error("this node applies entry {0} without a panic")]
    Applied(u64),
    /// The position is not that of the first entry that panics.
    #[error("this node stops at another entry: {0}")]
    Other(FailedEntry),
}

/// Makes a stopped node refuse the commands that panic in the entry at `position`. Returns the entry, or `None` if the
/// node has not received it yet or refuses it already.
pub async fn refuse_entry(
    directory: &DataDirectory,
    position: u64,
) -> Result<Option<FailedEntry>, RefuseEntryError> {
    let node = OfflineNode::open(directory).await?;
    node.log.close().await;
    let refused = RefusedEntries::load(&directory.path).map_err(StartError::from)?;
    match &node.failed {
        Some(entry) if entry.position != position => return Err(RefuseEntryError::Other(entry.clone())),
        None if node.last.index >= position && !refused.contains(position) => {
            return Err(RefuseEntryError::Applied(position));
        }
        Some(_) | None => {}
    }
    refused.add(&directory.path, position).map_err(StartError::from)?;
    Ok(node.failed)
}
