//! The order of an entry's events and its reply.

use futures_util::FutureExt;
use tandem_cluster::FeedItem;

use crate::world::{World, tenant};

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_events_of_a_proposal_are_in_the_feed_before_its_reply() {
    let world = World::three().await;
    let mut feed = world.node(0).feed();
    for nth in 0..50 {
        let committed = world.propose(0, tenant(&format!("tenant-{nth}"))).await;
        let mut ready = std::iter::from_fn(|| tokio::task::unconstrained(feed.next()).now_or_never()?.ok());
        assert!(ready.any(
            |item| matches!(item, FeedItem::Applied { position, .. } if position == committed.position)
        ));
    }
    world.stop().await;
}
