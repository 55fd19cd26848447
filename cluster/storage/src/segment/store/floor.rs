//! A store's floor: the records below it have expired. The file `floor` holds their number and the hash chain at that
//! point, so that a start can tell expired files from lost ones.

use std::io::ErrorKind;
use std::sync::PoisonError;

use tandem_state::archive::StreamHead;

use super::Segments;
use crate::disk::replace_file;
use crate::segment::{SegmentError, frame, scan};

const FILE: &str = "floor";

impl Segments {
    pub fn floor(&self) -> StreamHead {
        *self.floor.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads the floor, and completes a [`Segments::raise_floor`] that a crash has interrupted.
    pub(crate) fn load_floor(&mut self) -> Result<(), SegmentError> {
        let path = self.directory.join(FILE);
        let bytes = match self.disk.read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            read => read.map_err(|error| SegmentError::io(&path, error))?,
        };
        let frame = frame::read(&bytes).map_err(|what| SegmentError::corrupt(&path, 0, what))?;
        let chain = frame.payload.and_then(|payload| payload.first_chunk().copied()).unwrap_or_default();
        let floor = StreamHead { count: frame.number, chain };
        *self.floor.lock().unwrap_or_else(PoisonError::into_inner) = floor;
        self.raise_floor(floor)
    }

    /// Hides the records below `floor` from scans, closes their last file, and removes the files that have no others. A
    /// store that ends below the floor continues there. After an error, the caller must repeat the call or stop.
    pub(crate) fn raise_floor(&mut self, floor: StreamHead) -> Result<(), SegmentError> {
        if floor.count > self.floor().count {
            self.sync()?;
            let (path, mut bytes) = (self.directory.join(FILE), Vec::new());
            frame::put_record(&mut bytes, floor.count, 0, &floor.chain);
            replace_file(&*self.disk, &path, &bytes).map_err(|error| SegmentError::io(&path, error))?;
            *self.floor.lock().unwrap_or_else(PoisonError::into_inner) = floor;
        }
        let first = self.floor().count;
        self.skip_to(first)?;
        self.firsts = scan::list(&*self.disk, &self.directory)?;
        self.remove_below(first)
    }

    /// Starts a file at the record `first` or later, unless the current one does. Leaves out any records up to there.
    /// After an error, the caller must repeat the call or stop.
    pub(crate) fn skip_to(&mut self, first: u64) -> Result<(), SegmentError> {
        if self.segment() < first {
            self.sync()?;
            self.next = self.next.max(first);
            self.durable = self.next;
            self.roll()?;
        }
        Ok(())
    }

    /// Closes the current file if it has records, so that it can be rewritten.
    pub(crate) fn close_file(&mut self) -> Result<(), SegmentError> {
        if self.segment() < self.next { self.roll() } else { Ok(()) }
    }
}
