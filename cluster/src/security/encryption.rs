//! Decides whether a node encrypts its Raft log and snapshots, and finds its storage key.
//!
//! `encryption.json` in the data directory names the key by its ID. The node writes that file before the first
//! encrypted byte, so a missing or wrong key is noticed before any store is opened. Plain data always stays readable.

use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};
use tandem_storage::segment::{SegmentError, replace_file};

use super::storage_key::{KeyLocation, STORAGE_KEY_FILE, StorageKey, create_storage_key, new_key_text};
use crate::cluster::StartError;
use crate::diagnostics::doctor::{Finding, Level};

/// The name of the check in `tandem doctor`.
pub(crate) const CHECK: &str = "storage key";
const MARKER: &str = "encryption.json";

/// The content of [`MARKER`]. Without a key ID, it asks the node to encrypt from its first start.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Marker {
    key_id: Option<String>,
    /// The key's last place, unless that is the default one in the data directory, which may be moved.
    key_file: Option<PathBuf>,
}

/// A node's encryption at rest. The default has no key and encrypts nothing.
#[derive(Debug, Default)]
pub(crate) struct Encryption {
    data: PathBuf,
    location: KeyLocation,
    /// As it was at startup.
    marker: Option<Marker>,
    key: OnceLock<StorageKey>,
    is_active: AtomicBool,
}

/// Makes a node that has not run yet encrypt from its first start.
pub(crate) fn request(data: &Path) -> Result<(), SegmentError> {
    replace_file(&data.join(MARKER), b"{}\n")
}

impl Encryption {
    /// Loads the key, and refuses if the data needs another one. Writes nothing.
    pub(crate) fn open(data: &Path, location: &KeyLocation) -> Result<Arc<Encryption>, StartError> {
        let marker = read_marker(data)?;
        let mut encryption =
            Encryption { data: data.to_owned(), location: location.clone(), marker, ..Encryption::default() };
        let key = match encryption.stored_id() {
            Some(id) => Some(encryption.find(id).map_err(StartError::StorageKey)?),
            None => encryption.places().iter().find_map(|file| StorageKey::read(file).ok()),
        };
        encryption.is_active = encryption.stored_id().is_some().into();
        encryption.key = key.map(OnceLock::from).unwrap_or_default();
        Ok(Arc::new(encryption))
    }

    /// Starts to encrypt if the node is new, and records a key's new place. Call this only after the stores were read:
    /// if the marker was lost, they may need a key that is missing.
    pub(crate) fn start(&self, is_new_cluster: bool) -> Result<(), StartError> {
        if let Some(key) = self.writing_key() {
            // A full disk must not keep the node from starting.
            if let Err(error) = self.write_marker(key) {
                tracing::warn!(%error, "cannot record the storage key's new place");
            }
        } else if (is_new_cluster || self.marker.is_some()) && !crate::legacy::imitates_plain_release() {
            self.activate().map_err(StartError::StorageKey)?;
        }
        Ok(())
    }

    /// From now on the node encrypts all that it writes. Creates a key if there is none.
    pub(crate) fn activate(&self) -> Result<(), String> {
        let key = match self.key.get() {
            // The key was perhaps read long ago, and no data may depend on a key that exists only in memory.
            Some(key) => self.find(&key.id()).map_err(|_| {
                format!("{} has changed since the node started: restart the node", key.file.display())
            })?,
            None => self.create_key()?,
        };
        self.write_marker(&key).map_err(|error| error.to_string())?;
        tracing::info!(key = %key.file.display(), "the Raft log and snapshots are encrypted from now on");
        self.key.get_or_init(|| key);
        self.is_active.store(true, Ordering::SeqCst);
        Ok(())
    }

    pub(crate) fn is_active(&self) -> bool {
        self.is_active.load(Ordering::SeqCst)
    }

    /// The key for new data, or `None` while the node writes plain data.
    pub(crate) fn writing_key(&self) -> Option<&StorageKey> {
        self.is_active().then(|| self.key.get()).flatten()
    }

    /// The key for stored data.
    pub(crate) fn reading_key(&self) -> Option<&StorageKey> {
        self.key.get()
    }

    /// The error for data that does not decrypt. It is corrupt only if the key is known to be the right one.
    pub(crate) fn undecryptable(&self, path: &Path, offset: u64) -> SegmentError {
        if self.is_active() {
            return SegmentError::corrupt(path, offset, "the storage key does not decrypt it");
        }
        let why = format!(
            "the file is encrypted, but its storage key was not found, and {MARKER} is missing: set `node.storage_key`"
        );
        SegmentError::io(path, io::Error::other(why))
    }

    /// Checks that the next start finds the key, and that the key is apart from the data.
    pub(crate) fn finding(&self) -> Option<Finding> {
        let key = match self.find(&self.writing_key()?.id()) {
            Ok(key) => key,
            Err(why) => {
                let todo =
                    "this node cannot start again: put the key back, or replace the node while it runs";
                return Some(Finding::bad(CHECK, Level::Failure, why, todo));
            }
        };
        let copy = StorageKey::read(&self.inside()).ok().filter(|copy| copy.id() == key.id());
        let file = copy.map_or(key.file, |copy| copy.file);
        if file
            .canonicalize()
            .is_ok_and(|file| self.data.canonicalize().is_ok_and(|data| file.starts_with(data)))
        {
            let what =
                format!("{} lies in the data directory, so a copy of it reveals the secrets", file.display());
            let todo = format!("move the key to {}, and keep a copy of it", self.place_outside());
            return Some(Finding::bad(CHECK, Level::Warning, what, todo));
        }
        let device = |path: &Path| path.metadata().map(|found| found.dev()).ok();
        let shared = if device(&file) == device(&self.data) { ", on the data's file system" } else { "" };
        Some(Finding::ok(CHECK, format!("secrets are encrypted with {}{shared}", file.display())))
    }

    fn place_outside(&self) -> String {
        let elsewhere = "a new file in a persistent folder (`node.storage_key`)";
        match &self.location {
            // An existing file may be another node's key.
            KeyLocation::Preferred(file) if !file.exists() => {
                format!(
                    "{} if that folder outlasts a reboot or container, or else to {elsewhere}",
                    file.display()
                )
            }
            KeyLocation::Preferred(_) | KeyLocation::Unspecified | KeyLocation::Required(_) => {
                elsewhere.into()
            }
        }
    }

    fn stored_id(&self) -> Option<&str> {
        self.marker.as_ref()?.key_id.as_deref()
    }

    fn last_place(&self) -> Option<PathBuf> {
        self.marker.as_ref()?.key_file.clone()
    }

    fn inside(&self) -> PathBuf {
        self.data.join(STORAGE_KEY_FILE)
    }

    /// The files in which the key may be, best first.
    fn places(&self) -> Vec<PathBuf> {
        let first = match &self.location {
            KeyLocation::Required(file) => return vec![file.clone()],
            KeyLocation::Preferred(file) => Some(file.clone()),
            // The folder of a node may have been copied as a whole.
            KeyLocation::Unspecified => self.stored_id().map(|_| self.data.join("..").join(STORAGE_KEY_FILE)),
        };
        let mut places: Vec<PathBuf> =
            first.into_iter().chain(self.last_place()).chain([self.inside()]).collect();
        places.dedup();
        places
    }

    /// The key with this ID. The error says what is wrong with each place.
    fn find(&self, id: &str) -> Result<StorageKey, String> {
        let mut tried = Vec::new();
        for file in self.places() {
            let why = match StorageKey::read(&file) {
                Ok(key) if key.id() == id => return Ok(key),
                Ok(_) => "holds another key".to_owned(),
                Err(error) if error.kind() == ErrorKind::NotFound => "does not exist".to_owned(),
                Err(error) => format!("cannot be read ({error})"),
            };
            tried.push(format!("{} {why}", file.display()));
        }
        let last = self.last_place().unwrap_or_else(|| self.inside());
        if !self.places().contains(&last) {
            tried.push(format!("the key was last in {}", last.display()));
        }
        Err(format!(
            "{} is encrypted, and its storage key is missing: {}",
            self.data.display(),
            tried.join("; ")
        ))
    }

    /// Uses a key that has appeared since startup, or else creates one.
    fn create_key(&self) -> Result<StorageKey, String> {
        if let Some(key) = self.places().iter().find_map(|file| StorageKey::read(file).ok()) {
            return Ok(key);
        }
        let file = match &self.location {
            KeyLocation::Required(file) => file.clone(),
            KeyLocation::Unspecified | KeyLocation::Preferred(_) => self.inside(),
        };
        let made = || {
            if file == self.inside() && !file.exists() {
                replace_file(&file, new_key_text()?.as_bytes()).map_err(io::Error::other)?;
            } else if !file.exists() {
                create_storage_key(&file)?;
            }
            StorageKey::read(&file)
        };
        made().map_err(|error| format!("cannot create or read the storage key {}: {error}", file.display()))
    }

    fn write_marker(&self, key: &StorageKey) -> Result<(), SegmentError> {
        let is_recorded = key.file != self.inside() && key.file.to_str().is_some();
        let marker = Marker { key_id: Some(key.id()), key_file: is_recorded.then(|| key.file.clone()) };
        if self.marker.as_ref() == Some(&marker) {
            return Ok(());
        }
        let text = serde_json::to_vec_pretty(&marker).map_err(|e| SegmentError::Stopped(e.to_string()))?;
        replace_file(&self.data.join(MARKER), &text)
    }
}

/// A malformed marker names no key, so the node writes it again once it has read its stores.
fn read_marker(data: &Path) -> Result<Option<Marker>, SegmentError> {
    let path = data.join(MARKER);
    match std::fs::read(&path) {
        Ok(text) => Ok(Some(serde_json::from_slice(&text).unwrap_or_default())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(SegmentError::io(&path, error)),
    }
}

#[cfg(test)]
pub(crate) mod tests;
