//! A snapshot's bytes on disk, plain or encrypted.
//!
//! An encrypted file is `TANDEME1 | header | block | block | ...`. The header and each block of the body are encrypted
//! separately, with their number as the context. Peers get the plain bytes over TLS, because their keys differ and a
//! transfer may resume at any offset from another sender.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use tandem_storage::disk::DiskFile;

use super::HEADER;
use crate::security::storage_key::{OVERHEAD, StorageKey};

const MAGIC: &[u8; 8] = b"TANDEME1";
/// Plain bytes in each block but the last.
const BLOCK: usize = 64 * 1024;
const STORED_BLOCK: u64 = (BLOCK + OVERHEAD) as u64;
/// The file offset of the first block.
const BODY_AT: u64 = (MAGIC.len() + HEADER + OVERHEAD) as u64;
/// Bytes that are collected for one write.
const BUFFER: usize = 4 * BLOCK;

/// The header has number 0, and the blocks follow.
fn context(number: u64) -> [u8; 8] {
    number.to_le_bytes()
}

pub(super) fn is_encrypted(file: &File) -> io::Result<bool> {
    let mut magic = [0; 8];
    match file.read_exact_at(&mut magic, 0) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(false),
        read => read.map(|()| magic == *MAGIC),
    }
}

/// The plain length of an encrypted file.
pub(super) fn plain_length(stored: u64) -> u64 {
    let body = stored.saturating_sub(BODY_AT);
    HEADER as u64 + body / STORED_BLOCK * BLOCK as u64 + (body % STORED_BLOCK).saturating_sub(OVERHEAD as u64)
}

/// Reads `size` plain bytes at `offset` of an encrypted file of the plain length `total`. The error is `InvalidData` if
/// they do not decrypt.
pub(super) fn read(
    file: &File,
    key: &StorageKey,
    total: u64,
    offset: u64,
    size: usize,
) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(size);
    while bytes.len() < size {
        let at = offset + bytes.len() as u64;
        let (number, begins, stored_at, length) = match at.checked_sub(HEADER as u64) {
            None => (0, 0, MAGIC.len() as u64, HEADER as u64),
            Some(in_body) => {
                let nth = in_body / BLOCK as u64;
                let begins = HEADER as u64 + nth * BLOCK as u64;
                (
                    nth + 1,
                    begins,
                    BODY_AT + nth * STORED_BLOCK,
                    total.saturating_sub(begins).min(BLOCK as u64),
                )
            }
        };
        let plain = read_block(file, key, number, stored_at, length as usize)?;
        let rest = plain.get((at - begins) as usize..).filter(|rest| !rest.is_empty()).ok_or_else(invalid)?;
        bytes.extend_from_slice(rest.get(..size - bytes.len()).unwrap_or(rest));
    }
    Ok(bytes)
}

fn read_block(file: &File, key: &StorageKey, number: u64, at: u64, length: usize) -> io::Result<Vec<u8>> {
    let mut stored = vec![0; length + OVERHEAD];
    match file.read_exact_at(&mut stored, at) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Err(invalid()),
        read => read.and_then(|()| key.decrypt(&context(number), &stored).ok_or_else(invalid)),
    }
}

fn invalid() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "a block of the snapshot does not decrypt")
}

/// Writes the body of a snapshot, and then its header. A call that fails has no effect, and may be repeated.
#[derive(Debug)]
pub(super) struct BlockWriter {
    file: Box<dyn DiskFile>,
    key: Option<StorageKey>,
    /// The file offset of `buffer`.
    at: u64,
    /// Blocks written so far.
    blocks: u64,
    buffer: Vec<u8>,
}

impl BlockWriter {
    pub(super) fn new(file: Box<dyn DiskFile>, key: Option<StorageKey>) -> BlockWriter {
        let at = if key.is_some() { BODY_AT } else { HEADER as u64 };
        BlockWriter { file, key, at, blocks: 0, buffer: Vec::new() }
    }

    pub(super) fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.buffer.len() >= BUFFER {
            self.write(self.buffer.len() / BLOCK * BLOCK)?;
        }
        self.buffer.extend_from_slice(bytes);
        Ok(())
    }

    /// Completes the file, without syncing it.
    pub(super) fn finish(&mut self, header: &[u8]) -> io::Result<()> {
        self.write(self.buffer.len())?;
        match &self.key {
            Some(key) => {
                self.file.write_at(0, &[MAGIC.as_slice(), &key.encrypt(&context(0), header)?].concat())
            }
            None => self.file.write_at(0, header),
        }
    }

    pub(super) fn sync(&mut self) -> io::Result<()> {
        self.file.sync()
    }

    /// Writes the first `length` bytes of the buffer.
    fn write(&mut self, length: usize) -> io::Result<()> {
        let plain = self.buffer.get(..length).unwrap_or_default();
        let mut encrypted = Vec::new();
        if let Some(key) = &self.key {
            for (block, number) in plain.chunks(BLOCK).zip(self.blocks + 1..) {
                encrypted.extend(key.encrypt(&context(number), block)?);
            }
        }
        let stored = if self.key.is_some() { encrypted.as_slice() } else { plain };
        self.file.write_at(self.at, stored)?;
        self.at += stored.len() as u64;
        self.blocks += length.div_ceil(BLOCK) as u64;
        self.buffer.drain(..length);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tandem_storage::disk::faults::Faults;

    use super::*;
    use crate::security::encryption::tests::active;

    #[test]
    fn any_range_reads_back_whatever_the_length_and_despite_a_full_disk() {
        let dir = tempfile::tempdir().unwrap();
        let key = active(dir.path()).writing_key().unwrap().clone();
        let (faults, path) = (Faults::default(), dir.path().join("file"));
        for length in [0, 1, BLOCK - 1, BLOCK, BLOCK + 1, 2 * BUFFER, 2 * BUFFER + 77] {
            let plain: Vec<u8> = (0..HEADER + length).map(|at| (at % 251) as u8).collect();
            let mut writer = BlockWriter::new(faults.disk().create(&path).unwrap(), Some(key.clone()));
            for part in plain[HEADER..].chunks(50_000) {
                faults.full(true);
                let refused = writer.append(part).is_err();
                faults.full(false);
                if refused {
                    writer.append(part).unwrap();
                }
            }
            writer.finish(&plain[..HEADER]).unwrap();
            let file = File::open(&path).unwrap();
            let total = plain_length(file.metadata().unwrap().len());
            assert!(is_encrypted(&file).unwrap() && total == plain.len() as u64, "{length}");
            for from in [0, 7, HEADER, plain.len() / 2, plain.len()] {
                for to in [(from + 3).min(plain.len()), plain.len()] {
                    assert!(read(&file, &key, total, from as u64, to - from).unwrap() == plain[from..to]);
                }
            }
        }
    }
}
