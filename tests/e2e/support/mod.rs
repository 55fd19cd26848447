//! Support code for the end-to-end tests: a three-node demo cluster on its own subnet, test phones in Rust, SIPp and
//! real softphones, lossy links, and polling with a deadline.
#![allow(unreachable_pub, reason = "support code of a test binary")]

pub mod alerts;
pub mod baresip;
pub mod bot;
pub mod browser;
pub mod calendars;
pub mod carrier;
pub mod chat;
pub mod demo;
pub mod disk_search;
pub mod emergency;
pub mod ivr;
pub mod linphone;
pub mod lossy_link;
pub mod mails;
pub mod markdown;
pub mod namespace;
pub mod oidc;
pub mod phone;
pub mod pjsua;
pub mod postgres;
pub mod proxy;
pub mod rtp;
pub mod sandbox;
pub mod shop;
pub mod sipp;
pub mod sms;
pub mod softphone;
pub mod speech;
pub mod standing_calls;
mod subnet;
pub mod talk;
pub mod teams;
pub mod timing;
pub mod tone;
pub mod wan_link;
pub mod web;
pub mod web_push;
pub mod webhook_receiver;

use std::path::PathBuf;
use std::time::{Duration, Instant};

pub use subnet::subnet;

/// Polls `check` until it returns a value. Panics with `what` on timeout.
#[track_caller]
pub fn eventually<T>(within: Duration, what: &str, mut check: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + within;
    loop {
        if let Some(value) = check() {
            return value;
        }
        assert!(Instant::now() < deadline, "not within {within:?}: {what}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// `TANDEM_TEST_DIR`, or a folder of the build directory.
fn scratch_root() -> PathBuf {
    let built = || option_env!("CARGO_TARGET_TMPDIR").map_or_else(std::env::temp_dir, PathBuf::from);
    let root = std::env::var_os("TANDEM_TEST_DIR").map_or_else(built, PathBuf::from);
    std::fs::create_dir_all(&root).expect("a directory for the tests");
    root
}

pub fn is_root() -> bool {
    std::os::unix::fs::MetadataExt::uid(&std::fs::metadata("/proc/self").expect("procfs")) == 0
}

/// Creates an empty directory that no other test has. It is not removed afterwards, so that failures can be inspected.
pub fn scratch(name: &str) -> PathBuf {
    let dir = scratch_root().join(format!("{name}-{}", std::process::id()));
    let _ = std::fs::remove_dir_all(&dir);
    std::fs::create_dir_all(&dir).expect("a directory for the test");
    dir
}

/// The timeout for things that happen immediately unless the machine is very busy.
pub const SOON: Duration = Duration::from_secs(10);
