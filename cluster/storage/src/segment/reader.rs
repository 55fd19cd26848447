//! Reads a store concurrently with its writer: single records by location, or sequentially from a number.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read as _;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

use tandem_state::archive::StreamHead;

use super::moved::{MovedFile, STUB_MAGIC, STUB_MAX};
use super::{Location, SegmentError, Stores, Stub, frame, scan};
use crate::disk::Disk;

/// The files that a store's readers have open, by first record number.
pub(crate) type OpenFiles = Arc<Mutex<BTreeMap<u64, Arc<OpenFile>>>>;

#[derive(Debug)]
pub struct OpenFile {
    local: File,
    /// If the local file is a stub.
    moved: Option<MovedFile>,
}

/// The store's floor, below which records have expired.
pub(crate) type SharedFloor = Arc<Mutex<StreamHead>>;

/// A read handle for a store.
#[derive(Debug, Clone)]
pub struct Reader {
    pub(super) disk: Arc<dyn Disk>,
    pub(super) directory: PathBuf,
    pub(super) files: OpenFiles,
    floor: SharedFloor,
    pub(super) stores: Arc<Stores>,
}

/// The position of a sequential read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cursor {
    /// The next record to return.
    number: u64,
    /// The file and byte offset at which record `reached` begins.
    segment: Option<u64>,
    offset: u64,
    reached: u64,
    /// Where the next file began when the directory was listed.
    limit: Option<u64>,
}

impl Cursor {
    /// Starts at a record number.
    pub fn at(number: u64) -> Cursor {
        Cursor { number, segment: None, offset: 0, reached: 0, limit: None }
    }

    /// Starts at a record whose location is known.
    pub fn from(number: u64, location: Location) -> Cursor {
        Cursor {
            number,
            segment: Some(location.segment),
            offset: location.offset,
            reached: number,
            limit: None,
        }
    }

    /// The next record to return.
    pub fn number(&self) -> u64 {
        self.number
    }
}

/// A record from a sequential read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ScannedRecord {
    pub number: u64,
    pub location: Location,
    pub payload: Vec<u8>,
}

/// Bytes read at once.
const CHUNK: usize = 1024 * 1024;

/// The limit on open files that a store's readers cache.
const FILES_MAX: usize = 32;

impl Reader {
    pub fn new(
        disk: &Arc<dyn Disk>,
        directory: &Path,
        files: &OpenFiles,
        floor: &SharedFloor,
        stores: &Arc<Stores>,
    ) -> Reader {
        let (files, floor) = (Arc::clone(files), Arc::clone(floor));
        Reader {
            disk: Arc::clone(disk),
            directory: directory.to_owned(),
            files,
            floor,
            stores: Arc::clone(stores),
        }
    }

    pub fn floor(&self) -> StreamHead {
        *self.floor.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The store's directory.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Reads about one chunk of records and advances the cursor. Skips expired records. An empty result means the end
    /// of the store.
    pub fn scan(&self, cursor: &mut Cursor) -> Result<Vec<ScannedRecord>, SegmentError> {
        loop {
            let first = self.floor().count;
            let mut moved = if cursor.number < first { Cursor::at(first) } else { *cursor };
            let records = self.scan_files(&mut moved);
            // Otherwise the files may have been zeroed or removed during the read.
            if self.floor().count == first {
                *cursor = moved;
                return records;
            }
        }
    }

    /// Like [`Reader::scan`], for a store that has written the records below `written`. Without that number, damage in
    /// the last file looks like a write in progress.
    pub(crate) fn scan_written(
        &self,
        cursor: &mut Cursor,
        written: u64,
    ) -> Result<Vec<ScannedRecord>, SegmentError> {
        let records = self.scan(cursor)?;
        if records.is_empty() && cursor.number < written {
            let what = format!("the record {}", cursor.number);
            return Err(SegmentError::Missing { path: self.directory.clone(), what });
        }
        Ok(records)
    }

    fn scan_files(&self, cursor: &mut Cursor) -> Result<Vec<ScannedRecord>, SegmentError> {
        // A listing takes as long as the history is, so a closed file is read on without one.
        let (mut records, mut further) = (Vec::new(), *cursor);
        if let Some(segment) = cursor.segment.filter(|_| cursor.limit > Some(cursor.number))
            && self.scan_chunk(segment, cursor.limit, &mut further, &mut records).is_ok()
            && !records.is_empty()
        {
            *cursor = further;
            return Ok(records);
        }
        let firsts = scan::list(&*self.disk, &self.directory)?;
        while records.is_empty() {
            let Some(at) = firsts.iter().rposition(|first| *first <= cursor.number) else { break };
            let Some(segment) = firsts.get(at).copied() else { break };
            if cursor.segment != Some(segment) {
                let offset = scan::FILE_HEADER as u64;
                *cursor = Cursor { segment: Some(segment), offset, reached: segment, ..*cursor };
            }
            cursor.limit = firsts.get(at + 1).copied();
            if !self.scan_chunk(segment, cursor.limit, cursor, &mut records)? {
                break;
            }
        }
        Ok(records)
    }

    /// Returns false at the end of the last file.
    fn scan_chunk(
        &self,
        segment: u64,
        limit: Option<u64>,
        cursor: &mut Cursor,
        records: &mut Vec<ScannedRecord>,
    ) -> Result<bool, SegmentError> {
        let before = cursor.offset;
        let mut what = "the record is incomplete";
        for size in [CHUNK, frame::HEADER + frame::PAYLOAD_MAX] {
            let bytes = self.bytes(segment, cursor.offset, size)?;
            let mut rest = bytes.as_slice();
            while limit.is_none_or(|limit| cursor.reached < limit) && !rest.is_empty() {
                let frame = match frame::read(rest) {
                    Ok(frame) if frame.number == cursor.reached => frame,
                    Ok(_) => {
                        what = "the record has the wrong number";
                        break;
                    }
                    Err(why) => {
                        what = why;
                        break;
                    }
                };
                cursor.advance(segment, &frame, records);
                rest = rest.get(frame.size..).unwrap_or_default();
            }
            if cursor.offset > before {
                return Ok(true);
            }
            if bytes.len() < size {
                break;
            }
        }
        match limit {
            None => Ok(false),
            Some(_) => {
                Err(SegmentError::corrupt(&scan::file_path(&self.directory, segment), cursor.offset, what))
            }
        }
    }

    fn bytes(&self, segment: u64, offset: u64, size: usize) -> Result<Vec<u8>, SegmentError> {
        let path = scan::file_path(&self.directory, segment);
        let open = self.file(segment, &path)?;
        let file = match &open.moved {
            Some(moved) => return moved.read(&self.stores, offset, size),
            None => &open.local,
        };
        // Most reads are near the end of the file, and need far less than `size`.
        let left = file.metadata().map_err(|e| SegmentError::io(&path, e))?.len().saturating_sub(offset);
        let mut bytes = vec![0; size.min(usize::try_from(left).unwrap_or(usize::MAX))];
        let mut length = 0;
        while length < bytes.len() {
            let at = offset.saturating_add(length as u64);
            let unfilled = bytes.get_mut(length..).unwrap_or_default();
            let read = file.read_at(unfilled, at).map_err(|e| SegmentError::io(&path, e))?;
            if read == 0 {
                break;
            }
            length += read;
        }
        bytes.truncate(length);
        Ok(bytes)
    }

    /// The payload of the record at `location`, which must already be written.
    pub fn read(&self, location: Location) -> Result<Vec<u8>, SegmentError> {
        self.read_if(location, |_| true)
    }

    /// Like [`Reader::read`], and fails unless the record has this number.
    pub(crate) fn read_number(&self, location: Location, number: u64) -> Result<Vec<u8>, SegmentError> {
        self.read_if(location, |found| found == number)
    }

    fn read_if(&self, location: Location, is_wanted: impl Fn(u64) -> bool) -> Result<Vec<u8>, SegmentError> {
        let path = scan::file_path(&self.directory, location.segment);
        let io = |e| SegmentError::io(&path, e);
        let size = usize::try_from(location.size)
            .ok()
            .filter(|size| *size <= frame::PAYLOAD_MAX + frame::HEADER)
            .ok_or_else(|| SegmentError::corrupt(&path, location.offset, "its length is invalid"))?;
        let (open, mut bytes) = (self.file(location.segment, &path)?, vec![0; size]);
        match &open.moved {
            Some(moved) => bytes = moved.read(&self.stores, location.offset, size)?,
            None => open.local.read_exact_at(&mut bytes, location.offset).map_err(io)?,
        }
        match frame::read(&bytes) {
            Ok(found) if found.size == size && found.payload.is_some() && is_wanted(found.number) => {
                Ok(bytes.split_off(frame::HEADER))
            }
            Ok(_) => {
                Err(SegmentError::corrupt(&path, location.offset, "a different record is at this offset"))
            }
            Err(what) => Err(SegmentError::corrupt(&path, location.offset, what)),
        }
    }

    /// `None` unless the file that starts with this record has moved.
    pub(crate) fn stub(&self, first: u64) -> Result<Option<Stub>, SegmentError> {
        Ok(OpenFile::open(&self.path(first))?.moved.map(|moved| moved.stub))
    }

    fn file(&self, segment: u64, path: &Path) -> Result<Arc<OpenFile>, SegmentError> {
        let mut files = self.files.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(file) = files.get(&segment) {
            return Ok(Arc::clone(file));
        }
        let file = Arc::new(OpenFile::open(path)?);
        if files.len() >= FILES_MAX {
            files.pop_first();
        }
        files.insert(segment, Arc::clone(&file));
        Ok(file)
    }
}

impl OpenFile {
    fn open(path: &Path) -> Result<OpenFile, SegmentError> {
        let io = |error| SegmentError::io(path, error);
        let (local, mut start) = (File::open(path).map_err(io)?, Vec::new());
        (&local).take(STUB_MAGIC.len() as u64).read_to_end(&mut start).map_err(io)?;
        if start == STUB_MAGIC {
            (&local).take(STUB_MAX as u64).read_to_end(&mut start).map_err(io)?;
        }
        Ok(OpenFile { moved: Stub::in_file(path, &start)?.map(MovedFile::new), local })
    }
}

impl Cursor {
    fn advance(&mut self, segment: u64, frame: &frame::Frame<'_>, records: &mut Vec<ScannedRecord>) {
        let location = Location { segment, offset: self.offset, size: frame.size as u64 };
        self.offset += frame.size as u64;
        let Some(payload) = frame.payload else { return };
        if self.reached >= self.number {
            records.push(ScannedRecord { number: self.reached, location, payload: payload.to_vec() });
            self.number = self.reached + 1;
        }
        self.reached += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::faults::Faults;
    use crate::segment::Segments;

    fn all(reader: &Reader, from: u64) -> Result<Vec<(u64, Vec<u8>)>, SegmentError> {
        let mut cursor = Cursor::at(from);
        let mut found = Vec::new();
        loop {
            let records = reader.scan(&mut cursor)?;
            if records.is_empty() {
                return Ok(found);
            }
            for record in records {
                assert_eq!(reader.read(record.location).unwrap(), record.payload);
                found.push((record.number, record.payload));
            }
        }
    }

    fn numbered(range: std::ops::Range<u64>) -> Vec<(u64, Vec<u8>)> {
        range.map(|number| (number, number.to_string().into_bytes())).collect()
    }

    fn fill(store: &mut Segments, range: std::ops::Range<u64>) {
        for (_, payload) in numbered(range) {
            if store.is_full() {
                store.roll().unwrap();
            }
            store.append(&payload).unwrap();
        }
    }

    #[test]
    fn a_scan_crosses_files_and_can_start_in_the_middle_of_one() {
        let dir = tempfile::tempdir().unwrap();
        let disk = crate::disk::system();
        let mut store = Segments::open(&disk, dir.path(), 200, true, &mut |_, _, _| Ok(())).unwrap();
        fill(&mut store, 0..20);
        store.sync().unwrap();
        store.mark().unwrap();
        let reader = store.reader();
        assert_eq!(all(&reader, 0).unwrap(), numbered(0..20));
        assert_eq!(all(&reader, 13).unwrap(), numbered(13..20));
        assert_eq!(all(&reader, 20).unwrap(), vec![]);
        fill(&mut store, 20..21);
        store.sync().unwrap();
        assert_eq!(all(&reader, 20).unwrap(), numbered(20..21));
    }

    #[test]
    fn a_file_s_records_end_where_the_next_file_begins() {
        let dir = tempfile::tempdir().unwrap();
        let faults = Faults::default();
        let mut store =
            Segments::open(&faults.disk(), dir.path(), 9999, true, &mut |_, _, _| Ok(())).unwrap();
        fill(&mut store, 0..3);
        store.sync().unwrap();
        fill(&mut store, 3..6);
        faults.fail_syncs(1);
        assert!(store.sync().is_err());
        store.sync().unwrap();
        assert_eq!(all(&store.reader(), 0).unwrap(), numbered(0..6));
        assert_eq!(all(&store.reader(), 4).unwrap(), numbered(4..6));
    }

    #[test]
    fn a_scan_returns_a_record_longer_than_a_chunk() {
        let dir = tempfile::tempdir().unwrap();
        let disk = crate::disk::system();
        let mut store = Segments::open(&disk, dir.path(), 200, true, &mut |_, _, _| Ok(())).unwrap();
        let long = vec![7; CHUNK * 3];
        store.append(&long).unwrap();
        store.sync().unwrap();
        assert_eq!(all(&store.reader(), 0).unwrap(), vec![(0, long)]);
    }

    #[test]
    fn corruption_in_a_closed_file_is_reported_with_its_path() {
        let dir = tempfile::tempdir().unwrap();
        let disk = crate::disk::system();
        let mut store = Segments::open(&disk, dir.path(), 200, true, &mut |_, _, _| Ok(())).unwrap();
        fill(&mut store, 0..20);
        store.sync().unwrap();
        let path = scan::file_path(dir.path(), 0);
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[scan::FILE_HEADER + frame::HEADER] ^= 1;
        std::fs::write(&path, bytes).unwrap();
        assert!(
            matches!(all(&store.reader(), 0), Err(SegmentError::Corrupt { path: found, .. }) if found == path)
        );
    }
}
