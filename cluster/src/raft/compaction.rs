//! Removes old data from a node's Raft log and snapshots on demand: after an erasure, and after encryption has started.
//!
//! Nothing is rewritten. The log starts a new file, Raft builds a snapshot that covers the earlier files, and an
//! ordinary purge deletes them. A crash at any point therefore leaves a state that the node knows from normal operation.

use std::sync::{Arc, PoisonError};
use std::time::Duration;

use tokio::time::{sleep, timeout};

use super::LogId;
use crate::cluster::Cluster;
use crate::diagnostics::doctor::{Finding, Level};
use crate::legacy;
use crate::node::Node;
use crate::security::encryption::CHECK;

const POLL_INTERVAL: Duration = Duration::from_millis(200);
const TIMEOUT: Duration = Duration::from_secs(60);
/// A follower that still lacks the entries after this time gets the snapshot instead.
const FOLLOWERS_WAIT: Duration = Duration::from_secs(3);
/// A pass can miss an entry or a snapshot that was being written when it began.
const PASSES_MAX: usize = 3;
const RETRY: Duration = Duration::from_secs(10);

impl Cluster {
    /// Returns once none of this node's log files and snapshots holds anything from before `position`. It does nothing
    /// if that is so already. After an error, call it again later.
    pub async fn purge_log(&self, position: u64) -> Result<(), String> {
        self.node().purge_log(position).await
    }
}

impl Node {
    /// See `Cluster::purge_log`.
    pub(crate) async fn purge_log(&self, position: u64) -> Result<(), String> {
        if !self.wait_applied(position, TIMEOUT).await {
            return Err(format!("this node has not applied position {position} yet"));
        }
        for _ in 0..PASSES_MAX {
            let is_old = self.snapshots.has_older_than(position).map_err(text)?;
            if !is_old && !self.log.files(|files| files.reach_back_to(position)) {
                return Ok(());
            }
            let late = "the Raft log was not purged in time: the node needs a quorum and a working disk";
            timeout(TIMEOUT, self.compact()).await.map_err(|_| late)??;
        }
        Err("old files of the Raft log cannot be deleted: see the node's log".to_owned())
    }

    /// Replaces all that is now in the log and in snapshots with a new snapshot.
    async fn compact(&self) -> Result<(), String> {
        let last = self.log.start_file().await.map_err(text)?;
        // Lease renewals keep the log growing. A snapshot of a later position cannot be one that was begun earlier.
        let position = last.max(*self.shared.applied.borrow()) + 1;
        while index_of(self.metrics().snapshot) < Some(position) {
            if *self.shared.applied.borrow() >= position {
                self.raft().trigger().snapshot().await.map_err(text)?;
            }
            sleep(POLL_INTERVAL).await;
        }
        let _ = timeout(FOLLOWERS_WAIT, self.await_followers(last)).await;
        self.raft().trigger().purge_log(last).await.map_err(text)?;
        while index_of(self.metrics().purged) < Some(last) {
            sleep(POLL_INTERVAL).await;
        }
        // An abandoned transfer leaves a part of an old snapshot.
        self.incoming
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .take_if(|part| part.position() < position);
        Ok(())
    }

    /// On the leader, waits until every follower has the entry.
    async fn await_followers(&self, index: u64) {
        while self.metrics().replication.iter().flatten().any(|(_, has)| index_of(*has) < Some(index)) {
            sleep(POLL_INTERVAL).await;
        }
    }

    fn has_plain_data(&self) -> Result<bool, String> {
        Ok(self.log.files(|files| files.have_plain()) || self.snapshots.has_plain().map_err(text)?)
    }

    /// Starts to encrypt, and removes the plain data.
    async fn encrypt_storage(self: &Arc<Self>) -> Result<(), String> {
        if !self.encryption.is_active() {
            let encryption = Arc::clone(&self.encryption);
            tokio::task::spawn_blocking(move || encryption.activate()).await.map_err(text)??;
            self.compact().await?;
        }
        for _ in 0..PASSES_MAX {
            if !self.has_plain_data()? {
                return Ok(());
            }
            self.compact().await?;
        }
        Err("plain files of the Raft log cannot be deleted: see the node's log".to_owned())
    }

    /// The state of encryption at rest, for `tandem doctor`.
    pub(crate) fn encryption_finding(&self) -> Finding {
        let todo = match legacy::stores_plain_data(&self.shared.view.load()) {
            true => "finish the upgrade: the node then encrypts them by itself",
            false => "the node encrypts them by itself; if this warning stays, see the node's log",
        };
        let plain = || Finding::bad(CHECK, Level::Warning, "secrets are still stored unencrypted", todo);
        let finding = self.encryption.finding();
        finding
            .filter(|key| key.level == Level::Failure || self.has_plain_data() == Ok(false))
            .unwrap_or_else(plain)
    }
}

/// Migrates a node that stores plain data, as soon as it can no longer be downgraded. Ends when that is done.
pub(crate) async fn encrypt_when_possible(node: Arc<Node>) {
    while !node.encryption.is_active() && legacy::stores_plain_data(&node.shared.view.load()) {
        sleep(5 * POLL_INTERVAL).await;
    }
    while let Err(why) = node.encrypt_storage().await {
        tracing::warn!(why, "cannot encrypt the Raft log and snapshots; will retry");
        node.warnings.set("encryption", &[why], "correct the cause; the node retries by itself");
        sleep(RETRY).await;
    }
    node.warnings.set("encryption", &[], "");
}

fn index_of(id: Option<LogId>) -> Option<u64> {
    id.map(|id| id.index)
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}
