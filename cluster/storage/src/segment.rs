//! Append-only, checksummed segment files, which store the Raft log and the archive.
//!
//! A store is a directory of files, each named by the number of its first record. Records are numbered without gaps,
//! and only an erasure changes one (`rewrite`). Each carries a checksum and a *durable mark*: every record below the
//! mark had been synced when this one was written. If a record is damaged, a later intact one therefore shows whether
//! it had been acknowledged (corruption) or was interrupted by a crash (a torn tail: it is truncated).
//! Corruption stops the node if it is in the Raft log. The archive replaces the file (`repair`).
//!
//! After a failed sync, a file is trusted only up to its last successful sync. The later records are rewritten to a new
//! file, named after the first of them. A file therefore ends where the next one begins, whatever bytes follow. At
//! startup, records that no mark covers are written and synced again, because their sync may have failed in the
//! previous process.
//!
//! Limit: corruption in the last batch before a crash looks like a torn tail if nothing was written after it. To keep
//! that window short, a mark is written when the store becomes idle and when it is closed.

pub mod frame;
mod moved;
mod reader;
mod repair;
mod rewrite;
mod scan;
mod store;

pub use moved::Objects;
pub use moved::{Stores, Stub};
pub use reader::Reader;
pub use reader::{Cursor, ScannedRecord};
pub use repair::Replacement;
pub use scan::first_record;
pub use store::{Location, Segments};

use std::path::{Path, PathBuf};

/// The remedy for a node whose disk lost acknowledged records.
const REBUILD: &str = "this node lost acknowledged records, but its peers have them: run `tandem cluster \
    remove` on a peer, then join with an empty data directory and a new name (deploy/runbooks/disk-rot.md); or \
    restore the file";

/// Why a store can't be opened, written or read.
#[derive(Debug, thiserror::Error)]
pub enum SegmentError {
    /// A file operation failed.
    #[error("{path}: {source}")]
    Io {
        /// The file.
        path: PathBuf,
        /// The cause.
        source: std::io::Error,
    },
    /// Acknowledged records are corrupt. The node cannot repair them.
    #[error("{path} is damaged at byte {offset}: {what}; {}", REBUILD)]
    Corrupt {
        /// The file.
        path: PathBuf,
        /// The byte offset of the corruption.
        offset: u64,
        /// The defect.
        what: String,
    },
    /// Files with acknowledged records are missing. The node cannot recover them.
    #[error("{path} lacks {what}; {}", REBUILD)]
    Missing {
        /// The directory.
        path: PathBuf,
        /// The missing data.
        what: String,
    },
    /// The file is intact, but only a later release can read it.
    #[error("{path} was written by a newer release ({what})")]
    Newer {
        /// The file.
        path: PathBuf,
        /// The version, field or variant that this release does not know.
        what: String,
    },
    /// The file has moved to an object store, which does not supply it now.
    #[error("the object store {store} is not available: {why}")]
    Unavailable {
        /// The store's name.
        store: String,
        /// The cause.
        why: String,
    },
    /// An earlier write failed, and the store accepts no more.
    #[error("the store stopped after a failed write: {0}")]
    Stopped(String),
}

impl SegmentError {
    pub fn io(path: &Path, source: std::io::Error) -> SegmentError {
        SegmentError::Io { path: path.to_owned(), source }
    }

    /// Whether stored records are lost.
    pub(crate) fn is_damage(&self) -> bool {
        match self {
            SegmentError::Corrupt { .. } | SegmentError::Missing { .. } => true,
            SegmentError::Io { source, .. } => crate::damage::is_damage(source),
            SegmentError::Newer { .. } | SegmentError::Unavailable { .. } | SegmentError::Stopped(_) => false,
        }
    }

    /// The error without its remedy, which is for a store that cannot be repaired.
    pub fn cause(&self) -> String {
        self.to_string().trim_end_matches(REBUILD).trim_end_matches("; ").to_owned()
    }

    pub fn newer(path: &Path, what: impl ToString) -> SegmentError {
        SegmentError::Newer { path: path.to_owned(), what: what.to_string() }
    }

    /// The error for a record whose checksum matches, but that cannot be decoded.
    pub fn unreadable(path: &Path, offset: u64, error: &tandem_encoding::DecodeError) -> SegmentError {
        match crate::version::is_newer(error) {
            true => SegmentError::newer(path, error),
            false => SegmentError::corrupt(path, offset, error.to_string()),
        }
    }

    pub fn corrupt(path: &Path, offset: u64, what: impl Into<String>) -> SegmentError {
        SegmentError::Corrupt { path: path.to_owned(), offset, what: what.into() }
    }
}

/// Replaces a file atomically, with mode 0600.
pub fn replace_file(path: &Path, bytes: &[u8]) -> Result<(), SegmentError> {
    crate::disk::replace_file(&*crate::disk::system(), path, bytes).map_err(|e| SegmentError::io(path, e))
}

/// Makes a directory's entries durable.
pub fn sync_directory(path: &Path) -> Result<(), SegmentError> {
    crate::disk::system().sync_directory(path).map_err(|e| SegmentError::io(path, e))
}
