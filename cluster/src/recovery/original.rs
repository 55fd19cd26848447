//! A restored cluster and its original (decision 0186).
//!
//! A copy has the original's trunks, gateways and feeds. It uses them only once it has not found the original,
//! or once an operator has said that it takes the original's place.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use tandem_encoding::Record;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::{ClusterId, State};

use crate::cluster::Cluster;
use crate::leadership::clock::wall_ms;
use crate::node::Node;
use crate::rpc::net;
use crate::security::tls::connect_pinned;

const CHECK: &str = "original cluster";
const TIMEOUT: Duration = Duration::from_secs(2);
const INTERVAL: Duration = Duration::from_secs(10);
/// The interval after the first hour without a response. Others may have those addresses by now.
const QUIET_INTERVAL: Duration = Duration::from_secs(300);
const QUIET_AFTER: u32 = 360;
const SEARCH_MAX_MS: u64 = 30 * 86_400_000;
const RELEASE_POLL: Duration = Duration::from_millis(100);

/// How a restored cluster stands to its original. It only ever moves down this list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub enum Hold {
    /// It has yet to look for the original.
    #[n(1)]
    Searching,
    /// It has found most of the original's nodes running.
    #[n(2)]
    BesideOriginal,
    #[n(3)]
    Drill,
    /// It has taken the original's place.
    #[n(4)]
    Released,
}

/// The traffic that a cluster may send to other systems.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reach {
    Nothing,
    /// Emergency calls and alerts.
    Urgent,
    Everything,
}

/// The cluster of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Original {
    #[n(1)]
    pub cluster: ClusterId,
    /// The name and the cluster address of each member.
    #[n(2)]
    members: Vec<(String, String)>,
    /// The wall clock's time of the restore.
    #[n(3)]
    restored_ms: u64,
    #[n(4)]
    pub hold: Hold,
    /// The backup's log position. Up to it, both clusters have one history.
    #[n(5)]
    position: u64,
}

/// Whether the server shows a certificate with the cluster's name, of any CA. Every release does, to anyone.
pub(crate) async fn claims_membership(address: &str, cluster: ClusterId) -> bool {
    let connect = async { connect_pinned(net::connect(address).await?, cluster, None).await };
    matches!(tokio::time::timeout(TIMEOUT, connect).await, Ok(Ok(_)))
}

impl Original {
    pub(super) fn of_backup(cluster: ClusterId, state: &State, is_drill: bool) -> Original {
        let members =
            state.nodes.records().values().map(|node| (node.name.clone(), node.cluster_address.clone()));
        let hold = if is_drill { Hold::Drill } else { Hold::Searching };
        Original {
            cluster,
            members: members.collect(),
            restored_ms: wall_ms(),
            hold,
            position: state.position,
        }
    }

    async fn running(&self) -> Vec<&str> {
        let looks = self.members.iter().map(async |(name, address)| {
            claims_membership(address, self.cluster).await.then_some(name.as_str())
        });
        join_all(looks).await.into_iter().flatten().collect()
    }

    /// A witness or one node that has outlived a disaster must not keep the copy from serving.
    fn is_majority(&self, running: &[&str]) -> bool {
        running.len() * 2 > self.members.len()
    }

    /// Whether a copy that starts now would hold back.
    pub async fn is_alive(&self) -> bool {
        self.is_majority(&self.running().await)
    }

    fn alert(&self, hold: Hold, running: &[&str]) -> Option<Alert> {
        let message = match hold {
            Hold::BesideOriginal => format!(
                "This cluster is a restored copy of cluster {}, which was running when the copy started. The copy \
                 holds back all but emergency calls and alerts. To put it into service, stop the original, and run \
                 `tandem cluster drill --end`.",
                self.cluster
            ),
            Hold::Released if !running.is_empty() => format!(
                "This cluster has replaced cluster {}, of which {} still runs. Both may take calls and payments. Stop \
                 the old nodes, and run `tandem salvage` on their data directories.",
                self.cluster,
                running.join(", ")
            ),
            Hold::Searching | Hold::Drill | Hold::Released => return None,
        };
        Some(Alert::critical(AlertKind::RestoredCopy, &self.cluster.to_string(), message))
    }
}

impl Node {
    fn hold(&self) -> Hold {
        self.notes.get().original.as_ref().map_or(Hold::Released, |original| original.hold)
    }

    fn advance_hold(&self, from: impl Fn(Hold) -> bool, to: Hold) -> Result<(), String> {
        let advanced = self.notes.change(|notes| {
            notes
                .original
                .iter_mut()
                .filter(|original| from(original.hold))
                .for_each(|original| original.hold = to);
        });
        advanced.map_err(|error| error.to_string())
    }

    async fn leaves(&self, hold: Hold) {
        while self.hold() == hold {
            tokio::time::sleep(RELEASE_POLL).await;
        }
    }
}

impl Cluster {
    pub fn reach(&self) -> Reach {
        match self.node().hold() {
            Hold::Drill => Reach::Nothing,
            Hold::Searching | Hold::BesideOriginal => Reach::Urgent,
            Hold::Released => Reach::Everything,
        }
    }

    /// Whether this node of a held copy has the address of a member of its running original. Phones, carriers and
    /// customers that reach it want the original.
    pub fn is_in_place_of_member(&self) -> bool {
        let notes = self.node().notes.get();
        let Some(original) = notes.original.as_ref().filter(|one| one.hold == Hold::BesideOriginal) else {
            return false;
        };
        let view = self.view();
        let own = view.nodes.records().get(&self.node_id()).map(|node| &node.cluster_address);
        original.members.iter().any(|(_, address)| Some(address) == own)
    }

    /// Whether this cluster was restored from `cluster`, and has its history up to `position`.
    pub(crate) fn continues(&self, cluster: ClusterId, position: u64) -> bool {
        let notes = self.node().notes.get();
        notes.original.as_ref().is_some_and(|one| one.cluster == cluster && position <= one.position)
    }

    /// A cluster's reach never shrinks, so a task waits for it once, before it begins.
    pub async fn until_reach(&self, needed: Reach) {
        while self.reach() < needed {
            tokio::time::sleep(RELEASE_POLL).await;
        }
    }

    /// Lets a restored copy take its original's place. The other nodes learn it with their next ping.
    pub fn end_drill(&self) -> Result<(), String> {
        self.node().advance_hold(|_| true, Hold::Released)
    }
}

/// Looks for the original of a restored cluster, until the node stops.
pub(crate) async fn watch(node: Arc<Node>) {
    let mut silent_rounds = 0;
    while let Some(original) = node.notes.get().original.clone() {
        let is_old = wall_ms().saturating_sub(original.restored_ms) > SEARCH_MAX_MS;
        let running = match original.hold {
            Hold::Released if is_old && silent_rounds > 0 => break,
            Hold::Searching | Hold::Released => original.running().await,
            Hold::BesideOriginal | Hold::Drill => Vec::new(),
        };
        let found = if original.is_majority(&running) { Hold::BesideOriginal } else { Hold::Released };
        let _ = node.advance_hold(|hold| hold == Hold::Searching, found);
        let hold = node.hold();
        node.shared.alerts.set(CHECK, original.alert(hold, &running));
        metrics::gauge!("tandem_restored_copy_held").set(u8::from(hold != Hold::Released));
        silent_rounds = if running.is_empty() { silent_rounds + 1 } else { 0 };
        match hold {
            Hold::Released if silent_rounds > QUIET_AFTER => tokio::time::sleep(QUIET_INTERVAL).await,
            Hold::Released => tokio::time::sleep(INTERVAL).await,
            held => node.leaves(held).await,
        }
    }
    std::future::pending().await
}
