//! Starts and inspects child processes for tests.

use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Command, Stdio};
use std::time::{Duration, Instant};

/// A child process that gets SIGTERM when its stdin closes, so it exits even if the tests are killed.
pub struct ChildGuard {
    pub(super) child: Child,
    _input: Option<ChildStdin>,
}

impl ChildGuard {
    pub fn start(program: &Path, arguments: &[&str], out: Stdio, errors: Stdio) -> ChildGuard {
        let script = r#""$@" & pid=$!; trap 'kill -TERM $pid' TERM; read -r _; kill -TERM $pid 2>/dev/null; wait $pid 2>/dev/null"#;
        let mut child = Command::new("bash")
            .args(["-c", script, "guard"])
            .arg(program)
            .args(arguments)
            // A debug build needs seconds to print a backtrace, and its node loses the lease meanwhile.
            .env("RUST_BACKTRACE", "0")
            .stdin(Stdio::piped())
            .stdout(out)
            .stderr(errors)
            .spawn()
            .expect("bash");
        let input = child.stdin.take();
        ChildGuard { child, _input: input }
    }

    pub fn stop(&mut self) {
        self._input = None;
        let deadline = Instant::now() + Duration::from_secs(20);
        while Instant::now() < deadline && matches!(self.child.try_wait(), Ok(None)) {
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

impl Drop for ChildGuard {
    fn drop(&mut self) {
        self.stop();
    }
}

pub(super) fn parent_pid(pid: u32) -> u32 {
    let status = std::fs::read_to_string(format!("/proc/{pid}/status")).expect("the process exists");
    let line = status.lines().find_map(|line| line.strip_prefix("PPid:")).expect("a parent");
    line.trim().parse().expect("a pid")
}

/// Whether all threads of a process are stopped.
pub(super) fn is_stopped(pid: &str) -> bool {
    let Ok(threads) = std::fs::read_dir(format!("/proc/{pid}/task")) else { return false };
    threads.flatten().all(|thread| {
        let stat = std::fs::read_to_string(thread.path().join("stat")).unwrap_or_default();
        stat.rsplit_once(") ").is_some_and(|(_, rest)| rest.starts_with('T'))
    })
}

/// The binary under test.
pub fn tandem() -> PathBuf {
    let built = option_env!("CARGO_BIN_EXE_tandem").map(PathBuf::from);
    std::env::var_os("TANDEM_BIN").map(PathBuf::from).or(built).expect("TANDEM_BIN, or run by cargo test")
}

/// Environment variables for a `tandem` process, as `NAME=value`.
pub type EnvVars = Vec<String>;

/// Offsets the wall clock, for example by `+2h`, with Debian's faketime. The monotonic clocks stay correct, as on a
/// machine whose time is set wrong.
pub fn clock_offset(by: &str) -> EnvVars {
    let library = "LD_PRELOAD=/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1".to_owned();
    vec![library, format!("FAKETIME={by}"), "FAKETIME_DONT_FAKE_MONOTONIC=1".to_owned()]
}

/// Makes a test build imitate a release with this newest state machine version.
pub fn release_with_apply_version(newest: u16) -> EnvVars {
    vec![format!("TANDEM_APPLY_VERSION={newest}")]
}

/// Runs a different binary from the one under test.
pub fn other_binary(program: &Path) -> EnvVars {
    vec![format!("TANDEM_BIN={}", program.display())]
}

pub(super) fn spawn_tandem(arguments: &[&str], settings: &EnvVars, out: Stdio, errors: Stdio) -> ChildGuard {
    let other = settings.iter().find_map(|setting| setting.strip_prefix("TANDEM_BIN="));
    let program = other.map_or_else(|| tandem().to_string_lossy().into_owned(), str::to_owned);
    // Tests stop nodes for less than a lease, and go back to releases that refuse the key.
    let usual = ["TANDEM_NO_FAST_DETECTION=1"].into_iter();
    let settings: Vec<&str> = usual.chain(settings.iter().map(String::as_str)).chain([&*program]).collect();
    ChildGuard::start(Path::new("env"), &[&settings, arguments].concat(), out, errors)
}
