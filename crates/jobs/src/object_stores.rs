//! Moves recordings, voicemail and faxes to their object store and back, and deletes the objects of deleted ones.
//!
//! The job derives its work from the state ([`plan`]), so it needs no notice of a deletion, and a new leader continues
//! where the last one stopped.

mod backups;
mod file_checks;
mod gauges;
mod history;
mod plan;
mod transfer;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::buckets::{Bucket, BucketError};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::config::{ObjectStore, Recording, Rows, VoicemailMessage};
use tandem_state::object_store::{MovedFiles, ObjectStoreAction};
use tandem_state::{ClusterTime, State, TenantId};
use tandem_state::{Counterpart, IntegrationAction};
use tokio::task::spawn_blocking;
use tokio::time::Instant;

use crate::runner::{Failure, Job};
pub(crate) use backups::{BackupChecks, Backups};
pub(crate) use file_checks::FileChecks;
pub(crate) use history::History;
use plan::Plan;
use transfer::Pass;

/// The objects in one command.
const COMMAND_OBJECTS_MAX: usize = 500;
/// The commands that release or forget objects in one pass.
const COMMANDS_MAX: usize = 10;
/// After a scan, the job rests this many times as long as the scan took.
const REST_FACTOR: u32 = 30;
/// An idle store whose last error has this age is tested, to clear the error.
const TEST_AFTER_MS: u64 = 10_000;

/// The name of a store, or `None` for the rows of removed stores.
type Key = Option<String>;

pub(crate) struct Mover {
    egress: Egress,
    scans: Mutex<BTreeMap<Key, Scan>>,
}

/// The tables as of a task's last successful scan.
struct Scan {
    stores: Rows<ObjectStore>,
    messages: Rows<VoicemailMessage>,
    recordings: Rows<Recording>,
    trash: tandem_state::trash::TrashItems,
    moved: MovedFiles,
    wake: Option<ClusterTime>,
    rests_until: Instant,
}

impl Scan {
    fn of(state: &State, wake: Option<ClusterTime>, took: Duration) -> Scan {
        Scan {
            stores: state.config().object_stores.clone(),
            messages: state.config().messages.clone(),
            recordings: state.config().recordings.clone(),
            trash: state.trash.items().clone(),
            moved: state.object_stores.moved_files().clone(),
            wake,
            rests_until: Instant::now() + took * REST_FACTOR,
        }
    }

    fn is_outdated(&self, state: &State) -> bool {
        let is_same = self.stores.ptr_eq(&state.config().object_stores)
            && self.messages.ptr_eq(&state.config().messages)
            && self.recordings.ptr_eq(&state.config().recordings)
            && self.trash.ptr_eq(state.trash.items())
            && self.moved.ptr_eq(state.object_stores.moved_files());
        self.rests_until <= Instant::now() && (!is_same || self.wake.is_some_and(|wake| wake <= state.time))
    }
}

impl Job for Mover {
    type Key = Key;
    const NAME: &'static str = "object-stores";
    const INTERVAL: Duration = Duration::from_secs(1);
    const RETRY: Duration = Duration::from_secs(1);
    const RETRY_MAX: Duration = Duration::from_secs(15);

    fn keys(&self) -> Vec<Key> {
        let view = self.cluster().view();
        let mut keys: Vec<Key> =
            view.config().object_stores.keys().map(|(_, name)| Some(name.clone())).collect();
        keys.extend((!view.object_stores.moved_files().is_empty()).then_some(None));
        let mut scans = self.scans();
        scans.retain(|key, _| keys.contains(key));
        keys.retain(|key| {
            scans.get(key).is_none_or(|scan| scan.is_outdated(&view))
                || key.as_ref().is_some_and(|name| has_old_error(&view, name))
        });
        keys
    }

    async fn run(&self, key: &Key, failures: u32) -> Result<(), RemoteError> {
        self.scans().remove(key);
        let view = self.cluster().view();
        let scan = match key.as_ref().and_then(|name| view.object_store(name)).cloned() {
            Some(store) => self.serve(view, store, failures).await?,
            None => self.forget_leftovers(view).await?,
        };
        self.scans().insert(key.clone(), scan);
        Ok(())
    }

    fn log_failure(&self, key: &Key, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            let store = key.as_deref().unwrap_or_default();
            tracing::warn!(store, why = failure.error, "cannot move or delete files; will retry");
        }
    }

    fn stand_by(&self) {
        self.scans().clear();
    }
}

impl Mover {
    pub(crate) fn new(egress: &Egress) -> Mover {
        Mover { egress: egress.clone(), scans: Mutex::default() }
    }

    fn cluster(&self) -> &Cluster {
        self.egress.cluster()
    }

    fn scans(&self) -> MutexGuard<'_, BTreeMap<Key, Scan>> {
        self.scans.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn serve(&self, view: Arc<State>, store: ObjectStore, failures: u32) -> Result<Scan, RemoteError> {
        let (state, planned, started) = (Arc::clone(&view), store.clone(), Instant::now());
        let mut plan = spawn_blocking(move || Plan::of(&state, &planned, state.time)).await?;
        let scan = Scan::of(&view, plan.wake, started.elapsed());
        let has_exchanges = plan.has_exchanges() || has_old_error(&view, &store.name);
        drop(view);
        for ids in plan.releases.chunks(COMMAND_OBJECTS_MAX).take(COMMANDS_MAX) {
            commit(self.cluster(), &store.name, ObjectStoreAction::Release(ids.to_vec())).await?;
        }
        if !has_exchanges {
            return Ok(scan);
        }
        rotate(&mut plan.uploads, failures);
        rotate(&mut plan.returns, failures);
        let result = self.exchange(&store, &plan).await.map_err(|error| RemoteError::from(error.text));
        self.egress.report(counterpart(&store.name), result.as_ref().err().map(|error| error.text.as_str()));
        // A pass may end before its plan does.
        result.map(|()| Scan { wake: Some(ClusterTime::default()), ..scan })
    }

    async fn exchange(&self, store: &ObjectStore, plan: &Plan) -> Result<(), BucketError> {
        let bucket = Bucket::open(self.egress.http(), store)?;
        if plan.has_exchanges() {
            return Pass::new(self.cluster(), store, &bucket).run(plan).await;
        }
        bucket.test(store.read_only, &self.cluster().node_id().to_string()).await
    }

    async fn forget_leftovers(&self, view: Arc<State>) -> Result<Scan, RemoteError> {
        let (state, started) = (Arc::clone(&view), Instant::now());
        let rows = spawn_blocking(move || plan::leftovers(&state)).await?;
        let scan = Scan::of(&view, None, started.elapsed());
        let mut by_store = BTreeMap::<String, Vec<_>>::new();
        for (store, id) in rows.into_iter().take(COMMAND_OBJECTS_MAX) {
            by_store.entry(store).or_default().push(id);
        }
        for (store, ids) in by_store {
            commit(self.cluster(), &store, ObjectStoreAction::Release(ids.clone())).await?;
            commit(self.cluster(), &store, ObjectStoreAction::Deleted(ids)).await?;
        }
        Ok(scan)
    }
}

/// Starts each retry elsewhere in the list, so that many damaged files cannot use up every pass.
fn rotate<T>(list: &mut [T], failures: u32) {
    let start = (failures as usize).wrapping_mul(1_009).checked_rem(list.len());
    list.rotate_left(start.unwrap_or_default());
}

fn counterpart(store: &str) -> Counterpart {
    Counterpart::of::<ObjectStore>(TenantId::PROVIDER, store)
}

fn has_old_error(state: &State, store: &str) -> bool {
    let error = state.counterparts.errors().get(&counterpart(store));
    error.is_some_and(|error| state.time.since_ms(error.since) >= TEST_AFTER_MS)
}

async fn commit(cluster: &Cluster, store: &str, action: ObjectStoreAction) -> Result<(), RemoteError> {
    crate::commit(cluster, IntegrationAction::ObjectStore(store.to_owned(), action).into()).await
}
