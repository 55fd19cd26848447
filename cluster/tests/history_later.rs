//! A node that takes the state first, and fetches the history afterwards.

use std::time::{Duration, Instant};

use tandem_cluster::ForceQuorumError;
use tandem_cluster::archive::{ArchiveError, CdrQuery};

use crate::world::{World, create_call, end_call, tenant};

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_far_behind_votes_and_takes_calls_before_it_has_the_history() {
    let mut world = World::three().await;
    world.propose(0, tenant("acme")).await;
    world.settle().await;
    let writer = world.leader().await;
    let (late, third) = ((writer + 1) % 3, (writer + 2) % 3);
    world.kill(late).await;
    for id in 1..=300_u128 {
        assert!(world.propose(writer, create_call(world.node(writer), id)).await.outcome.is_ok());
        assert!(world.propose(writer, end_call(id)).await.outcome.is_ok());
    }
    // No peer can supply the first CDRs for a while.
    let files = [writer, third].map(|at| world.data(at).join(format!("archive/cdrs/{:020}.seg", 0)));
    world.settle().await;
    let all = CdrQuery { limit: 1_000, ..CdrQuery::default() };
    [writer, third].into_iter().for_each(|at| drop(world.node(at).archive().cdrs(&all).unwrap()));
    let flip = |path: &std::path::PathBuf| {
        use std::os::unix::fs::FileExt as _;
        let (file, mut byte) = (std::fs::File::options().read(true).write(true).open(path).unwrap(), [0]);
        file.read_exact_at(&mut byte, 100).and_then(|()| file.write_all_at(&[!byte[0]], 100)).unwrap();
    };
    files.iter().for_each(flip);
    world.timing[late].history_first_max = 0;
    world.restart(late).await;
    world.until("the node has a lease", |world| world.node(late).lease().holds()).await;
    world.kill(third).await;
    assert!(world.propose(late, create_call(world.node(late), 301)).await.outcome.is_ok());
    assert!(world.propose(late, end_call(301)).await.outcome.is_ok());
    assert!(matches!(world.node(late).archive().cdrs(&all), Err(ArchiveError::Rebuilding { .. })));
    let status = world.node(late).status().await;
    assert!(status.history_copies == 1 && status.nodes[late].missing_records > 0, "{status:?}");
    let deadline = Instant::now() + Duration::from_secs(60);
    while !world
        .node(late)
        .status()
        .await
        .alerts
        .iter()
        .any(|one| one.message.contains("no reachable node has them"))
    {
        assert!(Instant::now() < deadline, "no alert is raised");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }

    world.kill(late).await;
    let forced = tandem_cluster::force_quorum(&world.data(late), &[]).await;
    assert!(matches!(forced, Err(ForceQuorumError::MissingHistory(_))), "{forced:?}");
    flip(&files[1]);
    world.restart(third).await;
    world.restart(late).await;
    world.until("the history is fetched", |world| world.node(late).archive().missing_records() == 0).await;
    let (node, deadline) = (world.node(late).clone(), Instant::now() + Duration::from_secs(20));
    let index = move || {
        while node.archive().close_period(&node.view()) != Ok(false) {
            assert!(Instant::now() < deadline, "the periods are not closed");
        }
    };
    tokio::task::spawn_blocking(index).await.unwrap();
    assert_eq!(world.node(late).archive().cdrs(&all).unwrap().items.len(), 301);
    assert_eq!(world.node(late).status().await.history_copies, 3);
    // A node gives no hash until it has repaired its file.
    let deadline = Instant::now() + Duration::from_secs(60);
    while !world.node(late).hash().await.is_ok_and(|report| report.equal) {
        assert!(Instant::now() < deadline, "the states differ");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    world.stop().await;
}
