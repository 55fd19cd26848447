//! Reads what is left of a damaged file, and builds its replacement.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

use super::store::create_file;
use super::{Location, Reader, SegmentError, Segments, frame, scan};
use crate::disk::Disk;

impl Reader {
    /// The record numbers of the file that has this record, or should have it.
    pub fn file_of(&self, number: u64) -> Result<Range<u64>, SegmentError> {
        let files = self.files()?;
        let lost = self.floor().count..files.first().map_or(u64::MAX, |file| file.start);
        Ok(files.into_iter().find(|file| file.contains(&number)).unwrap_or(lost))
    }

    /// The path of the file that starts with this record.
    pub fn path(&self, first: u64) -> PathBuf {
        scan::file_path(&self.directory, first)
    }

    /// The payloads of a file's intact records, by number. A lost or unreadable file has none.
    pub fn intact_records(&self, file: &Range<u64>) -> Result<BTreeMap<u64, Vec<u8>>, SegmentError> {
        let bytes = match self.whole_file(file.start) {
            Err(error) if error.is_damage() => Vec::new(),
            read => read?,
        };
        let own = frame::intact(&bytes).filter(|frame| file.contains(&frame.number));
        Ok(own.filter_map(|frame| Some((frame.number, frame.payload?.to_vec()))).collect())
    }
}

impl Segments {
    /// Closes the damaged last file of a store behind its last intact record, so that the store opens and the file can
    /// be replaced. Returns the file's first record, or `None` if no record is intact.
    pub(crate) fn close_damaged(disk: &dyn Disk, directory: &Path) -> Result<Option<u64>, SegmentError> {
        let Some(first) = scan::list(disk, directory)?.pop() else { return Ok(None) };
        let path = scan::file_path(directory, first);
        let io = |error| SegmentError::io(&path, error);
        let bytes = disk.read(&path).map_err(io)?;
        let possible = first..first.saturating_add((bytes.len() / frame::HEADER) as u64);
        let records = frame::intact(&bytes).filter(|frame| frame.payload.is_some());
        let last = records.map(|frame| frame.number).filter(|number| possible.contains(number)).max();
        let Some(last) = last else { return Ok(None) };
        disk.open(&path).and_then(|mut file| file.sync()).map_err(io)?;
        create_file(disk, directory, last + 1)?;
        Ok(Some(first))
    }
}

/// The new content of a damaged file. Records keep their known locations, so the index stays valid. A lost file makes
/// its predecessor look too short, so there can be several files.
pub struct Replacement {
    earlier: Vec<(u64, Vec<u8>)>,
    first: u64,
    bytes: Vec<u8>,
    next: u64,
    has_moved: bool,
}

impl Replacement {
    pub fn new(first: u64) -> Replacement {
        Replacement {
            earlier: Vec::new(),
            first,
            bytes: scan::file_header(first),
            next: first,
            has_moved: false,
        }
    }

    /// Adds a record, at `location` if that is possible. The numbers that it skips have expired.
    pub fn add(&mut self, number: u64, payload: &[u8], location: Option<Location>) {
        let offset = location.filter(|at| at.segment == self.first).map(|at| at.offset);
        self.pad(number, offset);
        if number > self.first && location.is_some_and(|at| at.segment == number) {
            self.earlier.push((self.first, std::mem::replace(&mut self.bytes, scan::file_header(number))));
            self.first = number;
            self.pad(number, location.map(|at| at.offset));
        }
        let size = (frame::HEADER + payload.len()) as u64;
        self.has_moved |=
            location != Some(Location { segment: self.first, offset: self.bytes.len() as u64, size });
        frame::put_record(&mut self.bytes, number, number, payload);
        self.next = number + 1;
    }

    /// Fills the space before the record `number` with zeroed expired records, or else with marks.
    fn pad(&mut self, number: u64, offset: Option<u64>) {
        let offset = offset.and_then(|offset| usize::try_from(offset).ok());
        let offset = offset.filter(|offset| *offset <= frame::PAYLOAD_MAX).unwrap_or(0);
        for expired in self.next..number {
            let is_last = expired + 1 == number;
            let zeros = if is_last { offset.saturating_sub(self.bytes.len() + frame::HEADER) } else { 0 };
            frame::put_record(&mut self.bytes, expired, expired, &vec![0; zeros]);
        }
        self.next = number;
        while self.bytes.len() + frame::HEADER <= offset {
            frame::put_mark(&mut self.bytes, number, number);
        }
    }

    /// Writes the files. Returns whether any record has a new location.
    pub fn install(mut self, reader: &Reader) -> Result<bool, SegmentError> {
        self.earlier.push((self.first, self.bytes));
        for (first, bytes) in &self.earlier {
            reader.replace_file(*first, bytes)?;
        }
        Ok(self.has_moved)
    }
}
