//! Offline commands write to a node's data directory, which the node must be able to read without being root.

use std::path::Path;

use anyhow::Context;
use rustix::process::{Gid, Uid, geteuid};
use rustix::thread::{set_thread_gid, set_thread_groups, set_thread_uid};

/// If run as root, switches to the owner of the data directory, or of its nearest existing ancestor. This affects only
/// the calling thread and the threads that it starts later, so call it before starting any.
pub(super) fn switch_to_owner(data: &Path) -> anyhow::Result<()> {
    use std::os::unix::fs::MetadataExt;

    let owner = data.ancestors().find_map(|folder| folder.metadata().ok());
    let Some(owner) = owner.filter(|owner| geteuid().is_root() && owner.uid() != 0) else {
        return Ok(());
    };
    set_thread_groups(&[])
        .and_then(|()| set_thread_gid(Gid::from_raw(owner.gid())))
        .and_then(|()| set_thread_uid(Uid::from_raw(owner.uid())))
        .with_context(|| format!("cannot switch to the owner of {}", data.display()))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{MetadataExt, chown};
    use std::thread;

    use super::*;
    use crate::testing::Scratch;

    #[test]
    fn a_directory_created_by_root_belongs_to_the_owner_of_its_parent() {
        if !geteuid().is_root() {
            return;
        }
        let scratch = Scratch::new();
        chown(scratch.path(), Some(1234), Some(1234)).unwrap();
        let data = scratch.path().join("data");
        let make = || switch_to_owner(&data).and_then(|()| Ok(std::fs::create_dir(&data)?));
        thread::scope(|scope| scope.spawn(make).join().unwrap()).unwrap();
        assert_eq!(data.metadata().unwrap().uid(), 1234);
        assert!(geteuid().is_root());
    }
}
