//! The index's two directories. An open sled database cannot be renamed, so each new index takes the other directory.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use super::sled_index;

const FIRST: &str = "index";
const SECOND: &str = "index-2";
/// This empty file exists while the second directory is in use.
const USES_SECOND: &str = "use-index-2";

/// The directory of the index that is in use in this archive.
pub(super) fn selected(archive: &Path) -> PathBuf {
    archive.join(if archive.join(USES_SECOND).exists() { SECOND } else { FIRST })
}

pub(super) fn other(slot: &Path) -> PathBuf {
    slot.with_file_name(if slot.ends_with(FIRST) { SECOND } else { FIRST })
}

/// Durably makes this the directory in use.
pub(super) fn select(slot: &Path) -> io::Result<()> {
    let marker = slot.with_file_name(USES_SECOND);
    if slot.ends_with(FIRST) {
        sled_index::remove(&marker)?;
    } else {
        File::create(&marker)?;
    }
    slot.parent().map_or(Ok(()), |archive| File::open(archive)?.sync_all())
}

/// Deletes the directory's index, and one that was discarded there.
pub(super) fn remove(slot: &Path) -> io::Result<()> {
    sled_index::SledIndex::remove_discarded(slot).and_then(|()| sled_index::remove(slot))
}
