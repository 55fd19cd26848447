//! The folders of the bundles whose files are on the nodes (decision 0164). A node keeps no list of these files in
//! memory.
//!
//! A file enters a folder as a hard link to the one in [`Files`], and returns there when it leaves, for the hour in
//! which an older view or a running backup may need it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use tandem_state::bundles::{BundleKey, folder_of};
use tandem_state::{FileHash, State, TenantId};

use super::damage::is_damage;
use super::disk::{open_past_cache, replace_file, system};
use super::files::checksums::{Checksums, PartReader, mismatch};
use super::files::{Files, has_free_space, hash_of};

/// The file with the log position at which a folder was last arranged, and its index if the folder is complete.
const MARK: &str = "arranged";
/// The extension of a damaged file. It stays until a peer has replaced it, because it may be the last copy.
const DAMAGED: &str = "damaged";

#[derive(Debug)]
pub struct BundleFolders {
    root: PathBuf,
    parts: PartReader,
    /// The folders in which a read has found a file damaged or absent.
    suspects: Mutex<BTreeSet<BundleKey>>,
}

/// How a folder was last arranged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Mark {
    /// An older state does not know all files of the folder, as when the node replays its log.
    pub position: u64,
    pub complete: Option<FileHash>,
}

/// The rows of the bundles whose folders in the files' directory of a stopped node are not complete.
pub fn incomplete_rows(root: &Path, state: &State) -> u64 {
    let folders = BundleFolders::new(root);
    let on_nodes = state.bundles.all().iter().filter(|(_, bundle)| bundle.store.is_none());
    let all = on_nodes.filter_map(|(key, bundle)| Some((*key, bundle.contents.as_ref()?)));
    all.filter(|(key, one)| folders.mark(*key).complete != Some(one.index))
        .map(|(_, one)| u64::from(one.count))
        .sum()
}

impl BundleFolders {
    /// `root` is the directory of [`Files`], so that both are on one file system.
    pub(super) fn new(root: &Path) -> BundleFolders {
        BundleFolders { root: root.to_owned(), parts: PartReader::default(), suspects: Mutex::default() }
    }

    pub fn folder(&self, key: BundleKey) -> PathBuf {
        self.root.join(folder_of(key))
    }

    fn path(&self, key: BundleKey, hash: FileHash) -> PathBuf {
        self.folder(key).join(hash.to_string())
    }

    /// The bundles that have a folder.
    pub fn keys(&self) -> io::Result<Vec<BundleKey>> {
        let (mut keys, all) = (Vec::new(), self.root.join("bundles"));
        for tenant in names_in(&all)? {
            let Ok(id) = tenant.parse() else { continue };
            keys.extend(
                names_in(&all.join(tenant))?.iter().filter_map(|one| Some((TenantId(id), one.parse().ok()?))),
            );
        }
        Ok(keys)
    }

    pub fn files_in(&self, key: BundleKey) -> io::Result<Vec<FileHash>> {
        Ok(names_in(&self.folder(key))?.iter().filter_map(|name| name.parse().ok()).collect())
    }

    pub fn mark(&self, key: BundleKey) -> Mark {
        let text = fs::read_to_string(self.folder(key).join(MARK)).unwrap_or_default();
        let (position, index) = text.split_once(' ').unwrap_or_default();
        Mark { position: position.parse().unwrap_or_default(), complete: index.parse().ok() }
    }

    /// Gives the folder the files of an index, as far as this node has them. Returns the others.
    ///
    /// The mark is not synced: while a crash can lose it, `files` still has all that was linked.
    pub fn arrange(
        &self,
        (key, position): (BundleKey, u64),
        (index, wanted): (FileHash, &BTreeSet<FileHash>),
        files: &Files,
    ) -> io::Result<Vec<FileHash>> {
        let folder = self.folder(key);
        fs::create_dir_all(&folder)?;
        fs::write(folder.join(MARK), format!("{position} "))?;
        let present = self.remove_others(key, wanted, files)?;
        let mut missing = Vec::new();
        for hash in wanted.difference(&present).copied() {
            // A link fails if the file has too many.
            let is_linked = files.has(hash) && fs::hard_link(files.path(hash), self.path(key, hash)).is_ok();
            match if is_linked { None } else { files.read(hash)? } {
                Some(bytes) => self.write(key, &bytes).map(drop)?,
                None => missing.extend((!is_linked).then_some(hash)),
            }
        }
        File::open(&folder)?.sync_all()?;
        if missing.is_empty() {
            fs::write(folder.join(MARK), format!("{position} {index}"))?;
        }
        Ok(missing)
    }

    /// Returns the wanted files that are there.
    fn remove_others(
        &self,
        key: BundleKey,
        wanted: &BTreeSet<FileHash>,
        files: &Files,
    ) -> io::Result<BTreeSet<FileHash>> {
        let (folder, mut present) = (self.folder(key), BTreeSet::new());
        for name in names_in(&folder)? {
            let (stem, extension) = name.split_once('.').unwrap_or((&name, ""));
            let Ok(hash) = stem.parse::<FileHash>() else { continue };
            match (wanted.contains(&hash), extension) {
                (true, "") => drop(present.insert(hash)),
                (false, "") => files.adopt(&folder.join(&name), hash)?,
                (true, DAMAGED) if self.path(key, hash).exists() => fs::remove_file(folder.join(&name))?,
                (true, _) => {}
                (false, _) => fs::remove_file(folder.join(&name))?,
            }
        }
        Ok(present)
    }

    pub fn remove(&self, key: BundleKey, files: &Files) -> io::Result<()> {
        self.remove_others(key, &BTreeSet::new(), files)?;
        match fs::remove_dir_all(self.folder(key)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed,
        }
    }

    /// Writes a file durably.
    pub fn write(&self, key: BundleKey, bytes: &[u8]) -> io::Result<FileHash> {
        if !has_free_space(&self.root) {
            return Err(io::Error::new(
                ErrorKind::StorageFull,
                "the remaining disk space is reserved for the Raft log",
            ));
        }
        let hash = hash_of(bytes);
        fs::create_dir_all(self.folder(key))?;
        replace_file(&*system(), &self.path(key, hash), bytes).map(|()| hash)
    }

    /// `None` if the file is absent or damaged.
    pub fn read(&self, key: BundleKey, hash: FileHash) -> io::Result<Option<Vec<u8>>> {
        let verified = |bytes: Vec<u8>| if hash_of(&bytes) == hash { Ok(bytes) } else { Err(mismatch()) };
        self.if_intact(key, hash, fs::read(self.path(key, hash)).and_then(verified))
    }

    /// Like [`Files::part`].
    pub fn part(&self, key: BundleKey, hash: FileHash, offset: u64) -> io::Result<Option<(u64, Vec<u8>)>> {
        self.if_intact(key, hash, self.parts.read(&self.path(key, hash), hash, offset))
    }

    /// Like [`Files::verify`].
    pub fn verify(&self, key: BundleKey, hash: FileHash, after_part: impl FnMut()) -> io::Result<u64> {
        let verified =
            open_past_cache(&self.path(key, hash)).and_then(|file| Checksums::verify(file, hash, after_part));
        Ok(self.if_intact(key, hash, verified)?.map_or(0, |checksums| checksums.length))
    }

    fn if_intact<T>(&self, key: BundleKey, hash: FileHash, read: io::Result<T>) -> io::Result<Option<T>> {
        match read {
            Err(error) if is_damage(&error) => {
                let path = self.path(key, hash);
                if fs::rename(&path, path.with_extension(DAMAGED)).is_ok() {
                    tracing::warn!(path = %path.display(), %error, "a file is damaged");
                }
                self.suspect(key);
                Ok(None)
            }
            read => read.map(Some),
        }
    }

    /// Asks for a comparison of the folder with its index.
    pub fn suspect(&self, key: BundleKey) {
        self.suspects.lock().unwrap_or_else(PoisonError::into_inner).insert(key);
    }

    pub fn take_suspects(&self) -> BTreeSet<BundleKey> {
        std::mem::take(&mut self.suspects.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// A folder that does not exist has none.
fn names_in(folder: &Path) -> io::Result<Vec<String>> {
    match system().names(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        names => names,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: BundleKey = (TenantId(1), 7);
    const INDEX: FileHash = FileHash([1; 32]);

    #[test]
    fn a_folder_takes_files_by_links_and_gives_back_those_that_leave_it() {
        let directory = tempfile::tempdir().unwrap();
        let files = Files::open(&system(), directory.path().to_owned()).unwrap();
        let (one, two, absent) =
            (files.write(b"one").unwrap(), files.write(b"two").unwrap(), hash_of(b"three"));
        let arrange = |wanted: &[FileHash]| {
            files.bundles.arrange((KEY, 9), (INDEX, &wanted.iter().copied().collect()), &files).unwrap()
        };
        assert_eq!(arrange(&[one, two, absent]), [absent]);
        assert_eq!(files.bundles.mark(KEY), Mark { position: 9, complete: None });
        [one, two].into_iter().for_each(|hash| files.remove(hash).unwrap());
        assert_eq!(files.bundles.read(KEY, one).unwrap().as_deref(), Some(&b"one"[..]));

        assert_eq!((arrange(&[one]), files.bundles.mark(KEY).complete), (Vec::new(), Some(INDEX)));
        assert_eq!((files.all(), files.bundles.files_in(KEY).unwrap()), (vec![two], vec![one]));

        fs::write(files.bundles.path(KEY, one), b"on").unwrap();
        assert_eq!(files.bundles.part(KEY, one, 0).unwrap(), None);
        assert_eq!((files.bundles.take_suspects(), arrange(&[one])), ([KEY].into(), vec![one]));
        assert!(files.bundles.path(KEY, one).with_extension(DAMAGED).exists(), "it may be the last copy");
        files.bundles.remove(KEY, &files).unwrap();
        assert!(files.bundles.keys().unwrap().is_empty());
    }
}
