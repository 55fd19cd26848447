//! Takes the history that a stopped node has yet to fetch from a backup, when no peer is left.

use std::io::{self, Read};

use tandem_state::State;
use tandem_state::archive::{Stream, StreamHead};
use tandem_storage::archive::Archive;
use tandem_storage::archive::gaps::Gap;
use tandem_storage::archive::record::StoredRecord;

use super::pieces::PieceSource;
use super::{BackupPart, PartReader, RestoreError, damaged, decode_state};
use crate::config::Timing;
use crate::recovery::notes::Notes;
use crate::recovery::offline::{OfflineNode, open_archive};
use crate::security::storage_key::DataDirectory;

/// Fills the gaps of a stopped node's archive as far as the backup reaches. Returns the number of records that it took.
pub async fn fill_history(
    directory: &DataDirectory,
    from: impl Read,
    pieces: PieceSource<'_>,
    passphrase: &str,
) -> Result<u64, RestoreError> {
    let node = OfflineNode::open(directory).await.map_err(io::Error::other)?;
    node.log.close().await;
    let mut parts = PartReader::open(from, passphrase)?.with(pieces);
    let BackupPart::Head(head) = parts.first()? else { return Err(damaged("it has no header")) };
    let original = Notes::load(&directory.path).map_err(io::Error::other)?.original;
    if head.cluster_id != node.identity.cluster && original.is_none_or(|one| one.cluster != head.cluster_id) {
        return Err(unfit(&format!("is of cluster {}", head.cluster_id)));
    }
    let store = open_archive(directory).map_err(io::Error::other)?;
    let (archive, before) = (store.reader(), store.reader().missing_records());
    let filled = copy(&mut parts, &node.state, Filler { archive: &archive, file: None });
    store.sync_handle().close().await;
    filled.map(|()| before - archive.missing_records())
}

fn unfit(why: &str) -> RestoreError {
    io::Error::other(format!("the backup {why}")).into()
}

fn copy(
    parts: &mut PartReader<'_, impl Read>,
    own: &State,
    mut filler: Filler<'_>,
) -> Result<(), RestoreError> {
    let (snapshot, mut part) = parts.state()?;
    let privacy = decode_state(&snapshot)?.privacy;
    if privacy.last_erasure() != own.privacy.last_erasure() || privacy.open_erasures().next().is_some() {
        return Err(unfit("is from before an erasure, and would bring that person's data back"));
    }
    while let BackupPart::Records(stream, records) = part {
        records.into_iter().try_for_each(|stored| filler.offer(stream, StoredRecord(stored)))?;
        part = parts.next()?;
    }
    filler.store()
}

/// Collects the records for one segment at a time.
struct Filler<'a> {
    archive: &'a Archive,
    file: Option<File>,
}

struct File {
    gap: Gap,
    head: StreamHead,
    records: Vec<StoredRecord>,
    bytes: u64,
}

impl Filler<'_> {
    fn offer(&mut self, stream: Stream, stored: StoredRecord) -> Result<(), RestoreError> {
        let is_done = |file: &File| {
            file.gap.stream != stream
                || file.head.count >= file.gap.to.count
                || file.bytes >= Timing::default().segment_bytes
        };
        if self.file.as_ref().is_some_and(is_done) {
            self.store()?;
        }
        if self.file.is_none() {
            let gap = match stored.as_floor() {
                Some(floor) => self.archive.gap_after(stream, 0).filter(|gap| gap.from.count < floor.count),
                None => {
                    let seq = stored.decode().map_err(|error| damaged(&error))?.seq;
                    self.archive.gap_at(stream, seq).filter(|gap| gap.from.count == seq)
                }
            };
            self.file = gap.map(|gap| File { gap, head: gap.from, records: Vec::new(), bytes: 0 });
        }
        let Some(file) = &mut self.file else { return Ok(()) };
        let head =
            stored.follow(file.head).filter(|head| head.count != file.gap.to.count || *head == file.gap.to);
        file.head = head.ok_or_else(|| unfit("has another history than this node"))?;
        file.bytes += stored.0.len() as u64;
        file.records.push(stored);
        Ok(())
    }

    fn store(&mut self) -> Result<(), RestoreError> {
        let Some(File { gap, records, .. }) = self.file.take() else { return Ok(()) };
        Ok(self.archive.fill(gap, &records).map_err(io::Error::other)?)
    }
}
