//! The folder of a bundle in an object store.

use std::collections::BTreeSet;

use futures_util::future::{join_all, try_join_all};
use tandem_cluster::{BundleEdit, Cluster};
use tandem_integrations::buckets::{Bucket, BucketError};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::bundles::{BundleAction, BundleKey, BundleRow, folder_of, object_in};
use tandem_state::config::ObjectStore;
use tandem_state::object_store::StoredObject;
use tandem_state::{FileHash, State};

use super::{commit, text};

/// The rows that are transferred at once. Each is in memory.
const TRANSFERS_MAX: usize = 4;
const DELETIONS_MAX: usize = 16;

pub(super) struct Folder<'a> {
    cluster: &'a Cluster,
    view: &'a State,
    key: BundleKey,
    edit: BundleEdit,
    /// `None` if the store was removed.
    store: Option<(&'a str, Bucket)>,
}

fn failed(error: BucketError) -> RemoteError {
    error.text.into()
}

impl<'a> Folder<'a> {
    /// The folder of a bundle that exists.
    pub(super) async fn open(
        egress: &'a Egress,
        view: &'a State,
        key: BundleKey,
    ) -> Result<Self, RemoteError> {
        let store = view.bundles.get(key).and_then(|bundle| view.object_store(bundle.store.as_deref()?));
        Folder::in_store(egress, view, key, store).await
    }

    pub(super) async fn in_store(
        egress: &'a Egress,
        view: &'a State,
        key: BundleKey,
        store: Option<&'a ObjectStore>,
    ) -> Result<Self, RemoteError> {
        let store =
            store.map(|store| Bucket::open(egress.http(), store).map(|bucket| (store.name.as_str(), bucket)));
        let (cluster, store) = (egress.cluster(), store.transpose().map_err(failed)?);
        Ok(Folder { cluster, view, key, edit: cluster.edit_bundle(view, key).await.map_err(text)?, store })
    }

    /// Returns false if the bundle has changed meanwhile.
    async fn announce(&mut self) -> Result<bool, RemoteError> {
        let Some((name, _)) = &self.store else { return Ok(true) };
        commit(self.cluster, self.edit.command(BundleAction::Announce((*name).to_owned()))).await
    }

    /// Deletes the objects that the index does not list, except those of a later announcement.
    pub(super) async fn clean(mut self) -> Result<(), RemoteError> {
        if !self.announce().await? {
            return Ok(());
        }
        if let Some((_, bucket)) = &self.store {
            let (folder, listed) = (folder_of(self.key), self.objects_of(self.edit.rows()));
            let is_later = |name: &str| {
                name.rsplit('-').next().and_then(|serial| serial.parse().ok()) > Some(self.edit.revision())
            };
            let found = bucket.sizes(&folder).await.map_err(failed)?.into_iter();
            let keys = found.map(|(name, _)| format!("{folder}/{name}"));
            let leftovers = Vec::from_iter(keys.filter(|key| !listed.contains(key) && !is_later(key)));
            for key in &leftovers {
                self.put_back(bucket, key).await.map_err(failed)?;
            }
            delete(bucket, leftovers).await?;
        }
        commit(self.cluster, self.edit.command(BundleAction::Cleaned)).await.map(drop)
    }

    /// After the restore of a backup, a leftover can be the only copy of a file that the state has as moved.
    async fn put_back(&self, bucket: &Bucket, key: &str) -> Result<(), BucketError> {
        let hash = key.rsplit('/').next().and_then(|name| name.split('-').next()?.parse::<FileHash>().ok());
        let first_object = |view: &State| {
            let (store, object) = view.object_of(hash?.into())?;
            self.store.as_ref().filter(|(own, _)| *own == store).map(|_| object)
        };
        let Some(first) = first_object(self.view) else { return Ok(()) };
        match bucket.file(first.clone()).await {
            Err(error) if error.is_about_one_object => {}
            read => return read.map(drop),
        }
        match bucket.file(StoredObject { key: key.to_owned(), ..first.clone() }).await {
            Err(error) if error.is_about_one_object => return Ok(()),
            read => bucket.put(&first.key, read?).await?,
        }
        // The object may have been missing because its file has just been deleted.
        let is_wanted = first_object(&self.cluster.view()).as_ref() == Some(&first);
        if is_wanted { Ok(()) } else { bucket.delete(&first.key).await }
    }

    fn objects_of(&self, rows: &[BundleRow]) -> BTreeSet<String> {
        rows.iter()
            .flat_map(|row| row.files().map(|hash| object_in(self.key, row.serial, hash).key))
            .collect()
    }

    /// Copies the files of rows here, and takes the rows from the state. Returns false if none has its files.
    pub(super) async fn add(mut self, rows: Vec<BundleRow>) -> Result<bool, RemoteError> {
        if !self.announce().await? {
            return Ok(true);
        }
        let Some((_, bucket)) = self.store.clone() else { return Ok(false) };
        let mut added = Vec::new();
        for some in rows.chunks(TRANSFERS_MAX) {
            for copied in join_all(some.iter().map(|row| self.copy(&bucket, row))).await {
                added.extend(copied.map_err(failed)?);
            }
        }
        if added.is_empty() {
            return Ok(false);
        }
        let objects = Vec::from_iter(self.objects_of(&added));
        // A later leader may have cleaned the folder before these uploads arrived.
        if !commit(self.cluster, self.edit.add(added).await.map_err(text)?).await? {
            delete(&bucket, objects).await?;
        }
        Ok(true)
    }

    /// `None` if one of its files is lost.
    async fn copy(&self, bucket: &Bucket, row: &BundleRow) -> Result<Option<BundleRow>, BucketError> {
        let mut files = Vec::new();
        for hash in row.files() {
            let bytes = match self.view.object_of(hash.into()) {
                Some((_, object)) if Some(hash) == row.main_file() => match bucket.file(object).await {
                    Err(error) if error.is_about_one_object => self.cluster.file(hash).await.ok().flatten(),
                    read => Some(read?),
                },
                _ => self.cluster.file(hash).await.ok().flatten(),
            };
            let Some(bytes) = bytes else { return Ok(None) };
            files.push((hash, bytes));
        }
        let mut row = BundleRow { serial: self.edit.revision(), ..row.clone() };
        for (hash, bytes) in files {
            let (key, length) = (object_in(self.key, row.serial, hash).key, bytes.len() as u64);
            bucket.put(&key, bytes).await?;
            bucket.verify(&key, hash, length).await?;
            row.bytes += length;
        }
        Ok(Some(row))
    }
}

async fn delete(bucket: &Bucket, keys: Vec<String>) -> Result<(), RemoteError> {
    for some in keys.chunks(DELETIONS_MAX) {
        try_join_all(some.iter().map(|key| bucket.delete(key))).await.map_err(failed)?;
    }
    Ok(())
}
