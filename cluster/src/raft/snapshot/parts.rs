//! Receives a snapshot. Chunks go to a file, and a sender that lost its connection resumes at the end of that file.

use std::path::PathBuf;
use std::sync::Arc;

use tandem_storage::segment::SegmentError;

use super::blocks::BlockWriter;
use super::{HEADER, SnapshotFile, SnapshotFiles};
use crate::raft::SnapshotMeta;
use crate::security::encryption::Encryption;

/// A partly received snapshot.
#[derive(Debug)]
pub(crate) struct IncomingSnapshot {
    meta: SnapshotMeta,
    total: u64,
    path: PathBuf,
    encryption: Arc<Encryption>,
    /// The first bytes, which are written last.
    header: Vec<u8>,
    /// `None` once the file is complete.
    body: Option<BlockWriter>,
    pub(crate) received: u64,
}

impl IncomingSnapshot {
    /// Starts receiving a snapshot of `total` bytes.
    pub(crate) fn begin(
        files: &SnapshotFiles,
        meta: SnapshotMeta,
        total: u64,
    ) -> Result<IncomingSnapshot, SegmentError> {
        let path = files.directory.join("incoming.part");
        let body = Some(files.create(&path).map_err(|e| SegmentError::io(&path, e))?);
        let encryption = Arc::clone(&files.encryption);
        Ok(IncomingSnapshot { meta, total, path, encryption, header: Vec::new(), body, received: 0 })
    }

    /// Whether this is the same snapshot. Equal metadata implies equal bytes, from any sender.
    pub(crate) fn matches(&self, meta: &SnapshotMeta, total: u64) -> bool {
        self.meta == *meta && self.total == total
    }

    /// The snapshot's log position.
    pub(crate) fn position(&self) -> u64 {
        super::position(&self.meta)
    }

    /// Appends a chunk that starts at the current offset, and ignores any other.
    pub(crate) fn add(&mut self, offset: u64, bytes: &[u8]) -> Result<(), SegmentError> {
        if let Some(body) = self.body.as_mut().filter(|_| offset == self.received) {
            let (header, rest) = bytes.split_at(bytes.len().min(HEADER - self.header.len()));
            body.append(rest).map_err(|e| SegmentError::io(&self.path, e))?;
            self.header.extend_from_slice(header);
            self.received += bytes.len() as u64;
        }
        Ok(())
    }

    /// The file, once it is complete.
    pub(crate) fn completed(&mut self) -> Option<Result<SnapshotFile, SegmentError>> {
        (self.received >= self.total).then(|| self.finish())
    }

    fn finish(&mut self) -> Result<SnapshotFile, SegmentError> {
        if let Some(body) = &mut self.body {
            body.finish(&self.header).map_err(|e| SegmentError::io(&self.path, e))?;
        }
        self.body = None;
        SnapshotFile::open(&self.path, &self.encryption)
    }
}

impl Drop for IncomingSnapshot {
    fn drop(&mut self) {
        if let Err(error) = std::fs::remove_file(&self.path) {
            tracing::debug!(%error, "cannot delete the received snapshot's temporary file");
        }
    }
}

#[cfg(test)]
mod tests {
    use tandem_storage::disk::system;

    use super::*;

    #[test]
    fn a_restarted_transfer_resumes_at_the_received_offset() {
        let dir = tempfile::tempdir().unwrap();
        let files = SnapshotFiles::open(&system(), dir.path()).unwrap();
        let meta = SnapshotMeta::default();
        let mut incoming = IncomingSnapshot::begin(&files, meta.clone(), 5).unwrap();
        incoming.add(0, b"abc").unwrap();
        assert!(incoming.completed().is_none());
        // The connection breaks here, and the sender offers the same snapshot from the start.
        assert!(incoming.matches(&meta, 5) && !incoming.matches(&meta, 6));
        incoming.add(0, b"abc").unwrap();
        assert_eq!(incoming.received, 3);
        incoming.add(3, b"de").unwrap();
        let whole = incoming.completed().unwrap().unwrap();
        assert_eq!(whole.read_at(0, 100).unwrap(), b"abcde");
    }
}
