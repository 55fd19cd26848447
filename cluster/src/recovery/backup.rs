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
pub(crate) mod fill;
mod format0;
pub(crate) mod losses;
mod paced;
pub(crate) mod pieces;
mod reader;
pub(crate) mod restore;
pub(crate) mod stopped;
pub(crate) mod tenant;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::sync::Arc;

use sha2::{Digest, Sha256};
use tandem_encoding::Record;
use tandem_encoding::{ApplyVersion, encode};
use tandem_state::archive::{Stream, StreamHead};
use tandem_state::bundles::{BundleKey, FileRef};
use tandem_state::{ClusterId, ClusterTime, FileHash, NodeId, State};

use crate::legacy;
use crate::membership::names;
use crate::membership::setup::InitError;
use crate::node::Node;
use crate::rpc::handshake::Key;
use crate::version::{is_newer_snapshot, newest};
use encryption::{DecryptError, Encryptor};
use pieces::{PieceName, Pieces};
use reader::PartReader;
use tandem_storage::archive::lost::UNKNOWN_CHAIN;
use tandem_storage::archive::record::{STREAMS, StoredRecord};
use tandem_storage::archive::{Archive, ArchiveError, LostRecords};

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
    /// No node has some records intact.
    #[error("{0}; --skip-damaged goes on without them")]
    Records(ArchiveError),
    /// This node has no intact copy of a file, and got none from a peer.
    #[error(
        "file {0} is damaged or missing, and no reachable node has an intact copy: go on without it with \
         --skip-damaged, or see `tandem runbook disk-rot`"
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
    /// A piece of an incremental backup cannot be read now.
    #[error("the backup is incremental, and needs its pieces: {0}")]
    Piece(String),
    /// A piece does not exist, or has been changed.
    #[error("the backup is damaged: its piece {0} {1}")]
    DamagedPiece(PieceName, String),
    /// The content is inconsistent.
    #[error("the backup is damaged: {0}")]
    Damaged(String),
    /// Only a later release can read it.
    #[error("the backup was written by a newer release ({0})")]
    Newer(String),
}

/// A backup's treatment of a file or a record that no node can read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MissingFiles {
    Fail,
    /// The backup goes on without it, and its restore lists it.
    Skip,
}

/// The bytes of state, records or file content in one part.
const PART_BYTES: usize = 512 * 1024;

impl Node {
    /// See `Cluster::backup`.
    pub(crate) fn backup(
        self: &Arc<Self>,
        passphrase: &str,
        missing: MissingFiles,
        to: impl Write,
    ) -> Result<BackupHead, BackupError> {
        let to = paced::Paced::new(to, || !self.shared.view.load().calls.active().is_empty());
        self.with_source(missing, |source| source.write(passphrase, &Pieces::default(), to))
    }

    fn with_source<T>(
        self: &Arc<Self>,
        missing: MissingFiles,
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
            omitted: (missing == MissingFiles::Skip).then(RefCell::default),
            damaged: (missing == MissingFiles::Skip).then(RefCell::default),
        };
        let done = back_up(&source);
        for file in source.omitted.iter().flat_map(RefCell::take) {
            tracing::warn!(hash = %file.hash, "a backup lacks a file, because no reachable node has an intact copy");
            if file.bundle.is_none() {
                self.files.report_damage(file.hash, &"no reachable node has supplied it for a backup");
            }
        }
        done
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
    /// The files that are left out. With `None`, a missing file is an error.
    omitted: Option<RefCell<Vec<FileRef>>>,
    /// The same for damaged records. A running node first asks its peers for them.
    damaged: Option<RefCell<Vec<LostRecords>>>,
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

    /// `None` if the file is left out.
    fn read(&self, file: FileRef) -> Result<Option<Vec<u8>>, BackupError> {
        let bytes = (self.read_file)(file)?;
        if bytes.is_none() {
            self.omitted.as_ref().ok_or(BackupError::File(file.hash))?.borrow_mut().push(file);
        }
        Ok(bytes)
    }

    /// Returns false if the file is left out.
    fn put_file(&self, to: &mut impl Write, file: FileRef) -> Result<bool, BackupError> {
        let part = |chunk: &[u8], is_last| match file.bundle {
            Some((key, _)) => BackupPart::BundledFile(key, file.hash, chunk.to_vec(), is_last),
            None => BackupPart::File(file.hash, chunk.to_vec(), is_last),
        };
        let Some(bytes) = self.read(file)? else { return Ok(false) };
        let mut chunks = bytes.chunks(PART_BYTES);
        let last = chunks.next_back().unwrap_or_default();
        chunks.try_for_each(|chunk| put(to, &part(chunk, false)))?;
        put(to, &part(last, true))?;
        Ok(true)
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
        if let Some(placeholders) = self.archive.in_place_of_gap(stream, seq, bytes as u64) {
            return Ok(placeholders);
        }
        match (self.archive.shared.stored_from(stream, seq, bytes), &self.damaged) {
            (Err(ArchiveError::Damaged { .. }), Some(damaged)) => {
                self.around_damage(stream, seq, &mut damaged.borrow_mut())
            }
            (Err(error @ ArchiveError::Damaged { .. }), None) => return Err(BackupError::Records(error)),
            (read, _) => read,
        }
        .map_err(|error| BackupError::Archive(error.to_string()))
    }

    /// Also returns whether `read` has met damaged records.
    fn noting_damage<T>(
        &self,
        read: impl FnOnce() -> Result<T, BackupError>,
    ) -> Result<(T, bool), BackupError> {
        let met = || {
            self.damaged
                .iter()
                .map(|all| all.borrow().iter().map(|run| run.count()).sum::<u64>())
                .sum::<u64>()
        };
        let before = met();
        Ok((read()?, met() > before))
    }

    /// The rest of a damaged segment, with a placeholder for each record that is not intact.
    fn around_damage(
        &self,
        stream: Stream,
        seq: u64,
        lost: &mut Vec<LostRecords>,
    ) -> Result<Vec<StoredRecord>, ArchiveError> {
        let (reader, head) = (self.archive.shared.reader(stream)?, self.state.archive.head(stream));
        let archived = head.count - self.unarchived.iter().filter(|(of, _)| *of == stream).count() as u64;
        let file = reader.file_of(seq)?;
        let end = file.end.min(self.archive.gap_after(stream, seq).map_or(archived, |gap| gap.from.count));
        let (mut intact, mut records) = (reader.intact_records(&file)?, Vec::new());
        for seq in seq..end {
            let Some(stored) = intact.remove(&seq) else {
                let one = LostRecords { stream, first: seq, end: seq + 1, position: self.state.position };
                records.extend(one.placeholders(
                    seq,
                    1,
                    if one.end == head.count { head.chain } else { UNKNOWN_CHAIN },
                ));
                one.add_to(lost);
                continue;
            };
            records.push(StoredRecord(stored));
        }
        Ok(records)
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

fn decode_state(snapshot: &[u8]) -> Result<State, RestoreError> {
    State::decode_snapshot(snapshot, ApplyVersion(newest())).map_err(|error| {
        match is_newer_snapshot(&error) {
            true => RestoreError::Newer(error.to_string()),
            false => damaged(&error),
        }
    })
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
