//! Verified reads of a file in parts. The hash covers only the whole file, so the first read verifies that, and notes a
//! checksum of each part. Later reads compare their part with it.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use sha2::{Digest, Sha256};
use tandem_state::FileHash;

/// The size of a part: small enough not to delay call traffic on the same connection.
pub const PART: usize = 128 * 1024;
/// The files whose checksums are kept, at up to 1 KiB each. The oldest makes way, and is verified again if it is read.
const CACHED_MAX: usize = 1024;

pub(crate) fn mismatch() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "its content does not match its hash")
}

/// The length of an intact file, and the CRC-32 of each part.
#[derive(Debug)]
pub(crate) struct Checksums {
    pub length: u64,
    parts: Vec<u32>,
}

impl Checksums {
    /// Reads the whole file, and calls `after_part` after each part. Fails unless the file has this hash.
    pub(crate) fn verify(file: File, hash: FileHash, mut after_part: impl FnMut()) -> io::Result<Checksums> {
        let (mut sha, mut part) = (Sha256::new(), Vec::with_capacity(PART));
        let mut checksums = Checksums { length: 0, parts: Vec::new() };
        while (&file).take(PART as u64).read_to_end(&mut part)? > 0 {
            sha.update(&part);
            checksums.parts.push(crc32fast::hash(&part));
            checksums.length += part.len() as u64;
            part.clear();
            after_part();
        }
        if FileHash(sha.finalize().into()) == hash { Ok(checksums) } else { Err(mismatch()) }
    }

    /// The bytes from `offset` to the end of the part that contains it.
    fn read(&self, path: &Path, offset: u64) -> io::Result<Vec<u8>> {
        if offset >= self.length {
            return Ok(Vec::new());
        }
        let size = |bytes: u64| usize::try_from(bytes).unwrap_or(usize::MAX);
        let (nth, skipped) = (size(offset) / PART, size(offset) % PART);
        let start = offset - skipped as u64;
        let mut part = vec![0; PART.min(size(self.length - start))];
        File::open(path)?.read_exact_at(&mut part, start)?;
        if self.parts.get(nth) != Some(&crc32fast::hash(&part)) {
            return Err(mismatch());
        }
        part.drain(..skipped);
        Ok(part)
    }
}

/// Reads parts of files.
#[derive(Debug, Default)]
pub(crate) struct PartReader(Mutex<VecDeque<(FileHash, Arc<Checksums>)>>);

impl PartReader {
    /// The file's length, and its bytes from `offset` to the end of that part.
    pub(crate) fn read(&self, path: &Path, hash: FileHash, offset: u64) -> io::Result<(u64, Vec<u8>)> {
        let checksums = self.checksums(path, hash)?;
        Ok((checksums.length, checksums.read(path, offset)?))
    }

    fn checksums(&self, path: &Path, hash: FileHash) -> io::Result<Arc<Checksums>> {
        let known = self.cached().iter().rev().find(|(of, _)| *of == hash).map(|(_, sums)| Arc::clone(sums));
        if let Some(known) = known {
            return Ok(known);
        }
        let checksums = Arc::new(Checksums::verify(File::open(path)?, hash, || {})?);
        let mut cached = self.cached();
        if cached.len() >= CACHED_MAX {
            cached.pop_front();
        }
        cached.push_back((hash, Arc::clone(&checksums)));
        Ok(checksums)
    }

    fn cached(&self) -> MutexGuard<'_, VecDeque<(FileHash, Arc<Checksums>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
