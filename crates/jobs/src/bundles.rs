//! Moves older recordings and messages from the state into bundles, and carries out erasure and retention there
//! (decision 0164). [`tandem_state::bundles::plan`] finds the work.

mod folder;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_integrations::{Egress, RemoteError};
use tandem_state::bundles::plan::{self, Addition, BundleTask, REOPENED_MAX};
use tandem_state::bundles::{BundleChange, BundleErasures, BundleKey, BundleRow};
use tandem_state::{ClusterTime, Command, Refusal, State, TenantId};
use tokio::task::spawn_blocking;
use tokio::time::Instant;

use crate::runner::{Failure, Job};
use folder::Folder;

/// After a scan, the job rests this many times as long as the scan took.
const REST_FACTOR: u32 = 200;
/// The tenants that wait for a turn. The next scan finds the others.
const QUEUED_MAX: usize = 1_000;
/// After this time a tenant's turn ends.
const TURN: Duration = Duration::from_secs(30);
/// The pause of a tenant whose due rows all lack their files.
const STUCK_PAUSE: Duration = Duration::from_secs(600);

/// A tenant, or `None` for the scan that finds the tenants with work.
type Key = Option<TenantId>;

pub(crate) struct Bundling {
    egress: Egress,
    memory: Mutex<Memory>,
}

#[derive(Default)]
struct Memory {
    due: BTreeSet<TenantId>,
    next_scan: Option<Instant>,
    stuck_until: BTreeMap<TenantId, Instant>,
}

impl Job for Bundling {
    type Key = Key;
    const NAME: &'static str = "audio-bundles";
    const INTERVAL: Duration = Duration::from_secs(1);
    const RETRY: Duration = Duration::from_secs(1);
    const RETRY_MAX: Duration = Duration::from_secs(60);
    const CONCURRENCY: usize = 4;

    /// An erasure does not wait for a scan.
    fn keys(&self) -> Vec<Key> {
        let (view, memory) = (self.cluster().view(), self.memory());
        let erasing =
            BundleErasures::of(&view).bundles().filter(|(id, _, one)| *id > one.erasure || one.has_leftovers);
        let mut tenants: BTreeSet<TenantId> = erasing.map(|(_, key, _)| key.0).collect();
        tenants.extend(&memory.due);
        let has_any = view.config().recordings.len() + view.config().messages.len() > 0
            || !view.bundles.all().is_empty()
            || !view.config().invoices.is_empty();
        let is_scan_due = has_any && memory.next_scan.is_none_or(|at| at <= Instant::now());
        tenants.into_iter().map(Some).chain(is_scan_due.then_some(None)).collect()
    }

    fn tenant(key: &Key) -> Option<TenantId> {
        *key
    }

    async fn run(&self, key: &Key, _: u32) -> Result<(), RemoteError> {
        match *key {
            Some(tenant) => self.serve(tenant).await,
            None => self.scan().await,
        }
    }

    fn log_failure(&self, key: &Key, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            let tenant = key.map(|id| self.cluster().view().tenant_name(id));
            tracing::warn!(tenant, why = failure.error, "cannot update a bundle; will retry");
        }
    }

    fn stand_by(&self) {
        *self.memory() = Memory::default();
    }
}

impl Bundling {
    pub(crate) fn new(egress: &Egress) -> Bundling {
        Bundling { egress: egress.clone(), memory: Mutex::default() }
    }

    fn cluster(&self) -> &Cluster {
        self.egress.cluster()
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn scan(&self) -> Result<(), RemoteError> {
        let (view, began) = (self.cluster().view(), Instant::now());
        let found = spawn_blocking(move || plan::tenants_with_tasks(&view)).await?;
        let (mut memory, now) = (self.memory(), Instant::now());
        memory.stuck_until.retain(|_, until| *until > now);
        let new = found.into_iter().filter(|tenant| !memory.due.contains(tenant));
        let (stuck, mut new): (Vec<_>, Vec<_>) =
            new.partition(|tenant| memory.stuck_until.contains_key(tenant));
        new.extend(stuck);
        memory.due.extend(new.into_iter().take(QUEUED_MAX));
        memory.next_scan = Some(now + began.elapsed() * REST_FACTOR);
        Ok(())
    }

    /// One task's failure does not hold up the others.
    async fn serve(&self, tenant: TenantId) -> Result<(), RemoteError> {
        let began = Instant::now();
        while began.elapsed() < TURN && self.cluster().is_leader() {
            let view = self.cluster().view();
            let planned = Arc::clone(&view);
            let mut tasks = spawn_blocking(move || plan::tasks_of(&planned, tenant)).await?;
            let is_stuck = self.memory().stuck_until.contains_key(&tenant);
            tasks.retain(|task| !(is_stuck && matches!(task, BundleTask::Add | BundleTask::AddInvoices)));
            if tasks.is_empty() {
                self.memory().due.remove(&tenant);
                break;
            }
            let mut result = Ok(());
            for task in tasks.into_iter().take_while(|_| began.elapsed() < TURN) {
                result = result.and(self.carry_out(&view, tenant, task).await);
            }
            result?;
        }
        Ok(())
    }

    async fn carry_out(&self, view: &State, tenant: TenantId, task: BundleTask) -> Result<(), RemoteError> {
        let command = match task {
            BundleTask::Erase(key) => self.erase(view, key).await?,
            BundleTask::Expire(key, until) => self.expire(view, key, until).await?,
            BundleTask::Reopen(key) => self.reopen(view, key).await?,
            BundleTask::Clean(key) => return Folder::open(&self.egress, view, key).await?.clean().await,
            BundleTask::Add => return self.add_all(tenant, Instant::now() + TURN).await,
            BundleTask::AddInvoices => return self.add_invoices(tenant).await,
        };
        commit(self.cluster(), command).await.map(drop)
    }

    async fn erase(&self, view: &State, key: BundleKey) -> Result<Command, RemoteError> {
        let mut edit = self.cluster().edit_bundle(view, key).await.map_err(text)?;
        let erased = edit.remove(|row| BundleErasures::of(view).covers(key, row));
        let old_index = edit.index().filter(|_| !erased.is_empty());
        let files = erased.iter().flat_map(BundleRow::files).chain(old_index).collect();
        edit.finish(BundleChange::Erase(view.privacy.last_erasure(), files)).await.map_err(text)
    }

    async fn expire(&self, view: &State, key: BundleKey, until: ClusterTime) -> Result<Command, RemoteError> {
        let mut edit = self.cluster().edit_bundle(view, key).await.map_err(text)?;
        edit.remove(|row| row.start() < until);
        edit.finish(BundleChange::Expire).await.map_err(text)
    }

    /// The last rows go first, so that backups keep their pieces of the others.
    async fn reopen(&self, view: &State, key: BundleKey) -> Result<Command, RemoteError> {
        let mut edit = self.cluster().edit_bundle(view, key).await.map_err(text)?;
        let (mut back, mut failure) = (BTreeSet::new(), None);
        for row in edit.rows().iter().rev().take(REOPENED_MAX) {
            match edit.bring_back(row).await {
                Ok(()) => drop(back.insert(row.id().to_owned())),
                Err(error) => failure = Some(text(error)),
            }
        }
        let rows = edit.remove(|row| back.contains(row.id()));
        match failure.filter(|_| rows.is_empty()) {
            Some(error) => Err(error),
            None => edit.finish(BundleChange::Reopen(rows)).await.map_err(text),
        }
    }

    async fn add_all(&self, tenant: TenantId, until: Instant) -> Result<(), RemoteError> {
        let view = self.cluster().view();
        let planned = Arc::clone(&view);
        let plan = move || {
            let own = |one: Addition<'_>| (one.bundle, one.store.cloned(), one.rows);
            Vec::from_iter(plan::additions(&planned, tenant).into_iter().map(own))
        };
        let (additions, mut has_added) = (spawn_blocking(plan).await?, false);
        let is_due = !additions.is_empty();
        for (bundle, store, keys) in additions {
            let rows = Vec::from_iter(keys.iter().filter_map(|key| BundleRow::of(&view, key)));
            has_added |= match &store {
                Some(store) => {
                    Folder::in_store(&self.egress, &view, bundle, Some(store)).await?.add(rows).await?
                }
                None => self.add_on_nodes(&view, bundle, rows).await?,
            };
            if has_added && Instant::now() > until {
                break;
            }
        }
        if is_due && !has_added {
            self.memory().stuck_until.insert(tenant, Instant::now() + STUCK_PAUSE);
        }
        Ok(())
    }

    async fn add_invoices(&self, tenant: TenantId) -> Result<(), RemoteError> {
        let view = self.cluster().view();
        if let Some((bundle, rows)) = plan::due_invoices(&view, tenant)
            && !self.add_on_nodes(&view, bundle, rows).await?
        {
            self.memory().stuck_until.insert(tenant, Instant::now() + STUCK_PAUSE);
        }
        Ok(())
    }

    /// A row whose files are lost stays in the state, where the check for damage names it. Returns false if all are.
    async fn add_on_nodes(
        &self,
        view: &State,
        key: BundleKey,
        mut rows: Vec<BundleRow>,
    ) -> Result<bool, RemoteError> {
        let cluster = self.cluster();
        rows.retain(|row| row.files().all(|hash| cluster.has_file(hash)));
        if rows.is_empty() {
            return Ok(false);
        }
        let edit = cluster.edit_bundle(view, key).await.map_err(text)?;
        commit(cluster, edit.add(rows).await.map_err(text)?).await.map(|_| true)
    }
}

fn text(error: impl ToString) -> RemoteError {
    error.to_string().into()
}

/// Returns false if another command has overtaken it. The next plan sees that.
async fn commit(cluster: &Cluster, command: Command) -> Result<bool, RemoteError> {
    match crate::propose(cluster, command).await? {
        Err(Refusal::ResourceChanged) => Ok(false),
        outcome => outcome.map(|_| true).map_err(RemoteError::from),
    }
}
