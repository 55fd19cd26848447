//! Runs a node under a shell wrapper that stops it when the wrapper's stdin closes. The node therefore exits even if
//! the runner is killed or interrupted. If the node does not shut down in time, for example because it is paused, the
//! wrapper kills the watchdog, and the worker dies with it.

use anyhow::Context;
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsString;
use std::fs::File;
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};

/// A node's wrapper process.
pub(crate) struct Process {
    child: Child,
    input: Option<ChildStdin>,
}

/// Gives the node ten seconds to end calls and close files. `%1` refers to the watchdog only while it runs, so a reused
/// pid is never signalled.
const SCRIPT: &str = r#"
trap '' INT TERM
(trap - INT TERM; exec "$@") &
read -r _
kill -TERM %1 2>/dev/null
for _ in {1..100}; do
    [ -n "$(jobs -rp)" ] || exit 0
    sleep 0.1
done
kill -KILL %1 2>/dev/null
wait %1 2>/dev/null
"#;

impl Process {
    /// Starts a program and appends its output to `log`.
    pub(crate) fn start(command: &[OsString], log: &Path) -> anyhow::Result<Process> {
        let log = File::options().create(true).append(true).open(log)?;
        let mut child = Command::new("bash")
            .args(["-c", SCRIPT, "process"])
            .args(command)
            .stdin(Stdio::piped())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()
            .context("bash")?;
        let input = child.stdin.take();
        Ok(Process { child, input })
    }

    /// Requests a shutdown without waiting for it.
    pub(crate) fn request_stop(&mut self) {
        self.input = None;
    }

    /// Requests a shutdown and waits for the process to exit.
    pub(crate) fn await_exit(mut self) {
        self.request_stop();
        let _ = self.child.wait();
    }
}

/// Sends a signal to a process.
pub(crate) fn signal(pid: u32, signal: Signal) -> anyhow::Result<()> {
    let process = i32::try_from(pid).ok().and_then(Pid::from_raw).context("invalid pid")?;
    kill_process(process, signal).with_context(|| format!("{signal:?} to process {pid}"))
}
