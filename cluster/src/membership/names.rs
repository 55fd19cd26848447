//! The names of all nodes that the cluster ever had.
//!
//! Archive records refer to nodes by id, and the replicated state forgets a node when it is removed. The archive
//! still has the node's `node.up` events, so each node derives the names for itself. They are not replicated, and do
//! not affect the state hash. A file caches them, so that each event is scanned once. Events can expire, so a node
//! also asks its peers.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use tandem_state::archive::Stream;
use tandem_state::{NodeId, State};
use tandem_storage::archive::ArchiveError;
pub(crate) use tandem_storage::archive::names::{Names, named_in};
use tandem_storage::archive::record::StoredRecord;
use tandem_storage::segment::{Cursor, SegmentError, replace_file};

use crate::legacy;
use crate::node::Node;
use crate::rpc::Method;
use crate::version::read_message;

const FILE: &str = "node-names.json";
/// The interval of scans. It limits how much a start has to scan.
const SCAN_INTERVAL: Duration = Duration::from_secs(600);

/// The content of the file.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Cache {
    /// The number of events that `names` covers.
    events: u64,
    /// By hexadecimal id.
    names: BTreeMap<String, String>,
}

impl Cache {
    pub(crate) fn new(events: u64, names: &Names) -> Cache {
        Cache { events, names: names.iter().map(|(id, name)| (id.to_string(), name.clone())).collect() }
    }

    /// A missing or unreadable file gives an empty cache, which the next scan fills.
    pub(crate) fn load(data: &Path) -> Cache {
        let bytes = std::fs::read(data.join(FILE)).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    pub(crate) fn store(&self, data: &Path) -> Result<(), SegmentError> {
        let path = data.join(FILE);
        let bytes = serde_json::to_vec_pretty(self).map_err(|error| SegmentError::io(&path, error.into()))?;
        replace_file(&path, &bytes)
    }

    pub(crate) fn names(&self) -> Names {
        let parsed = |(id, name): (&String, &String)| Some((id.parse::<NodeId>().ok()?, name.clone()));
        self.names.iter().filter_map(parsed).collect()
    }
}

/// The names in a view, as messages and backups have them.
pub(crate) fn listed(view: &State) -> Vec<(NodeId, String)> {
    view.nodes.names().iter().map(|(id, name)| (*id, name.clone())).collect()
}

/// Asks each member once for the names that it knows. The next scan stores them.
pub(crate) async fn learn_from_peers(node: Arc<Node>) {
    const POLL_INTERVAL: Duration = Duration::from_secs(1);
    const TIMEOUT: Duration = Duration::from_secs(5);
    let mut answered = BTreeSet::new();
    loop {
        node.polls.pause(POLL_INTERVAL).await;
        if legacy::keeps_names_local(&node.shared.view.load()) {
            continue;
        }
        let unasked: Vec<NodeId> = node.others().into_iter().filter(|id| !answered.contains(id)).collect();
        if unasked.is_empty() {
            return;
        }
        for id in unasked {
            let answer = node.peers.call(id, Method::Names, Bytes::new(), TIMEOUT).await.ok();
            if let Some(names) = answer.and_then(|bytes| read_message::<Vec<(NodeId, String)>>(&bytes).ok()) {
                node.shared.learn_names(names.into_iter().collect());
                answered.insert(id);
            }
        }
    }
}

/// Scans the events that the cache does not cover.
pub(crate) async fn maintain_cache(node: Arc<Node>) {
    let mut scanned = Cache::load(&node.data).events;
    loop {
        let count = node.shared.view.load().archive.count(Stream::Events);
        if scanned < count && node.archive.missing_records() == 0 {
            let node = Arc::clone(&node);
            match tokio::task::spawn_blocking(move || scan(&node, scanned, count)).await {
                Ok(Ok(reached)) => scanned = reached,
                Ok(Err(error)) => tracing::warn!(%error, "cannot update the names of former nodes"),
                Err(error) => tracing::warn!(%error, "the scan for the names of former nodes failed"),
            }
        }
        tokio::time::sleep(SCAN_INTERVAL).await;
    }
}

/// Learns the names in the events from `seq` to at least `count`, and stores the cache. Returns the next event.
fn scan(node: &Node, mut seq: u64, count: u64) -> Result<u64, ArchiveError> {
    let mut cursor = Cursor::at(seq);
    while seq < count && !*node.stop.borrow() {
        let found = node.archive.shared.scan(Stream::Events, &mut cursor)?;
        let Some(last) = found.last() else { break };
        seq = last.number + 1;
        let records = found.into_iter().map(|passed| StoredRecord(passed.payload).decode());
        let records = records.collect::<Result<Vec<_>, _>>()?;
        node.shared.learn_names(records.iter().filter_map(named_in).collect());
    }
    // A stopped node has released the lock on its directory.
    if *node.stop.borrow() {
        return Ok(seq);
    }
    Cache::new(seq, node.shared.view.load().nodes.names()).store(&node.data)?;
    Ok(seq)
}
