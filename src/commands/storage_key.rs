//! Creates a new node's storage key outside its data directory, for `cluster init`, `cluster join` and `restore`.

use std::io;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::Path;

use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
use tandem_cluster::KeyLocation;

use crate::config::Config;
use crate::failure::refused;
use crate::output::progress;

/// The `statfs` types of tmpfs and overlayfs, whose files are lost with a reboot or a container.
const VOLATILE: [i128; 2] = [0x0102_1994, 0x794c_7630];

/// Like [`create`], and tells the operator about a new key, or that it will lie in the data directory.
pub(super) fn create_and_announce(config: &Config) -> anyhow::Result<()> {
    if let Some(file) = create(config)? {
        progress(&format!(
            "created the storage key {}: keep a copy, the node cannot start without it",
            file.display()
        ));
    } else if lands_in_data(&config.storage_key, &config.data) && !config.data.join("identity.json").exists()
    {
        progress(&format!(
            "warning: the storage key will lie in the data directory {}, so a copy of that reveals the secrets; \
             move the key to a persistent folder outside it, and set node.storage_key",
            config.data.display()
        ));
    }
    Ok(())
}

fn lands_in_data(key: &KeyLocation, data: &Path) -> bool {
    match key {
        KeyLocation::Required(file) => file.starts_with(data),
        KeyLocation::Preferred(file) => file.starts_with(data) || !file.exists(),
        KeyLocation::Unspecified => true,
    }
}

/// Returns the file if it was created. Call this before the command gives up root. If the default place does not suit,
/// the node later keeps a key in its data directory.
pub(crate) fn create(config: &Config) -> anyhow::Result<Option<&Path>> {
    let file = match &config.storage_key {
        KeyLocation::Required(file) => file,
        KeyLocation::Preferred(file) if lasts_as_long_as(config.folder(), &config.data) => file,
        KeyLocation::Preferred(_) | KeyLocation::Unspecified => return Ok(None),
    };
    if file.exists() || file.starts_with(&config.data) || config.data.join("identity.json").exists() {
        return Ok(None);
    }
    match create_for_owner(file, &config.data) {
        Ok(()) => Ok(Some(file)),
        Err(error) if matches!(config.storage_key, KeyLocation::Required(_)) => Err(refused(
            format!("cannot create the storage key {}: {error}", file.display()),
            "correct node.storage_key, or create that file with `openssl rand -hex 32`",
        )),
        Err(_) => Ok(None),
    }
}

/// Root gives the key to the user that runs the node.
fn create_for_owner(file: &Path, data: &Path) -> io::Result<()> {
    tandem_cluster::create_storage_key(file)?;
    match nearest(data).filter(|_| rustix::process::geteuid().is_root()) {
        Some(owner) => chown(file, Some(owner.uid()), Some(owner.gid())),
        None => Ok(()),
    }
}

/// In a container, any folder may be an anonymous volume, so only the data's own mount is known to last.
fn lasts_as_long_as(folder: &Path, data: &Path) -> bool {
    let is_volatile =
        rustix::fs::statfs(folder).is_ok_and(|found| VOLATILE.contains(&i128::from(found.f_type)));
    !(is_volatile || is_in_container()) || mount(folder).is_some_and(|id| Some(id) == mount(data))
}

fn is_in_container() -> bool {
    std::process::id() == 1
        || std::env::var_os("KUBERNETES_SERVICE_HOST").is_some()
        || ["/.dockerenv", "/run/.containerenv"].iter().any(|mark| Path::new(mark).exists())
}

/// The device and mount ID of a directory, or of its nearest existing ancestor.
fn mount(path: &Path) -> Option<(u32, u32, u64)> {
    let stat = |folder: &Path| statx(CWD, folder, AtFlags::empty(), StatxFlags::MNT_ID).ok();
    let found = std::path::absolute(path).ok()?.ancestors().find_map(stat)?;
    Some((found.stx_dev_major, found.stx_dev_minor, found.stx_mnt_id))
}

/// The metadata of a directory, or of its nearest existing ancestor.
fn nearest(path: &Path) -> Option<std::fs::Metadata> {
    path.ancestors().find_map(|folder| folder.metadata().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_lands_in_the_data_directory_unless_it_has_a_place_outside() {
        let lands = |key| lands_in_data(&key, Path::new("/nonexistent/data"));
        assert!(lands(KeyLocation::Preferred("/nonexistent/storage.key".into())));
        assert!(lands(KeyLocation::Required("/nonexistent/data/storage.key".into())));
        assert!(!lands(KeyLocation::Required("/nonexistent/storage.key".into())));
        assert!(!lands(KeyLocation::Preferred(std::env::current_exe().unwrap())));
    }
}
