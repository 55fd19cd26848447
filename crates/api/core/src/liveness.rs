//! Caches which cluster members are down, for one second. Registration lists need this for each row, and `/metrics` is
//! scraped often.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tandem_cluster::{Cluster, MemberState};
use tandem_state::NodeId;
use tokio::sync::Mutex;

const CACHE_TTL: Duration = Duration::from_secs(1);

/// The cached member status, with the time at which it was fetched.
#[derive(Debug, Default)]
pub struct Liveness {
    last: Mutex<Option<(Instant, Arc<Members>)>>,
}

#[derive(Debug)]
pub struct Members {
    /// Members without a lease. Under a state machine version without leases: members that do not respond.
    pub down: BTreeSet<NodeId>,
    /// The number of voters among them.
    pub(crate) voters_down: usize,
}

impl Liveness {
    /// Returns the member status, which is at most one second old.
    pub async fn members(&self, cluster: &Cluster) -> Arc<Members> {
        let mut last = self.last.lock().await;
        if let Some((_, members)) = last.as_ref().filter(|(at, _)| at.elapsed() < CACHE_TTL) {
            return Arc::clone(members);
        }
        let status = cluster.status().await;
        let down = status.nodes.iter().filter(|node| node.state == MemberState::Down);
        let voters_down = down.clone().filter(|node| !node.non_voting).count();
        let members = Arc::new(Members { down: down.map(|node| node.id).collect(), voters_down });
        *last = Some((Instant::now(), Arc::clone(&members)));
        members
    }
}
