//! Fetches the history that this node lacks, while it takes calls (decision 0161).

use std::sync::Arc;
use std::time::Duration;

use tandem_encoding::encode;
use tandem_state::NodeId;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::archive::Stream;
use tandem_storage::archive::gaps::Gap;
use tandem_storage::archive::record::StoredRecord;
use tandem_storage::fetch::{Fetch, Fetched, next_records};
use tandem_storage::files::has_free_space;
use tokio::sync::watch;

use crate::diagnostics::status::{JoinStep, Joining};
use crate::node::Node;
use crate::rpc::Method;
use crate::rpc::client::Peers;
use crate::shared::Shared;
use crate::version::read_message;

const CHECK: &str = "history";
/// The pause while nothing is missing, and after a failure.
const PAUSE: Duration = Duration::from_secs(1);
/// This many failures in a row raise an alert.
const FAILURES_MAX: u32 = 10;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Fills the archive's gaps until the node stops.
pub(crate) async fn run(node: Arc<Node>) {
    let (peers, mut failures, mut why) = (PeerFetch::of(&node), 0, String::new());
    loop {
        node.archive.set_lost(&node.notes.get().lost_records);
        publish(&node, (failures >= FAILURES_MAX).then_some(&why));
        let Some(gap) = node.archive.next_gap() else {
            node.polls.pause(PAUSE).await;
            continue;
        };
        match fill_one_file(&node, &peers, gap).await {
            Ok(()) => failures = 0,
            Err(error) => {
                if failures == 0 {
                    tracing::warn!(why = error, "cannot fetch the history; will retry");
                }
                (failures, why) = (failures.saturating_add(1), error);
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}

fn publish(node: &Node, failure: Option<&String>) {
    let (missing, name) = (node.archive.missing_records() + node.bundles.unfetched(), &node.record.name);
    metrics::gauge!("tandem_history_missing_records").set(missing as f64);
    let why = failure.map_or("it is fetching them from its peers", String::as_str);
    let fault = (missing > 0).then(|| format!("{name} lacks {missing} records of the history: {why}"));
    node.warnings.set(CHECK, fault.as_slice(), "keep the other nodes running, and use them for reports");
    let alert = |fault| Alert::warning(AlertKind::JobFailing, "history-fetch", format!("Node {fault}."));
    node.shared.alerts.set(CHECK, fault.filter(|_| failure.is_some()).map(alert));
}

/// At most one segment is in memory.
async fn fill_one_file(node: &Node, peers: &PeerFetch, gap: Gap) -> Result<(), String> {
    let records = match node.archive.in_place_of_gap(gap.stream, gap.from.count, node.timing.segment_bytes) {
        Some(placeholders) => placeholders,
        None => fetch_one_file(node, peers, gap).await,
    };
    if records.is_empty() {
        return Err("no reachable node has them".to_owned());
    }
    let (archive, data) = (node.archive.clone(), node.data.clone());
    let fill = move || match has_free_space(&data) {
        true => archive.fill(gap, &records).map_err(|error| error.to_string()),
        false => Err("its disk has no space for them".to_owned()),
    };
    tokio::task::spawn_blocking(fill).await.map_err(|error| error.to_string())?
}

async fn fetch_one_file(node: &Node, peers: &PeerFetch, gap: Gap) -> Vec<StoredRecord> {
    let (mut records, mut bytes, mut head) = (Vec::new(), 0, gap.from);
    while bytes < node.timing.segment_bytes && head.count < gap.to.count {
        let Some(more) = next_records(peers, gap.stream, head, gap.to).await else { break };
        for stored in &more {
            head = stored.follow(head).unwrap_or(head);
            bytes += stored.0.len() as u64;
        }
        records.extend(more);
    }
    records
}

/// Fetches archive records from peers.
pub(crate) struct PeerFetch {
    peers: Arc<Peers>,
    shared: Arc<Shared>,
    /// The members known at startup, for a node that has no Raft membership yet.
    known: Vec<NodeId>,
    site: String,
    history_first_max: u64,
    stop: watch::Receiver<bool>,
}

impl PeerFetch {
    pub(crate) fn of(node: &Node) -> PeerFetch {
        PeerFetch {
            peers: Arc::clone(&node.peers),
            shared: Arc::clone(&node.shared),
            known: node.identity.members.iter().map(|(id, _)| *id).collect(),
            site: node.record.site.clone(),
            history_first_max: node.timing.history_first_max,
            stop: node.stop.subscribe(),
        }
    }

    /// The responses of the first two peers that have any records from `seq` on, so that one may be wrong.
    pub(crate) async fn two_answers(&self, stream: Stream, seq: u64) -> Vec<Vec<StoredRecord>> {
        let (mut answers, mut peers) = (Vec::new(), self.peers().into_iter());
        while answers.len() < 2
            && let Some(peer) = peers.next()
        {
            answers.extend(Some(self.records(peer, stream, seq).await).filter(|records| !records.is_empty()));
        }
        answers
    }
}

impl Fetch for PeerFetch {
    /// Those that are up come first, and of them the ones at this site.
    fn peers(&self) -> Vec<NodeId> {
        let (membership, view) = (self.shared.membership.load(), self.shared.view.load());
        let members = membership.membership().nodes().map(|(id, _)| NodeId(*id));
        let mut peers =
            Vec::from_iter(members.chain(self.known.iter().copied()).filter(|id| *id != self.shared.node));
        peers.sort_unstable_by_key(|id| {
            let record = view.nodes.records().get(id);
            (record.is_none() || view.nodes.is_down(*id), record.is_none_or(|one| one.site != self.site), *id)
        });
        peers.dedup();
        peers
    }

    fn records(&self, peer: NodeId, stream: Stream, seq: u64) -> Fetched<'_> {
        Box::pin(async move {
            let answer =
                self.peers.call(peer, Method::Records, encode(&(stream, seq)).into(), REQUEST_TIMEOUT).await;
            let records = answer.ok().and_then(|bytes| read_message::<Vec<Vec<u8>>>(&bytes).ok());
            records.into_iter().flatten().map(StoredRecord).collect()
        })
    }

    fn history_first_max(&self) -> u64 {
        self.history_first_max
    }

    fn progress(&self, have: u64, of: u64) {
        self.shared.set_join_progress(Some(Joining::at(JoinStep::Archive, have, of)));
    }

    fn stopping(&self) -> bool {
        *self.stop.borrow()
    }
}
