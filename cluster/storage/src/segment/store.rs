//! The segment store. It has one writer and no thread of its own, so callers decide when to write and when to sync.

mod floor;

use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError};

use tandem_encoding::Record;

use super::reader::{OpenFiles, Reader, SharedFloor};
use super::{SegmentError, Stores, frame, scan};
use crate::disk::{Disk, DiskFile, rename_durably};

/// Called with the number, location and payload of each record that a scan reads.
pub(super) type Visit<'a> = &'a mut dyn FnMut(u64, Location, &[u8]) -> Result<(), SegmentError>;

/// The location of a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Location {
    /// The number of the first record in its file.
    #[n(1)]
    pub segment: u64,
    /// Where its frame begins.
    #[n(2)]
    pub offset: u64,
    /// Bytes of its frame.
    #[n(3)]
    pub size: u64,
}

/// The old and new location of records that were rewritten to another file after a failed sync.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moved {
    /// The number of the first moved record.
    pub number: u64,
    from: (u64, u64),
    to: (u64, u64),
}

impl Moved {
    /// Translates a location from before the move.
    pub fn follow(&self, location: Location) -> Location {
        let ((from, begin), (to, begins)) = (self.from, self.to);
        if location.segment != from || location.offset < begin {
            return location;
        }
        Location { segment: to, offset: location.offset - begin + begins, size: location.size }
    }
}

/// A store that is open for appending. Other threads can read it through a [`Reader`].
///
/// Unsynced data is kept in memory. A failed write can therefore be retried, and after a failed sync the data goes to a
/// new file ([`Segments::take_moved`]). Callers decide whether to retry.
#[derive(Debug)]
pub struct Segments {
    disk: Arc<dyn Disk>,
    directory: PathBuf,
    segment_bytes: u64,
    /// The first record number of each file. The last file is the one being written.
    firsts: Vec<u64>,
    file: Box<dyn DiskFile>,
    /// Unsynced frames. They start at file offset `pending_at`, and the kernel has the first `written` bytes.
    pending: Vec<u8>,
    pending_at: u64,
    written: usize,
    /// A sync of the file failed.
    sync_failed: bool,
    moved: Vec<Moved>,
    files: OpenFiles,
    floor: SharedFloor,
    stores: Arc<Stores>,
    next: u64,
    durable: u64,
    marked: u64,
}

impl Segments {
    /// Whether `directory` contains a store.
    pub fn exist(disk: &Arc<dyn Disk>, directory: &Path) -> bool {
        scan::list(&**disk, directory).is_ok_and(|firsts| !firsts.is_empty())
    }

    /// Opens or creates the store in `directory`. With `scan_all`, every record is visited and checked. Otherwise only
    /// the last file is, and earlier files are checked when they are read.
    pub fn open(
        disk: &Arc<dyn Disk>,
        directory: &Path,
        segment_bytes: u64,
        scan_all: bool,
        visit: Visit<'_>,
    ) -> Result<Segments, SegmentError> {
        let made = disk.make_directory(directory);
        made.map_err(|e| SegmentError::io(directory, e))?;
        let mut firsts = scan::list(&**disk, directory)?;
        if scan_all {
            for (first, next) in firsts.iter().zip(firsts.iter().skip(1)) {
                // Even a last file with a torn header shows, by its name, where the previous file ends.
                scan::closed_file(&**disk, directory, *first, *next, visit)?;
            }
        }
        let newest = firsts.last().copied();
        let tail = match newest {
            Some(first) => scan::last_file(&**disk, directory, first, visit)?,
            None => None,
        };
        let (file, tail) = match tail {
            Some(tail) => (open_file(&**disk, directory, newest.unwrap_or_default())?, tail),
            None => {
                let next = newest.unwrap_or_default();
                let file = create_file(&**disk, directory, next)?;
                if newest.is_none() {
                    firsts.push(next);
                }
                let offset = scan::FILE_HEADER as u64;
                (file, scan::Tail { next, durable: next, offset, bytes: Vec::new() })
            }
        };
        let mut store = Segments {
            disk: Arc::clone(disk),
            directory: directory.to_owned(),
            segment_bytes,
            firsts,
            file,
            pending: tail.bytes,
            pending_at: tail.offset,
            written: 0,
            sync_failed: false,
            moved: Vec::new(),
            files: OpenFiles::default(),
            floor: SharedFloor::default(),
            stores: Arc::default(),
            next: tail.next,
            durable: tail.durable,
            marked: 0,
        };
        store.sync()?;
        Ok(store)
    }

    /// The number of the next record.
    pub fn next(&self) -> u64 {
        self.next
    }

    /// The number of the oldest record kept.
    pub fn oldest(&self) -> u64 {
        self.firsts.first().copied().unwrap_or(self.next)
    }

    /// Whether the current file has reached its size limit, so that [`Segments::roll`] is due.
    pub fn is_full(&self) -> bool {
        self.offset() >= self.segment_bytes && self.firsts.last().is_some_and(|first| *first < self.next)
    }

    /// The approximate size of all files.
    pub fn bytes(&self) -> u64 {
        self.segment_bytes
            .saturating_mul(self.firsts.len().saturating_sub(1) as u64)
            .saturating_add(self.offset())
    }

    /// The number of unsynced bytes.
    pub fn unsynced(&self) -> usize {
        self.pending.len()
    }

    /// The file's length, including pending frames.
    fn offset(&self) -> u64 {
        self.pending_at + self.pending.len() as u64
    }

    /// Buffers a record. [`Segments::write`] passes it to the kernel.
    pub fn append(&mut self, payload: &[u8]) -> Result<Location, SegmentError> {
        if payload.len() > frame::PAYLOAD_MAX {
            return Err(SegmentError::Stopped("a record is too long".into()));
        }
        let size = (frame::HEADER + payload.len()) as u64;
        let location = Location { segment: self.segment(), offset: self.offset(), size };
        frame::put_record(&mut self.pending, self.next, self.durable, payload);
        self.next += 1;
        Ok(location)
    }

    /// Writes the buffered frames without syncing.
    pub fn write(&mut self) -> Result<(), SegmentError> {
        if self.sync_failed {
            self.switch_to_new_file()?;
        }
        let rest = self.pending.get(self.written..).unwrap_or_default();
        if !rest.is_empty() {
            let at = self.pending_at + self.written as u64;
            self.file.write_at(at, rest).map_err(|e| SegmentError::io(&self.path(), e))?;
            self.written = self.pending.len();
        }
        Ok(())
    }

    /// Writes and makes everything durable.
    pub fn sync(&mut self) -> Result<(), SegmentError> {
        self.write()?;
        if self.durable < self.next {
            if let Err(error) = self.file.sync() {
                self.sync_failed = true;
                return Err(SegmentError::io(&self.path(), error));
            }
            self.durable = self.next;
            self.pending_at = self.offset();
            self.pending.clear();
            self.pending.shrink_to(1024 * 1024);
            self.written = 0;
        }
        Ok(())
    }

    /// Writes a durable mark, which distinguishes corruption of the last records from a torn tail. Does not sync.
    pub fn mark(&mut self) -> Result<(), SegmentError> {
        if self.marked < self.durable && self.durable == self.next {
            frame::put_mark(&mut self.pending, self.next, self.durable);
            self.marked = self.durable;
            self.write()?;
        }
        Ok(())
    }

    /// Syncs and closes the current file, and starts the next.
    pub fn roll(&mut self) -> Result<(), SegmentError> {
        self.sync()?;
        self.file = create_file(&*self.disk, &self.directory, self.next)?;
        self.firsts.push(self.next);
        self.pending.clear();
        self.pending_at = scan::FILE_HEADER as u64;
        self.written = 0;
        Ok(())
    }

    /// After a failed sync: starts a new file for the unsynced frames, which supersedes the tail of the old file.
    fn switch_to_new_file(&mut self) -> Result<(), SegmentError> {
        let (old, number) = (self.segment(), self.durable);
        self.file = create_file(&*self.disk, &self.directory, number)?;
        let begins = scan::FILE_HEADER as u64;
        self.moved.push(Moved { number, from: (old, self.pending_at), to: (number, begins) });
        if old != number {
            self.firsts.push(number);
        }
        self.files.lock().unwrap_or_else(PoisonError::into_inner).remove(&number);
        self.pending_at = begins;
        self.written = 0;
        self.sync_failed = false;
        Ok(())
    }

    /// The moves since the last call, in order.
    pub fn take_moved(&mut self) -> Vec<Moved> {
        std::mem::take(&mut self.moved)
    }

    /// Removes the files whose records are all below `number`, except the current file.
    pub fn remove_below(&mut self, number: u64) -> Result<(), SegmentError> {
        let mut removed = false;
        while self.firsts.get(1).is_some_and(|second| *second <= number) {
            let first = self.oldest();
            let path = scan::file_path(&self.directory, first);
            self.disk.remove(&path).map_err(|e| SegmentError::io(&path, e))?;
            self.firsts.remove(0);
            // An open file would keep its blocks on the disk.
            self.files.lock().unwrap_or_else(PoisonError::into_inner).remove(&first);
            removed = true;
        }
        if !removed {
            return Ok(());
        }
        self.disk.sync_directory(&self.directory).map_err(|e| SegmentError::io(&self.directory, e))
    }

    /// A reader of this store.
    pub fn reader(&self) -> Reader {
        Reader::new(&self.disk, &self.directory, &self.files, &self.floor, &self.stores)
    }

    /// Lets the readers that are made from now on read moved files.
    pub(crate) fn use_stores(&mut self, stores: &Arc<Stores>) {
        self.stores = Arc::clone(stores);
    }

    fn segment(&self) -> u64 {
        self.firsts.last().copied().unwrap_or_default()
    }

    fn path(&self) -> PathBuf {
        scan::file_path(&self.directory, self.segment())
    }
}

impl Drop for Segments {
    fn drop(&mut self) {
        let _ = self.sync().and_then(|()| self.mark());
    }
}

fn open_file(disk: &dyn Disk, directory: &Path, first: u64) -> Result<Box<dyn DiskFile>, SegmentError> {
    let path = scan::file_path(directory, first);
    disk.open(&path).map_err(|e| SegmentError::io(&path, e))
}

/// Creates a file atomically, so that it never appears under its name without a complete header.
pub(super) fn create_file(
    disk: &dyn Disk,
    directory: &Path,
    first: u64,
) -> Result<Box<dyn DiskFile>, SegmentError> {
    let path = scan::file_path(directory, first);
    let temporary = path.with_extension("new");
    let make = || {
        let mut file = disk.create(&temporary)?;
        file.write_at(0, &scan::file_header(first))?;
        file.sync()?;
        rename_durably(disk, &temporary, &path)?;
        Ok(file)
    };
    make().map_err(|e| SegmentError::io(&path, e))
}

#[cfg(test)]
mod tests;
