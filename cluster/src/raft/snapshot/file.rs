//! Reads a snapshot file.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use sha2::{Digest, Sha256};
use tandem_encoding::ApplyVersion;
use tandem_state::snapshot::SnapshotError;
use tandem_state::{Refusal, State};
use tandem_storage::segment::SegmentError;

use super::{HEADER, MAGIC, blocks};
use crate::raft::SnapshotMeta;
use crate::raft::records::SnapshotMetaRecord;
use crate::security::encryption::Encryption;
use crate::security::storage_key::StorageKey;
use crate::version::{is_newer_snapshot, newest, read_stored};

/// An open snapshot file. It stays readable after it is unlinked. Offsets and lengths are those of its plain bytes.
#[derive(Debug, Clone)]
pub(crate) struct SnapshotFile {
    path: PathBuf,
    file: Arc<File>,
    /// Set if the file is encrypted.
    key: Option<Arc<StorageKey>>,
    pub(crate) bytes: u64,
}

impl SnapshotFile {
    pub(super) fn open(path: &Path, encryption: &Encryption) -> Result<SnapshotFile, SegmentError> {
        let io = |e| SegmentError::io(path, e);
        let file = File::open(path).map_err(io)?;
        let bytes = file.metadata().map_err(io)?.len();
        let is_encrypted = blocks::is_encrypted(&file).map_err(io)?;
        let plain = SnapshotFile { path: path.to_owned(), file: Arc::new(file), key: None, bytes };
        if !is_encrypted {
            return Ok(plain);
        }
        let key = encryption.reading_key().ok_or_else(|| encryption.undecryptable(path, 0))?;
        let opened =
            SnapshotFile { key: Some(Arc::new(key.clone())), bytes: blocks::plain_length(bytes), ..plain };
        match opened.read_at(0, HEADER) {
            Ok(_) => Ok(opened),
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                Err(encryption.undecryptable(path, 0))
            }
            Err(error) => Err(io(error)),
        }
    }

    /// Reads up to `size` bytes at `offset`.
    pub(crate) fn read_at(&self, offset: u64, size: usize) -> io::Result<Vec<u8>> {
        let size = size.min(usize::try_from(self.bytes.saturating_sub(offset)).unwrap_or(usize::MAX));
        if let Some(key) = &self.key {
            return blocks::read(&self.file, key, self.bytes, offset, size);
        }
        let mut bytes = vec![0; size];
        self.file.read_exact_at(&mut bytes, offset)?;
        Ok(bytes)
    }

    /// Verifies the checksum and decodes the metadata and the state.
    pub(crate) fn read(&self) -> Result<(SnapshotMeta, State), SegmentError> {
        let bytes = self.read_start(usize::MAX)?;
        let (meta, state) = split(&bytes).map_err(|what| SegmentError::corrupt(&self.path, 0, what))?;
        let state = State::decode_snapshot(state, ApplyVersion(newest()));
        let state = state.map_err(|error| match error {
            SnapshotError::UnknownApplyVersion(in_force) => {
                SegmentError::newer(&self.path, Refusal::TooOld { in_force, newest: newest() })
            }
            error if is_newer_snapshot(&error) => SegmentError::newer(&self.path, error),
            error => SegmentError::corrupt(&self.path, 0, error.to_string()),
        });
        Ok((meta, state?))
    }

    /// Whether the checksum matches.
    pub(crate) fn has_valid_checksum(&self) -> io::Result<bool> {
        let head = self.read_at(0, HEADER)?;
        let (mut hash, mut at) = (Sha256::new(), HEADER as u64);
        while at < self.bytes {
            let chunk = match self.read_at(at, 256 * 1024) {
                Err(error) if error.kind() == io::ErrorKind::InvalidData => return Ok(false),
                chunk => chunk?,
            };
            hash.update(&chunk);
            at += chunk.len() as u64;
        }
        Ok(head.get(8..) == Some(hash.finalize().as_slice()))
    }

    /// Reads only the metadata.
    pub(super) fn meta(&self) -> Result<SnapshotMeta, SegmentError> {
        const META_MAX: usize = 64 * 1024;
        let meta = parse_meta(&self.read_start(META_MAX)?).map(|(meta, _)| meta);
        meta.map_err(|what| SegmentError::corrupt(&self.path, 0, what))
    }

    fn read_start(&self, size: usize) -> Result<Vec<u8>, SegmentError> {
        self.read_at(0, size).map_err(|error| match error.kind() {
            io::ErrorKind::InvalidData => SegmentError::corrupt(&self.path, 0, error.to_string()),
            _ => SegmentError::io(&self.path, error),
        })
    }
}

fn parse_meta(bytes: &[u8]) -> Result<(SnapshotMeta, usize), &'static str> {
    let rest = bytes.strip_prefix(MAGIC).and_then(|rest| rest.get(32..)).ok_or("not a snapshot file")?;
    let (length, rest) = rest.split_first_chunk::<4>().ok_or("the snapshot is incomplete")?;
    let length =
        usize::try_from(u32::from_le_bytes(*length)).map_err(|_| "invalid snapshot metadata length")?;
    let meta = rest.get(..length).ok_or("the snapshot is incomplete")?;
    let meta = read_stored::<SnapshotMetaRecord>(meta).map_err(|_| "malformed snapshot metadata")?;
    Ok((meta.into(), HEADER + 4 + length))
}

fn split(bytes: &[u8]) -> Result<(SnapshotMeta, &[u8]), &'static str> {
    let checksum = bytes.get(8..HEADER).ok_or("not a snapshot file")?;
    let body = bytes.get(HEADER..).ok_or("the snapshot is incomplete")?;
    if Sha256::digest(body).as_slice() != checksum {
        return Err("the snapshot's checksum does not match");
    }
    let (meta, at) = parse_meta(bytes)?;
    Ok((meta, bytes.get(at..).unwrap_or_default()))
}
