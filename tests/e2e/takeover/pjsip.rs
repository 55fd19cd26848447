//! PJSIP phones send RTP to the source of the last packet that they received. Their audio must follow a call to its new
//! node, although the previous node's last packets arrive after the re-INVITE.
#![allow(
    clippy::indexing_slicing,
    clippy::print_stdout,
    reason = "a test may panic, and prints what it measured"
)]

use crate::support::demo::Demo;
use crate::support::pjsua::{Pjsua, longest_gap};
use crate::support::{SOON, eventually, namespace, timing};
use std::time::Duration;

const TONES: [f64; 2] = [500.0, 1_300.0];
/// The number of 20 ms frames to record after the fault. The previous node relays for at most two seconds.
const FRAMES_AFTER_FAULT: usize = 300;

/// Applies a fault to the owner of a call between two phones. Returns the longest gap that either phone then plays.
fn gap_after(fault: impl FnOnce(&Demo)) -> Duration {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let callee = Pjsua::start(&demo, &b, 3, TONES[1], None);
    eventually(SOON * 3, "the callee is registered", || {
        demo.items(1, "/v1/tenants/acme/registrations").pop()
    });
    let caller = Pjsua::start(&demo, &a, 1, TONES[0], Some(&b.number));
    let heard = || [callee.frames_with(TONES[0]), caller.frames_with(TONES[1])];
    let before = eventually(SOON * 3, "both phones hear each other for a second", || {
        let heard = heard();
        heard.iter().all(|frames| frames.ends_with(&[true; 50])).then(|| heard.map(|frames| frames.len()))
    });

    fault(&demo);
    let heard = eventually(SOON * 3, "the phones have listened", || {
        Some(heard()).filter(|heard| (0..2).all(|side| heard[side].len() > before[side] + FRAMES_AFTER_FAULT))
    });
    let calls = demo.items(2, "/v1/calls");
    assert!(calls.len() == 1 && calls[0]["node"] != "n1", "{calls:?}");
    for (frames, phone) in heard.iter().zip([&callee, &caller]) {
        assert!(frames[frames.len() - 100..].contains(&true), "the phone stays silent:\n{}", phone.log());
    }
    let gap = (0..2).map(|side| longest_gap(&heard[side][before[side]..])).max().unwrap_or_default();
    println!("longest gap: {gap:?}");
    gap
}

#[test]
fn a_drain_is_not_heard_for_more_than_300_ms() {
    namespace::isolated(|| {
        let gap = gap_after(|demo| assert_eq!(demo.cli(2, &["node", "drain", "n1"]).0, 0));
        assert!(gap <= timing::limit(Duration::from_millis(300)), "{gap:?}");
    });
}

#[test]
fn audio_returns_after_the_node_is_killed() {
    namespace::isolated(|| {
        let gap = gap_after(|demo| demo.kill(1));
        assert!(gap <= timing::limit(Duration::from_secs(1)), "{gap:?}");
    });
}
