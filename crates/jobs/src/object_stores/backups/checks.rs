//! Verifies the kept backups. An alert is up for as long as one of them would not restore.
//!
//! Each run looks for the pieces of all of them. Once a day it reads a share of the newest one's pieces.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::PieceName;
use tandem_integrations::buckets::BucketError;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::TenantId;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::config::ObjectStore;
use tandem_state::object_store::{ObjectStoreAction, StoredBackup};

use super::shelf::{Shelf, piece_key};
use crate::object_stores::commit;
use crate::runner::{Failure, Job};

const DAY_MS: u64 = 86_400_000;
/// A day's share is about this size, unless a round through all pieces would take more than [`ROUND_DAYS_MAX`].
const DAILY_BYTES: u64 = 4 << 30;
const ROUND_DAYS_MAX: u64 = 30;

pub(crate) struct BackupChecks {
    egress: Egress,
    stores: Mutex<BTreeMap<String, Checked>>,
}

/// This leader's last check of a store.
struct Checked {
    day: u64,
    fault: Option<String>,
}

impl Job for BackupChecks {
    /// A store, its newest backup and the day, so that each new one is checked at once.
    type Key = (String, String, u64);
    const NAME: &'static str = "backup-checks";
    const INTERVAL: Duration = Duration::from_secs(5);
    const PAUSE: Duration = Duration::from_secs(3_600);
    const RETRY: Duration = Duration::from_secs(10);
    const RETRY_MAX: Duration = Self::PAUSE;
    /// A bucket that cannot be read has an alert of its own too.
    const HAS_OWN_ALERT: bool = true;

    fn keys(&self) -> Vec<Self::Key> {
        let view = self.egress.cluster().view();
        let stores = view.all_of::<ObjectStore>(TenantId::PROVIDER);
        let scheduled = stores.filter(|store| store.backup_interval.is_some() && !store.read_only);
        let key = |store: &ObjectStore| {
            Some((store.name.clone(), self.kept(store).first()?.name.clone(), view.time.0 / DAY_MS))
        };
        scheduled.filter_map(key).collect()
    }

    fn may_start<'a>((store, ..): &Self::Key, mut running: impl Iterator<Item = &'a Self::Key>) -> bool {
        running.all(|(other, ..)| other != store)
    }

    async fn run(&self, (name, _, day): &Self::Key, _: u32) -> Result<(), RemoteError> {
        let cluster = self.egress.cluster();
        let Some(store) = cluster.view().object_store(name).cloned() else { return Ok(()) };
        let mut faults = self.faults(&store, *day).await.map_err(|error| error.text)?;
        let kept = self.kept(&store);
        faults.retain(|backup, _| kept.iter().any(|one| one.name == *backup));
        let fault = kept.iter().find_map(|one| faults.get_key_value(&one.name)).map(|(backup, why)| {
            tracing::error!(store = name, backup, why, "a kept backup is damaged");
            let count = faults.len();
            format!(
                "{count} of the backups in {name} would not restore. The newest of them is {backup}: {why}."
            )
        });
        if kept.first().is_some_and(|newest| faults.contains_key(&newest.name)) {
            commit(cluster, name, ObjectStoreAction::RequestBackup).await?;
        }
        self.stores().insert(name.clone(), Checked { day: *day, fault });
        Ok(())
    }

    fn log_failure(&self, (store, ..): &Self::Key, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(store, why = failure.error, "cannot check the kept backups; will retry");
        }
    }

    fn report(&self, _: Vec<(&Self::Key, &Failure)>) {
        let (keys, mut stores) = (self.keys(), self.stores());
        stores.retain(|name, _| keys.iter().any(|(store, ..)| store == name));
        let faults = Vec::from_iter(stores.values().filter_map(|checked| checked.fault.clone()));
        let alert =
            (!faults.is_empty()).then(|| Alert::warning(AlertKind::JobFailing, Self::NAME, faults.join(" ")));
        self.egress.cluster().alert_board().set("kept backups", alert);
    }

    fn stand_by(&self) {
        self.stores().clear();
    }
}

impl BackupChecks {
    pub(crate) fn new(egress: &Egress) -> BackupChecks {
        BackupChecks { egress: egress.clone(), stores: Mutex::default() }
    }

    fn stores(&self) -> MutexGuard<'_, BTreeMap<String, Checked>> {
        self.stores.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Newest first.
    fn kept(&self, store: &ObjectStore) -> Vec<StoredBackup> {
        let view = self.egress.cluster().view();
        view.object_stores.store_contents(&store.name).map(|known| known.backups.clone()).unwrap_or_default()
    }

    /// The first fault of each backup that has one.
    async fn faults(&self, store: &ObjectStore, day: u64) -> Result<BTreeMap<String, String>, BucketError> {
        let (shelf, kept) = (Shelf::open(&self.egress, store)?, self.kept(store));
        let mut faults = BTreeMap::new();
        let is_new_day = self.stores().get(&store.name).is_none_or(|last| last.day != day);
        if let Some(newest) = kept.first().filter(|_| is_new_day) {
            read_share(&shelf, newest, day).await?;
            // A backup is read back when it is made, and by the next one.
            if newest.time.0 / DAY_MS + 1 < day {
                faults.extend(
                    shelf.pieces_of(&newest.name, store).await?.err().map(|why| (newest.name.clone(), why)),
                );
            }
        }
        let intact = shelf.intact_pieces().await?;
        // A lifecycle rule may delete whole backups on purpose, but not the newest.
        let present = shelf.backups().await?;
        for (nth, backup) in kept.into_iter().enumerate() {
            if nth == 0 || present.contains(&backup.name) {
                let lost = |list: Vec<PieceName>| list.into_iter().find(|piece| !intact.contains_key(piece));
                let why = |piece| format!("its piece {piece} is missing or damaged");
                let fault = shelf.list_of(&backup.name).await?.map_or_else(Some, |list| lost(list).map(why));
                faults.extend(fault.map(|why| (backup.name, why)));
            }
        }
        Ok(faults)
    }
}

/// Marks the damaged pieces of this day's share.
async fn read_share(shelf: &Shelf, backup: &StoredBackup, day: u64) -> Result<(), BucketError> {
    let days = backup.bytes.div_ceil(DAILY_BYTES).clamp(1, ROUND_DAYS_MAX);
    let (pieces, sizes) =
        (shelf.list_of(&backup.name).await?.unwrap_or_default(), shelf.intact_pieces().await?);
    for piece in pieces.iter().filter(|piece| is_due(piece, day, days)) {
        let Some(bytes) = sizes.get(piece) else { continue };
        match shelf.bucket.verify(&piece_key(piece), piece.hash, *bytes).await {
            Err(error) if error.is_about_one_object => shelf.mark_damaged(piece).await?,
            verified => verified?,
        }
        metrics::counter!("tandem_backup_verified_bytes_total").increment(*bytes);
    }
    Ok(())
}

fn is_due(piece: &PieceName, day: u64, days: u64) -> bool {
    piece.hash.0.first_chunk().map_or(0, |start| u64::from_be_bytes(*start)) % days == day % days
}
