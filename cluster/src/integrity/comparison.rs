//! Compares the nodes' state hashes, on request and by itself.
//!
//! Any node can ask for the hashes at a log position; the leader does so every few minutes, and when a member comes or
//! goes. Each node that computes a hash then fetches the others' and judges for itself, so no node has to be trusted.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tandem_encoding::encode;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::{Command, NodeEpoch, NodeId, Principal, State};
use tokio::sync::{Mutex, watch};
use tokio::time::Instant;

use super::halt::Reason;
use crate::cluster::HashError;
use crate::diagnostics::status::{HashReport, NodeHash};
use crate::membership::identity::to_hex;
use crate::node::Node;
use crate::rpc::Method;
use crate::version::read_message;

type Hash = [u8; 32];

/// The longest time between two comparisons.
const INTERVAL: Duration = Duration::from_secs(240);
/// After a member has come or gone, the takeover of calls needs the cores first, and a returning node must catch up.
const SETTLE_TIME: Duration = Duration::from_secs(5);
/// The pause after a comparison is this many times its duration, so that a flapping peer costs under 1 % of a core.
const PAUSE_FACTOR: u32 = 125;
/// How long a request waits for its position to be applied.
const APPLY_WAIT: Duration = Duration::from_secs(5);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
/// As many hashes are kept as states, so that none is computed twice.
const KEPT_MAX: usize = crate::shared::RETAINED_MAX;

/// This node's recent hashes.
#[derive(Default)]
pub(crate) struct Hashes {
    /// By log position. Locked while a hash is computed.
    kept: Mutex<VecDeque<(u64, Hash)>>,
    /// The position of the last one, and the time that it took.
    newest: watch::Sender<(u64, Duration)>,
}

impl Node {
    /// See `Cluster::hash`.
    pub(crate) async fn hash_report(&self) -> Result<HashReport, HashError> {
        // A `Tick` creates a log position at which every node retains its state for hashing.
        let tick = self.propose(Principal::Node(self.id()), None, Command::Tick).await;
        let position = tick.map_err(|_| HashError::NoQuorum)?.position;
        let view = self.shared.view.load_full();
        let answers = self.hashes_at(position).await;
        let first = answers.iter().find_map(|(_, hash)| hash.as_ref().ok().copied());
        let equal = answers.iter().all(|(_, hash)| hash.is_ok() && hash.as_ref().ok().copied() == first);
        let mut nodes: Vec<NodeHash> = answers
            .into_iter()
            .map(|(id, hash)| NodeHash {
                name: self.name_of(&view, id),
                id,
                hash: hash.as_ref().ok().map(|hash| to_hex(hash)),
                error: hash.err(),
            })
            .collect();
        nodes.sort_by(|a, b| (&a.name, a.id).cmp(&(&b.name, b.id)));
        Ok(HashReport { position, equal, nodes })
    }

    async fn hashes_at(&self, position: u64) -> Vec<(NodeId, Result<Hash, String>)> {
        let members = self.others().into_iter().chain([self.id()]);
        futures_util::future::join_all(
            members.map(|id| async move { (id, self.hash_of(id, position).await) }),
        )
        .await
    }

    async fn hash_of(&self, id: NodeId, position: u64) -> Result<Hash, String> {
        if id == self.id() {
            return self.hash_at(position).await;
        }
        let answer = self.peers.call(id, Method::Hash, encode(&position).into(), REQUEST_TIMEOUT).await;
        read_message::<Result<Hash, String>>(&answer.map_err(|e| e.to_string())?)
            .map_err(|e| e.to_string())?
    }

    /// The hash of the state retained at `position`. It stands for the files and the archive too, so a node that knows
    /// of damage has none.
    pub(crate) async fn hash_at(&self, position: u64) -> Result<Hash, String> {
        if let Some(damage) = crate::repair::describe(self) {
            return Err(format!("{}: {damage}", crate::HAS_DAMAGE));
        }
        if self.has_left_raft() && *self.shared.applied.borrow() < position {
            return Err("has halted: see the alerts".to_owned());
        }
        if !self.wait_applied(position, APPLY_WAIT).await {
            return Err(format!("has not applied position {position} in time"));
        }
        let retained = self.shared.retained(position);
        let mut kept = self.hashes.kept.lock().await;
        if let Some((_, hash)) = kept.iter().find(|(at, _)| *at == position) {
            return Ok(*hash);
        }
        let (state, began) = (retained.ok_or("has not retained the state at this position")?, Instant::now());
        let hash = tokio::task::spawn_blocking(move || state.hash()).await.map_err(|e| e.to_string())?;
        metrics::histogram!("tandem_state_hash_seconds").record(began.elapsed().as_secs_f64());
        kept.push_front((position, hash));
        kept.truncate(KEPT_MAX);
        self.hashes.newest.send_replace((position, began.elapsed()));
        Ok(hash)
    }
}

/// On the leader, starts a comparison whenever one is due.
pub(crate) async fn compare_regularly(node: Arc<Node>) {
    let (mut members, mut last) = (Vec::new(), Instant::now());
    let mut due = last + INTERVAL;
    loop {
        node.polls.pause(Duration::from_secs(1)).await;
        if node.leader_hint() != Some(node.id()) {
            members.clear();
            continue;
        }
        let now_members = leased_members(&node.shared.view.load());
        if now_members != members {
            let pause = node.hashes.newest.borrow().1 * PAUSE_FACTOR;
            (members, due) = (now_members, due.min((Instant::now() + SETTLE_TIME).max(last + pause)));
        }
        if Instant::now() >= due && node.hash_report().await.is_ok() {
            last = Instant::now();
            due = last + INTERVAL;
        }
    }
}

/// A node that returns has a new epoch.
fn leased_members(view: &State) -> Vec<(NodeId, NodeEpoch)> {
    let is_leased = |id: &NodeId| view.nodes.leases().get(id).is_some_and(|lease| lease.is_active);
    view.nodes
        .records()
        .values()
        .filter(|node| is_leased(&node.id))
        .map(|node| (node.id, node.epoch))
        .collect()
}

/// Judges each hash that this node computes.
pub(crate) async fn judge_hashes(node: Arc<Node>) {
    let mut newest = node.hashes.newest.subscribe();
    while newest.changed().await.is_ok() {
        let position = newest.borrow_and_update().0;
        let answers = node.hashes_at(position).await;
        let hashes: Vec<_> = answers.into_iter().filter_map(|(id, hash)| Some((id, hash.ok()?))).collect();
        if hashes.len() > 1 {
            act_on(&node, position, judge(&hashes, &node.voters().collect::<Vec<_>>()));
        }
    }
}

#[derive(Debug, PartialEq, Eq)]
enum Finding {
    Equal,
    /// A majority of the voters agrees, and these nodes differ from it.
    Outvoted(Vec<NodeId>),
    /// The hashes of these nodes differ, and none is that of a majority.
    Undecided(Vec<NodeId>),
}

fn judge(hashes: &[(NodeId, Hash)], voters: &[NodeId]) -> Finding {
    let all_but = |hash: Option<&Hash>| -> Vec<NodeId> {
        hashes.iter().filter(|(_, other)| Some(other) != hash).map(|(id, _)| *id).collect()
    };
    let votes =
        |hash: &Hash| hashes.iter().filter(|(id, other)| other == hash && voters.contains(id)).count();
    match hashes.iter().find(|(_, hash)| votes(hash) > voters.len() / 2) {
        _ if all_but(hashes.first().map(|(_, hash)| hash)).is_empty() => Finding::Equal,
        Some((_, agreed)) => Finding::Outvoted(all_but(Some(agreed))),
        None => Finding::Undecided(all_but(None)),
    }
}

fn act_on(node: &Node, position: u64, finding: Finding) {
    let result = if finding == Finding::Equal { "equal" } else { "different" };
    metrics::counter!("tandem_state_comparisons_total", "result" => result).increment(1);
    let (view, kind) = (node.shared.view.load(), AlertKind::StateDiverged);
    let why = format!("its state differs from that of the majority at position {position} of the Raft log");
    let alerts = match finding {
        Finding::Equal => Vec::new(),
        Finding::Outvoted(odd) if odd.contains(&node.id()) => {
            return node.shared.halt.begin(Reason::Diverged(why));
        }
        Finding::Outvoted(odd) => {
            let names = odd.into_iter().map(|id| node.name_of(&view, id));
            names
                .map(|name| Alert::critical(kind, &name, format!("Node {name} has diverged: {why}.")))
                .collect()
        }
        Finding::Undecided(all) => {
            let mut names: Vec<String> = all.into_iter().map(|id| node.name_of(&view, id)).collect();
            names.sort();
            let message = format!(
                "The states of the nodes {} differ at position {position} of the Raft log, and no majority agrees. \
                 All of them still take calls.",
                names.join(", ")
            );
            vec![Alert::critical(kind, "cluster", message)]
        }
    };
    node.shared.alerts.set("hash comparison", alerts);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(hashes: &[(u64, u8)]) -> Finding {
        let hashes: Vec<_> = hashes.iter().map(|(id, hash)| (NodeId(*id), [*hash; 32])).collect();
        judge(&hashes, &[1, 2, 3].map(NodeId))
    }

    #[test]
    fn only_a_majority_of_the_voters_outvotes_a_node() {
        let ids = |ids: &[u64]| ids.iter().copied().map(NodeId).collect();
        assert_eq!(judged(&[(1, 7), (2, 7), (3, 7)]), Finding::Equal);
        assert_eq!(judged(&[(1, 7), (4, 7)]), Finding::Equal);
        assert_eq!(judged(&[(1, 8), (2, 7), (3, 7), (4, 9)]), Finding::Outvoted(ids(&[1, 4])));
        assert_eq!(judged(&[(1, 7), (2, 8)]), Finding::Undecided(ids(&[1, 2])));
        assert_eq!(judged(&[(1, 7), (2, 8), (4, 8)]), Finding::Undecided(ids(&[1, 2, 4])), "4 does not vote");
    }
}
