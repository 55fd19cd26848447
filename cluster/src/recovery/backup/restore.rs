//! Restores a backup as the first node of a new cluster.

use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;

use openraft::vote::RaftLeaderId;
use openraft::{BasicNode, Membership};
use tandem_state::archive::Stream;
use tandem_state::{Batch, ClusterTime, Command, Incarnation, NodeId, Origin, Principal, Proposal, State};
use tandem_storage::archive::record::{STREAMS, StoredRecord};
use tandem_storage::archive::store::ArchiveStore;
use tandem_storage::files::Files;

use super::losses::{self, Loss};
use super::pieces::PieceSource;
use super::{BackupHead, BackupPart, PartReader, RestoreError, bundles, damaged, decode_state, sha256};
use crate::config::Timing;
use crate::leadership::clock::wall_ms;
use crate::membership::identity::Identity;
use crate::membership::names;
use crate::membership::setup::Initialised;
use crate::raft::snapshot::SnapshotFiles;
use crate::raft::{LogId, SnapshotMeta, StoredMembership};
use crate::recovery::notes::Notes;
use crate::recovery::original::Original;
use crate::rpc::handshake::Key;
use crate::security::encryption::Encryption;
use crate::security::storage_key::DataDirectory;
use crate::version::newest;

/// An operator's choices for a restore.
#[derive(Debug, Clone, Copy, Default)]
pub struct RestoreOptions {
    /// Go on without the content of a piece that is damaged or missing.
    pub skips_damaged: bool,
    /// The copy does nothing outside, until an operator ends the drill.
    pub is_drill: bool,
}

/// The result of a restore.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restored {
    /// The new cluster and its first node.
    pub node: Initialised,
    /// The backup's cluster, log position and record counts.
    pub head: BackupHead,
    /// The backup was of format 0, and was migrated.
    pub is_migrated: bool,
    /// The object stores, which are now read-only.
    pub object_stores: Vec<String>,
    /// The records and files that the state refers to, and the restored cluster lacks.
    pub losses: Vec<Loss>,
    pub original: Original,
    /// The backup's state machine version, if that is not the newest.
    pub older_version: Option<u16>,
}

/// Restores a backup into `data` as the first node of a new cluster, offline. Active calls are ended, phones must
/// register again, and API tokens stay valid.
pub async fn restore(
    to: &DataDirectory,
    from: impl Read,
    pieces: PieceSource<'_>,
    passphrase: &str,
    options: RestoreOptions,
) -> Result<Restored, RestoreError> {
    let data = to.path.as_path();
    let mut parts = PartReader::open(from, passphrase)?.with(pieces);
    let BackupPart::Head(head) = parts.first()? else { return Err(damaged("it has no header")) };
    let BackupPart::Keys(keys) = parts.next()? else { return Err(damaged("it has no keys")) };
    if options.skips_damaged {
        parts.skip_damaged(head.position);
    }
    let _lock = crate::membership::setup::claim(data)?;
    match restore_into(to, &mut parts, keys, &head, options).await {
        // The identity is written last, so that a partly restored directory holds no node.
        Ok(Content { identity, object_stores, losses, original, version }) => {
            let node = crate::membership::setup::finish(data, &identity)?;
            let (is_migrated, older_version) =
                (parts.migration.is_some(), (version < newest()).then_some(version));
            Ok(Restored { node, head, is_migrated, object_stores, losses, original, older_version })
        }
        Err(error) => {
            crate::membership::setup::undo(data);
            Err(error)
        }
    }
}

/// A restored directory that has yet to get its identity.
struct Content {
    identity: Identity,
    object_stores: Vec<String>,
    losses: Vec<Loss>,
    original: Original,
    version: u16,
}

async fn restore_into(
    to: &DataDirectory,
    parts: &mut PartReader<'_, impl Read>,
    keys: Vec<Key>,
    head: &BackupHead,
    options: RestoreOptions,
) -> Result<Content, RestoreError> {
    if keys.is_empty() {
        return Err(damaged("it has no keys"));
    }
    let data = to.path.as_path();
    let identity = crate::membership::setup::create_first_node_secrets(data, keys)?;
    let encryption = Encryption::open(data, &to.storage_key).map_err(io::Error::other)?;
    encryption.start(true).map_err(io::Error::other)?;
    let (disk, health) = (tandem_storage::disk::system(), Arc::default());
    let segment_bytes = Timing::default().segment_bytes;
    let archive = ArchiveStore::open(&disk, &health, &data.join("archive"), segment_bytes);
    let mut archive = archive.map_err(|e| damaged(&e))?;
    let files = Files::open(&disk, data.join("files")).map_err(|e| damaged(&e))?;
    let (mut encoded, mut file, mut node_names) = (Vec::new(), Vec::new(), names::Names::new());
    let mut indexes = bundles::Indexes::new(&files);
    let checksum = loop {
        match parts.next()? {
            BackupPart::State(chunk) => encoded.extend(chunk),
            BackupPart::Records(stream, records) => {
                let records = records.into_iter().map(StoredRecord).collect();
                // The state precedes the records, and tells whether a later release wrote them.
                archive.append_fetched(stream, records).map_err(|e| match decode_state(&encoded) {
                    Err(newer @ RestoreError::Newer(_)) if parts.migration.is_none() => newer,
                    _ => damaged(&e),
                })?;
                // Sync, so that at most one part is buffered in memory.
                archive.sync_handle().sync().await.map_err(|e| damaged(&e))?;
            }
            BackupPart::File(hash, chunk, is_complete) => {
                file.extend(chunk);
                if is_complete && files.write(&std::mem::take(&mut file))? != hash {
                    return Err(damaged("a file does not match its hash"));
                }
            }
            BackupPart::BundleRow(key, nth, frame) => indexes.add(key, nth, &frame)?,
            BackupPart::BundledFile(key, hash, chunk, is_complete) => {
                file.extend(chunk);
                if is_complete && files.bundles.write(key, &std::mem::take(&mut file))? != hash {
                    return Err(damaged("a file does not match its hash"));
                }
            }
            BackupPart::Names(listed) => node_names.extend(listed),
            BackupPart::End(checksum) => break checksum,
            BackupPart::Head(_) | BackupPart::Keys(_) | BackupPart::Piece(_) => {
                return Err(damaged("a part is out of order"));
            }
        }
    };
    if !parts.is_at_end()? {
        return Err(damaged("more follows its end"));
    }
    if sha256(&encoded) != checksum {
        return Err(damaged("the state's checksum does not match"));
    }
    if let Some(migration) = &parts.migration {
        encoded = migration.state(&encoded).map_err(|e| damaged(&e))?;
    }
    let mut state = decode_state(&encoded)?;
    let is_complete = |stream: &Stream| state.archive.head(*stream) == archive.head(*stream);
    if state.position != head.position || !STREAMS.iter().all(is_complete) {
        return Err(damaged("the state and the archive are at different positions"));
    }
    indexes.finish(&state, parts.skipped())?;
    let losses = losses::find(&state, archive.fetched_lost(), &files, parts.skipped());
    let original = Original::of_backup(head.cluster_id, &state, options.is_drill);
    let mut notes = Notes { original: Some(original.clone()), ..Notes::default() };
    notes.add_lost_records(archive.fetched_lost());
    notes.store(data).map_err(io::Error::other)?;
    store_names(data, node_names, &state, &archive)?;
    let object_stores = state.object_stores.detach_object_stores(&mut state.common);
    // This holds for a backup of an older format too: the only node raises the version when it starts.
    if newest() >= 5 {
        state.archive.note_recovery(head.position);
    }
    let (position, backed_up) = (head.position + 1, state.clone());
    let applied = state.apply_unchecked(position, &remove_all_nodes(&state, identity.node));
    tandem_state::calls::hold_scheduled_calls(&mut state, &backed_up, ClusterTime(wall_ms()));
    note_restored_cdrs(&mut state, &backed_up);
    archive.append(&applied.archive).map_err(|e| damaged(&e))?;
    archive.sync_handle().sync().await.map_err(|e| damaged(&e))?;
    archive.sync_handle().close().await;
    let snapshots = SnapshotFiles::open(&disk, &data.join("snapshots")).map_err(|e| damaged(&e))?;
    snapshots
        .with(&encryption)
        .store(&single_node_meta(identity.node, position), &state)
        .map_err(|e| damaged(&e))?;
    Ok(Content { identity, object_stores, losses, original, version: state.apply_version })
}

/// Marks the CDRs of the calls that the restore has ended, which webhook feeds leave out.
fn note_restored_cdrs(state: &mut State, backed_up: &State) {
    let count = |state: &State| state.archive.count(Stream::Cdrs);
    // This holds for a backup of an older format too: the only node raises the version when it starts.
    if count(state) > count(backed_up) && newest() >= 5 {
        state.billing.note_restored_cdrs(count(backed_up), count(state) - count(backed_up));
    }
}

/// Keeps the names of the old cluster's nodes, so that the new node has them from its first request.
fn store_names(
    data: &Path,
    mut known: names::Names,
    state: &State,
    archive: &ArchiveStore,
) -> io::Result<()> {
    known.extend(archive.fetched_names());
    known.extend(state.nodes.records().values().map(|node| (node.id, node.name.clone())));
    names::Cache::new(archive.head(Stream::Events).count, &known).store(data).map_err(io::Error::other)
}

/// A batch that removes every node of the old cluster, which ends their calls and deletes their bindings.
fn remove_all_nodes(state: &State, me: NodeId) -> Batch {
    let remove = |(seq, node): (u64, &NodeId)| Proposal {
        // Incarnation 0 precedes this node's first start.
        origin: Origin { node: me, incarnation: Incarnation(0), seq, low_water: 0 },
        principal: Principal::Node(me),
        idempotency: None,
        command: Command::NodeRemoved { node: *node },
        client: None,
    };
    Batch {
        stamp: state.clock.stamp_at(state.time),
        proposals: (1..).zip(state.nodes.records().keys()).map(remove).collect(),
    }
}

/// Snapshot metadata with this node as the only member.
fn single_node_meta(node: NodeId, position: u64) -> SnapshotMeta {
    let log_id = LogId::new(RaftLeaderId::new(1, node.0), position);
    let members = Membership::new_with_defaults(vec![[node.0].into()], []);
    let _: &Membership<u64, BasicNode> = &members;
    SnapshotMeta { last_log_id: Some(log_id), last_membership: StoredMembership::new(Some(log_id), members) }
}
