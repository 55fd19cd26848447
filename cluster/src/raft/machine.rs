//! openraft's state machine: entries become state, archive records, a view, events and replies, in that order.

use std::io;
use std::sync::Arc;
use std::time::Instant;

use futures_util::{Stream, StreamExt};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};
use tandem_encoding::DecodeError;
use tandem_state::archive::Archived;
use tandem_state::{Batch, Command, Refusal, State};
use tandem_storage::archive::ArchiveError;
use tandem_storage::archive::record::STREAMS;
use tandem_storage::archive::store::{ArchiveStore, ArchiveSync};
use tandem_storage::fetch::Fetch;
use tandem_storage::health::{Health, StoreKind};
use tokio::runtime::{Handle, RuntimeFlavor};

use super::snapshot::{SnapshotFile, SnapshotFiles};
use super::{LogId, Snapshot, SnapshotMeta, StoredMembership, Types};
use crate::integrity::failed_entry::RefusedEntries;
use crate::integrity::halt::Reason;
use crate::leadership::clock::boot_us;
use crate::shared::Shared;
use crate::version;

/// The state machine, owned by openraft.
pub(crate) struct Machine {
    state: State,
    applied: Option<LogId>,
    membership: StoredMembership,
    archive: ArchiveStore,
    snapshots: SnapshotFiles,
    shared: Arc<Shared>,
    fetch: Arc<dyn Fetch>,
    health: Arc<Health>,
    refused: RefusedEntries,
    /// An entry has panicked, so no later one is applied.
    has_failed: bool,
    applied_total: metrics::Counter,
    apply_seconds: metrics::Histogram,
}

impl Machine {
    /// Starts from the newest snapshot.
    pub(crate) fn open(
        archive: ArchiveStore,
        snapshots: SnapshotFiles,
        shared: Arc<Shared>,
        fetch: Arc<dyn Fetch>,
        health: Arc<Health>,
        refused: RefusedEntries,
    ) -> io::Result<Machine> {
        let mut machine = Machine {
            state: State::default(),
            applied: None,
            membership: StoredMembership::default(),
            archive,
            snapshots,
            shared,
            fetch,
            health,
            refused,
            has_failed: false,
            applied_total: metrics::counter!("tandem_raft_applied_total"),
            apply_seconds: metrics::histogram!("tandem_raft_apply_seconds"),
        };
        if let Some(found) = machine.snapshots.newest().map_err(io::Error::other)? {
            machine.state = found.snapshot.read().map_err(io::Error::other)?.1;
            machine.applied = found.meta.last_log_id;
            machine.membership = found.meta.last_membership;
            machine.publish();
        }
        for stream in STREAMS {
            let wanted = machine.state.archive.head(stream).count;
            machine.archive.check_reaches(stream, wanted).map_err(io::Error::other)?;
        }
        Ok(machine)
    }

    fn publish(&self) {
        self.publish_entry(boot_us());
    }

    /// Publishes the state after an entry that this node received at `received_us`.
    fn publish_entry(&self, received_us: u64) {
        self.archive.follow(&self.state);
        self.shared.publish(
            &self.state,
            self.applied.map_or(0, |id| id.index),
            &self.membership,
            received_us,
        );
    }

    fn apply_batch(&mut self, id: LogId, batch: &Batch, received_us: u64) -> io::Result<()> {
        let (position, started) = (id.index, Instant::now());
        let applied =
            match self.refused.apply(&mut self.state, (position, batch), || self.shared.last_state()) {
                Ok(applied) => applied,
                Err(entry) => {
                    self.has_failed = true;
                    self.shared.halt.begin(Reason::ApplyFailed(entry));
                    return Ok(());
                }
            };
        self.applied = Some(id);
        self.archive.append(&applied.archive).map_err(io::Error::other)?;
        self.check_archive(&applied.archive).map_err(io::Error::other)?;
        // Retain the state before publishing, so that a task waiting for this position finds it.
        if batch.proposals.iter().any(|proposal| proposal.command == Command::Tick) {
            self.shared.retain_for_hash(position, &self.state);
        }
        self.shared.released_files.note_entry(self.state.time, batch);
        self.publish_entry(received_us);
        let own = (self.shared.node, self.shared.incarnation);
        self.shared.call_metrics.count(own, &self.state, batch, &applied);
        self.shared.results.follow(&self.state, &applied);
        self.applied_total.increment(batch.proposals.len() as u64);
        self.apply_seconds.record(started.elapsed().as_secs_f64());
        // A feed that a proposer opens after its reply must not get the events of that proposal.
        self.shared.feed(position, self.state.time, batch, applied.events);
        self.shared.complete_proposals((position, started.elapsed()), batch, applied.outcomes);
        Ok(())
    }

    /// A release that does not support the active state machine version must stop, because applying the entry would
    /// make its state diverge.
    fn check_apply_version(&self) -> Result<(), Refusal> {
        let (in_force, newest) = (self.state.apply_version, version::newest());
        if in_force <= newest { Ok(()) } else { Err(Refusal::TooOld { in_force, newest }) }
    }

    /// Checks that the archive's count and hash chain match the state. A replica that differs stops.
    fn check_archive(&self, appended: &[Archived]) -> Result<(), ArchiveError> {
        for stream in STREAMS {
            let (ours, wanted) =
                (self.archive.head(stream), self.state.archive.heads().get(&stream).copied());
            let differs =
                wanted.is_some_and(|wanted| ours.count == wanted.count && ours.chain != wanted.chain);
            let behind = ours.count < wanted.unwrap_or_default().count;
            if appended.iter().any(|appended| appended.record.stream == stream) && (differs || behind) {
                return Err(ArchiveError::Storage(format!(
                    "the archive stream {stream:?} does not match the state"
                )));
            }
        }
        Ok(())
    }

    async fn install(&mut self, meta: &SnapshotMeta, received: SnapshotFile) -> io::Result<()> {
        let file = received.clone();
        let (_, state) = on_disk(move || file.read().map_err(io::Error::other)).await?;
        tandem_storage::fetch::reach(&*self.fetch, &mut self.archive, &state)
            .await
            .map_err(io::Error::other)?;
        self.archive.sync_handle().sync().await.map_err(io::Error::other)?;
        let (files, stored, health) = (self.snapshots.clone(), meta.clone(), Arc::clone(&self.health));
        on_disk(move || {
            let keep = || files.store_received(&stored, &received);
            health.persist(StoreKind::Snapshots, keep).map_err(io::Error::other)
        })
        .await?;
        self.shared.set_join_progress(None);
        self.shared.learn_names(self.archive.fetched_names());
        self.state = state;
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        self.publish();
        self.shared.on_snapshot_installed(&self.state);
        metrics::counter!("tandem_raft_snapshots_installed_total").increment(1);
        tracing::info!(position = self.applied.map_or(0, |id| id.index), "installed a snapshot");
        Ok(())
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + OptionalSend,
    {
        while let Some(next) = entries.next().await {
            let (entry, responder) = next?;
            match entry.payload {
                // An error would keep Raft from starting, and the node from taking emergency calls.
                _ if self.has_failed => {}
                EntryPayload::Blank => {
                    self.applied = Some(entry.log_id);
                    self.publish();
                }
                EntryPayload::Normal(batch) => {
                    // Check first, because an older release may not even be able to decode the entry.
                    self.check_apply_version().map_err(io::Error::other)?;
                    let decoded = &batch.to_batch().map_err(|error| unreadable(&entry.log_id, &error))?;
                    let mut apply = || self.apply_batch(entry.log_id, decoded, batch.received_us);
                    if may_be_slow(decoded) { tokio::task::block_in_place(apply) } else { apply() }?;
                }
                EntryPayload::Membership(membership) => {
                    self.applied = Some(entry.log_id);
                    self.membership = StoredMembership::new(Some(entry.log_id), membership);
                    self.publish();
                }
            }
            if let Some(responder) = responder.filter(|_| !self.has_failed) {
                responder.send(());
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        Builder {
            state: self.state.clone(),
            meta: SnapshotMeta { last_log_id: self.applied, last_membership: self.membership.clone() },
            archive: self.archive.sync_handle(),
            files: self.snapshots.clone(),
            health: Arc::clone(&self.health),
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> Result<(), io::Error> {
        self.install(meta, snapshot).await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        let files = self.snapshots.clone();
        on_disk(move || files.newest().map_err(io::Error::other)).await
    }
}

/// Builds a snapshot from a copy of the state while apply continues.
pub(crate) struct Builder {
    state: State,
    meta: SnapshotMeta,
    archive: ArchiveSync,
    files: SnapshotFiles,
    health: Arc<Health>,
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        // The log is purged up to the snapshot, so the archive records of those entries must be durable first.
        self.archive.sync().await.map_err(io::Error::other)?;
        let (state, meta, files) = (self.state.clone(), self.meta.clone(), self.files.clone());
        let health = Arc::clone(&self.health);
        let started = Instant::now();
        let snapshot = on_disk(move || {
            health.persist(StoreKind::Snapshots, || files.store(&meta, &state)).map_err(io::Error::other)
        })
        .await?;
        metrics::histogram!("tandem_raft_snapshot_seconds").record(started.elapsed().as_secs_f64());
        metrics::counter!("tandem_raft_snapshots_built_total").increment(1);
        metrics::gauge!("tandem_raft_snapshot_bytes").set(snapshot.snapshot.bytes as f64);
        Ok(snapshot)
    }
}

/// Whether the runtime should move its other tasks off this thread first. For the short entries of calls and phones,
/// that would cost more than it saves.
fn may_be_slow(batch: &Batch) -> bool {
    let is_short = |command: &Command| {
        command.is_for_calls()
            || command.is_for_phone()
            || matches!(command, Command::Unbind { .. } | Command::Renew { .. })
    };
    !batch.proposals.iter().all(|proposal| is_short(&proposal.command))
        && Handle::current().runtime_flavor() == RuntimeFlavor::MultiThread
}

/// Skipping the entry would make the state diverge, so the node stops with this error.
fn unreadable(log_id: &LogId, error: &DecodeError) -> io::Error {
    io::Error::other(format!("log entry {} can't be applied: {error}", log_id.index))
}

async fn on_disk<T: Send + 'static>(work: impl FnOnce() -> io::Result<T> + Send + 'static) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await.unwrap_or_else(|e| Err(io::Error::other(e)))
}
