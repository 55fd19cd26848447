//! The temporary folder of one fax. Its node holds a lock on it, which ends with the node's process. So a node that
//! starts can remove what a killed one has left, and spare the faxes of other nodes on the same machine.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use crate::node::random;

const PREFIX: &str = "tandem-fax-";

/// A folder that is in use.
pub(super) struct Folder {
    path: PathBuf,
    _lock: File,
}

impl Folder {
    pub(super) fn create(parent: &Path) -> io::Result<Folder> {
        let path = parent.join(format!("{PREFIX}{:x}", random()));
        // It gets its name only with its lock.
        let unlocked = path.with_extension("new");
        fs::DirBuilder::new().mode(0o700).create(&unlocked)?;
        let lock = File::open(&unlocked)?;
        lock.lock()?;
        fs::rename(&unlocked, &path)?;
        Ok(Folder { path, _lock: lock })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }
}

/// Removes the folders that no process has locked. They can hold a tenant's documents.
pub(super) fn remove_abandoned(parent: &Path) {
    let is_id = |id: &str| u64::from_str_radix(id, 16).is_ok();
    for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
        let name = entry.file_name();
        let is_ours = name.to_str().and_then(|name| name.strip_prefix(PREFIX)).is_some_and(is_id)
            && entry.file_type().is_ok_and(|kind| kind.is_dir());
        if is_ours && File::open(entry.path()).is_ok_and(|folder| folder.try_lock().is_ok()) {
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_folder_of_a_killed_node_is_removed() {
        let parent = std::env::temp_dir().join(format!("tandem-folders-{:x}", random()));
        let (abandoned, other) = (parent.join("tandem-fax-3fa0"), parent.join("tandem-fax-notes"));
        for folder in [&abandoned, &other] {
            fs::create_dir_all(folder).unwrap();
            fs::write(folder.join("fax.pdf"), "%PDF").unwrap();
        }
        let in_use = Folder::create(&parent).unwrap();
        remove_abandoned(&parent);
        assert_eq!([abandoned.exists(), other.exists(), in_use.path().exists()], [false, true, true]);
        fs::remove_dir_all(&parent).unwrap();
    }
}
