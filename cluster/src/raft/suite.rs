//! Runs openraft's conformance suite against this crate's log store and state machine.

use std::sync::Arc;

use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use tandem_state::archive::Stream;
use tandem_state::{Incarnation, NodeId};
use tandem_storage::archive::store::ArchiveStore;
use tandem_storage::disk::system;
use tandem_storage::fetch::{Fetch, Fetched};
use tandem_storage::health::Health;
use tempfile::TempDir;

use super::Types;
use super::log::Log;
use super::machine::Machine;
use super::snapshot::SnapshotFiles;
use crate::config::Timing;
use crate::shared::Shared;

struct NoPeers;

impl Fetch for NoPeers {
    fn peers(&self) -> Vec<NodeId> {
        Vec::new()
    }

    fn records(&self, _: NodeId, _: Stream, _: u64) -> Fetched<'_> {
        Box::pin(async { Vec::new() })
    }

    fn stopping(&self) -> bool {
        true
    }
}

struct Builder;

impl StoreBuilder<Types, Log, Machine, TempDir> for Builder {
    async fn build(&self) -> Result<(TempDir, Log, Machine), StorageError<Types>> {
        let dir = tempfile::tempdir().unwrap();
        let (disk, health) = (system(), Arc::new(Health::default()));
        let log = Log::open(&disk, &health, &dir.path().join("raft"), 512).unwrap();
        let archive = ArchiveStore::open(&disk, &health, &dir.path().join("archive"), 4096).unwrap();
        let snapshots = SnapshotFiles::open(&disk, &dir.path().join("snapshots")).unwrap();
        let shared = Arc::new(Shared::new(NodeId(1), Incarnation(1), Timing::test().terms()));
        let machine =
            Machine::open(archive, snapshots, shared, Arc::new(NoPeers), health, Default::default()).unwrap();
        Ok((dir, log, machine))
    }
}

#[test]
fn openrafts_own_suite_passes() {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let run = move || runtime.block_on(Suite::test_all(Builder)).unwrap();
    // The suite is one future, which needs more stack than a test's thread has.
    std::thread::Builder::new().stack_size(16 << 20).spawn(run).unwrap().join().unwrap();
}
