//! Writes a snapshot file. The header, which holds the body's checksum, is written last.

use std::io::{self, Write};

use sha2::{Digest, Sha256};

use super::{HEADER, MAGIC};
use crate::storage::disk::DiskFile;

/// A buffered writer that hashes the body.
pub(crate) struct SnapshotWriter {
    file: Box<dyn DiskFile>,
    at: u64,
    buffer: Vec<u8>,
    hash: Sha256,
}

const BUFFER: usize = 256 * 1024;

impl SnapshotWriter {
    pub(crate) fn begin(file: Box<dyn DiskFile>) -> io::Result<SnapshotWriter> {
        Ok(SnapshotWriter {
            file,
            at: HEADER as u64,
            buffer: Vec::with_capacity(BUFFER),
            hash: Sha256::new(),
        })
    }

    /// Appends bytes to the body.
    pub(crate) fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hash.update(bytes);
        if self.buffer.len() + bytes.len() > BUFFER {
            self.flush()?;
        }
        self.buffer.extend_from_slice(bytes);
        Ok(())
    }

    /// Writes the header and syncs the file.
    pub(crate) fn finish(mut self) -> io::Result<()> {
        self.flush()?;
        let head = [MAGIC.as_slice(), &self.hash.finalize()].concat();
        self.file.write_at(0, &head)?;
        self.file.sync()
    }
}

impl Write for SnapshotWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.append(bytes)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.write_at(self.at, &self.buffer)?;
        self.at += self.buffer.len() as u64;
        self.buffer.clear();
        Ok(())
    }
}
