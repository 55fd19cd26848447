//! Has waiting callers offered to an agent at the moment when the agent's wrap-up ends. `Tick` does so too, but up to a
//! second later.

use std::sync::Arc;
use std::time::Duration;

use tandem_state::{Command, Principal};

use crate::node::Node;

/// The longest sleep. It bounds the delay for a caller who arrives just before a wrap-up ends.
const SLEEP_MS_MAX: u64 = 100;
/// The shortest sleep, which limits the rate of proposals.
const SLEEP_MS_MIN: u64 = 20;

pub(crate) async fn run(node: Arc<Node>) {
    let mut checked = node.shared.now();
    loop {
        let now = node.shared.now();
        let mut sleep_ms = SLEEP_MS_MAX;
        if node.leader_hint() == Some(node.id()) {
            let view = node.shared.view.load();
            for tenant in view.queues.awaiting_wrap_up(&view.common, checked, now).into_keys() {
                let node = Arc::clone(&node);
                // If the proposal fails, the next tick makes the offer.
                tokio::spawn(async move {
                    node.propose(Principal::Node(node.id()), None, Command::OfferCalls { tenant }).await
                });
            }
            let next = view.queues.awaiting_wrap_up(&view.common, now, now.plus_ms(SLEEP_MS_MAX));
            sleep_ms = next.into_values().min().map_or(SLEEP_MS_MAX, |end| end.since_ms(now));
        }
        checked = now;
        node.polls.pause(Duration::from_millis(sleep_ms.max(SLEEP_MS_MIN))).await;
    }
}
