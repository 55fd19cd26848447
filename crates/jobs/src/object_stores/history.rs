//! Moves the segments of this node's closed periods to an object store and back, and deletes those of removed nodes.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_cluster::Cluster;
use tandem_cluster::archive::{Archive, ArchiveError};
use tandem_integrations::buckets::{Bucket, BucketError};
use tandem_integrations::{Egress, RemoteError};
use tandem_state::config::{ObjectStore, Rows};
use tandem_state::object_store::{ObjectStoreAction, history_folder};
use tandem_state::{NodeId, State};

use super::commit;
use crate::runner::{Failure, Job};

const HOUR_MS: u64 = 3_600_000;

pub(crate) struct History {
    egress: Egress,
    /// The inputs of the last complete pass. A pass opens every segment, so it runs only after a change.
    last: Mutex<Option<Seen>>,
}

#[derive(PartialEq)]
struct Seen {
    stores: Rows<ObjectStore>,
    hour: u64,
    periods: usize,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Task {
    Arrange,
    /// The folder of a removed node, in this store.
    Delete(String, NodeId),
}

impl Job for History {
    type Key = Task;
    const NAME: &'static str = "archive-moves";
    const INTERVAL: Duration = Duration::from_secs(2);
    const LEADER_ONLY: bool = false;
    const RETRY: Duration = Duration::from_secs(2);
    const RETRY_MAX: Duration = Duration::from_secs(120);

    fn keys(&self) -> Vec<Task> {
        let view = self.cluster().view();
        if view.history_store().is_none() && view.object_stores.history_folders().is_empty() {
            return Vec::new();
        }
        let left = view
            .object_stores
            .folders_of_removed_nodes(&view.nodes)
            .filter(|(_, node)| self.cluster().is_leader() && !self.cluster().needs_history_of(*node));
        let is_due = *self.last.lock().unwrap_or_else(PoisonError::into_inner) != Some(self.seen(&view));
        left.map(|(store, node)| Task::Delete(store.clone(), *node))
            .chain(is_due.then_some(Task::Arrange))
            .collect()
    }

    async fn run(&self, task: &Task, _: u32) -> Result<(), RemoteError> {
        match task {
            Task::Arrange => self.arrange().await,
            Task::Delete(store, node) => self.delete_folder(store, *node).await,
        }
    }

    fn log_failure(&self, _: &Task, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(
                why = failure.error,
                "cannot move or delete history in an object store; will retry"
            );
        }
    }
}

impl History {
    pub(crate) fn new(egress: &Egress) -> History {
        History { egress: egress.clone(), last: Mutex::default() }
    }

    fn cluster(&self) -> &Cluster {
        self.egress.cluster()
    }

    fn seen(&self, view: &State) -> Seen {
        let (stores, periods) =
            (view.config().object_stores.clone(), self.cluster().archive().closed_periods());
        Seen { stores, hour: view.time.0 / HOUR_MS, periods }
    }

    async fn arrange(&self) -> Result<(), RemoteError> {
        let (view, node) = (self.cluster().view(), self.cluster().node_id());
        let seen = self.seen(&view);
        let moves = match self.on_archive(|archive, view| archive.due_moves(view)).await? {
            // The node has yet to fetch its history.
            Err(ArchiveError::Rebuilding { .. }) => return Ok(()),
            moves => moves?,
        };
        drop(view);
        for one in moves {
            let view = self.cluster().view();
            if view.config().object_stores != seen.stores {
                return Ok(());
            }
            let has_no_folder =
                |store: &&str| !view.object_stores.history_folders().contains_key(&((*store).into(), node));
            if let Some(store) = one.store().filter(has_no_folder) {
                commit(self.cluster(), store, ObjectStoreAction::OpenHistory(node)).await?;
            }
            self.on_archive(move |archive, _| archive.move_file(&one)).await??;
        }
        let sizes = self.on_archive(|archive, _| archive.check_objects()).await??;
        metrics::gauge!("tandem_archive_moved_bytes").set(sizes.values().sum::<u64>() as f64);
        for (store, _) in sizes.iter().filter(|(_, bytes)| **bytes == 0) {
            commit(self.cluster(), store, ObjectStoreAction::CloseHistory(node)).await?;
        }
        *self.last.lock().unwrap_or_else(PoisonError::into_inner) = Some(seen);
        Ok(())
    }

    async fn on_archive<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Archive, &Arc<State>) -> T + Send + 'static,
    ) -> Result<T, RemoteError> {
        let (archive, view) = (self.cluster().archive(), self.cluster().view());
        Ok(tokio::task::spawn_blocking(move || work(&archive, &view)).await?)
    }

    async fn delete_folder(&self, name: &str, node: NodeId) -> Result<(), RemoteError> {
        let store = self.cluster().view().object_store(name).filter(|store| !store.read_only).cloned();
        let store = store.ok_or_else(|| {
            format!("the object store {name} is read-only, and has a removed node's history")
        })?;
        let (folder, text) = (history_folder(node), |error: BucketError| RemoteError::from(error.text));
        let bucket = Bucket::open(self.egress.http(), &store).map_err(text)?;
        for (object, _) in bucket.sizes(&folder).await.map_err(text)? {
            bucket.delete(&format!("{folder}/{object}")).await.map_err(text)?;
        }
        commit(self.cluster(), name, ObjectStoreAction::CloseHistory(node)).await
    }
}
