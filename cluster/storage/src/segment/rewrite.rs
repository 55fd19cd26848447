//! Replaces a closed file with a copy in which some records have other bytes. Every record keeps its number, offset and
//! size, so locations and cursors stay valid, and a crash leaves either the old or the new file.

use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::Path;
use std::sync::PoisonError;

use super::{Reader, SegmentError, frame, scan};
use crate::disk::rename_durably;

/// May change the payload of the record with this number. Returns whether it did.
pub(crate) type Edit<'a, E> = &'a mut dyn FnMut(u64, &mut [u8]) -> Result<bool, E>;

/// The name of the copy. There is one per store, so a crash leaves at most one behind.
const COPY: &str = "rewrite.tmp";
/// The copy is synced in pieces, because one large sync would delay those of the Raft log.
const SYNC_BYTES: usize = 1024 * 1024;

impl Reader {
    /// The record numbers of each file, in order. The last file, which is being written, ends at `u64::MAX`.
    pub fn files(&self) -> Result<Vec<Range<u64>>, SegmentError> {
        let firsts = scan::list(&*self.disk, &self.directory)?;
        let ends = firsts.iter().skip(1).copied().chain([u64::MAX]);
        Ok(firsts.iter().zip(ends).map(|(first, end)| *first..end).collect())
    }

    /// Removes the copy of an interrupted rewrite.
    pub(crate) fn remove_copy(&self) -> Result<(), SegmentError> {
        let path = self.directory.join(COPY);
        match self.disk.remove(&path) {
            Err(error) if error.kind() != ErrorKind::NotFound => Err(SegmentError::io(&path, error)),
            Ok(()) | Err(_) => Ok(()),
        }
    }

    /// Passes each record of a closed file to `edit`. A damaged file stays as it is.
    pub fn rewrite<E: From<SegmentError>>(&self, file: &Range<u64>, edit: Edit<'_, E>) -> Result<(), E> {
        let path = scan::file_path(&self.directory, file.start);
        let mut bytes = self.whole_file(file.start)?;
        let (mut at, mut number, mut has_changed) = (scan::FILE_HEADER, file.start, false);
        while number < file.end {
            let corrupt = |what: &str| SegmentError::corrupt(&path, at as u64, what);
            let rest = bytes.get_mut(at..).unwrap_or_default();
            let found = frame::read(rest).map_err(corrupt)?;
            if found.number != number {
                return Err(corrupt("the record has the wrong number").into());
            }
            let (durable, size, is_record) = (found.durable, found.size, found.payload.is_some());
            let payload = rest.get_mut(frame::HEADER..size).unwrap_or_default();
            if is_record && edit(number, payload)? {
                let mut edited = Vec::with_capacity(size);
                frame::put_record(&mut edited, number, durable, payload);
                rest.iter_mut().zip(edited).for_each(|(old, new)| *old = new);
                has_changed = true;
            }
            (at, number) = (at + size, number + u64::from(is_record));
        }
        // More than a mark after the last record is left from a failed sync, and repeats records of the next file.
        if has_changed || bytes.len() > at + frame::HEADER {
            bytes.truncate(at);
            self.replace_file(file.start, &bytes)?;
        }
        Ok(())
    }

    /// Replaces the closed file that starts with the record `first`.
    pub fn replace_file(&self, first: u64, bytes: &[u8]) -> Result<(), SegmentError> {
        let path = scan::file_path(&self.directory, first);
        let replaced = self.replace(&path, bytes);
        self.files.lock().unwrap_or_else(PoisonError::into_inner).remove(&first);
        if let Err(error) = replaced {
            self.remove_copy()?;
            return Err(SegmentError::io(&path, error));
        }
        Ok(())
    }

    /// Makes earlier replacements durable, also one whose own sync failed.
    pub fn sync_directory(&self) -> Result<(), SegmentError> {
        self.disk.sync_directory(&self.directory).map_err(|error| SegmentError::io(&self.directory, error))
    }

    fn replace(&self, path: &Path, bytes: &[u8]) -> io::Result<()> {
        let copy = self.directory.join(COPY);
        let mut file = self.disk.create(&copy)?;
        for (piece, offset) in bytes.chunks(SYNC_BYTES).zip((0_u64..).step_by(SYNC_BYTES)) {
            file.write_at(offset, piece)?;
            file.sync()?;
        }
        rename_durably(&*self.disk, &copy, path)
    }
}
