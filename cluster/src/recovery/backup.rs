//! Takes a backup of the whole cluster from any node, and restores one as a new cluster.
//!
//! A backup holds the state at one log position, the archive up to that position, prompts and messages, and the cluster
//! keys that encrypt the secrets in the state. All of it is encrypted with a passphrase ([`encryption`]). Of a file in
//! an object store, it holds only the object's name.
//!
//! An incremental backup has most records and files in [`pieces`], which it shares with other backups.
//!
//! A restored cluster gets a new id and a new CA. It rejects the old cluster's nodes and certificates, so both clusters
//! can run. It keeps the old cluster keys, to decrypt the secrets.

mod bundles;
mod encryption;
mod format0;
pub(crate) mod pieces;
mod reader;
pub(crate) mod stopped;
pub(crate) mod tenant;

use std::collections::BTreeSet;
use std::fmt::Display;
use std::io::{self, BufWriter, Read, Write};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use openraft::vote::RaftLeaderId;
use openraft::{BasicNode, Membership};
use sha2::{Digest, Sha256};
use tandem_encoding::Record;
use tandem_encoding::{ApplyVersion, encode};
use tandem_state::archive::{Stream, StreamHead};
use tandem_state::bundles::{BundleKey, FileRef};
use tandem_state::{
    Batch, ClusterId, ClusterTime, Command, FileHash, Incarnation, NodeId, Origin, Principal, Proposal, State,
};

use crate::config::Timing;
use crate::leadership::clock::wall_ms;
use crate::legacy;
use crate::membership::identity::Identity;
use crate::membership::names;
use crate::membership::setup::{InitError, Initialised};
use crate::node::Node;
use crate::raft::snapshot::SnapshotFiles;
use crate::raft::{LogId, SnapshotMeta, StoredMembership};
use crate::rpc::handshake::Key;
use crate::security::encryption::Encryption;
use crate::security::storage_key::DataDirectory;
use crate::storage::archive::Archive;
use crate::storage::archive::record::{STREAMS, StoredRecord};
use crate::storage::archive::store::ArchiveStore;
use crate::storage::files::Files;
use crate::version::{is_newer_snapshot, newest};
use encryption::{DecryptError, Encryptor};
use pieces::{PieceSource, Pieces};
use reader::PartReader;

/// The header of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct BackupHead {
    /// The cluster.
    #[n(1)]
    pub cluster_id: ClusterId,
    /// The log position of the state.
    #[n(2)]
    pub position: u64,
    /// The cluster time at that position.
    #[n(3)]
    pub time: ClusterTime,
    /// The numbers of CDRs, events, audit records, ledger entries and chat records. An older backup has fewer.
    #[n(4)]
    pub records: Vec<u64>,
}

/// The parts of a backup, in file order. Each part is one frame.
#[derive(Record)]
enum BackupPart {
    #[n(1)]
    Head(#[n(1)] BackupHead),
    /// Cluster keys, oldest first.
    #[n(2)]
    Keys(#[n(1)] Vec<Key>),
    /// A chunk of the encoded state.
    #[n(3)]
    State(#[n(1)] Vec<u8>),
    /// Records of a stream, in order.
    #[n(4)]
    Records(#[n(1)] Stream, #[n(2)] Vec<Vec<u8>>),
    /// A chunk of a file that the state refers to. The flag marks the last chunk.
    #[n(6)]
    File(#[n(1)] FileHash, #[n(2)] Vec<u8>, #[n(3)] bool),
    /// The names of present and former nodes.
    #[n(7, since = 5)]
    Names(#[n(1)] Vec<(NodeId, String)>),
    /// Stands for the parts in a piece.
    #[n(8, since = 6)]
    Piece(#[n(1)] pieces::Piece),
    /// The row with this number in the index of a bundle. Its files follow, unless an object store has them.
    #[n(9, since = 6)]
    BundleRow(#[n(1)] BundleKey, #[n(2)] u32, #[n(3)] Vec<u8>),
    /// Like `File`, for the row before it.
    #[n(10, since = 6)]
    BundledFile(#[n(1)] BundleKey, #[n(2)] FileHash, #[n(3)] Vec<u8>, #[n(4)] bool),
    /// Marks the backup as complete. Holds the SHA-256 of the state.
    #[n(5)]
    End(#[n(1)] [u8; 32]),
}

/// Why a backup could not be taken.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// Writing the backup failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The archive could not be read.
    #[error("cannot read the archive: {0}")]
    Archive(String),
    /// This node has no intact copy of a file, and got none from a peer.
    #[error(
        "file {0} is damaged or missing, and no reachable node has an intact copy: see `tandem runbook disk-rot`"
    )]
    File(FileHash),
}

/// Why a backup was not restored.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The data directory could not be prepared.
    #[error(transparent)]
    Directory(#[from] InitError),
    /// Decryption failed: the file is not a backup, is modified or truncated, or the passphrase is wrong.
    #[error("{0}")]
    Decryption(String),
    /// Reading or writing failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// A piece of an incremental backup cannot be read.
    #[error("the backup is incremental, and needs its pieces: {0}")]
    Piece(String),
    /// The content is inconsistent.
    #[error("the backup is damaged: {0}")]
    Damaged(String),
    /// Only a later release can read it.
    #[error("the backup was written by a newer release ({0})")]
    Newer(String),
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
}

/// The bytes of state, records or file content in one part.
const PART_BYTES: usize = 512 * 1024;

impl Node {
    /// See `Cluster::backup`.
    pub(crate) fn backup(
        self: &Arc<Self>,
        passphrase: &str,
        to: impl Write,
    ) -> Result<BackupHead, BackupError> {
        self.with_source(|source| source.write(passphrase, &Pieces::default(), to))
    }

    fn with_source<T>(
        self: &Arc<Self>,
        back_up: impl FnOnce(&Source<'_>) -> Result<T, BackupError>,
    ) -> Result<T, BackupError> {
        let pinned = self.archive.pin(&self.shared.view);
        let (_pin, state) = pinned.map_err(|e| BackupError::Archive(e.to_string()))?;
        let source = Source {
            cluster_id: self.identity.cluster,
            keys: self.secrets.current().keys,
            state: &state,
            archive: &self.archive,
            unarchived: Vec::new(),
            read_file: &|file| self.read_anywhere(file),
        };
        back_up(&source)
    }

    /// The local copy may be damaged, a witness stores no audio, and a file can move to an object store meanwhile.
    fn read_anywhere(self: &Arc<Self>, file: FileRef) -> io::Result<Option<Vec<u8>>> {
        let elsewhere = || tokio::runtime::Handle::try_current().ok()?.block_on(self.file(file)).ok()?;
        Ok(self.files.find(file)?.or_else(elsewhere))
    }
}

/// The source of a backup: a running node, or a stopped one.
struct Source<'a> {
    cluster_id: ClusterId,
    keys: Vec<Key>,
    state: &'a State,
    archive: &'a Archive,
    /// The newest records that the state counts, if `archive` lacks them.
    unarchived: Vec<(Stream, StoredRecord)>,
    read_file: &'a dyn Fn(FileRef) -> io::Result<Option<Vec<u8>>>,
}

impl Source<'_> {
    /// Writes all that is not in `pieces`.
    fn write(
        &self,
        passphrase: &str,
        pieces: &Pieces,
        mut to: impl Write,
    ) -> Result<BackupHead, BackupError> {
        let state = self.state;
        let head = BackupHead {
            cluster_id: self.cluster_id,
            position: state.position,
            time: state.time,
            records: STREAMS.map(|stream| state.archive.count(stream)).to_vec(),
        };
        pieces.write_list(&mut to)?;
        let mut encryptor = Encryptor::new(to, passphrase)?;
        put(&mut encryptor, &BackupPart::Head(head.clone()))?;
        put(&mut encryptor, &BackupPart::Keys(self.keys.clone()))?;
        let checksum = put_state(&mut encryptor, state)?;
        for stream in STREAMS {
            self.put_stream(&mut encryptor, stream, pieces)?;
        }
        let mut files = self.plain_files();
        for (piece, packed) in pieces.of_files() {
            put(&mut encryptor, &BackupPart::Piece(piece.clone()))?;
            for hash in packed {
                files.remove(hash);
            }
        }
        for hash in files {
            self.put_file(&mut encryptor, hash.into())?;
        }
        self.put_bundles(&mut encryptor, pieces)?;
        if !legacy::keeps_names_local(state) {
            put(&mut encryptor, &BackupPart::Names(names::listed(state)))?;
        }
        put(&mut encryptor, &BackupPart::End(checksum))?;
        encryptor.finish()?;
        Ok(head)
    }

    /// The index of a bundle is stored row by row.
    fn plain_files(&self) -> BTreeSet<FileHash> {
        let mut files: BTreeSet<FileHash> = self.state.local_files().collect();
        for index in self.state.bundles.indexes() {
            files.remove(&index);
        }
        files
    }

    fn read(&self, file: FileRef) -> Result<Vec<u8>, BackupError> {
        (self.read_file)(file)?.ok_or(BackupError::File(file.hash))
    }

    fn put_file(&self, to: &mut impl Write, file: FileRef) -> Result<(), BackupError> {
        let part = |chunk: &[u8], is_last| match file.bundle {
            Some((key, _)) => BackupPart::BundledFile(key, file.hash, chunk.to_vec(), is_last),
            None => BackupPart::File(file.hash, chunk.to_vec(), is_last),
        };
        let bytes = self.read(file)?;
        let mut chunks = bytes.chunks(PART_BYTES);
        let last = chunks.next_back().unwrap_or_default();
        chunks.try_for_each(|chunk| put(to, &part(chunk, false)))?;
        Ok(put(to, &part(last, true))?)
    }

    fn put_stream(&self, to: &mut impl Write, stream: Stream, pieces: &Pieces) -> Result<(), BackupError> {
        let mut newest = self.unarchived.iter().filter(|(of, _)| *of == stream);
        let mut seq = 0;
        for (piece, records) in pieces.of_stream(stream) {
            self.put_records(to, stream, seq..records.start)?;
            put(to, &BackupPart::Piece(piece.clone()))?;
            seq = records.end;
        }
        self.put_records(to, stream, seq..self.state.archive.count(stream) - newest.clone().count() as u64)?;
        Ok(newest
            .try_for_each(|(_, stored)| put(to, &BackupPart::Records(stream, vec![stored.0.clone()])))?)
    }

    fn put_records(
        &self,
        to: &mut impl Write,
        stream: Stream,
        mut left: Range<u64>,
    ) -> Result<(), BackupError> {
        while !left.is_empty() {
            left.start = self.put_part(to, stream, left.clone())?.count;
        }
        Ok(())
    }

    /// Writes the first of these records, or the floor that stands for them. Returns the head after them.
    fn put_part(
        &self,
        to: &mut impl Write,
        stream: Stream,
        left: Range<u64>,
    ) -> Result<StreamHead, BackupError> {
        let Range { start, end } = left;
        let mut found = self.stored_from(stream, start, PART_BYTES)?;
        found.truncate(usize::try_from(end - start).unwrap_or(usize::MAX));
        let Some(last) = found.last() else {
            return Err(BackupError::Archive(format!("{stream:?} has only {start} of {end} records")));
        };
        let head = StreamHead { count: start + found.len() as u64, chain: last.chain().unwrap_or_default() };
        let head = last.as_floor().unwrap_or(head);
        if head.count > end {
            return Err(BackupError::Archive(format!("{stream:?} expired during the backup; try again")));
        }
        put(to, &BackupPart::Records(stream, found.into_iter().map(|stored| stored.0).collect()))?;
        Ok(head)
    }

    fn stored_from(&self, stream: Stream, seq: u64, bytes: usize) -> Result<Vec<StoredRecord>, BackupError> {
        self.archive.shared.stored_from(stream, seq, bytes).map_err(|e| BackupError::Archive(e.to_string()))
    }
}

/// Streams the state in chunks, so that its encoding is never fully in memory. Returns its SHA-256.
fn put_state(to: &mut impl Write, state: &State) -> io::Result<[u8; 32]> {
    let mut pieces = StateWriter { to, hash: Sha256::new() };
    let mut buffered = BufWriter::with_capacity(PART_BYTES, &mut pieces);
    state.write_snapshot(&mut buffered)?;
    buffered.flush()?;
    drop(buffered);
    Ok(pieces.hash.finalize().into())
}

/// Turns each write into a [`BackupPart::State`].
struct StateWriter<'a, W> {
    to: &'a mut W,
    hash: Sha256,
}

impl<W: Write> Write for StateWriter<'_, W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let chunk = bytes.get(..PART_BYTES).unwrap_or(bytes);
        put(self.to, &BackupPart::State(chunk.to_vec()))?;
        self.hash.update(chunk);
        Ok(chunk.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn put(to: &mut impl Write, part: &BackupPart) -> io::Result<()> {
    let bytes = encode(part);
    let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
    to.write_all(&length.to_le_bytes())?;
    to.write_all(&bytes)
}

/// Restores a backup into `data` as the first node of a new cluster, offline. Active calls are ended, phones must
/// register again, and API tokens stay valid.
pub async fn restore(
    to: &DataDirectory,
    from: impl Read,
    pieces: PieceSource<'_>,
    passphrase: &str,
) -> Result<Restored, RestoreError> {
    let data = to.path.as_path();
    let mut parts = PartReader::open(from, passphrase)?.with(pieces);
    let BackupPart::Head(head) = parts.first()? else { return Err(damaged("it has no header")) };
    let BackupPart::Keys(keys) = parts.next()? else { return Err(damaged("it has no keys")) };
    let _lock = crate::membership::setup::claim(data)?;
    match restore_into(to, &mut parts, keys, &head).await {
        // The identity is written last, so that a partly restored directory holds no node.
        Ok((identity, object_stores)) => {
            let node = crate::membership::setup::finish(data, &identity)?;
            Ok(Restored { node, head, is_migrated: parts.migration.is_some(), object_stores })
        }
        Err(error) => {
            crate::membership::setup::undo(data);
            Err(error)
        }
    }
}

async fn restore_into(
    to: &DataDirectory,
    parts: &mut PartReader<'_, impl Read>,
    keys: Vec<Key>,
    head: &BackupHead,
) -> Result<(Identity, Vec<String>), RestoreError> {
    if keys.is_empty() {
        return Err(damaged("it has no keys"));
    }
    let data = to.path.as_path();
    let identity = crate::membership::setup::create_first_node_secrets(data, keys)?;
    let encryption = Encryption::open(data, &to.storage_key).map_err(io::Error::other)?;
    encryption.start(true).map_err(io::Error::other)?;
    let (disk, health) = (crate::storage::disk::system(), Arc::default());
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
    indexes.finish(&state)?;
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
    Ok((identity, object_stores))
}

/// Marks the CDRs of the calls that the restore has ended, which webhook feeds leave out.
fn note_restored_cdrs(state: &mut State, backed_up: &State) {
    let count = |state: &State| state.archive.count(Stream::Cdrs);
    // This holds for a backup of an older format too: the only node raises the version when it starts.
    if count(state) > count(backed_up) && newest() >= 5 {
        state.billing.note_restored_cdrs(count(backed_up), count(state) - count(backed_up));
    }
}

fn decode_state(snapshot: &[u8]) -> Result<State, RestoreError> {
    State::decode_snapshot(snapshot, ApplyVersion(newest())).map_err(|error| {
        match is_newer_snapshot(&error) {
            true => RestoreError::Newer(error.to_string()),
            false => damaged(&error),
        }
    })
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

fn sha256(bytes: &[u8]) -> [u8; 32] {
    Sha256::digest(bytes).into()
}

fn damaged(why: &(impl Display + ?Sized)) -> RestoreError {
    RestoreError::Damaged(why.to_string())
}

fn decryption_error(error: DecryptError) -> RestoreError {
    match error {
        DecryptError::Io(error) => RestoreError::Io(error),
        DecryptError::Newer => RestoreError::Newer(error.to_string()),
        _ => RestoreError::Decryption(error.to_string()),
    }
}
