//! Two full sites and a witness: leadership, `doctor`, and calls and voicemail while a site is lost.

use crate::calls::voicemail::{TONE, audio, message, start_message};
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, ivr};
use std::time::Duration;

/// The number of complete replicated files on a node's disk.
fn stored_files(demo: &Demo, node: u8) -> usize {
    let entries =
        std::fs::read_dir(demo.dir.join(format!("n{node}/data/files"))).expect("the folder of files");
    entries.flatten().filter(|entry| entry.path().extension().is_none()).count()
}

/// Takes a backup at this node, and returns its bytes.
fn backup_size(demo: &Demo, node: u8) -> u64 {
    let file = demo.dir.join("backup");
    let settings = [
        format!("TANDEM_API=http://127.0.{}.{node}:8080", demo.net),
        format!("TANDEM_TOKEN={}", demo.token()),
        "TANDEM_PASSPHRASE=open-sesame-please".to_owned(),
    ];
    let (code, _, error) = demo.cli_with_env(&settings, &["backup", &file.to_string_lossy()]);
    assert_eq!(code, 0, "{error}");
    std::fs::metadata(file).expect("the backup").len()
}

fn await_site(demo: &Demo, via: u8, site: &str, level: &str) {
    eventually(SOON * 3, &format!("doctor says {level} for the site {site}"), || {
        demo.doctor_finding(via, via, &format!("site {site}")).filter(|(found, _)| found == level)
    });
}

/// Kills these nodes without a notice, and waits until `via` has a quorum and shows them as down.
fn lose(demo: &Demo, nodes: &[u8], via: u8) {
    demo.kill_watchdogs(nodes);
    eventually(SOON * 3, "the site is down and the cluster goes on", || {
        let is_down = |node: &u8| demo.member(via, *node).is_some_and(|member| member["state"] == "down");
        let is_ready = demo.get(via, "/readyz").ok()?.0 == 200;
        (nodes.iter().all(is_down) && is_ready && demo.leader(via).is_some()).then_some(())
    });
}

#[test]
fn a_witness_passes_doctor_and_gives_up_leadership() {
    let demo = Demo::start_with_layout("witness");
    for site in ["east", "west", "north"] {
        await_site(&demo, 3, site, "ok");
    }
    assert_eq!(demo.doctor_finding(3, 3, "phones").expect("a finding").0, "ok");
    assert_eq!(demo.doctor_finding(3, 3, "sip.advertise"), None);

    // The command fails if the witness has handed leadership on before the old leader noticed the transfer.
    let _ = demo.cli(1, &["cluster", "transfer-leader", "n3"]);
    eventually(SOON, "the witness has handed leadership to a full node", || {
        demo.metric(3, r#"tandem_leader_handovers_total{why="witness"}"#)?;
        demo.leader(3).filter(|leader| *leader != 3)
    });
}

#[test]
fn voicemail_works_while_a_site_is_lost_and_never_reaches_the_witness() {
    let demo = Demo::start_with_layout("witness");
    let (desk, a) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &desk.number);
    lose(&demo, &[1], 2);
    await_site(&demo, 2, "west", "warning");

    let caller = start_message(&demo, &a, 2);
    // The length of the message.
    std::thread::sleep(Duration::from_secs(4));
    caller.hang_up();
    let stored = message(&demo, 3);
    assert!(audio(&demo, 3, &stored).energy_share(TONE) > 0.8, "the witness serves the audio from west");
    assert!(backup_size(&demo, 3) > 4 * 8_000, "the witness's backup has the audio");
    assert!(demo.metric(2, "tandem_files_single_copy_total").is_some_and(|count| count >= 1.0));

    demo.restart(1);
    eventually(SOON * 6, "east has fetched the message", || (stored_files(&demo, 1) > 0).then_some(()));
    await_site(&demo, 2, "west", "ok");
    lose(&demo, &[2], 1);
    assert!(audio(&demo, 1, &stored).energy_share(TONE) > 0.8);
    assert_eq!(stored_files(&demo, 3), 0);
}

#[test]
fn a_site_without_disk_space_holds_up_no_voicemail_of_the_other_and_plays_it() {
    let demo = Demo::start_with_layout("witness");
    let (desk, a) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &desk.number);
    assert_eq!(demo.fault(1, "disk free 1900"), "done");
    let caller = start_message(&demo, &a, 2);
    // The length of the message.
    std::thread::sleep(Duration::from_secs(4));
    caller.hang_up();
    let stored = message(&demo, 1);
    assert!(audio(&demo, 1, &stored).energy_share(TONE) > 0.8);
    assert!(demo.metric(2, "tandem_files_single_copy_total").is_some_and(|count| count >= 1.0));
}

#[test]
fn four_full_nodes_and_a_witness_survive_the_loss_of_either_site() {
    let demo = Demo::start_with_layout("witness-five");
    for (site, lost, left) in [("east", [1, 2], [3, 4]), ("west", [3, 4], [1, 2])] {
        await_site(&demo, 5, site, "ok");
        lose(&demo, &lost, left[0]);
        eventually(SOON * 3, "the second node takes calls", || {
            (demo.get(left[1], "/readyz").ok()?.0 == 200).then_some(())
        });
        let (a, b) = (demo.account(), demo.account());
        let mut caller = Phone::registered(&demo, &a, left[0]);
        let mut callee = Phone::registered(&demo, &b, left[1]);
        demo.await_registrations(left[0], &b, 1);
        assert_eq!(caller.try_call(&mut callee, SOON), Ok(()), "without {site}");
        for node in lost {
            demo.restart(node);
        }
    }
}
