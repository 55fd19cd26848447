//! The background migration to format 6, periods and bundles, with a call up and `kill -9` after each step.

use std::time::Duration;

use serde_json::Value;

use super::versions::{await_rejoined, stop};
use crate::support::demo::{Demo, clock_offset, release_with_apply_version};
use crate::support::talk::ConnectedCall;
use crate::support::{SOON, eventually, subnet};

/// The certificates of the nodes last for 90 days.
const MONTHS: u32 = 2;
const MONTH: Duration = Duration::from_secs(34 * 86_400);
const MAILBOXES: usize = 8;
const MESSAGES: &str = "/v1/tenants/acme/messages";

/// A second of 8-bit audio, whose bytes are all ASCII.
fn wav(nth: usize) -> String {
    let head =
        "RIFF\x24\x20\0\0WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x40\x1f\0\0\x01\0\x08\0data\0\x20\0\0";
    head.chars()
        .chain((0..0x2000).map(|at| if (at / (nth + 2)).is_multiple_of(2) { 'A' } else { '~' }))
        .collect()
}

/// A cluster of version 5 with a call in each of the last months, and old voicemail.
fn with_history() -> Demo {
    let past = clock_offset(&format!("-{}s", (MONTH * MONTHS).as_secs()));
    let demo = Demo::start_new_with_env(subnet(), &[past, release_with_apply_version(5)].concat());
    for month in 1..=MONTHS {
        let mut call = ConnectedCall::begin(&demo, (1, 2));
        call.hang_up();
        demo.cdr(&call.caller.account, &call.callee.account.number);
        demo.set_clocks_ahead(&[1, 2, 3], MONTH * month);
    }
    for nth in 0..MAILBOXES {
        let path =
            format!("/v1/tenants/acme/migration/messages?mailbox={}&time=2020-01-01T09:00:00Z", 101 + nth);
        let (status, text) = demo.request(1, "POST", &path, &wav(nth)).unwrap();
        assert_eq!(status, 200, "{text}");
    }
    demo
}

fn data(demo: &Demo, node: u8) -> (Vec<Value>, Vec<Value>, Vec<Vec<u8>>) {
    let messages = demo.items(node, MESSAGES);
    let audio =
        |one: &Value| demo.download(node, &format!("{MESSAGES}/{}/sound", one["id"].as_str().unwrap()));
    let all = messages.iter().map(audio).collect();
    (demo.items(node, "/v1/cdrs"), messages, all)
}

/// The files and folders that the migration has made on n3 so far.
fn steps(demo: &Demo) -> usize {
    let count =
        |folder: &str| std::fs::read_dir(demo.dir.join("n3/data").join(folder)).map_or(0, Iterator::count);
    count("archive/periods") + count("files/bundles/1")
}

fn is_migrated(demo: &Demo) -> bool {
    let periods = demo.metric(3, r#"tandem_archive_periods{stream="cdrs"}"#);
    periods >= Some(1.0)
        && demo.metric(3, "tandem_bundles") == Some(MAILBOXES as f64)
        && !demo.dir.join("n3/data/archive/index").exists()
}

#[test]
fn a_node_that_is_killed_at_each_step_of_the_migration_loses_nothing_and_drops_no_call() {
    let demo = with_history();
    let (before, audit) = (data(&demo, 3), demo.items(3, "/v1/audit?limit=500"));
    assert_eq!((before.0.len(), before.1.len(), steps(&demo)), (MONTHS as usize, MAILBOXES, 0));
    for node in [1, 2] {
        stop(&demo, node);
        demo.restart(node);
        await_rejoined(&demo, 3, node);
    }
    let mut call = ConnectedCall::begin(&demo, (1, 2));
    // These phones send no RTP, and the restarts can outlast the media timeout.
    call.renegotiate("sendonly");
    stop(&demo, 3);

    let mut kills = 0;
    loop {
        demo.restart(3);
        let (known, began) = (steps(&demo), std::time::Instant::now());
        // A step takes milliseconds, so this looks more often than `eventually`.
        let mut rounds = 0..;
        let has_stepped = loop {
            assert!(began.elapsed() < SOON * 12, "the migration stands still");
            std::thread::sleep(Duration::from_millis(2));
            if steps(&demo) > known || (rounds.next().unwrap() % 250 == 249 && is_migrated(&demo)) {
                break steps(&demo) > known;
            }
        };
        if !has_stepped {
            break;
        }
        let pid = demo.pid(3);
        demo.kill(3);
        demo.await_exit(pid);
        kills += 1;
    }
    assert!(kills > MONTHS, "{kills} kills");

    await_rejoined(&demo, 1, 3);
    for node in 1..=3 {
        eventually(SOON * 3, "all data", || (data(&demo, node) == before).then_some(()));
        assert!(demo.items(node, "/v1/audit?limit=500").ends_with(&audit), "at n{node}");
    }
    call.renegotiate("sendrecv");
    call.hang_up();
    let (code, out, error) = demo.cli(1, &["cluster", "hash"]);
    assert_eq!(code, 0, "{out}{error}");
}
