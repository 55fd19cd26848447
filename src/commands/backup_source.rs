//! A backup in a file or a bucket, with its pieces and the backups beside it.

use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};

use tandem_cluster::PieceName;
use tandem_integrations::buckets::{BACKUP_SUFFIX, BACKUPS, BlockingBucket, PIECES};

use crate::cli::BucketArgs;
use crate::failure::refused;

pub(super) struct BackupSource {
    place: Place,
    name: String,
    /// The names of the backups that were made before it, newest first.
    older: Vec<String>,
}

enum Place {
    Folder(PathBuf),
    Bucket(BlockingBucket),
}

impl BackupSource {
    /// `file` is a path, or an address that begins with `s3://`.
    pub(super) async fn find(file: &Path, bucket: BucketArgs) -> anyhow::Result<BackupSource> {
        let (place, name, mut all) = match file.to_str().and_then(|file| file.strip_prefix("s3://")) {
            Some(address) => {
                let (bucket, name, all) =
                    super::bucket_backup::open(address, bucket.s3_url, bucket.s3_region).await?;
                (Place::Bucket(bucket), name, all)
            }
            None => {
                let folder = file.parent().unwrap_or(Path::new(""));
                let name = file.file_name().unwrap_or_default().to_string_lossy().into_owned();
                (Place::Folder(folder.to_owned()), name, backups_in(folder))
            }
        };
        all.truncate(all.iter().position(|other| *other == name).unwrap_or(0));
        all.reverse();
        Ok(BackupSource { place, name, older: all })
    }

    pub(super) fn open(&self) -> anyhow::Result<Box<dyn Read>> {
        self.open_other(&self.name).map_err(|error| refused(error.to_string(), ""))
    }

    fn open_other(&self, name: &str) -> io::Result<Box<dyn Read>> {
        Ok(match &self.place {
            Place::Folder(folder) => {
                let path = folder.join(name);
                Box::new(BufReader::new(File::open(&path).map_err(|error| with_path(&path, &error))?))
            }
            Place::Bucket(bucket) => Box::new(BufReader::new(bucket.open(&format!("{BACKUPS}/{name}"))?)),
        })
    }

    /// The older backups that can be opened, newest first.
    pub(super) fn older(&self) -> impl Iterator<Item = (&str, Box<dyn Read>)> {
        self.older.iter().filter_map(|name| Some((name.as_str(), self.open_other(name).ok()?)))
    }

    pub(super) fn piece(&self, name: &PieceName) -> io::Result<Vec<u8>> {
        match &self.place {
            Place::Folder(folder) => piece_beside(&folder.join(&self.name), name),
            Place::Bucket(bucket) => bucket.read(&format!("{PIECES}/{name}")),
        }
    }
}

/// The scheduled backups in a copy of a bucket's folder, oldest first.
fn backups_in(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder.join(".")).into_iter().flatten().flatten();
    let names = entries.filter_map(|entry| entry.file_name().into_string().ok());
    let mut names: Vec<String> = names.filter(|name| name.ends_with(BACKUP_SUFFIX)).collect();
    tandem_state::object_store::backup_names::sort_backups(&mut names);
    names
}

/// Reads a piece from beside the backup, or from beside its folder, as in a copy of the bucket.
pub(super) fn piece_beside(backup: &Path, name: &PieceName) -> io::Result<Vec<u8>> {
    let folder = backup.parent().unwrap_or(Path::new(""));
    let base =
        if folder.join(PIECES).exists() { folder.join(PIECES) } else { folder.join("..").join(PIECES) };
    let path = base.join(name.to_string());
    // Without the folder, the operator has forgotten to copy it, and no piece is lost.
    let kind = |error: &io::Error| if base.exists() { error.kind() } else { io::ErrorKind::Other };
    std::fs::read(&path).map_err(|error| io::Error::new(kind(&error), with_path(&path, &error)))
}

fn with_path(path: &Path, error: &io::Error) -> io::Error {
    io::Error::other(format!("{}: {error}", path.display()))
}
