//! Elections on slow disks.
//!
//! An election takes three flushes in a row: the candidate's vote, a voter's, and the winner's committed vote. Where
//! these take longer than the election timeout, each election would be overtaken by the next. So a node that has just
//! flushed a vote starts no election for a multiple of the time that the flush took. On a fast disk that is a few
//! milliseconds, within an election timeout that has only just begun.

use std::sync::Arc;

use tokio::time::Instant;

use crate::node::Node;

/// The flushes that the other nodes still need, and one that may be ahead of each in their queue.
const FLUSHES: u32 = 4;

/// Runs until the node stops.
pub(crate) async fn pace_elections(node: Arc<Node>) {
    let mut flushing = node.log.flushing_vote();
    while flushing.wait_for(|flushing| *flushing).await.is_ok() {
        let began = Instant::now();
        node.raft().runtime_config().elect(false);
        let _ = flushing.wait_for(|flushing| !flushing).await;
        let pause = began.elapsed().min(node.timing.disk_wait()) * FLUSHES;
        // The flush of another vote ends this pause, and begins its own.
        let _ = tokio::time::timeout(pause, flushing.wait_for(|flushing| *flushing)).await;
        node.raft().runtime_config().elect(true);
    }
}
