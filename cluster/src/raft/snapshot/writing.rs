//! Writes a snapshot file. The header, which holds the body's checksum, is written last.

use std::io::{self, Write};

use sha2::{Digest, Sha256};

use super::MAGIC;
use super::blocks::BlockWriter;

/// The Raft log's syncs queue behind those of a snapshot, so each of these must be short.
const UNSYNCED_MAX: usize = 2 * 1024 * 1024;

/// A buffered writer that hashes the body.
pub(crate) struct SnapshotWriter {
    blocks: BlockWriter,
    hash: Sha256,
    unsynced: usize,
}

impl SnapshotWriter {
    pub(super) fn new(blocks: BlockWriter) -> SnapshotWriter {
        SnapshotWriter { blocks, hash: Sha256::new(), unsynced: 0 }
    }

    /// Appends bytes to the body.
    pub(crate) fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        if self.unsynced >= UNSYNCED_MAX {
            self.blocks.sync()?;
            self.unsynced = 0;
        }
        self.unsynced += bytes.len();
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

#[cfg(test)]
mod tests {
    use tandem_storage::disk::faults::Faults;

    use super::*;

    #[test]
    fn a_large_snapshot_is_synced_in_parts() {
        let (dir, faults) = (tempfile::tempdir().unwrap(), Faults::default());
        let file = faults.disk().create(&dir.path().join("file")).unwrap();
        let mut writer = SnapshotWriter::new(BlockWriter::new(file, None));
        faults.fail_syncs(1);
        writer.append(&vec![0; UNSYNCED_MAX]).unwrap();
        assert!(writer.append(&[0]).is_err(), "the sync comes before the end of the file");
    }
}
