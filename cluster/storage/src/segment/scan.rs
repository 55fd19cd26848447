//! Scans a store when it is opened: lists its files, checks their records, and finds the end of the last file.

use std::collections::VecDeque;
use std::io::Read;
use std::path::{Path, PathBuf};

use super::store::{Location, Visit};
use super::{SegmentError, frame};
use crate::disk::Disk;

/// Bytes at the start of each file: a magic and the number of its first record.
pub(crate) const FILE_HEADER: usize = 16;
const FILE_MAGIC: [u8; 8] = *b"TANDEMS1";

/// The result of scanning the last file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Tail {
    pub next: u64,
    /// A later mark confirms that the records below this number are durable.
    pub durable: u64,
    /// The end offset of the last durable record.
    pub offset: u64,
    /// The frames after that offset, both records and marks. They may not have been synced.
    pub bytes: Vec<u8>,
}

/// The file that begins with record `first`.
pub(crate) fn file_path(directory: &Path, first: u64) -> PathBuf {
    directory.join(format!("{first:020}.seg"))
}

/// A new file's first bytes.
pub(crate) fn file_header(first: u64) -> Vec<u8> {
    let mut header = FILE_MAGIC.to_vec();
    header.extend_from_slice(&first.to_le_bytes());
    header
}

/// The first record numbers of the files in `directory`, in order.
pub(crate) fn list(disk: &dyn Disk, directory: &Path) -> Result<Vec<u64>, SegmentError> {
    let names = disk.names(directory).map_err(|e| SegmentError::io(directory, e))?;
    let first = |name: &String| name.strip_suffix(".seg").and_then(|n| n.parse::<u64>().ok());
    let mut found: Vec<u64> = names.iter().filter_map(first).collect();
    found.sort_unstable();
    Ok(found)
}

/// The oldest record of the store in `directory`, if it is intact and near the start of its file. Writes nothing.
pub fn first_record(directory: &Path) -> Option<Vec<u8>> {
    const READ_BYTES: u64 = 64 * 1024;
    let first = *list(&*crate::disk::system(), directory).ok()?.first()?;
    let mut bytes = Vec::new();
    std::fs::File::open(file_path(directory, first)).ok()?.take(READ_BYTES).read_to_end(&mut bytes).ok()?;
    let mut rest = bytes.get(FILE_HEADER..)?;
    loop {
        let frame = frame::read(rest).ok()?;
        match frame.payload {
            Some(payload) => return Some(payload.to_vec()),
            None => rest = rest.get(frame.size..)?,
        }
    }
}

/// Scans a file that is not the last. Its records below `next_file` were acknowledged, and later ones are ignored.
pub(crate) fn closed_file(
    disk: &dyn Disk,
    directory: &Path,
    first: u64,
    next_file: u64,
    visit: Visit<'_>,
) -> Result<(), SegmentError> {
    let path = file_path(directory, first);
    let bytes = disk.read(&path).map_err(|e| SegmentError::io(&path, e))?;
    check_header(&path, &bytes, first)?;
    let progress = walk(&bytes, first, next_file, visit)?;
    if let Some(what) = progress.problem {
        return Err(SegmentError::corrupt(&path, progress.offset, what));
    }
    if progress.next != next_file {
        let what = format!("records {} to {next_file} are missing", progress.next);
        return Err(SegmentError::corrupt(&path, progress.offset, what));
    }
    Ok(())
}

/// Scans the last file and truncates a torn tail. Returns `None`, and removes the file, if its header is torn.
pub(crate) fn last_file(
    disk: &dyn Disk,
    directory: &Path,
    first: u64,
    visit: Visit<'_>,
) -> Result<Option<Tail>, SegmentError> {
    let path = file_path(directory, first);
    let io = |e| SegmentError::io(&path, e);
    let mut bytes = disk.read(&path).map_err(io)?;
    if bytes.len() < FILE_HEADER {
        disk.remove(&path).map_err(io)?;
        disk.sync_directory(directory).map_err(io)?;
        return Ok(None);
    }
    check_header(&path, &bytes, first)?;
    let progress = walk(&bytes, first, u64::MAX, visit)?;
    let end = usize::try_from(progress.offset).unwrap_or(bytes.len());
    if let Some(what) = progress.problem {
        let rest = bytes.get(end..).unwrap_or_default();
        if frame::greatest_mark(rest.get(1..).unwrap_or_default()).is_some_and(|mark| mark > progress.next) {
            return Err(SegmentError::corrupt(&path, progress.offset, what));
        }
        let cut = rest.len();
        disk.open(&path)
            .and_then(|mut file| file.truncate(progress.offset).and_then(|()| file.sync()))
            .map_err(io)?;
        tracing::warn!(file = %path.display(), offset = end, bytes = cut,
            "cut a torn tail that was never acknowledged");
    }
    bytes.truncate(end);
    let durable_end = progress.durable_end;
    let bytes = bytes.split_off(usize::try_from(durable_end).unwrap_or(end).min(end));
    let durable = progress.durable.clamp(first, progress.next);
    Ok(Some(Tail { next: progress.next, durable, offset: durable_end, bytes }))
}

fn check_header(path: &Path, bytes: &[u8], first: u64) -> Result<(), SegmentError> {
    match bytes.get(..FILE_HEADER) {
        Some(header) if header == file_header(first) => Ok(()),
        _ => Err(SegmentError::corrupt(path, 0, "the file header is invalid")),
    }
}

/// How far a file's records are intact.
struct ScanProgress {
    next: u64,
    offset: u64,
    problem: Option<&'static str>,
    durable: u64,
    /// The end offset of the last record that a mark covers.
    durable_end: u64,
    /// The numbers and end offsets of records that no mark covers.
    unmarked: VecDeque<(u64, u64)>,
}

impl ScanProgress {
    fn mark_durable(&mut self, durable: u64) {
        self.durable = self.durable.max(durable);
        while let Some((_, end)) = self.unmarked.front().copied().filter(|(number, _)| *number < durable) {
            self.durable_end = end;
            self.unmarked.pop_front();
        }
    }
}

/// Visits intact records below `limit` in order.
fn walk(bytes: &[u8], first: u64, limit: u64, visit: Visit<'_>) -> Result<ScanProgress, SegmentError> {
    let start = FILE_HEADER as u64;
    let mut progress = ScanProgress {
        next: first,
        offset: start,
        problem: None,
        durable: 0,
        durable_end: start,
        unmarked: VecDeque::new(),
    };
    let mut at = FILE_HEADER;
    loop {
        progress.offset = u64::try_from(at).unwrap_or(u64::MAX);
        let rest = bytes.get(at..).unwrap_or_default();
        if rest.is_empty() || progress.next >= limit {
            return Ok(progress);
        }
        let found = match frame::read(rest) {
            Ok(found) if found.number == progress.next => found,
            Ok(_) => {
                progress.problem = Some("the record has the wrong number");
                return Ok(progress);
            }
            Err(what) => {
                progress.problem = Some(what);
                return Ok(progress);
            }
        };
        progress.mark_durable(found.durable);
        if let Some(payload) = found.payload {
            let location = Location { segment: first, offset: progress.offset, size: found.size as u64 };
            visit(progress.next, location, payload)?;
            progress.unmarked.push_back((progress.next, progress.offset + found.size as u64));
            progress.next += 1;
        }
        at += found.size;
    }
}
