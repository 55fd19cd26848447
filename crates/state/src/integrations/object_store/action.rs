//! The commands that move files and record backups. A command that a change has overtaken is ignored.

use std::collections::BTreeMap;

use tandem_callflow::reason;
use tandem_encoding::Record;

use super::backup_names::position_of;
use super::{FilePolicy, MovedFile, StoredBackup};
use crate::CounterpartError;
use crate::apply::ApplyStep;
use crate::bounds::{MESSAGES_MAX, RECORDINGS_MAX, excerpt, invalid};
use crate::config::Common;
use crate::ids::{ClusterTime, FileHash, NodeId};
use crate::object_store::ObjectStores;
use crate::outcome::{Outcome, Refusal, Reply};

/// Every file, and as many objects again that wait for their deletion. Beyond it, new files stay on the nodes.
const MOVED_MAX: usize = 2 * (MESSAGES_MAX + RECORDINGS_MAX);

/// Names the object of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct ObjectId {
    #[n(1)]
    pub hash: FileHash,
    /// See [`MovedFile::serial`].
    #[n(2)]
    pub serial: u64,
}

/// A command about one object store.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum ObjectStoreAction {
    /// Announces the upload of these files.
    #[n(1)]
    Upload(#[n(1)] Vec<FileHash>),
    /// Records that these objects, with these sizes, were verified at this location.
    #[n(2)]
    Verified(#[n(1)] String, #[n(2)] BTreeMap<ObjectId, u64>),
    /// Announces the deletion of these objects.
    #[n(3)]
    Release(#[n(1)] Vec<ObjectId>),
    /// Records that these released objects are gone.
    #[n(4)]
    Deleted(#[n(1)] Vec<ObjectId>),
    /// Asks for a backup before the next scheduled one.
    #[n(5)]
    RequestBackup,
    /// Records a complete backup at this location.
    #[n(6)]
    BackedUp(#[n(1)] String, #[n(2)] StoredBackup),
    #[n(7)]
    BackupFailed(#[n(1)] String),
    /// Announces that a node moves segments of its archive to the store.
    #[n(8, since = 6)]
    OpenHistory(#[n(1)] NodeId),
    /// Records that the store has no segment of a node.
    #[n(9, since = 6)]
    CloseHistory(#[n(1)] NodeId),
}

impl ObjectStores {
    pub(crate) fn object_store_action(
        &mut self,
        common: &Common,
        step: &ApplyStep<'_>,
        store: &str,
        action: &ObjectStoreAction,
    ) -> Outcome {
        match action {
            ObjectStoreAction::Upload(files) => self.announce_uploads(common, step, store, files),
            ObjectStoreAction::Verified(location, objects) if is_store_at(common, store, location) => {
                objects.iter().for_each(|(id, bytes)| self.note_verified(common, store, *id, *bytes));
            }
            ObjectStoreAction::Release(ids) => ids.iter().for_each(|id| self.release_object(store, *id)),
            ObjectStoreAction::Deleted(ids) => {
                ids.iter().for_each(|id| self.forget_object(common, store, *id))
            }
            ObjectStoreAction::RequestBackup => self.request_backup(common, store, step.now)?,
            ObjectStoreAction::BackedUp(location, backup) if is_store_at(common, store, location) => {
                self.note_backup(common, store, backup);
            }
            ObjectStoreAction::BackupFailed(error) => {
                let error = CounterpartError::stored(error).to_owned();
                self.change_contents(common, store, |contents| contents.backup_error = error);
            }
            ObjectStoreAction::OpenHistory(node) => {
                let refused = || Refusal::NoSuch(format!("object store {} for history", excerpt(store)));
                common.history_store().filter(|one| one.name == store).ok_or_else(refused)?;
                self.history_folders.insert((store.to_owned(), *node), ());
            }
            ObjectStoreAction::CloseHistory(node) => {
                _ = self.history_folders.remove(&(store.to_owned(), *node))
            }
            ObjectStoreAction::Verified(..) | ObjectStoreAction::BackedUp(..) => {}
        }
        Ok(Reply::Done)
    }

    fn object_row(&self, store: &str, id: ObjectId) -> Option<MovedFile> {
        let row = self.moved_files.get(&id.hash);
        row.filter(|row| row.store == store && row.serial == id.serial).cloned()
    }

    fn announce_uploads(&mut self, common: &Common, step: &ApplyStep<'_>, store: &str, files: &[FileHash]) {
        if !common
            .object_store(store)
            .is_some_and(|store| store.files == FilePolicy::Move && !store.read_only)
        {
            return;
        }
        let rows = &mut self.moved_files;
        for hash in files {
            let serial = match rows.get(hash) {
                None if rows.len() < MOVED_MAX => step.position,
                Some(row) if row.store == store && row.bytes.is_none() && !row.is_released => row.serial,
                _ => continue,
            };
            let (store, since) = (store.to_owned(), step.now);
            rows.insert(*hash, MovedFile { store, serial, since, bytes: None, is_released: false });
        }
    }

    fn note_verified(&mut self, common: &Common, store: &str, id: ObjectId, bytes: u64) {
        let Some(row) = self.object_row(store, id).filter(|row| row.bytes.is_none() && !row.is_released)
        else {
            return;
        };
        self.moved_files.insert(id.hash, MovedFile { bytes: Some(bytes), ..row });
        self.change_contents(common, store, |contents| {
            contents.files = contents.files.saturating_add(1);
            contents.bytes = contents.bytes.saturating_add(bytes);
        });
    }

    fn release_object(&mut self, store: &str, id: ObjectId) {
        if let Some(row) = self.object_row(store, id) {
            self.moved_files.insert(id.hash, MovedFile { is_released: true, ..row });
        }
    }

    fn forget_object(&mut self, common: &Common, store: &str, id: ObjectId) {
        let Some(row) = self.object_row(store, id).filter(|row| row.is_released) else { return };
        self.moved_files.remove(&id.hash);
        if let Some(bytes) = row.bytes {
            self.change_contents(common, store, |contents| {
                contents.files = contents.files.saturating_sub(1);
                contents.bytes = contents.bytes.saturating_sub(bytes);
            });
        }
    }

    fn request_backup(&mut self, common: &Common, name: &str, now: ClusterTime) -> Result<(), Refusal> {
        let unknown = || Refusal::NoSuch(format!("object store {}", excerpt(name)));
        let store = common.object_store(name).ok_or_else(unknown)?;
        if store.backup_interval.is_none() {
            return Err(invalid(
                "backup_interval",
                reason!(WrongState, "is not set: turn on scheduled backups first"),
            ));
        }
        if store.read_only {
            return Err(invalid(
                "read_only",
                reason!(WrongState, "is set, so Tandem writes no backup to this store"),
            ));
        }
        self.change_contents(common, name, |contents| contents.backup_requested = Some(now));
        Ok(())
    }

    fn note_backup(&mut self, common: &Common, name: &str, backup: &StoredBackup) {
        let keep = common.object_store(name).map_or(0, |store| usize::from(store.backup_keep));
        self.change_contents(common, name, |contents| {
            contents.backups.retain(|other| other.name != backup.name);
            contents.backups.push(backup.clone());
            let position =
                |name: &str| position_of(name).filter(|_| !super::legacy::orders_backups_by_time(common));
            contents.backups.sort_by_key(|backup| std::cmp::Reverse((position(&backup.name), backup.time)));
            contents.backups.truncate(keep);
            contents.backup_requested = contents.backup_requested.filter(|at| *at > backup.time);
            contents.backup_error.clear();
        });
    }
}

fn is_store_at(common: &Common, store: &str, location: &str) -> bool {
    common.object_store(store).is_some_and(|store| store.location() == location)
}
