//! Full, slow, failing and corrupted disks, following deploy/runbooks/disk-full.md and disk-rot.md. The full disk is a
//! small tmpfs if the user may mount one. Otherwise, and for slow and failing disks, the test build injects the fault.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints what it used"
)]

use crate::support::alerts::{await_cleared, await_raised};
use crate::support::demo::Demo;
use crate::support::subnet;
use crate::support::{eventually, scratch};
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tandem_state::alerts::AlertKind;

const LONG: Duration = Duration::from_secs(30);

/// A small tmpfs, if this user may mount one.
struct SmallDisk(PathBuf);

impl SmallDisk {
    fn mount(at: &Path) -> Option<SmallDisk> {
        fs::create_dir_all(at).expect("a folder");
        let mounted = Command::new("mount").args(["-t", "tmpfs", "-o", "size=48m", "tmpfs"]).arg(at).output();
        mounted.is_ok_and(|out| out.status.success()).then(|| SmallDisk(at.to_owned()))
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.0).status();
    }
}

/// How n2's disk is filled and freed.
enum DiskFiller {
    Tmpfs(PathBuf),
    Injected,
}

impl DiskFiller {
    fn fill(&self, demo: &Demo) {
        match self {
            DiskFiller::Tmpfs(filler) => {
                let mut file = fs::File::create(filler).expect("a file");
                let block = vec![0; 64 * 1024];
                while file.write_all(&block).is_ok() {}
                while file.write_all(&[0]).is_ok() {}
            }
            DiskFiller::Injected => assert_eq!(demo.fault(2, "disk full"), "done"),
        }
    }

    fn free(&self, demo: &Demo) {
        match self {
            DiskFiller::Tmpfs(filler) => fs::remove_file(filler).expect("the filler is removed"),
            DiskFiller::Injected => assert_eq!(demo.fault(2, "disk ok"), "done"),
        }
    }
}

fn make_leader(demo: &Demo, node: u8) {
    let (code, _, error) = demo.cli(1, &["cluster", "transfer-leader", &format!("n{node}")]);
    assert_eq!(code, 0, "{error}");
    eventually(LONG, "the node becomes leader", || (demo.leader(1) == Some(node)).then_some(()));
}

/// Checks that a node other than n2 becomes leader and accepts writes.
fn assert_another_node_leads(demo: &Demo) {
    eventually(LONG, "another node leads", || demo.leader(1).filter(|leader| *leader != 2));
    let (code, _, error) = demo.cli(1, &["apply", "-f", &demo.dir.join("apply.yaml").to_string_lossy()]);
    assert_eq!(code, 0, "{error}");
    let (code, _, error) = demo.cli(1, &["cluster", "transfer-leader", "n3"]);
    assert_eq!(code, 0, "{error}");
}

fn storage(demo: &Demo, via: u8) -> Option<String> {
    Some(demo.member(via, 2)?["storage"].as_str()?.to_owned())
}

fn await_recovered(demo: &Demo) {
    eventually(LONG, "n2 is healthy and has caught up", || {
        let (n1, n2) = (demo.member(1, 1)?, demo.member(1, 2)?);
        let is_healthy = n2["storage"] == "ok" && n2["state"] == "up";
        (is_healthy && n2["applied"].as_u64()? + 5 >= n1["applied"].as_u64()?).then_some(())
    });
    let (code, out, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
}

#[test]
fn a_leader_with_a_full_disk_steps_down_and_recovers_when_space_is_freed() {
    let net = subnet();
    let dir = scratch(&format!("demo-{net}"));
    let mounted = SmallDisk::mount(&dir.join("n2/data"));
    let disk_filler = match &mounted {
        Some(disk) => DiskFiller::Tmpfs(disk.0.join("filler")),
        None => DiskFiller::Injected,
    };
    println!(
        "the full disk is {}",
        if mounted.is_some() { "a tmpfs of 48 MiB" } else { "an injected fault" }
    );
    let demo = Demo::start_in(net, dir);
    make_leader(&demo, 2);
    disk_filler.fill(&demo);
    eventually(LONG, "n2 reports a full disk", || (storage(&demo, 1)? == "full").then_some(()));
    let (_, out, _) = demo.cli(1, &["cluster", "status"]);
    assert!(out.contains("n2: its disk is full: "), "{out}");
    let (_, page) = demo.get(2, "/metrics").expect("n2 answers");
    assert!(page.contains("tandem_storage_trouble{kind=\"full\"} 1"), "no metric");
    assert_another_node_leads(&demo);
    assert_eq!(storage(&demo, 1).as_deref(), Some("full"));
    eventually(LONG, "n2 is declared down, and the cluster cannot lose another node", || {
        let (status, n2) = (demo.status(1)?, demo.member(1, 2)?);
        let is_at_risk = status["quorum"] == true && status["survives"]["any_one_node"] == false;
        (is_at_risk && n2["state"] == "down" && n2["lease_ms"] == 0 && n2["rtt_ms"].is_f64()).then_some(())
    });
    assert_eq!(await_raised(&demo, 1, AlertKind::NodeDisk)["subject"], "n2");
    assert_eq!(await_raised(&demo, 1, AlertKind::NodeDown)["subject"], "n2");
    let pid = demo.pid(2);
    disk_filler.free(&demo);
    await_recovered(&demo);
    await_cleared(&demo, 1, AlertKind::NodeDisk);
    await_cleared(&demo, 1, AlertKind::NodeDown);
    assert_eq!(demo.pid(2), pid, "n2 was not restarted");
    drop(demo);
    drop(mounted);
}

#[test]
fn a_leader_with_a_slow_disk_steps_down_and_only_persistent_io_errors_stop_a_node() {
    let demo = Demo::start();
    make_leader(&demo, 2);
    assert_eq!(demo.fault(2, "disk slow 300"), "done");
    eventually(LONG, "n2 reports a slow disk", || (storage(&demo, 1)? == "slow").then_some(()));
    assert_another_node_leads(&demo);
    let alert = await_raised(&demo, 1, AlertKind::NodeDisk);
    assert!(alert["subject"] == "n2" && alert["message"].to_string().contains("slow"), "{alert}");
    assert_eq!(demo.fault(2, "disk ok"), "done");
    await_recovered(&demo);
    await_cleared(&demo, 1, AlertKind::NodeDisk);

    // A few failed syncs: the affected records are rewritten to new files.
    assert_eq!(demo.fault(2, "disk eio 4"), "done");
    let (code, _, error) = demo.cli(1, &["apply", "-f", &demo.dir.join("apply.yaml").to_string_lossy()]);
    assert_eq!(code, 0, "{error}");
    await_recovered(&demo);
    // They also survive a power cut.
    let pid = demo.pid(2);
    demo.power_cut(2);
    demo.await_exit(pid);
    demo.restart(2);
    await_recovered(&demo);

    // Persistent I/O errors stop the node with a message for the operator.
    let pid = demo.pid(2);
    assert_eq!(demo.fault(2, "disk eio 1000000"), "done");
    demo.await_exit(pid);
    let log = fs::read_to_string(demo.dir.join("n2/by-hand.log")).expect("its log");
    assert!(log.contains("after a fatal error"), "{log}");
    demo.restart(2);
    await_recovered(&demo);
}

#[test]
fn a_follower_whose_slow_disk_keeps_costing_its_lease_stays_back_until_the_disk_recovers() {
    let demo = Demo::start();
    make_leader(&demo, 1);
    assert_eq!(demo.fault(2, "disk slow 1200"), "done");
    eventually(2 * LONG, "n2 steps back", || demo.metric(2, "tandem_node_step_backs_total"));
    assert!(demo.get(2, "/readyz").is_ok_and(|(status, why)| status == 503 && why.contains("too slow")));
    assert_eq!(await_raised(&demo, 1, AlertKind::NodeDisk)["subject"], "n2");
    assert!(demo.items(1, "/v1/alerts").iter().all(|alert| alert["kind"] != "public_address_unreachable"));
    assert_eq!(demo.fault(2, "disk ok"), "done");
    await_recovered(&demo);
    assert_eq!(demo.metric(2, "tandem_node_step_backs_total"), Some(1.0));
}

#[test]
fn a_corrupt_segment_stops_the_node_with_the_file_name_and_replacement_advice() {
    let demo = Demo::start();
    let (code, _, error) = demo.cli(1, &["cluster", "transfer-leader", "n1"]);
    assert_eq!(code, 0, "{error}");
    let pid = demo.pid(2);
    demo.kill(2);
    demo.await_exit(pid);
    let raft = demo.dir.join("n2/data/raft");
    let file = fs::read_dir(&raft)
        .expect("the log")
        .filter_map(Result::ok)
        .map(|entry| entry.path())
        .find(|path| path.extension().is_some_and(|extension| extension == "seg"));
    let file = file.expect("a Raft segment file");
    let mut bytes = fs::read(&file).expect("the file");
    bytes[100] ^= 0xff;
    fs::write(&file, bytes).expect("the file");
    demo.restart(2);
    let message = eventually(LONG, "n2 reports the corruption", || {
        let log = fs::read_to_string(demo.dir.join("n2/by-hand.log")).ok()?;
        log.contains("is damaged at byte").then_some(log)
    });
    assert!(message.contains(&*file.to_string_lossy()), "{message}");
    assert!(message.contains("tandem cluster remove"), "{message}");
    // Follow the message's advice.
    let (code, _, error) = demo.cli(1, &["cluster", "remove", "n2"]);
    assert_eq!(code, 0, "{error}");
    demo.join_node(4, 1);
    demo.restart(4);
    eventually(LONG, "n4 votes", || (demo.voters(1) == ["n1", "n3", "n4"]).then_some(()));
    let (code, out, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
}

#[test]
fn a_lost_archive_index_is_rebuilt_at_the_next_start() {
    let demo = Demo::start();
    let pid = demo.pid(2);
    demo.kill(2);
    demo.await_exit(pid);
    fs::remove_dir_all(demo.dir.join("n2/data/archive/index")).expect("the index");
    fs::write(demo.dir.join("n2/data/archive/index"), b"no index").expect("a file in its place");
    demo.restart(2);
    eventually(LONG, "n2 answers from its archive", || {
        let (status, _) = demo.get(2, "/v1/audit").ok()?;
        (status == 200).then_some(())
    });
    let audit = |node| demo.items(node, "/v1/audit?limit=500");
    eventually(LONG, "both nodes return the same audit records", || {
        (!audit(1).is_empty() && audit(1) == audit(2)).then_some(())
    });
}

#[test]
fn a_past_month_is_closed_and_its_lost_index_is_rebuilt_when_a_query_needs_it() {
    let demo = Demo::start();
    let audit = |node| demo.items(node, "/v1/audit?limit=500");
    let before = audit(2);
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(34 * 86_400));
    let archive = demo.dir.join("n2/data/archive");
    eventually(LONG, "the open index is replaced", || (!archive.join("index").exists()).then_some(()));
    assert!(demo.metric(2, r#"tandem_archive_periods{stream="audit"}"#) >= Some(1.0));
    assert!(!before.is_empty() && audit(2).ends_with(&before));

    for file in fs::read_dir(archive.join("periods")).expect("the periods") {
        fs::remove_file(file.expect("a period").path()).expect("its file");
    }
    let status = || demo.get(2, "/v1/audit?limit=500").expect("a response").0;
    eventually(LONG, "the period is rebuilt", || {
        let is_rebuilt = fs::read_dir(archive.join("periods")).ok()?.next().is_some();
        (status() == 200 && is_rebuilt).then_some(())
    });
    assert!(audit(2).ends_with(&before));
}

#[test]
fn the_leader_stays_when_all_disks_are_slow_even_if_its_own_is_detected_first() {
    let demo = Demo::start();
    make_leader(&demo, 2);
    // The leader completes three slow flushes while the others are still in their second.
    for (node, ms) in [(1, 600), (3, 600), (2, 260)] {
        assert_eq!(demo.fault(node, &format!("disk slow {ms}")), "done");
    }
    let is_slow = |node: &serde_json::Value| node["storage"] == "slow";
    eventually(LONG, "all nodes report slow disks", || {
        demo.status(2)?["nodes"].as_array()?.iter().all(is_slow).then_some(())
    });
    assert_eq!(
        (demo.leader(2), demo.metric(2, r#"tandem_leader_handovers_total{why="disk"}"#)),
        (Some(2), None)
    );
}
