//! Object stores: S3 buckets that take recordings, voicemail and faxes off the nodes' disks, and receive backups.

mod action;
pub mod backup_names;
mod legacy;
mod store;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use tandem_encoding::Record;

use crate::Counterpart;
use crate::bundles::{BundleContents, FileRef, object_in};
use crate::config::{Common, Kind, unmovable_files};
use crate::counterparts::Counterparts;
use crate::ids::{ClusterTime, FileHash, NodeId, TenantId};
use crate::nodes::Nodes;
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use action::{ObjectId, ObjectStoreAction};
pub use store::{FilePolicy, ObjectStore, UploadChecksum};

subject_tables! {
    /// The replicated tables of object stores.
    pub struct ObjectStores {
        stored {
            /// The files that have an object in a bucket.
            65 moved_files: MovedFiles =>
                Owner::Provider,
                Bound::Follows(Share::Recordings),
                Travel::Stays("it is about this cluster's buckets");
            /// The totals and backups of each object store, by its name.
            66 contents: OrdMap<String, Arc<StoreContents>> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster's buckets");
            /// The stores, by name, in which a node may have segments of its archive.
            78 history_folders: OrdMap<(String, NodeId), ()> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
        }
    }
}

impl Subject for ObjectStores {
    fn follow_resource(&mut self, common: &Common, change: ResourceChange<'_>) {
        if change.kind == Kind::ObjectStore {
            self.follow_object_store(common, change.key);
        }
    }

    fn removal_blocker(&self, state: &State, owner: TenantId, kind: Kind, key: &str) -> Option<String> {
        state.find::<ObjectStore>(owner, key).filter(|_| kind == Kind::ObjectStore)?.removal_blocker(state)
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, common: &Common, _: i64) {
        if legacy::orders_backups_by_time(common) {
            return;
        }
        for name in self.contents.clone().keys() {
            self.change_contents(common, name, |contents| {
                for time in
                    [&mut contents.scheduled_since, &mut contents.backup_requested].into_iter().flatten()
                {
                    *time = common.time.min(*time);
                }
            });
        }
    }
}

/// The files that have, or may have, an object in a bucket.
pub type MovedFiles = OrdMap<FileHash, MovedFile>;

/// The object of a file. The row is committed before the upload and removed after the deletion, so no leader leaves an
/// unknown object behind.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MovedFile {
    #[n(1)]
    pub store: String,
    /// The log position that created the row. It is part of the object's name, so that a late deletion cannot hit a
    /// later upload of the same content.
    #[n(2)]
    pub serial: u64,
    /// The start of the last upload.
    #[n(3)]
    pub since: ClusterTime,
    /// The size, once the object has been read back and verified.
    #[n(4)]
    pub bytes: Option<u64>,
    /// The object is about to be deleted. If the file is still in use, it first returns to the nodes.
    #[n(5)]
    pub is_released: bool,
}

impl MovedFile {
    /// Whether the nodes may delete their copies.
    pub fn replaces_copies(&self) -> bool {
        self.bytes.is_some() && !self.is_released
    }
}

/// The object of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredObject {
    /// Its name below the store's prefix.
    pub key: String,
    pub hash: FileHash,
    /// `key` names a folder, somewhere below which the object is.
    pub is_search: bool,
}

impl From<ObjectId> for StoredObject {
    fn from(id: ObjectId) -> StoredObject {
        StoredObject { key: format!("files/{}-{}", id.hash, id.serial), hash: id.hash, is_search: false }
    }
}

/// The folder of a node's moved segments.
pub fn history_folder(node: NodeId) -> String {
    format!("history/{node}")
}

/// The contents of a store. The row outlives a removed store for as long as files are in it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct StoreContents {
    /// The number of verified objects.
    #[n(1)]
    pub files: u64,
    /// Their total size.
    #[n(2)]
    pub bytes: u64,
    /// The [`ObjectStore::location`] of the backups.
    #[n(3)]
    pub location: String,
    /// The kept backups, newest first.
    #[n(4)]
    pub backups: Vec<StoredBackup>,
    /// The time at which backups were turned on.
    #[n(5)]
    pub scheduled_since: Option<ClusterTime>,
    /// The time at which an operator asked for a backup that is still to be made.
    #[n(6)]
    pub backup_requested: Option<ClusterTime>,
    /// Why the last backup failed. Empty after a success.
    #[n(7)]
    pub backup_error: String,
}

/// A backup in a bucket.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct StoredBackup {
    /// The object's name in the folder `backups`.
    #[n(1)]
    pub name: String,
    /// The start of the backup. It holds every change up to this time.
    #[n(2)]
    pub time: ClusterTime,
    #[n(3)]
    pub bytes: u64,
}

impl State {
    /// The files that each full node must have, and that a backup contains.
    pub fn local_files(&self) -> impl Iterator<Item = FileHash> {
        let movable = self.movable_files().map(|(hash, _)| hash);
        movable.filter(|hash| self.object_stores.moved_file(*hash).is_none()).chain(unmovable_files(self))
    }

    /// The name of the store that has a file, and its object there.
    pub fn object_of(&self, FileRef { hash, bundle }: FileRef) -> Option<(&str, StoredObject)> {
        if let Some((key, serial)) = bundle {
            return Some((self.bundles.get(key)?.store.as_deref()?, object_in(key, serial, hash)));
        }
        let moved = self.object_stores.moved_file(hash)?;
        Some((&moved.store, ObjectId { hash, serial: moved.serial }.into()))
    }

    /// Where a moved file is if it was bundled later than this state knows, as after the restore of a backup. This
    /// scans the tables.
    pub fn later_object_of(&self, hash: FileHash) -> Option<StoredObject> {
        let messages = self.config().messages.iter().map(|((tenant, _), one)| (tenant, one.sound));
        let recordings = self.config().recordings.iter().map(|((tenant, _), one)| (tenant, one.sound));
        let (tenant, _) = messages.chain(recordings).find(|(_, sound)| *sound == hash)?;
        Some(StoredObject { key: format!("bundles/{}", tenant.0), hash, is_search: true })
    }

    /// The files that can move to a bucket, also from the trash, each with the start of its recording.
    pub fn movable_files(&self) -> impl Iterator<Item = (FileHash, ClusterTime)> {
        let messages = self.config().messages.values().map(|message| (message.sound, message.time));
        let recordings =
            self.config().recordings.values().map(|recording| (recording.sound, recording.start));
        messages.chain(recordings).chain(self.trash.movable_files())
    }
}

impl Common {
    pub fn object_store(&self, name: &str) -> Option<&ObjectStore> {
        self.find(TenantId::PROVIDER, name)
    }

    /// The store that takes the closed periods of the archive.
    pub fn history_store(&self) -> Option<&ObjectStore> {
        self.all_of::<ObjectStore>(TenantId::PROVIDER).find(|one| one.takes_history())
    }
}

impl ObjectStores {
    pub fn store_contents(&self, name: &str) -> Option<&StoreContents> {
        self.contents.get(name).map(|contents| &**contents)
    }

    /// The folders whose objects are still to be deleted.
    pub fn folders_of_removed_nodes<'a>(
        &'a self,
        nodes: &'a Nodes,
    ) -> impl Iterator<Item = &'a (String, NodeId)> {
        self.history_folders.keys().filter(|(_, node)| !nodes.records().contains_key(node))
    }

    /// The file's object, if it has been verified.
    pub fn moved_file(&self, hash: FileHash) -> Option<&MovedFile> {
        self.moved_files.get(&hash).filter(|moved| moved.bytes.is_some())
    }

    /// Whether only a bucket has the file, and the last exchange with that bucket failed.
    pub fn is_in_failing_store(&self, counterparts: &Counterparts, hash: FileHash) -> bool {
        let store = self
            .moved_file(hash)
            .map(|moved| Counterpart::of::<ObjectStore>(TenantId::PROVIDER, &moved.store));
        store.is_some_and(|store| counterparts.errors().contains_key(&store))
    }

    /// The age of a store's last backup or, without one, of its schedule. `None` if it has no schedule.
    pub fn backup_age_ms(&self, name: &str, now: ClusterTime) -> Option<u64> {
        let contents = self.store_contents(name)?;
        let since = contents.scheduled_since?;
        Some(now.since_ms(contents.backups.first().map_or(since, |last| last.time)))
    }

    /// Whether cluster time was set back after the store's last backup, whose age is then unknown.
    pub fn is_last_backup_ahead(&self, name: &str, now: ClusterTime) -> bool {
        self.store_contents(name)
            .and_then(|contents| contents.backups.first())
            .is_some_and(|last| last.time > now)
    }

    pub fn is_backup_due(&self, store: &ObjectStore, common: &Common) -> bool {
        let now = common.time;
        // In the order of their times, no new backup would become the last one.
        let is_ahead = self.is_last_backup_ahead(&store.name, now) && !legacy::orders_backups_by_time(common);
        let Some((interval, contents)) = store.backup_interval.zip(self.store_contents(&store.name)) else {
            return false;
        };
        let is_old = contents.backups.first().is_none_or(|last| now.since_ms(last.time) >= interval.0);
        !store.read_only && (is_old || is_ahead || contents.backup_requested.is_some())
    }

    pub fn is_backup_overdue(&self, store: &ObjectStore, now: ClusterTime) -> bool {
        let ages = self.backup_age_ms(&store.name, now).zip(store.backup_max_age_ms());
        ages.is_some_and(|(age, max)| age > max || self.is_last_backup_ahead(&store.name, now))
    }

    /// Makes every store read-only in a restored state. The cluster of the backup may still be using the buckets.
    /// Returns their names.
    pub fn detach_object_stores(&mut self, common: &mut Common) -> Vec<String> {
        // A backup has all records, and the folders stay the other cluster's.
        self.history_folders.clear();
        let stores: Vec<ObjectStore> = common.all_of(TenantId::PROVIDER).cloned().collect();
        for store in &stores {
            common.put_resource(TenantId::PROVIDER, ObjectStore { read_only: true, ..store.clone() });
            self.change_contents(common, &store.name, |contents| contents.location.clear());
            self.follow_object_store(common, &store.name);
        }
        stores.into_iter().map(|store| store.name).collect()
    }

    /// Follows the creation, change or removal of a store.
    pub(crate) fn follow_object_store(&mut self, common: &Common, name: &str) {
        let store = common.object_store(name);
        let location = store.map(ObjectStore::location).unwrap_or_default();
        let schedule = store.and_then(|store| store.backup_interval).map(|_| common.time);
        self.change_contents(common, name, |contents| {
            if contents.location != location {
                let (files, bytes) = (contents.files, contents.bytes);
                *contents = StoreContents { files, bytes, location, ..StoreContents::default() };
            }
            contents.scheduled_since = schedule.map(|now| contents.scheduled_since.unwrap_or(now));
            contents.backup_requested = schedule.and(contents.backup_requested);
            contents.backup_error.clear();
        });
    }

    /// Counts a bundle's recordings among the files of its store.
    pub(crate) fn follow_bundle(
        &mut self,
        common: &Common,
        name: &str,
        old: Option<&BundleContents>,
        new: Option<&BundleContents>,
    ) {
        let [old, new] = [old, new].map(|one| one.map_or((0, 0), |one| (u64::from(one.count), one.bytes)));
        self.change_contents(common, name, |contents| {
            contents.files = contents.files.saturating_sub(old.0).saturating_add(new.0);
            contents.bytes = contents.bytes.saturating_sub(old.1).saturating_add(new.1);
        });
    }

    fn change_contents(&mut self, common: &Common, name: &str, change: impl FnOnce(&mut StoreContents)) {
        let mut contents = self.store_contents(name).cloned().unwrap_or_default();
        change(&mut contents);
        if contents.files == 0 && common.object_store(name).is_none() {
            self.contents.remove(name);
        } else {
            self.contents.insert(name.to_owned(), Arc::new(contents));
        }
    }
}
