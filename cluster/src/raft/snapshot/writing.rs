//! Writes a snapshot file. The header, which holds the body's checksum, is written last.

use std::io::{self, Write};

use sha2::{Digest, Sha256};

use super::MAGIC;
use super::blocks::BlockWriter;

/// A buffered writer that hashes the body.
pub(crate) struct SnapshotWriter {
    blocks: BlockWriter,
    hash: Sha256,
}

impl SnapshotWriter {
    pub(super) fn new(blocks: BlockWriter) -> SnapshotWriter {
        SnapshotWriter { blocks, hash: Sha256::new() }
    }

    /// Appends bytes to the body.
    pub(crate) fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hash.update(bytes);
        self.blocks.append(bytes)
    }

    /// Writes the header and syncs the file.
    pub(crate) fn finish(mut self) -> io::Result<()> {
        self.blocks.finish(&[MAGIC.as_slice(), &self.hash.finalize()].concat())?;
        self.blocks.sync()
    }
}

impl Write for SnapshotWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.append(bytes)?;
        Ok(bytes.len())
    }

    /// Only [`SnapshotWriter::finish`] may write a partial block.
    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
