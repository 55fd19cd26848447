//! This node as a member of the cluster: its id, lease and clocks, and its proposals. Every service holds this handle.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tandem_cluster::{Cluster, Lease};
use tandem_sip::message::Message;
use tandem_state::config::{ConfigChange, ResourceTable};
use tandem_state::{Command, NodeEpoch, NodeId, Outcome, Principal, Reply, TenantId};
use tandem_switching::failover::authority::may_send_under_lease;
use tandem_switching::{Now, context, proposal};

use crate::freezes::Stalls;

/// The clock is read at least this often, so that an idle node does not look frozen.
const CLOCK_INTERVAL: Duration = Duration::from_millis(250);
/// While the log has not decided an extension, the node checks this often whether it can grant it.
const OVERTIME_INTERVAL: Duration = Duration::from_millis(500);
/// How many random numbers a thread fetches from the kernel with one system call.
const RANDOM_BATCH: usize = 64;

pub(crate) struct LocalNode {
    pub(crate) cluster: Cluster,
    pub(crate) id: NodeId,
    /// The node acts for its calls only while this lease is valid.
    pub(crate) lease: Lease,
    pub(crate) draining: AtomicBool,
    started: Instant,
    stalls: Stalls,
}

impl LocalNode {
    pub(crate) fn new(cluster: Cluster) -> LocalNode {
        let (id, lease) = (cluster.node_id(), cluster.lease());
        LocalNode {
            cluster,
            id,
            lease,
            draining: AtomicBool::new(false),
            started: Instant::now(),
            stalls: Stalls::default(),
        }
    }

    pub(crate) fn is_draining(&self) -> bool {
        self.draining.load(Ordering::Relaxed)
    }

    /// Whether the phones' REGISTERs, and their responses to pings, come to this set of machines.
    pub(crate) fn serves_phones(&self) -> bool {
        if self.cluster.is_alone() { self.cluster.is_surviving() } else { self.lease.holds() }
    }

    /// The current monotonic time and cluster time.
    pub(crate) fn now(&self) -> Now {
        let steady_ms = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let (cluster, steps_ms) = self.cluster.now_with_steps();
        Now { steady_ms, cluster, steps_ms, stalled_ms: self.stalls.record(steady_ms) }
    }

    pub(crate) fn lease(&self) -> context::Lease {
        context::Lease { epoch: self.lease.epoch(), is_valid: self.lease.holds() }
    }

    /// Proposes the removal of these rows, without waiting for the outcome.
    pub(crate) fn remove<T: ResourceTable>(self: &Arc<Self>, rows: Vec<(TenantId, String)>) {
        let view = self.cluster.view();
        let change = |(tenant, key): (TenantId, String)| {
            Some(ConfigChange::remove::<T>(view.tenant(tenant)?.name.clone(), &key))
        };
        let changes: Vec<ConfigChange> = rows.into_iter().filter_map(change).collect();
        if !changes.is_empty() {
            let node = Arc::clone(self);
            tokio::spawn(async move { node.propose(Command::Configure { changes }).await });
        }
    }

    /// Proposes a command as this node. Returns `None` if the outcome is unknown.
    pub(crate) async fn propose(&self, command: Command) -> Option<Outcome> {
        if proposal::must_wait_for_lease(&command, self.lease()) {
            return None;
        }
        let (once, call) = (proposal::idempotency_key(&command), command.call());
        match self.cluster.propose(Principal::Node(self.id), once, command).await {
            Ok(committed) => Some(committed.outcome),
            Err(error) => {
                match call {
                    Some(call) => {
                        tracing::warn!(%call, %error, "the outcome of a call's proposal is unknown")
                    }
                    None => tracing::warn!(%error, "the outcome of a proposal is unknown"),
                }
                metrics::counter!("tandem_proposals_unknown_total").increment(1);
                None
            }
        }
    }

    /// Proposes to extend a call's reservation. A node that is cut off, or becomes so meanwhile, decides that alone.
    pub(crate) async fn extend_reservation(&self, command: Command) -> Option<Outcome> {
        let granted = async {
            while !self.cluster.grant_overtime(&command) {
                tokio::time::sleep(OVERTIME_INTERVAL).await;
            }
        };
        tokio::select! {
            biased;
            () = granted => Some(Ok(Reply::Done)),
            outcome = self.propose(command.clone()) => outcome,
        }
    }

    /// Whether this node may still send this message for a call that it owns under the lease `epoch`.
    pub(crate) fn may_send(&self, epoch: NodeEpoch, message: &Message) -> bool {
        let is_allowed = may_send_under_lease(self.lease(), epoch, message);
        if !is_allowed {
            metrics::counter!("tandem_sip_fenced_total").increment(1);
        }
        is_allowed
    }
}

/// The service that keeps reading the clock.
pub(crate) async fn detect_freezes(node: Arc<LocalNode>) {
    loop {
        node.now();
        node.cluster.polls().pause(CLOCK_INTERVAL).await;
    }
}

/// An unpredictable number. Dialog ids are made of these, because knowing one is enough to send requests in it.
pub(crate) fn random() -> u64 {
    thread_local! {
        static UNUSED: RefCell<Vec<u64>> = const { RefCell::new(Vec::new()) };
    }
    UNUSED.with_borrow_mut(|unused| {
        loop {
            if let Some(number) = unused.pop() {
                return number;
            }
            let mut batch = [[0; 8]; RANDOM_BATCH];
            getrandom::fill(batch.as_flattened_mut())
                .expect("the kernel has randomness once the machine is up");
            unused.extend(batch.map(u64::from_ne_bytes));
        }
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn random_numbers_do_not_repeat_across_batches() {
        let numbers: BTreeSet<u64> = (0..3 * RANDOM_BATCH).map(|_| random()).collect();
        assert_eq!(numbers.len(), 3 * RANDOM_BATCH);
    }
}
