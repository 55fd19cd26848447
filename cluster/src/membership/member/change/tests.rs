//! A change of voters that is interrupted between its two steps.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use openraft::ChangeMembers;
use tandem_state::Role;
use tempfile::TempDir;

use crate::config::NodeConfig;
use crate::{Cluster, init, join};

async fn node(dir: &TempDir, name: &str, first: Option<&Cluster>) -> Cluster {
    let data = dir.path().join(name);
    match first {
        None => drop(init(&data).unwrap()),
        Some(first) => {
            let token = first.invite(Role::Full, Duration::from_secs(60)).await.unwrap();
            join(&data, &token, "").await.unwrap();
        }
    }
    Cluster::start(NodeConfig::test(name, data)).await.unwrap()
}

/// The voter sets: two during joint consensus, otherwise one.
fn voters(node: &Cluster) -> Vec<BTreeSet<u64>> {
    node.node().metrics().membership_config.membership().get_joint_config().clone()
}

async fn until(what: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(20);
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting for {what}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_leader_finishes_an_interrupted_joint_consensus() {
    let dir = tempfile::tempdir().unwrap();
    let first = node(&dir, "n1", None).await;
    let second = node(&dir, "n2", Some(&first)).await;
    let both = BTreeSet::from([first.node_id().0, second.node_id().0]);
    until("two voters", || voters(&first) == [both.clone()]).await;
    let position = |node: &Cluster| *node.node().metrics().membership_config.log_id();
    let before = position(&first);
    // The request is dropped once Raft has its first step. A node refuses it if it has just lost its leadership, or
    // while the promotion is not committed.
    let interrupt = || {
        for (leader, other) in [(&first, &second), (&second, &first)] {
            if leader.node().leader_hint() == Some(leader.node_id()) && position(leader) == before {
                let leaving = ChangeMembers::RemoveVoters(BTreeSet::from([other.node_id().0]));
                // Raft runs on other threads, so its refusal may come within this one poll.
                drop(leader.node().raft().change_membership(leaving, true).now_or_never());
            }
        }
    };
    let asked = Cell::new(None::<Instant>);
    until("the first step", || {
        if asked.get().is_none_or(|at| at.elapsed() > Duration::from_secs(2)) {
            asked.set(Some(Instant::now()));
            interrupt();
        }
        position(&first) != before
    })
    .await;
    until("one set of voters", || voters(&first).len() == 1).await;
    first.shutdown().await;
    second.shutdown().await;
}
