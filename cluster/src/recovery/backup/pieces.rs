//! The pieces of incremental backups (decision 0162).
//!
//! A piece is a run of one stream's records, a pack of files, or rows of bundles with their files. It has a random key,
//! which only the backups that use it hold. Such a backup begins with `TANDEMB2 | length u32 | names`, in the clear, so
//! that pruning needs no passphrase.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};
use std::ops::Range;

use chacha20poly1305::aead::Aead;
use chacha20poly1305::{ChaCha20Poly1305, KeyInit, Nonce};
use tandem_encoding::Record;
use tandem_state::archive::{Stream, StreamHead};
use tandem_state::bundles::BundleKey;
use tandem_state::{ClusterTime, FileHash};
use tandem_storage::archive::record::STREAMS;
use tandem_storage::files::hash_of;

use super::bundles::{Run, Runs};
use super::encryption::{DecryptError, read_all};
use super::{
    BackupError, BackupPart, MissingFiles, PartReader, RestoreError, Source, damaged, decryption_error,
};
use crate::rpc::handshake::{Key, random};
use crate::{Cluster, legacy};

const MAGIC: &[u8; 8] = b"TANDEMB2";
/// A piece ends at the first part that takes it to the larger size. A rest below the smaller one stays in the backup
/// itself, and so is uploaded with each.
const PIECE_BYTES: Range<usize> = 256 * 1024..16 * 1024 * 1024;

/// Reads the piece with this name. The error has the kind `NotFound` if the piece does not exist.
pub type PieceSource<'a> = &'a dyn Fn(&PieceName) -> io::Result<Vec<u8>>;
/// Stores a new piece durably.
pub type PieceSink<'a> = &'a mut dyn FnMut(&PieceName, Vec<u8>) -> io::Result<()>;

/// `CLUSTER/TIME-HASH`: the cluster and the time of the backup that has made a piece, and its SHA-256.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct PieceName {
    cluster: String,
    pub time: ClusterTime,
    pub hash: FileHash,
}

impl PieceName {
    /// Accepts only names that are safe as a relative path.
    pub fn parse(name: &str) -> Option<PieceName> {
        let (cluster, (time, hash)) =
            name.split_once('/').and_then(|(a, b)| Some((a, b.split_once('-')?)))?;
        let (time, hash) = (ClusterTime(time.parse().ok()?), hash.parse().ok()?);
        let is_id = !cluster.is_empty() && cluster.bytes().all(|byte| byte.is_ascii_hexdigit());
        is_id.then(|| PieceName { cluster: cluster.to_owned(), time, hash })
    }

    /// The pieces that a backup needs. It reads only the start of the backup.
    pub fn listed_in(mut backup: impl Read) -> Result<Vec<PieceName>, RestoreError> {
        Ok(read_list(&mut backup).map_err(decryption_error)?.0)
    }
}

impl std::fmt::Display for PieceName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}-{}", self.cluster, self.time.0, self.hash)
    }
}

/// Reads the names, if the stream has any, and the magic that follows.
pub(super) fn read_list(from: &mut impl Read) -> Result<(Vec<PieceName>, [u8; 8]), DecryptError> {
    let (mut magic, mut length, mut list) = ([0; 8], [0; 4], String::new());
    read_all(from, &mut magic, DecryptError::NotABackup)?;
    if &magic == MAGIC {
        read_all(from, &mut length, DecryptError::Truncated(0))?;
        from.take(u32::from_le_bytes(length).into()).read_to_string(&mut list)?;
        read_all(from, &mut magic, DecryptError::Truncated(0))?;
    }
    let names = list.lines().map(PieceName::parse).collect::<Option<_>>();
    Ok((names.ok_or(DecryptError::NotABackup)?, magic))
}

#[derive(Clone, Record)]
pub(super) struct Piece {
    #[n(1)]
    name: String,
    #[n(2)]
    key: Key,
    #[n(3)]
    bytes: u64,
    /// The ID of the latest erasure when it was made.
    #[n(4)]
    erasure: u64,
    /// That erasure was not complete.
    #[n(5)]
    is_during_erasure: bool,
    #[n(6)]
    pub(super) content: Content,
}

#[derive(Clone, Record)]
pub(super) enum Content {
    /// The first record, and the stream's head after the last.
    #[n(1)]
    Records(#[n(1)] Stream, #[n(2)] u64, #[n(3)] StreamHead),
    #[n(2)]
    Files(#[n(1)] Vec<FileHash>),
    #[n(3)]
    Bundles(#[n(1)] Vec<Run>),
}

impl Piece {
    pub(super) fn name(&self) -> Result<PieceName, RestoreError> {
        PieceName::parse(&self.name).ok_or_else(|| damaged("the name of a piece is invalid"))
    }

    pub(super) fn has_rows_of(&self, bundle: BundleKey) -> bool {
        matches!(&self.content, Content::Bundles(runs) if runs.iter().any(|run| run.key == bundle))
    }

    /// Its frames.
    pub(super) fn read(&self, source: PieceSource<'_>) -> Result<Vec<u8>, RestoreError> {
        let name = self.name()?;
        let encrypted = source(&name).map_err(|why| match why.kind() {
            io::ErrorKind::NotFound => {
                RestoreError::DamagedPiece(name.clone(), format!("is missing ({why})"))
            }
            _ => RestoreError::Piece(why.to_string()),
        })?;
        // Each key encrypts one message, so the nonce can be constant.
        let frames = ChaCha20Poly1305::new(&self.key.into()).decrypt(&Nonce::default(), encrypted.as_slice());
        frames.map_err(|_| RestoreError::DamagedPiece(name, "was modified".to_owned()))
    }
}

/// Some pieces with their keys.
#[derive(Clone, Default)]
pub struct Pieces(Vec<Piece>);

impl Pieces {
    /// Reads a whole backup, without its pieces, and so verifies it.
    pub fn of_backup(backup: impl Read, passphrase: &str) -> Result<Pieces, RestoreError> {
        let (mut parts, mut pieces) = (PartReader::open(backup, passphrase)?, Vec::new());
        loop {
            match parts.next()? {
                BackupPart::Piece(piece) => pieces.push(piece),
                BackupPart::End(_) if parts.is_at_end()? => return Ok(Pieces(pieces)),
                _ => {}
            }
        }
    }

    pub fn names(&self) -> impl Iterator<Item = PieceName> {
        self.0.iter().filter_map(|piece| PieceName::parse(&piece.name))
    }

    /// Their total size.
    pub fn bytes(&self) -> u64 {
        self.0.iter().map(|piece| piece.bytes).sum()
    }

    pub fn append(&mut self, mut others: Pieces) {
        self.0.append(&mut others.0);
    }

    /// Keeps the pieces that are stored with the right size, each once.
    pub fn retain_stored(&mut self, sizes: &BTreeMap<PieceName, u64>) {
        let mut seen = BTreeSet::new();
        let size = |piece: &Piece| sizes.get(&PieceName::parse(&piece.name)?).copied();
        self.0.retain(|piece| size(piece) == Some(piece.bytes) && seen.insert(piece.name.clone()));
    }

    pub(super) fn write_list(&self, to: &mut impl Write) -> io::Result<()> {
        if self.0.is_empty() {
            return Ok(());
        }
        let list: String = self.0.iter().flat_map(|piece| [piece.name.as_str(), "\n"]).collect();
        let length = u32::try_from(list.len()).map_err(io::Error::other)?;
        [&MAGIC[..], &length.to_le_bytes(), list.as_bytes()].iter().try_for_each(|bytes| to.write_all(bytes))
    }

    pub(super) fn of_stream(&self, stream: Stream) -> impl Iterator<Item = (&Piece, Range<u64>)> {
        self.0.iter().filter_map(move |piece| match piece.content {
            Content::Records(of, first, head) if of == stream => Some((piece, first..head.count)),
            _ => None,
        })
    }

    pub(super) fn of_files(&self) -> impl Iterator<Item = (&Piece, &[FileHash])> {
        self.0.iter().filter_map(|piece| match &piece.content {
            Content::Files(files) => Some((piece, files.as_slice())),
            _ => None,
        })
    }

    pub(super) fn of_bundles(&self) -> impl Iterator<Item = (&Piece, &[Run])> {
        self.0.iter().filter_map(|piece| match &piece.content {
            Content::Bundles(runs) => Some((piece, runs.as_slice())),
            _ => None,
        })
    }
}

impl Cluster {
    /// Like [`Cluster::backup`], but leaves out what `known` pieces have, and cuts most of the rest into new ones.
    /// Those are added to `known`, also if the backup fails. Returns the pieces that the backup needs. A file or a
    /// record that no node has is left out, so that it does not keep the newest changes from being saved.
    pub fn incremental_backup(
        &self,
        passphrase: &str,
        known: &mut Pieces,
        sink: PieceSink<'_>,
        to: impl Write,
    ) -> Result<Pieces, BackupError> {
        self.node().with_source(MissingFiles::Skip, |source| {
            let pieces = source.cut(known, sink, PIECE_BYTES)?;
            source.write(passphrase, &pieces, to).map(|_| pieces)
        })
    }
}

impl Source<'_> {
    fn cut(
        &self,
        known: &mut Pieces,
        sink: PieceSink<'_>,
        bytes: Range<usize>,
    ) -> Result<Pieces, BackupError> {
        if legacy::backs_up_whole(self.state) {
            return Ok(Pieces::default());
        }
        let privacy = &self.state.privacy;
        let erasure = (privacy.last_erasure(), privacy.open_erasures().next().is_some());
        known.0.retain(|piece| (piece.erasure, piece.is_during_erasure) == erasure);
        let old = known.clone();
        let mut cutter = Cutter { source: self, erasure, bytes, known, sink, used: Pieces::default() };
        STREAMS.into_iter().try_for_each(|stream| cutter.cut_stream(stream, &old))?;
        cutter.pack_files(&old)?;
        cutter.pack_bundles(&old)?;
        Ok(cutter.used)
    }

    /// Whether this node's stream has this head. After a rollback of the cluster, a piece can have other records.
    /// A piece whose last record is damaged here may be the only copy, and counts as a match.
    fn has_head(&self, stream: Stream, head: StreamHead) -> Result<bool, BackupError> {
        let (last, is_damaged) =
            self.noting_damage(|| self.stored_from(stream, head.count.saturating_sub(1), 1))?;
        Ok(last
            .first()
            .is_some_and(|last| last.chain() == Some(head.chain) || (is_damaged && last.is_lost())))
    }
}

/// Chooses and makes the pieces of one backup.
struct Cutter<'a, 'b> {
    source: &'a Source<'a>,
    erasure: (u64, bool),
    bytes: Range<usize>,
    known: &'a mut Pieces,
    sink: PieceSink<'b>,
    used: Pieces,
}

impl Cutter<'_, '_> {
    fn cut_stream(&mut self, stream: Stream, old: &Pieces) -> Result<(), BackupError> {
        let all = self.source.archive.shared.floor(stream).count..self.source.state.archive.count(stream);
        let (mut seq, reusable) = (all.start, self.reusable(stream, &all, old)?);
        for (piece, records) in reusable {
            if seq <= records.start {
                self.cut_records(stream, seq..records.start, true)?;
                self.used.0.push(piece.clone());
                seq = records.end;
            }
        }
        self.cut_records(stream, seq..all.end, false)
    }

    /// The old pieces that have only records of `all`, oldest first. They are of one hash chain, so the newest that
    /// matches proves the earlier ones.
    fn reusable<'p>(
        &self,
        stream: Stream,
        all: &Range<u64>,
        old: &'p Pieces,
    ) -> Result<Vec<(&'p Piece, Range<u64>)>, BackupError> {
        let mut found = Vec::from_iter(
            old.of_stream(stream).filter(|(_, one)| all.start <= one.start && one.end <= all.end),
        );
        found.sort_by_key(|(_, records)| records.start);
        while let Some((Piece { content: Content::Records(_, _, head), .. }, _)) = found.last()
            && !self.source.has_head(stream, *head)?
        {
            found.pop();
        }
        Ok(found)
    }

    /// If another piece follows, even a short rest becomes one. A damaged segment stays in the backup itself, so that
    /// the next backup reads it again.
    fn cut_records(
        &mut self,
        stream: Stream,
        mut left: Range<u64>,
        has_next: bool,
    ) -> Result<(), BackupError> {
        let (source, mut first, mut frames) = (self.source, left.start, Vec::new());
        let mut last_intact = None;
        while !left.is_empty() {
            let intact_bytes = frames.len();
            let (head, is_damaged) =
                source.noting_damage(|| source.put_part(&mut frames, stream, left.clone()))?;
            left.start = head.count;
            if is_damaged {
                frames.truncate(intact_bytes);
            } else {
                last_intact = Some(head);
            }
            if is_damaged
                || frames.len() >= self.bytes.end
                || (left.is_empty() && (has_next || frames.len() >= self.bytes.start))
            {
                if let Some(last) = last_intact.take() {
                    self.add(Content::Records(stream, first, last), &std::mem::take(&mut frames))?;
                }
                first = head.count;
            }
        }
        Ok(())
    }

    /// A pack with a deleted file is made again. Files are packed by their age, as retention deletes them.
    fn pack_files(&mut self, old: &Pieces) -> Result<(), BackupError> {
        let state = self.source.state;
        let mut left = self.source.plain_files();
        for (piece, files) in old.of_files() {
            if files.iter().all(|hash| left.contains(hash)) {
                self.used.0.push(piece.clone());
                for hash in files {
                    left.remove(hash);
                }
            }
        }
        let times: BTreeMap<_, _> = state.movable_files().filter(|(hash, _)| left.contains(hash)).collect();
        let by_age: BTreeSet<_> = left.into_iter().map(|hash| (times.get(&hash).copied(), hash)).collect();
        let (mut files, mut frames) = (Vec::new(), Vec::new());
        for (_, hash) in by_age {
            files.extend(self.source.put_file(&mut frames, hash.into())?.then_some(hash));
            if frames.len() >= self.bytes.end {
                self.add(Content::Files(std::mem::take(&mut files)), &std::mem::take(&mut frames))?;
            }
        }
        Ok(self.add_rest(Content::Files(files), &frames)?)
    }

    /// A piece is made again if a row has left one of its bundles, unless only later rows have.
    fn pack_bundles(&mut self, old: &Pieces) -> Result<(), BackupError> {
        let (source, mut kept) = (self.source, Runs::default());
        let current = source.current_runs(Runs::of(old))?;
        for (piece, runs) in old.of_bundles() {
            if runs.iter().all(|run| current.contains(run) && !kept.overlaps(run)) {
                self.used.0.push(piece.clone());
                kept.add(runs);
            }
        }
        let (mut runs, mut frames) = (Vec::<Run>::new(), Vec::new());
        source.for_new_rows(&kept, |row, parts, is_whole| {
            // Such a row stays in the backup itself, so that the next one tries its files again.
            if !is_whole {
                return Ok(());
            }
            frames.extend(parts);
            if !runs.last_mut().is_some_and(|last| last.extend(row)) {
                runs.push(row);
            }
            if frames.len() >= self.bytes.end {
                self.add(Content::Bundles(std::mem::take(&mut runs)), &std::mem::take(&mut frames))?;
            }
            Ok(())
        })?;
        Ok(self.add_rest(Content::Bundles(runs), &frames)?)
    }

    fn add_rest(&mut self, content: Content, frames: &[u8]) -> io::Result<()> {
        if frames.len() >= self.bytes.start { self.add(content, frames) } else { Ok(()) }
    }

    fn add(&mut self, content: Content, frames: &[u8]) -> io::Result<()> {
        let key: Key = random()?;
        let encrypted = ChaCha20Poly1305::new(&key.into()).encrypt(&Nonce::default(), frames);
        let encrypted = encrypted.map_err(|_| io::Error::other("cannot encrypt a piece"))?;
        let (cluster, time) = (self.source.cluster_id.to_string(), self.source.state.time);
        let (name, bytes) = (PieceName { cluster, time, hash: hash_of(&encrypted) }, encrypted.len() as u64);
        (self.sink)(&name, encrypted)?;
        let (erasure, is_during_erasure) = self.erasure;
        let piece = Piece { name: name.to_string(), key, bytes, erasure, is_during_erasure, content };
        self.known.0.push(piece.clone());
        self.used.0.push(piece);
        Ok(())
    }
}
