//! Offline commands write to a node's data directory, which the node must be able to read without being root.

use std::path::Path;
use std::process::{Child, Command};

use anyhow::Context;
use rustix::process::{Gid, Uid, geteuid};
use rustix::thread::{
    CapabilitySet, CapabilitySets, configure_capability_in_ambient_set, set_capabilities,
    set_keep_capabilities, set_thread_gid, set_thread_groups, set_thread_uid,
};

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

/// Starts a node as the owner of its data directory. As under the systemd unit, it may bind ports below 1024.
pub(super) fn spawn_as_owner(data: &Path, command: &mut Command) -> anyhow::Result<Child> {
    let spawn = || {
        let was_root = geteuid().is_root() && set_keep_capabilities(true).is_ok();
        switch_to_owner(data)?;
        if was_root && !geteuid().is_root() {
            let bind = CapabilitySet::NET_BIND_SERVICE;
            // In a container, root may lack it. The node then names the port that it cannot open.
            let _ = set_capabilities(
                None,
                CapabilitySets { effective: bind, permitted: bind, inheritable: bind },
            )
            .and_then(|()| configure_capability_in_ambient_set(bind, true));
        }
        command.spawn().context("cannot start the node")
    };
    std::thread::scope(|scope| scope.spawn(spawn).join())
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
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

    #[test]
    fn a_node_that_root_starts_keeps_only_the_right_to_bind_low_ports() {
        if !geteuid().is_root() {
            return;
        }
        let scratch = Scratch::new();
        chown(scratch.path(), Some(1234), Some(1234)).unwrap();
        let mut status = Command::new("cat");
        status.arg("/proc/self/status").stdout(std::process::Stdio::piped());
        let status = spawn_as_owner(scratch.path(), &mut status).unwrap().wait_with_output().unwrap().stdout;
        let status = String::from_utf8(status).unwrap();
        for line in ["Uid:\t1234\t1234\t1234", "CapEff:\t0000000000000400", "CapPrm:\t0000000000000400"] {
            assert!(status.contains(line), "{status}");
        }
    }
}
