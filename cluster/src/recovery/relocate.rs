//! Moves a stopped node's data directory, usually to another disk.
//!
//! A plain copy does not start, because the identity file records its own inode. A move has three steps, and at most
//! one of the two directories has an identity file at any time:
//!
//! 1. Copy everything, and write the target's identity under a staging name. The source is still the node.
//! 2. Rename the source's identity. This commits the move, and needs no free space on the source's disk.
//! 3. Rename the staged identity into place.
//!
//! Both names carry one random number. A repeated command therefore finishes step 3 only in the target that step 2
//! committed to, and never in the stale target of an earlier attempt.

use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, fchown};
use std::path::{Path, PathBuf};

use tandem_storage::segment::{replace_file, sync_directory};

use crate::cluster::StartError;
use crate::membership::identity::{self, DirectoryLock, Identity, LOCK};
use crate::membership::setup::{InitError, claim, is_ignorable, undo};
use crate::recovery::directory;
use crate::rpc::handshake::random_number;

/// In the target until the move is complete. It holds the node's id.
const INCOMPLETE: &str = "move-incomplete";
/// The prefix of the target's identity before step 3.
const STAGED: &str = "identity.staged-";
/// The prefix of the source's identity after step 2.
const RETIRED: &str = "identity.moved-";
/// In the source after step 2. It holds the target's path, for error messages.
const MOVED_TO: &str = "moved-to";

/// Why a data directory was not moved.
#[derive(Debug, thiserror::Error)]
pub enum MoveError {
    /// The source holds no node that can be moved, or its node runs.
    #[error(transparent)]
    Source(#[from] StartError),
    /// The target is not empty, or cannot be created.
    #[error(transparent)]
    Target(#[from] InitError),
    /// The target is the source, or is inside it.
    #[error("{0} is inside the data directory that is to be moved")]
    Nested(String),
    /// Copying failed, for example on a full disk. The source is still the node.
    #[error("cannot copy to {path}: {source}")]
    Copy {
        /// The file in the target.
        path: String,
        /// The cause.
        source: io::Error,
    },
    /// The copy is complete, but an identity file could not be renamed.
    #[error("the data is copied, but the move is not complete: {0}")]
    Incomplete(io::Error),
}

/// Moves the node in `from` to the empty directory `to`, with owners and modes. Calling it again resumes an
/// interrupted move. The files in `from` remain, but no node starts on them again.
pub fn move_data(from: &Path, to: &Path) -> Result<(), MoveError> {
    if !identity::exists(from) {
        return resume(from, to);
    }
    let _source_lock = lock(from)?;
    let identity = Identity::load(from).map_err(StartError::from)?;
    refuse_nested(from, to)?;
    discard_incomplete_copy(to, &identity)?;
    let _target_lock = claim(to)?;
    let number = stage(from, to, &identity).inspect_err(|_| undo(to))?;
    rename(from, identity::FILE, &format!("{RETIRED}{number}"))?;
    activate(from, to, &number)
}

/// Explains a directory that has no identity file because of a move.
pub(super) fn explain(data: &Path) -> Option<StartError> {
    let path = data.display().to_string();
    if retired_number(data).is_some() {
        let to = fs::read_to_string(data.join(MOVED_TO)).unwrap_or_else(|_| "another directory".into());
        return Some(StartError::Moved { path, to });
    }
    data.join(INCOMPLETE).exists().then_some(StartError::MoveIncomplete(path))
}

fn resume(from: &Path, to: &Path) -> Result<(), MoveError> {
    let is_staged = |number: &String| to.join(format!("{STAGED}{number}")).exists();
    let number = retired_number(from).filter(is_staged).ok_or_else(|| directory::why_no_node(from))?;
    let _target_lock = lock(to)?;
    activate(from, to, &number)
}

fn lock(data: &Path) -> Result<DirectoryLock, StartError> {
    DirectoryLock::take(data)?.ok_or_else(|| StartError::InUse(data.display().to_string()))
}

fn retired_number(data: &Path) -> Option<String> {
    let mut names = fs::read_dir(data).ok()?.flatten().map(|entry| entry.file_name());
    names.find_map(|name| Some(name.to_str()?.strip_prefix(RETIRED)?.to_owned()))
}

fn refuse_nested(from: &Path, to: &Path) -> Result<(), MoveError> {
    let absolute = std::path::absolute(to).map_err(copy_error(to))?;
    let existing = absolute.ancestors().find_map(|folder| folder.canonicalize().ok());
    match existing.zip(from.canonicalize().ok()).is_some_and(|(to, from)| to.starts_with(from)) {
        true => Err(MoveError::Nested(to.display().to_string())),
        false => Ok(()),
    }
}

/// Empties a target in which a move of this node stopped in step 1. The node may have run since.
fn discard_incomplete_copy(to: &Path, identity: &Identity) -> Result<(), MoveError> {
    let is_own = fs::read_to_string(to.join(INCOMPLETE)).is_ok_and(|id| id == identity.node.to_string());
    if is_own && !identity::exists(to) {
        let _lock = lock(to)?;
        undo(to);
    }
    Ok(())
}

/// Step 1. Returns the number of this move.
fn stage(from: &Path, to: &Path, identity: &Identity) -> Result<String, MoveError> {
    let marker = to.join(INCOMPLETE);
    let mark =
        fs::write(&marker, identity.node.to_string()).and_then(|()| sync(&marker)).and_then(|()| sync(to));
    mark.map_err(copy_error(&marker))?;
    let number = format!("{:016x}", random_number().map_err(copy_error(to))?);
    let staged = to.join(format!("{STAGED}{number}"));
    identity.write_new(&staged).map_err(copy_error(&staged))?;
    for (name, copy) in [(identity::FILE, staged), (LOCK, to.join(LOCK))] {
        let like = from.join(name).metadata();
        like.and_then(|like| finish_copy(&File::open(&copy)?, &like)).map_err(copy_error(&copy))?;
    }
    let is_data =
        |name: &std::ffi::OsStr| !is_ignorable(name) && name != identity::FILE && name != INCOMPLETE;
    copy_directory(from, to, &is_data)?;
    sync(&to.join("..")).map_err(copy_error(to))?;
    Ok(number)
}

/// Step 3.
fn activate(from: &Path, to: &Path, number: &str) -> Result<(), MoveError> {
    // The source's disk may be full, and the move is valid without this note.
    let shown = to.canonicalize().unwrap_or_else(|_| to.to_owned());
    let _ = replace_file(&from.join(MOVED_TO), shown.as_os_str().as_encoded_bytes());
    let _ = fs::set_permissions(from.join(MOVED_TO), std::os::unix::fs::PermissionsExt::from_mode(0o644));
    rename(to, &format!("{STAGED}{number}"), identity::FILE)?;
    // Next to an identity file the marker has no effect.
    let _ = fs::remove_file(to.join(INCOMPLETE));
    Ok(())
}

fn rename(data: &Path, old: &str, new: &str) -> Result<(), MoveError> {
    fs::rename(data.join(old), data.join(new)).map_err(MoveError::Incomplete)?;
    sync_directory(data).map_err(|error| MoveError::Incomplete(io::Error::other(error)))
}

fn copy_directory(
    from: &Path,
    to: &Path,
    is_wanted: &dyn Fn(&std::ffi::OsStr) -> bool,
) -> Result<(), MoveError> {
    for entry in fs::read_dir(from).map_err(copy_error(to))? {
        let name = entry.map_err(copy_error(to))?.file_name();
        if is_wanted(&name) {
            copy_entry(&from.join(&name), &to.join(&name))?;
        }
    }
    from.metadata().and_then(|like| finish_copy(&File::open(to)?, &like)).map_err(copy_error(to))
}

/// Sockets and pipes hold no data, and are left out.
fn copy_entry(from: &Path, to: &Path) -> Result<(), MoveError> {
    let like = from.symlink_metadata().map_err(copy_error(to))?;
    if like.is_dir() {
        fs::create_dir(to).map_err(copy_error(to))?;
        copy_directory(from, to, &|_| true)
    } else if like.is_symlink() {
        let why = format!("{} is a symbolic link: replace it with what it points to", from.display());
        Err(copy_error(to)(io::Error::other(why)))
    } else if like.is_file() {
        copy_file(from, to, &like).map_err(copy_error(to))
    } else {
        Ok(())
    }
}

fn copy_file(from: &Path, to: &Path, like: &Metadata) -> io::Result<()> {
    let mut copy = File::options().write(true).create_new(true).mode(0o600).open(to)?;
    io::copy(&mut File::open(from)?, &mut copy)?;
    copy.set_modified(like.modified()?)?;
    finish_copy(&copy, like)
}

/// Gives a file or directory the owner and mode of its original, and flushes it.
fn finish_copy(copy: &File, like: &Metadata) -> io::Result<()> {
    let own = copy.metadata()?;
    if (own.uid(), own.gid()) != (like.uid(), like.gid()) {
        fchown(copy, Some(like.uid()), Some(like.gid()))?;
    }
    copy.set_permissions(like.permissions())?;
    copy.sync_all()
}

fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

fn copy_error(path: &Path) -> impl FnOnce(io::Error) -> MoveError {
    let path: PathBuf = path.to_owned();
    move |source| MoveError::Copy { path: path.display().to_string(), source }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A prepared source, and a target on which step 1 is done. Returns the number of that move.
    fn staged(from: &Path, to: &Path) -> String {
        let _lock = claim(to).unwrap();
        stage(from, to, &Identity::load(from).unwrap()).unwrap()
    }

    #[test]
    fn a_move_that_stopped_after_its_commit_resumes_only_in_its_own_target() {
        let dir = tempfile::tempdir().unwrap();
        let [from, stale, to] = ["from", "stale", "to"].map(|name| dir.path().join(name));
        let node = crate::init(&from).unwrap().node_id;
        staged(&from, &stale);
        let number = staged(&from, &to);
        rename(&from, identity::FILE, &format!("{RETIRED}{number}")).unwrap();

        assert!(matches!(directory::check(&from), Err(StartError::Moved { .. })));
        assert!(matches!(directory::check(&to), Err(StartError::MoveIncomplete(_))));
        assert!(matches!(move_data(&from, &stale), Err(MoveError::Source(StartError::Moved { .. }))));
        move_data(&from, &to).unwrap();
        assert_eq!(Identity::load(&to).unwrap().node, node);
        assert!(!identity::exists(&from) && !identity::exists(&stale));
    }

    #[test]
    fn a_move_that_stopped_before_its_commit_copies_again() {
        let dir = tempfile::tempdir().unwrap();
        let [from, to] = ["from", "to"].map(|name| dir.path().join(name));
        crate::init(&from).unwrap();
        staged(&from, &to);
        directory::check(&from).unwrap();
        fs::write(from.join("incarnation"), "7\n").unwrap();
        move_data(&from, &to).unwrap();
        assert_eq!(fs::read_to_string(to.join("incarnation")).unwrap(), "7\n");
    }
}
