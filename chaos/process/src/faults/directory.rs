//! Backs up a data directory and later restores it in place, file by file, as a backup program does. The restore cannot
//! be detected from the directory alone.

use crate::world::World;
use anyhow::Context;
use rustix::process::Signal;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

fn backup_dir(world: &World, node: usize) -> PathBuf {
    world.folder(node).join("kept")
}

/// Stops the node, copies its data directory, and restarts it.
pub(super) fn back_up(world: &World, node: usize) -> anyhow::Result<()> {
    let worker = world.worker(node).context("the node is not running")?;
    crate::world::signal(world.watchdog(node).context("the node is not running")?, Signal::TERM)?;
    super::await_exit(worker)?;
    copy(&world.data(node), &backup_dir(world, node))?;
    world.start(node)?;
    world.await_healthy(Duration::from_secs(40))
}

/// Restores the data directory from the backup.
pub(super) fn restore(world: &World, node: usize) -> anyhow::Result<()> {
    let (from, to) = (backup_dir(world, node), world.data(node));
    prune(&from, &to)?;
    copy(&from, &to)
}

/// Copies a directory recursively, overwriting existing files in place. Skips sockets.
fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from).with_context(|| from.display().to_string())? {
        let entry = entry?;
        let (kind, target) = (entry.file_type()?, to.join(entry.file_name()));
        if kind.is_dir() {
            copy(&entry.path(), &target)?;
        } else if kind.is_file() {
            // An existing file keeps its inode.
            fs::write(&target, fs::read(entry.path())?)?;
            fs::set_permissions(&target, entry.metadata()?.permissions())?;
        }
    }
    Ok(())
}

/// Removes files that are not in the backup.
fn prune(from: &Path, at: &Path) -> anyhow::Result<()> {
    for entry in fs::read_dir(at)? {
        let entry = entry?;
        let in_backup = from.join(entry.file_name());
        match (entry.file_type()?.is_dir(), in_backup.exists()) {
            (true, true) => prune(&in_backup, &entry.path())?,
            (true, false) => fs::remove_dir_all(entry.path())?,
            (false, true) => {}
            (false, false) => fs::remove_file(entry.path())?,
        }
    }
    Ok(())
}
