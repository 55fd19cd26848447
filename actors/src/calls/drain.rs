//! A node is emptied before maintenance: it takes no new work, and hands its calls over one by one.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use tandem_state::Command;
use tandem_switching::call::Input;

use crate::calls::Calls;
use crate::calls::ports::LINGER;
use crate::supervision::registry::Children;

/// Between two calls, so that neither the log nor their phones are flooded.
const BETWEEN: Duration = Duration::from_millis(10);
/// What could not be moved at once is tried again after this: a call in the middle of an exchange, or one that rings.
const AGAIN: Duration = Duration::from_millis(500);

/// Phones have heard within this that their call is another node's.
const HEARD: Duration = Duration::from_millis(300);

/// The log says whether this node is to be emptied.
pub(crate) fn follow(calls: &Arc<Calls>, on: bool) {
    let was_on = calls.node.draining.swap(on, Ordering::Relaxed);
    if on && !was_on {
        tracing::info!(calls = calls.registry.len(), "this node is emptied");
        let calls = Arc::clone(calls);
        tokio::spawn(async move {
            while calls.node.is_draining() && calls.registry.len() > 0 {
                hand_over(&calls).await;
                let again = Instant::now() + AGAIN;
                while calls.registry.len() > 0 && Instant::now() < again {
                    tokio::time::sleep(BETWEEN).await;
                }
            }
            leave_addresses(&calls).await;
        });
    } else if was_on && !on {
        tracing::info!("this node takes work again");
    }
}

/// Phones that know this node's service address alone go on at another one. Those of the last calls have heard by then where they are.
async fn leave_addresses(calls: &Calls) {
    tokio::time::sleep(HEARD).await;
    while calls.node.is_draining() {
        let view = calls.node.cluster.view();
        let reason = view.nodes.records.get(&calls.node.id).map(|record| record.drain_reason.clone());
        let again = Command::Drain { node: calls.node.id, on: true, reason: reason.unwrap_or_default() };
        if calls.node.propose(again).await.is_some() {
            return;
        }
        tokio::time::sleep(AGAIN).await;
    }
}

/// Asks each call once to go; where to is decided for each anew, so that they are spread. False when nobody takes any.
pub(crate) async fn hand_over(calls: &Calls) -> bool {
    for id in calls.registry.ids() {
        let Some(to) = calls.node.cluster.view().successor_for(id, calls.node.id) else { return false };
        if let Some(slot) = calls.call(id) {
            let _ = slot.send(Input::Move { to });
        }
        tokio::time::sleep(BETWEEN).await;
    }
    true
}

/// A node that stops hands calls over for so long: four hundred, and a moment for the last ones' phones. What is left goes with
/// its goodbye.
const LEAVE: Duration = Duration::from_secs(7);
/// How long the others may take to hear that it takes no calls.
const TOLD: Duration = Duration::from_millis(500);
/// Nodes that were told to stop at one time hear of each other within this.
const TOGETHER: Duration = Duration::from_millis(150);

/// Before the end of the process, while there are calls: the others hear that this node takes none, then its calls go. False
/// when nobody takes any.
pub(crate) async fn leave(calls: &Arc<Calls>) -> bool {
    let drain = Command::Drain { node: calls.node.id, on: true, reason: "the node stops".into() };
    let emptied = async {
        let _ = tokio::time::timeout(TOLD, calls.node.propose(drain)).await;
        tokio::time::sleep(TOGETHER).await;
        if calls.registry.len() == 0 {
            return;
        }
        while calls.registry.len() > 0 {
            if !hand_over(calls).await {
                return;
            }
            tokio::time::sleep(BETWEEN).await;
        }
        leave_addresses(calls).await;
        // The last ones' phones still send here, until they have heard of the new owner.
        tokio::time::sleep(LINGER).await;
    };
    let _ = tokio::time::timeout(LEAVE, emptied).await;
    calls.node.cluster.view().successor(calls.node.id).is_some()
}

/// Where all nodes stop at once, one that is done stays for what the others end: their phones may be reached by it, and the log
/// wants a quorum.
pub(crate) async fn stay(calls: &Calls, until: Instant) {
    let others_end = || {
        let view = calls.node.cluster.view();
        view.successor(calls.node.id).is_none() && !view.calls.active.is_empty()
    };
    while others_end() && Instant::now() < until {
        tokio::time::sleep(BETWEEN).await;
    }
}
