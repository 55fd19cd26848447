//! Draining a node before maintenance: it refuses new work and hands over one call or conference at a time.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use tandem_state::Command;
use tandem_switching::call::Input;
use tandem_switching::failover::follower::moves_with_another_call;

use crate::calls::Calls;
use crate::calls::ports::LINGER;
use crate::supervision::registry::Children;

/// The pause between two handovers, which avoids flooding the Raft log and the phones.
const HANDOVER_INTERVAL: Duration = Duration::from_millis(10);
/// The delay before another attempt at calls that could not move, because they were ringing or in a transaction.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// The time allowed for phones to receive the new owner's re-INVITE.
const REINVITE_WAIT: Duration = Duration::from_millis(300);

/// Starts or stops draining, as the Raft log directs.
pub(crate) fn set_draining(calls: &Arc<Calls>, on: bool) {
    let was_on = calls.node.draining.swap(on, Ordering::Relaxed);
    if on && !was_on {
        tracing::info!(calls = calls.registry.len(), "draining this node");
        let calls = Arc::clone(calls);
        tokio::spawn(async move {
            while calls.node.is_draining() && calls.registry.len() > 0 {
                hand_over(&calls).await;
                let retry = Instant::now() + RETRY_DELAY;
                while calls.registry.len() > 0 && Instant::now() < retry {
                    tokio::time::sleep(HANDOVER_INTERVAL).await;
                }
            }
            release_service_addresses(&calls).await;
        });
    } else if was_on && !on {
        tracing::info!("drain ended; this node accepts new work");
    }
}

/// Hands this node's service addresses to another node, for phones that know no other address. Waits first until the
/// phones of the last calls have been re-INVITEd.
async fn release_service_addresses(calls: &Calls) {
    tokio::time::sleep(REINVITE_WAIT).await;
    while calls.node.is_draining() {
        let (node, reason) = (calls.node.id, drain_reason(calls));
        if calls.node.propose(Command::Drain { node, on: true, reason, is_repeat: true }).await.is_some() {
            return;
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

/// The reason that an operator gave for this node's drain, or none.
fn drain_reason(calls: &Calls) -> String {
    let view = calls.node.cluster.view();
    view.nodes.records().get(&calls.node.id).map(|record| record.drain_reason.clone()).unwrap_or_default()
}

/// Asks each call once to move. The successor is chosen per call, to spread the load. Returns false if no node can take
/// calls.
pub(crate) async fn hand_over(calls: &Calls) -> bool {
    for id in calls.registry.ids() {
        let view = calls.node.cluster.view();
        let Some(to) = view.calls.successor_for(&view.conferences, &view.nodes, id, calls.node.id) else {
            return false;
        };
        if moves_with_another_call(&view, id) {
            continue;
        }
        if let Some(slot) = calls.call(id) {
            let _ = slot.send(Input::Move { to });
        }
        tokio::time::sleep(HANDOVER_INTERVAL).await;
    }
    true
}

/// The time that a stopping node spends on handovers: enough for 400 calls and the last re-INVITEs. Any remaining calls
/// fail over when the node announces its exit.
const SHUTDOWN_DRAIN_TIMEOUT: Duration = Duration::from_secs(7);
/// The time allowed for committing the drain command.
const COMMIT_TIMEOUT: Duration = Duration::from_millis(500);
/// Nodes that are stopped at the same moment see each other's drain commands within this time.
const CLUSTER_STOP_WAIT: Duration = Duration::from_millis(150);

/// Drains the node before the process exits: commits the drain command, then hands the calls over. Returns false if no
/// node can take calls.
pub(crate) async fn drain_for_shutdown(calls: &Arc<Calls>) -> bool {
    let reason = Some(drain_reason(calls)).filter(|given| !given.is_empty());
    let reason = reason.unwrap_or_else(|| "the node stops".into());
    let drain = Command::Drain { node: calls.node.id, on: true, reason, is_repeat: false };
    let drained = async {
        let _ = tokio::time::timeout(COMMIT_TIMEOUT, calls.node.propose(drain)).await;
        tokio::time::sleep(CLUSTER_STOP_WAIT).await;
        if calls.registry.len() == 0 {
            return;
        }
        while calls.registry.len() > 0 {
            if !hand_over(calls).await {
                return;
            }
            tokio::time::sleep(HANDOVER_INTERVAL).await;
        }
        release_service_addresses(calls).await;
        // The phones of the last calls keep sending here until the new owner's re-INVITE reaches them.
        tokio::time::sleep(LINGER).await;
    };
    let _ = tokio::time::timeout(SHUTDOWN_DRAIN_TIMEOUT, drained).await;
    let view = calls.node.cluster.view();
    view.calls.successor(&view.nodes, calls.node.id).is_some()
}

/// When all nodes stop at once, keeps this one running until the others have ended their calls. They may reach their
/// phones through it, and the Raft log needs a quorum.
pub(crate) async fn wait_for_other_nodes(calls: &Calls, until: Instant) {
    let others_are_ending_calls = || {
        let view = calls.node.cluster.view();
        view.calls.successor(&view.nodes, calls.node.id).is_none() && !view.calls.active().is_empty()
    };
    while others_are_ending_calls() && Instant::now() < until {
        tokio::time::sleep(HANDOVER_INTERVAL).await;
    }
}
