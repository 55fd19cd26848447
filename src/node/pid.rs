//! `tandem.pid`, which holds the worker's PID. It is in systemd's runtime directory if there is one, and otherwise next
//! to the configuration file.

use std::ffi::OsString;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use crate::config::Config;

/// The file's name.
const NAME: &str = "tandem.pid";
/// systemd sets this variable for a unit with `RuntimeDirectory=`. Colons separate several directories.
pub(crate) const RUNTIME_DIRECTORY: &str = "RUNTIME_DIRECTORY";

/// The PID file. Dropping it deletes the file if it still holds this process's PID.
#[derive(Debug)]
pub(super) struct PidFile {
    path: PathBuf,
}

impl PidFile {
    /// Writes this process's PID. A failure, such as a read-only configuration directory, is only logged.
    pub(super) fn write(config: &Config) -> Option<PidFile> {
        let folder = runtime_directory(std::env::var_os(RUNTIME_DIRECTORY));
        let path = folder.unwrap_or_else(|| config.folder().to_owned()).join(NAME);
        match write(&path) {
            Ok(()) => Some(PidFile { path }),
            Err(error) => {
                tracing::warn!(%error, path = %path.display(),
                    "no pid file: set RUNTIME_DIRECTORY to a writable directory");
                None
            }
        }
    }
}

impl Drop for PidFile {
    fn drop(&mut self) {
        if read(&self.path) == Some(std::process::id()) {
            let _ = fs::remove_file(&self.path);
        }
    }
}

fn runtime_directory(given: Option<OsString>) -> Option<PathBuf> {
    std::env::split_paths(&given?).find(|path| path.is_absolute())
}

/// Writes atomically, so that a reader never sees a partial number.
fn write(path: &Path) -> io::Result<()> {
    let id = std::process::id();
    let draft = path.with_extension(format!("pid.{id}"));
    fs::write(&draft, format!("{id}\n"))?;
    fs::rename(&draft, path)
}

fn read(path: &Path) -> Option<u32> {
    fs::read_to_string(path).ok()?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_runtime_directory_is_the_first_that_systemd_names() {
        let of = |given: &str| runtime_directory(Some(given.into()));
        assert_eq!(of("/run/tandem"), Some("/run/tandem".into()));
        assert_eq!(of("/run/tandem:/run/other"), Some("/run/tandem".into()));
        assert_eq!(of(""), None);
        assert_eq!(runtime_directory(None), None);
    }
}
