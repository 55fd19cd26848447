//! Checks that a directory holds a node that this release can open. The checks change no data.

use std::path::Path;

use tandem_storage::archive::record::StoredRecord;
use tandem_storage::segment::first_record;

use crate::cluster::StartError;
use crate::membership::identity::{self, DirectoryLock, Identity};
use crate::raft::log_io::LogRecord;
use crate::recovery::relocate;
use crate::version::{is_newer, read_stored};

/// Call this before anything opens the stores, because opening them repairs and extends their files.
pub(crate) fn check(data: &Path) -> Result<(), StartError> {
    if !identity::exists(data) {
        return Err(why_no_node(data));
    }
    if has_format0_events(data) || has_format0_log(data) {
        return Err(StartError::Format0(data.display().to_string()));
    }
    Ok(())
}

/// Checks and locks a stopped node's directory, which may be a copy.
pub(super) fn lock(data: &Path) -> Result<(Identity, DirectoryLock), StartError> {
    check(data)?;
    let lock = DirectoryLock::take(data)?.ok_or_else(|| StartError::InUse(data.display().to_string()))?;
    Ok((Identity::read(data)?.0, lock))
}

/// The error for a directory without an identity file.
pub(super) fn why_no_node(data: &Path) -> StartError {
    relocate::explain(data).unwrap_or_else(|| StartError::NotPrepared(data.display().to_string()))
}

/// The first event of format 0 starts with stream 1 and sequence number 0. In later formats those bytes would be a
/// field with the number 0, which no record has.
fn has_format0_events(data: &Path) -> bool {
    first_record(&data.join("archive/events"))
        .is_some_and(|first| StoredRecord(first).record().starts_with(&[1, 0]))
}

/// A log record of format 0 starts with a variant index from 0 to 5. The record's checksum rules out corruption.
fn has_format0_log(data: &Path) -> bool {
    let Some(first) = first_record(&data.join("raft")) else { return false };
    match (first.first(), read_stored::<LogRecord>(&first)) {
        (Some(0..=2), Err(_)) => true,
        (Some(3..=5), Err(error)) => !is_newer(&error),
        _ => false,
    }
}
