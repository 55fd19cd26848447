//! A copy of a damaged Raft log that ends before the damage. The log itself stays as it is.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tandem_storage::segment::SegmentError;

use crate::config::Timing;
use crate::raft::log::Log;
use crate::security::encryption::Encryption;

/// The copy's folder, which is deleted with this value.
pub(super) struct IntactLog {
    folder: PathBuf,
    /// The damage, in words.
    pub(super) cause: String,
}

impl IntactLog {
    /// `damage` is the error with which the log in `data` has refused to open.
    pub(super) fn open(
        data: &Path,
        encryption: &Arc<Encryption>,
        damage: SegmentError,
    ) -> Result<(Log, IntactLog), SegmentError> {
        let SegmentError::Corrupt { path: file, offset, .. } = &damage else { return Err(damage) };
        let (original, intact) =
            (data.join("raft"), IntactLog { folder: data.join("raft.intact"), cause: damage.cause() });
        if file.parent() != Some(&original) {
            return Err(damage);
        }
        intact.copy(&original, file, *offset).map_err(|error| SegmentError::io(&intact.folder, error))?;
        let (disk, bytes) = (tandem_storage::disk::system(), Timing::default().segment_bytes);
        Ok((Log::open_with(&disk, &Arc::default(), encryption, &intact.folder, bytes)?, intact))
    }

    /// The files' names sort in the order of their records.
    fn copy(&self, original: &Path, damaged: &Path, offset: u64) -> std::io::Result<()> {
        let _ = fs::remove_dir_all(&self.folder);
        fs::create_dir(&self.folder)?;
        for entry in fs::read_dir(original)? {
            let entry = entry?;
            let (from, to) = (entry.path(), self.folder.join(entry.file_name()));
            if *from <= *damaged {
                fs::copy(&from, &to)?;
            }
            if from == damaged {
                fs::File::options().write(true).open(&to)?.set_len(offset)?;
            }
        }
        Ok(())
    }
}

impl Drop for IntactLog {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.folder);
    }
}
