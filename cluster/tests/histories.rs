//! Nodes that return from older copies of their disks, with real nodes, TLS and files.

use std::time::Duration;

use tandem_cluster::{Cluster, StartError};
use tandem_state::alerts::AlertKind;
use tempfile::TempDir;

use crate::identity::copy;
use crate::world::{World, tenant};

const WAIT: Duration = Duration::from_secs(20);

fn snapshot_of(world: &World, at: usize) -> TempDir {
    let snapshot = tempfile::tempdir().unwrap();
    copy(&world.data(at), snapshot.path());
    snapshot
}

fn has_tenant(node: &Cluster, name: &str) -> bool {
    node.view().tenant_by_name(name).is_some()
}

async fn await_diverged(node: &Cluster, subject: &str) {
    let found = async {
        loop {
            let alerts = node.status().await.alerts;
            if alerts.iter().any(|alert| alert.kind == AlertKind::StateDiverged && alert.subject == subject) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(WAIT, found).await.expect("the alert is raised");
}

/// Commits the tenant `paid`, and waits until the nodes `knowing` have reported it as durable.
async fn commit_and_mark(world: &World, knowing: &[usize]) {
    let position = world.propose(knowing[0], tenant("paid")).await.position;
    for at in knowing {
        let id = world.node(*at).node_id();
        let is_marked = |state: &tandem_state::State| state.nodes.leases()[&id].mark.position >= position;
        world.until_known("the node has reported its position", id, is_marked).await;
    }
}

/// Three stopped nodes. Only the last has the tenant `paid`, because the disks of the others went back in time.
async fn two_rolled_back() -> World {
    let mut world = World::three().await;
    world.until_apply_version_is_newest().await;
    // Both snapshots are of one moment. Otherwise the later one would refuse the earlier.
    for at in [0, 1] {
        world.kill(at).await;
    }
    let snapshots = [0, 1].map(|at| snapshot_of(&world, at));
    for at in [0, 1] {
        world.restart(at).await;
    }
    commit_and_mark(&world, &[0, 1, 2]).await;
    for at in [2, 1, 0] {
        world.kill(at).await;
    }
    [0, 1].into_iter().for_each(|at| copy(snapshots[at].path(), &world.data(at)));
    world
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_refused_node_does_not_start_again() {
    let mut world = two_rolled_back().await;
    world.start(2).await;
    world.start(0).await;
    let why = tokio::time::timeout(WAIT, world.node(0).failed()).await.unwrap();
    assert!(why.contains("older copy"), "{why}");
    for at in [0, 2] {
        world.kill(at).await;
    }
    let error = world.start_at(0, &world.data(0)).await.err().unwrap();
    assert!(matches!(error, StartError::Refused(_)), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_quorum_of_older_copies_goes_on_and_never_joins_the_other_history() {
    let mut world = two_rolled_back().await;
    world.start(0).await;
    world.restart(1).await;
    let last = tandem_cluster::examine(&world.data(2)).await.unwrap().last_log;
    while world.propose(0, tenant("later")).await.position < last + 10 {}
    // With their longer logs, and after as many starts as the originals had, they look current.
    for at in [0, 1, 0, 1] {
        world.kill(at).await;
        world.restart(at).await;
    }
    world.start(2).await;
    await_diverged(world.node(0), "n3").await;
    await_diverged(world.node(2), "n3").await;

    world.kill(1).await;
    world.restart(1).await;
    await_diverged(world.node(1), "n3").await;
    world.propose(1, tenant("last")).await.outcome.unwrap();
    let apart = world.node(2);
    assert!(has_tenant(apart, "paid") && !has_tenant(apart, "later") && !apart.lease().holds());
    world.stop().await;
}

/// The second node was stopped, and so cannot know that the first has lost entries. The two form a quorum.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_halts_before_a_leader_overwrites_what_it_has_applied() {
    let mut world = World::three().await;
    world.until_apply_version_is_newest().await;
    world.kill(1).await;
    world.kill(0).await;
    let snapshot = snapshot_of(&world, 0);
    world.restart(0).await;
    commit_and_mark(&world, &[0, 2]).await;
    for at in [2, 0] {
        world.kill(at).await;
    }
    copy(snapshot.path(), &world.data(0));
    // Further elections give the new history the higher term.
    world.start(0).await;
    world.restart(1).await;
    for at in [0, 1, 0, 1, 0, 1] {
        world.node(at).transfer_leader(world.node(at).node_id()).await.unwrap();
    }
    world.propose(1, tenant("later")).await.outcome.unwrap();

    for _ in 0..2 {
        world.start(2).await;
        await_diverged(world.node(2), "n3").await;
        let apart = world.node(2);
        assert!(has_tenant(apart, "paid") && !has_tenant(apart, "later") && !apart.lease().holds());
        world.kill(2).await;
    }
    world.stop().await;
}
