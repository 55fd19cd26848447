//! Faults of a data directory: damage to one file, and a restore in place, file by file, as a backup program does. That
//! restore cannot be detected from the directory alone.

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

/// Flips a bit of one file, cuts it short or deletes it. Returns the damage in words.
pub(super) fn damage_one_file(data: &Path, draw: u64) -> anyhow::Result<String> {
    let (files, draw) = (files_in(data)?, usize::try_from(draw)?);
    let file = files.get(draw % files.len().max(1)).context("the node has no file")?;
    let mut bytes = fs::read(file)?;
    let at = draw / 1_000 % bytes.len();
    let how = match (draw / 100 % 3, bytes.get_mut(at)) {
        (0, Some(byte)) => {
            *byte ^= 1;
            fs::write(file, bytes).map(|()| "has a flipped bit")
        }
        (1, _) => fs::write(file, bytes.get(..at).unwrap_or_default()).map(|()| "is cut short"),
        _ => fs::remove_file(file).map(|()| "is deleted"),
    };
    Ok(format!(": {} {}", file.strip_prefix(data)?.display(), how?))
}

/// The files that have any content, in a fixed order.
fn files_in(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let (path, found) = entry.and_then(|entry| Ok((entry.path(), entry.metadata()?)))?;
        match found.is_dir() {
            true => files.extend(files_in(&path)?),
            false => files.extend((found.is_file() && found.len() > 0).then_some(path)),
        }
    }
    files.sort();
    Ok(files)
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
