//! Finds the programs that do a part of a node's media.

use std::ffi::OsStr;
use std::path::PathBuf;

/// The program of this name next to the node's own, or else in `PATH`.
pub(super) fn find(name: &str) -> Option<PathBuf> {
    find_in(name, std::env::current_exe().ok(), &std::env::var_os("PATH").unwrap_or_default())
}

/// The process starts with an empty environment, so `Command` would not search this node's `PATH`.
pub(super) fn find_in(name: &str, own: Option<PathBuf>, path: &OsStr) -> Option<PathBuf> {
    let in_path = std::env::split_paths(path).map(|folder| folder.join(name));
    own.map(|own| own.with_file_name(name)).into_iter().chain(in_path).find(|file| file.is_file())
}
