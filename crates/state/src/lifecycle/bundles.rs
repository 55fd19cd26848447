//! Bundles: the rows of older recordings, voicemail, faxes, invoices and payments, in files instead of the state
//! (decision 0164).
//!
//! A bundle has up to [`BUNDLE_MAX`] rows of one tenant. Its *index* is a file with those rows, and their audio is in a
//! folder of the bundle, on each full node or in an object store. The state has only the index's hash and its sums. A
//! proposer writes a new index, and `apply` takes it by compare-and-set, so `apply` never reads one.

mod command;
mod erasures;
pub mod legacy;
mod mailboxes;
pub mod plan;
mod row;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use tandem_encoding::Record;

use crate::config::{Common, Kind};
use crate::ids::{ClusterTime, FileHash, TenantId};
use crate::object_store::StoredObject;
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use command::{BundleAction, BundleChange, BundleCommand};
pub(crate) use command::{apply, discard_bundles_of};
pub use erasures::BundleErasures;
pub(crate) use mailboxes::{follow_mailbox, restore_mailbox};
pub use row::{BundleKind, BundleRow, BundledItem, payment_row_id, view_with};

/// The most rows in a bundle.
pub const BUNDLE_MAX: usize = 500;

/// A tenant, and a number that is unique among its bundles.
pub type BundleKey = (TenantId, u64);
pub type BundleTable = OrdMap<BundleKey, Arc<Bundle>>;

subject_tables! {
    /// The replicated table of bundles.
    pub struct Bundles {
        stored {
            /// A bundle outlives its tenant, which can return from the trash.
            76 all: BundleTable =>
                Owner::Provider,
                Bound::Follows(Share::Recordings),
                Travel::Stays("the rows of a bundle travel like those in the state");
        }
        derived {
            /// The bundles of each mailbox, except those that were deleted with it.
            by_mailbox: OrdMap<(TenantId, String, u64), ()>,
        }
    }
}

impl Subject for Bundles {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    /// Only a proposer can read an index; see [`BundleErasures`].
    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Bundle {
    /// The object store that has the audio and the transcripts. Without one, the nodes have them.
    #[n(1)]
    pub store: Option<String>,
    /// The number of commands that have changed it.
    #[n(2)]
    pub revision: u64,
    /// `None` while it has no rows, and its folder in the object store may have objects.
    #[n(3)]
    pub contents: Option<BundleContents>,
    /// The ID of the latest erasure whose person it does not name.
    #[n(4)]
    pub erasure: u64,
    /// Its folder in the object store may have objects that the index does not list.
    #[n(5)]
    pub has_leftovers: bool,
    #[n(6)]
    pub kind: BundleKind,
    /// When its mailbox was deleted. It stays for as long as the trash has an entry of that time.
    #[n(7)]
    pub deleted: Option<ClusterTime>,
}

impl Bundle {
    /// Its contents, unless they were deleted with their mailbox.
    pub fn live_contents(&self) -> Option<&BundleContents> {
        self.contents.as_ref().filter(|_| self.deleted.is_none())
    }
}

/// An index, and what the state knows of its rows.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct BundleContents {
    #[n(1)]
    pub index: FileHash,
    #[n(2)]
    pub count: u32,
    /// The bytes that count towards `limits.storage_mb`.
    #[n(3)]
    pub storage: u64,
    /// The size of the objects.
    #[n(4)]
    pub bytes: u64,
    /// The lowest ID.
    #[n(5)]
    pub first_id: String,
    /// The highest ID.
    #[n(6)]
    pub last_id: String,
    #[n(7)]
    pub oldest: ClusterTime,
    #[n(8)]
    pub newest: ClusterTime,
    /// The messages that nobody has heard.
    #[n(9)]
    pub unheard: u32,
}

impl BundleContents {
    /// `None` without rows.
    pub fn of(index: FileHash, rows: &[BundleRow]) -> Option<BundleContents> {
        let is_unheard = |row: &&BundleRow| row.message().is_some_and(|message| !message.heard);
        Some(BundleContents {
            index,
            count: u32::try_from(rows.len()).ok()?,
            storage: rows.iter().filter_map(BundleRow::resource).map(crate::shares::stored_bytes).sum(),
            bytes: rows.iter().map(|row| row.bytes).sum(),
            first_id: rows.iter().map(BundleRow::id).min()?.to_owned(),
            last_id: rows.iter().map(BundleRow::id).max()?.to_owned(),
            oldest: rows.iter().map(BundleRow::start).min()?,
            newest: rows.iter().map(BundleRow::start).max()?,
            unheard: u32::try_from(rows.iter().filter(is_unheard).count()).ok()?,
        })
    }
}

/// A stored file, and where to look for it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileRef {
    pub hash: FileHash,
    /// With the [`BundleRow::serial`].
    pub bundle: Option<(BundleKey, u64)>,
}

impl From<FileHash> for FileRef {
    fn from(hash: FileHash) -> FileRef {
        FileRef { hash, bundle: None }
    }
}

/// A bundle's folder, on a node and in an object store.
pub fn folder_of((tenant, number): BundleKey) -> String {
    format!("bundles/{}/{number}", tenant.0)
}

/// The object of a file in a bundle.
pub fn object_in(bundle: BundleKey, serial: u64, hash: FileHash) -> StoredObject {
    StoredObject { key: format!("{}/{hash}-{serial}", folder_of(bundle)), hash, is_search: false }
}

impl Bundles {
    pub fn get(&self, key: BundleKey) -> Option<&Bundle> {
        self.all.get(&key).map(|bundle| &**bundle)
    }

    /// A tenant's bundles, in the order of their creation.
    pub fn of_tenant(&self, tenant: TenantId) -> impl DoubleEndedIterator<Item = (BundleKey, &Bundle)> {
        self.all.range((tenant, 0)..=(tenant, u64::MAX)).map(|(key, bundle)| (*key, &**bundle))
    }

    pub fn indexes(&self) -> impl Iterator<Item = FileHash> {
        self.all.values().filter_map(|bundle| Some(bundle.contents.as_ref()?.index))
    }

    /// Follows the rebuilding of the configuration's index, which has the tenants' usage.
    pub(crate) fn reindex(&mut self, common: &mut Common) {
        self.by_mailbox = OrdMap::new();
        for (key, bundle) in &self.all.clone() {
            self.index(common, *key, None, Some(bundle));
        }
    }

    fn index(
        &mut self,
        common: &mut Common,
        (tenant, number): BundleKey,
        old: Option<&Bundle>,
        new: Option<&Bundle>,
    ) {
        let row = |bundle: &Bundle| {
            bundle
                .live_contents()
                .and(bundle.kind.mailbox())
                .map(|mailbox| (tenant, mailbox.to_owned(), number))
        };
        if let Some(row) = old.and_then(row) {
            self.by_mailbox.remove(&row);
        }
        self.by_mailbox.extend(new.and_then(row).map(|row| (row, ())));
        let Some(share) = new.or(old).and_then(|bundle| bundle.kind.share()) else { return };
        let [old, new] = [old, new].map(|bundle| bundle.and_then(Bundle::live_contents));
        common.usage_mut().follow_bundle((tenant, share), old, new);
    }
}
