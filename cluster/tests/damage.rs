//! Damaged files and archive segments on real nodes: reads repair them from peers, and the rest is reported.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use crate::world::{World, tenant};
use tandem_cluster::MissingFiles;
use tandem_cluster::archive::ArchiveError;
use tandem_cluster::{Cluster, DAMAGE_CHECK, HAS_DAMAGE};
use tandem_state::config::{ConfigChange, Object};
use tandem_state::{Command, FileHash};

/// Three parts of a download.
fn content(octet: u8) -> Vec<u8> {
    vec![octet; 300_000]
}

fn path(world: &World, at: usize, hash: FileHash) -> PathBuf {
    world.data(at).join("files").join(hash.to_string())
}

/// Stores a prompt of the tenant `acme`, and waits until all nodes have it.
async fn store(world: &World, octet: u8) -> FileHash {
    let hash = world.node(0).store_file(content(octet)).await.unwrap();
    let (name, created) = (format!("prompt-{octet}"), world.node(0).now());
    let object = Object { name, display_name: None, hash, bytes: 300_000, created, text: String::new() };
    let changes = vec![ConfigChange::put("acme", object)];
    world.propose(0, Command::Configure { changes }).await.outcome.unwrap();
    world.settle().await;
    for at in 0..3 {
        assert!(world.node(at).file(hash).await.unwrap().is_some());
    }
    hash
}

fn flip(world: &World, at: usize, hash: FileHash) {
    let mut bytes = fs::read(path(world, at, hash)).unwrap();
    bytes[200_000] ^= 1;
    fs::write(path(world, at, hash), bytes).unwrap();
}

async fn download(node: &Cluster, hash: FileHash) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    loop {
        let (length, part) = node.file_part(hash, bytes.len() as u64).await.unwrap()?;
        bytes.extend(part);
        if bytes.len() as u64 >= length {
            return Some(bytes);
        }
    }
}

/// Waits until the node's warning names this many files.
async fn until_warned_of(node: &Cluster, count: usize) {
    let deadline = Instant::now() + Duration::from_secs(40);
    loop {
        let warning = node.doctor().await.into_iter().find(|finding| finding.check == DAMAGE_CHECK);
        if warning.as_ref().map_or(0, |warning| warning.what.split(", ").count()) == count {
            return;
        }
        assert!(Instant::now() < deadline, "{warning:?}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn every_kind_of_read_returns_intact_data_and_repairs_the_local_copy() {
    let world = World::three().await;
    world.make_calls(20).await;
    let (node, hash) = (world.node(1), store(&world, 1).await);
    let is_repaired = || fs::read(path(&world, 1, hash)).unwrap() == content(1);

    flip(&world, 1, hash);
    assert!(download(node, hash).await == Some(content(1)) && is_repaired());
    fs::write(path(&world, 1, hash), &content(1)[..1_000]).unwrap();
    assert!(download(node, hash).await == Some(content(1)) && is_repaired());
    fs::remove_file(path(&world, 1, hash)).unwrap();
    assert!(node.file(hash).await.unwrap() == Some(content(1)) && is_repaired());

    world.flip_record(1, "cdrs", 7);
    assert_eq!(node.archive().cdrs_from(0, 100).unwrap(), world.node(0).archive().cdrs_from(0, 100).unwrap());

    flip(&world, 1, hash);
    world.flip_record(1, "events", 9);
    let cluster = node.clone();
    let backup = move || cluster.backup("open sesame, please", MissingFiles::Fail, std::io::sink());
    tokio::task::spawn_blocking(backup).await.unwrap().unwrap();
    assert!(is_repaired());
    world.assert_equal().await;
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn damage_is_reported_until_a_peer_with_an_intact_copy_returns_also_after_a_restart() {
    let mut world = World::three().await;
    world.make_calls(20).await;
    let hash = store(&world, 1).await;
    world.kill(2).await;
    for at in [0, 1] {
        flip(&world, at, hash);
        world.flip_record(at, "cdrs", 7);
    }
    assert!(download(world.node(1), hash).await.is_none());
    let read = world.node(1).archive().cdrs_from(0, 100);
    assert!(matches!(read, Err(ArchiveError::Damaged { .. })), "{read:?}");
    until_warned_of(world.node(1), 2).await;
    for (missing, is_made) in [(MissingFiles::Fail, false), (MissingFiles::Skip, true)] {
        let cluster = world.node(1).clone();
        let backup = move || cluster.backup("open sesame, please", missing, std::io::sink());
        assert_eq!(tokio::task::spawn_blocking(backup).await.unwrap().is_ok(), is_made);
    }
    let report = world.node(0).hash().await.unwrap();
    assert!(!report.equal && report.nodes[1].error.as_ref().unwrap().starts_with(HAS_DAMAGE), "{report:#?}");

    let list = world.data(1).join("damage.json");
    let is_listed = |text: String| text.contains("cdrs") && text.contains(&hash.to_string());
    world.until("the damage is noted on the disk", |_| fs::read_to_string(&list).is_ok_and(is_listed)).await;
    world.kill(1).await;
    world.restart(1).await;
    until_warned_of(world.node(1), 2).await;

    world.restart(2).await;
    for at in [0, 1] {
        until_warned_of(world.node(at), 0).await;
        assert!(fs::read(path(&world, at, hash)).unwrap() == content(1));
        assert_eq!(world.node(at).archive().cdrs_from(0, 100).unwrap().len(), 20);
    }
    world.assert_equal().await;
    world.stop().await;
}

/// Restarts n2 with this progress of its scrub, and waits for the end of the pass.
async fn scrub(world: &mut World, progress: &str) {
    let file = world.data(1).join("scrub.json");
    world.kill(1).await;
    fs::write(&file, progress).unwrap();
    world.timing[1].scrub_delay = Duration::from_millis(500);
    world.restart(1).await;
    let is_over = |text: String| text.contains("\"is_running\": false");
    world.until("the pass is over", |_| fs::read_to_string(&file).is_ok_and(is_over)).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_scrub_continues_where_it_was_and_repairs_data_that_nobody_reads() {
    let mut world = World::three().await;
    world.make_calls(1).await;
    let mut files = [(store(&world, 1).await, content(1)), (store(&world, 2).await, content(2))];
    files.sort();
    let is_intact =
        |world: &World, nth: usize| fs::read(path(world, 1, files[nth].0)).unwrap() == files[nth].1;
    files.iter().for_each(|(hash, _)| flip(&world, 1, *hash));

    let began_s = world.node(0).now().0 / 1000;
    let last = files[0].0;
    let progress = format!(r#"{{"began_s": {began_s}, "is_running": true, "streams": 5, "file": "{last}"}}"#);
    scrub(&mut world, &progress).await;
    world.until("the second file is repaired", |world| is_intact(world, 1)).await;
    assert!(!is_intact(&world, 0), "the pass was already past it");

    scrub(&mut world, "{}").await;
    world.until("the first file is repaired", |world| is_intact(world, 0)).await;
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn the_scrub_repairs_the_archive_and_reports_a_file_that_all_nodes_have_lost() {
    let mut world = World::three().await;
    world.make_calls(1).await;
    let (name, created) = ("lost".to_owned(), world.node(0).now());
    let object =
        Object { name, display_name: None, hash: FileHash([7; 32]), bytes: 1, created, text: String::new() };
    let changes = vec![ConfigChange::put("acme", object)];
    world.propose(1, Command::Configure { changes }).await.outcome.unwrap();
    // A repair closes the segment, and a start reads only the last one.
    world.node(1).archive().audit(None, 1).unwrap();
    world.flip_record(1, "audit", 0);
    world.node(1).archive().audit(None, 100).unwrap();
    world.propose(1, tenant("globex")).await.outcome.unwrap();
    let segment = world.flip_record(1, "audit", 0);
    let damaged = fs::read(&segment).unwrap();

    scrub(&mut world, "{}").await;
    assert!(fs::read(&segment).unwrap() != damaged);
    until_warned_of(world.node(1), 1).await;
    let changes = vec![ConfigChange::remove::<Object>("acme", "lost")];
    world.propose(1, Command::Configure { changes }).await.outcome.unwrap();
    until_warned_of(world.node(1), 0).await;
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_restart_forgets_no_incident_no_sent_alert_and_no_emergency_call() {
    use tandem_state::alerts::{Alert, AlertKind};
    let mut world = World::one().await;
    let (node, alert) =
        (world.node(0).clone(), Alert::warning(AlertKind::CallsLost, "n1", "Calls were lost."));
    let call = tandem_state::emergency::EmergencyCall { id: tandem_state::CallId(7), ..Default::default() };
    node.alert_board().happened(alert.clone(), node.now());
    node.emergency_outbox().report(call.clone());
    node.alert_board().sent().note("pager", &alert, true);
    drop(node);
    let is_stored = |world: &World| {
        std::fs::read(world.data(0).join("alerts"))
            .is_ok_and(|bytes| bytes.windows(5).any(|five| five == b"pager"))
    };
    world.until("the file is written", is_stored).await;
    world.kill(0).await;
    world.restart(0).await;
    let node = world.node(0);
    assert!(node.status().await.alerts.iter().any(|listed| listed.message == alert.message));
    assert_eq!(Vec::from_iter(node.alert_board().sent().open("pager").into_values()), [alert]);
    assert_eq!(node.unreported_emergency_calls(), [call]);
    world.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_node_repairs_its_deleted_incarnation_file() {
    let mut world = World::three().await;
    let before = world.node(1).incarnation();
    world.kill(1).await;
    fs::remove_file(world.data(1).join("incarnation")).unwrap();
    world.restart(1).await;
    assert!(world.node(1).incarnation() > before);
    world.propose(1, Command::Tick).await.outcome.unwrap();
    world.stop().await;
}
