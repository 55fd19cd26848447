//! A node that takes the state first, and fetches the history afterwards.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use tandem_cluster::archive::{ArchiveError, CdrQuery};
use tandem_cluster::{Cluster, ForceQuorumError, MissingFiles, MissingHistory, RestoreOptions};
use tandem_state::archive::Stream;

use crate::world::{World, create_call, end_call, tenant};

const PASSPHRASE: &str = "open sesame, please";

fn flip(path: &PathBuf) {
    use std::os::unix::fs::FileExt as _;
    let (file, mut byte) = (std::fs::File::options().read(true).write(true).open(path).unwrap(), [0]);
    file.read_exact_at(&mut byte, 100).and_then(|()| file.write_all_at(&[!byte[0]], 100)).unwrap();
}

fn all() -> CdrQuery {
    CdrQuery { limit: 1_000, ..CdrQuery::default() }
}

/// A cluster with 300 CDRs, of which the node `late` has none, because the first file of both peers is damaged.
struct Behind {
    world: World,
    late: usize,
    third: usize,
    files: [PathBuf; 2],
    /// From after the first 100 calls.
    backup: Vec<u8>,
}

async fn behind() -> Behind {
    let mut world = World::three().await;
    world.propose(0, tenant("acme")).await;
    world.until_apply_version_is_newest().await;
    world.settle().await;
    let writer = world.leader().await;
    let (late, third, mut backup) = ((writer + 1) % 3, (writer + 2) % 3, Vec::new());
    world.kill(late).await;
    for id in 1..=300_u128 {
        assert!(world.propose(writer, create_call(world.node(writer), id)).await.outcome.is_ok());
        assert!(world.propose(writer, end_call(id)).await.outcome.is_ok());
        if id == 100 {
            backup = backup_of(world.node(writer)).await;
        }
    }
    let files = [writer, third].map(|at| world.data(at).join(format!("archive/cdrs/{:020}.seg", 0)));
    world.settle().await;
    [writer, third].into_iter().for_each(|at| drop(world.node(at).archive().cdrs(&all()).unwrap()));
    files.iter().for_each(flip);
    world.timing[late].history_first_max = 0;
    world.restart(late).await;
    world.until("the node has a lease", |world| world.node(late).lease().holds()).await;
    Behind { world, late, third, files, backup }
}

async fn backup_of(node: &Cluster) -> Vec<u8> {
    let (node, mut backup) = (node.clone(), Vec::new());
    let write = move || node.backup(PASSPHRASE, MissingFiles::Fail, &mut backup).map(|_| backup);
    tokio::task::spawn_blocking(write).await.unwrap().unwrap()
}

/// Indexes the fetched records, and counts the CDRs.
async fn count_cdrs(node: &Cluster) -> usize {
    let (node, deadline) = (node.clone(), Instant::now() + Duration::from_secs(20));
    let count = move || {
        while node.archive().missing_records() > 0 || node.archive().close_period(&node.view()) != Ok(false) {
            assert!(Instant::now() < deadline, "the periods are not closed");
            std::thread::sleep(Duration::from_millis(5));
        }
        node.archive().cdrs(&all()).unwrap().items.len()
    };
    tokio::task::spawn_blocking(count).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_far_behind_votes_and_takes_calls_before_it_has_the_history() {
    let Behind { mut world, late, third, files, .. } = behind().await;
    world.kill(third).await;
    assert!(world.propose(late, create_call(world.node(late), 301)).await.outcome.is_ok());
    assert!(world.propose(late, end_call(301)).await.outcome.is_ok());
    assert!(matches!(world.node(late).archive().cdrs(&all()), Err(ArchiveError::Rebuilding { .. })));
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
    let forced = tandem_cluster::force_quorum(&world.data(late), &[], MissingHistory::Refuse).await;
    assert!(matches!(forced, Err(ForceQuorumError::MissingHistory(_))), "{forced:?}");
    flip(&files[1]);
    world.restart(third).await;
    world.restart(late).await;
    assert_eq!(count_cdrs(world.node(late)).await, 301);
    assert_eq!(world.node(late).status().await.history_copies, 3);
    // A node gives no hash until it has repaired its file.
    let deadline = Instant::now() + Duration::from_secs(60);
    while !world.node(late).hash().await.is_ok_and(|report| report.equal) {
        assert!(Instant::now() < deadline, "the states differ");
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_survivor_without_the_history_takes_what_a_backup_has_and_goes_on_without_the_rest() {
    let Behind { mut world, late, backup, .. } = behind().await;
    for at in 0..3 {
        world.kill(at).await;
    }
    let directory = (&world.data(late)).into();
    let salvaged = tandem_cluster::salvage(&directory).await.unwrap();
    assert!(salvaged.unfetched.iter().any(|what| what.ends_with(" CDRs")), "{:?}", salvaged.unfetched);
    let filled = tandem_cluster::fill_history(&directory, &backup[..], &|_| unreachable!(), PASSPHRASE).await;
    assert!(filled.unwrap() >= 100);
    // Each snapshot that the node has got has left a gap.
    let mut missing = tandem_cluster::examine(&world.data(late)).await.unwrap().missing_history;
    missing.retain(|records| records.stream == Stream::Cdrs);
    assert_eq!(missing[0].first, 100);
    let kept = 301 - missing.iter().map(|records| records.count()).sum::<u64>();
    let lost: Vec<String> = (0..3).filter(|at| *at != late).map(|at| format!("n{}", at + 1)).collect();
    tandem_cluster::force_quorum(&world.data(late), &lost, MissingHistory::Accept).await.unwrap();
    world.restart(late).await;
    world.until("the survivor has a lease", |world| world.node(late).lease().holds()).await;
    assert!(world.propose(late, create_call(world.node(late), 301)).await.outcome.is_ok());
    assert!(world.propose(late, end_call(301)).await.outcome.is_ok());
    assert_eq!(count_cdrs(world.node(late)).await as u64, kept);

    let former = world.node(late).status().await.recovery.lost_nodes[0].id;
    assert!(world.node(late).needs_history_of(former));
    world.node(late).accept_lost_writes(former).unwrap();
    assert!(!world.node(late).needs_history_of(former));

    // A new node, and a restored copy, get the same records and know of the loss.
    let named = missing[0].to_string();
    let (_directory, joined) = world.start_another_at(late, "n4").await;
    assert!(joined.wait_applied(world.node(late).applied(), Duration::from_secs(20)).await);
    assert_eq!(count_cdrs(&joined).await as u64, kept);
    assert!(joined.status().await.recovery.lost_records.iter().any(|lost| lost.to_string() == named));
    let (backup, copy) = (backup_of(&joined).await, tempfile::tempdir().unwrap());
    let (directory, options) = ((&copy.path().join("data")).into(), RestoreOptions::default());
    let restored =
        tandem_cluster::restore(&directory, &backup[..], &|_| unreachable!(), PASSPHRASE, options).await;
    assert!(restored.unwrap().losses.iter().any(|loss| loss.to_string().contains("CDRs (numbers 100 to")));
    joined.shutdown().await;
    world.stop().await;
}
