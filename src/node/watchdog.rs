//! The watchdog: a small process that starts the worker and waits for it. When the worker dies, the watchdog sends an
//! exit notice to the other members, so that they take over its calls immediately. It forwards signals, never restarts
//! the worker, and exits with the worker's status.
//!
//! It also keeps the service addresses on this machine's interface while the worker may hold them ([`addresses`]).
//!
//! The kernel kills the worker if the watchdog dies, so a worker never runs without a watchdog to report its death. In
//! that case the other members wait for its lease to expire.

use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::net::UnixDatagram;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use rustix::process::{Pid, Signal, getppid, kill_process, set_parent_process_death_signal};
use tandem_cluster::{Cluster, Testament, tell_death};
use tokio::process::{Child, Command};
use tokio::sync::watch;

use addresses::{Addresses, Held};

mod addresses;
mod announce;
mod interface;
mod probe;

use super::logs;
use super::signals::Signals;
use crate::config::Config;
use crate::failure::refused;

/// The timeout for delivering the exit notice.
const NOTICE: Duration = Duration::from_secs(1);
/// The interval at which the worker reports its addresses and lease, and updates its exit notice.
const LOOK: Duration = Duration::from_millis(200);

/// Runs a node's worker and exits with its status.
pub(super) fn run(path: &Path, log_json: bool) -> anyhow::Result<()> {
    let config = Config::load(path)?;
    logs::start(log_json);
    // Use only the main thread: the parent-death signal is tied to the thread that spawns the worker.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let status = runtime.block_on(watch(&config, log_json))?;
    std::process::exit(status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)))
}

async fn watch(config: &Config, log_json: bool) -> anyhow::Result<ExitStatus> {
    let mut signals = Signals::listen()?;
    let (here, there) = UnixDatagram::pair().context("a socket to the worker")?;
    here.set_nonblocking(true)?;
    let here = tokio::net::UnixDatagram::from_std(here)?;
    let mut worker = start(config, log_json, there).context("the node's worker")?;
    let (mut addresses, mut testament) = (Addresses::new(config.service.as_ref()), None);
    let status = loop {
        tokio::select! {
            status = worker.wait() => break status.context("the node's worker")?,
            () = signals.next() => forward(&worker),
            readable = here.readable() => {
                readable?;
                if let Some(held) = hear(&here, &mut testament) {
                    addresses.follow(held).await;
                }
            }
            () = addresses.due() => addresses.tend().await,
        }
    };
    // Release the addresses before sending the notice, so that they are free for the next holder.
    addresses.leave_all().await;
    hear(&here, &mut testament);
    if let Some(testament) = testament.filter(|_| !status.success()) {
        let told = tell_death(&config.data, testament, NOTICE).await;
        tracing::error!(%status, told, "the node's worker has ended; sent the exit notice to the other members");
    }
    addresses.finish().await;
    Ok(status)
}

/// Reads all pending messages from the worker. Stores the latest exit notice and returns the latest address report.
fn hear(worker: &tokio::net::UnixDatagram, testament: &mut Option<Testament>) -> Option<Held> {
    let mut buffer = vec![0; WORD_MAX];
    let mut held = None;
    while let Ok(length) = worker.try_recv(&mut buffer) {
        match buffer.get(..length).and_then(<[u8]>::split_first) {
            Some((&TESTAMENT, bytes)) => *testament = Testament::of_bytes(bytes).or(testament.take()),
            Some((&HELD, bytes)) => held = serde_json::from_slice(bytes).ok().or(held),
            _ => {}
        }
    }
    held
}

fn start(config: &Config, log_json: bool, socket: UnixDatagram) -> io::Result<Child> {
    let mut command = Command::new(std::env::current_exe()?);
    command.args(["node", "run", "--config"]).arg(&config.path);
    command.args(["--guarded-by", &std::process::id().to_string()]);
    if log_json {
        command.arg("--log-json");
    }
    // `WATCHDOG_PID` names this process, but the worker feeds systemd's watchdog.
    command.env_remove("WATCHDOG_PID");
    // In a separate process group, the worker does not get the terminal's Ctrl-C. The watchdog forwards it once.
    command.stdin(OwnedFd::from(socket)).process_group(0).spawn()
}

fn forward(worker: &Child) {
    let pid = worker.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
    if let Some(pid) = pid {
        let _ = kill_process(pid, Signal::TERM);
    }
}

/// The first byte of each message from the worker, and the maximum message size.
const TESTAMENT: u8 = b'T';
const HELD: u8 = b'A';
const WORD_MAX: usize = 64 * 1024;

/// Makes the kernel kill this worker when its watchdog dies.
pub(super) fn be_guarded(by: u32) -> anyhow::Result<()> {
    set_parent_process_death_signal(Some(Signal::KILL)).context("cannot set PR_SET_PDEATHSIG")?;
    // The watchdog may have died before the signal was set.
    let parent = getppid().map(|pid| pid.as_raw_nonzero().get());
    if parent.and_then(|pid| u32::try_from(pid).ok()) == Some(by) {
        return Ok(());
    }
    Err(refused("this worker's watchdog is gone", "start the node with `tandem node run --config FILE`"))
}

/// The worker's channel to its watchdog.
#[derive(Clone)]
pub(super) struct ToGuard {
    guard: Arc<UnixDatagram>,
    cluster: Cluster,
    left: Option<Testament>,
}

impl ToGuard {
    pub(super) fn new(cluster: Cluster) -> io::Result<ToGuard> {
        let guard = UnixDatagram::from(io::stdin().as_fd().try_clone_to_owned()?);
        // A stalled watchdog must not block the worker.
        guard.set_nonblocking(true)?;
        Ok(ToGuard { guard: Arc::new(guard), cluster, left: None })
    }

    /// Keeps the watchdog supplied with the current exit notice and the service addresses to hold. Returns when the
    /// sender of `wanted` is dropped.
    pub(super) async fn speak(mut self, mut wanted: watch::Receiver<Vec<IpAddr>>) {
        loop {
            let testament = self.cluster.testament();
            if self.left.as_ref() != Some(&testament) && self.say(TESTAMENT, &testament.to_bytes()) {
                self.left = Some(testament);
            }
            let addresses = wanted.borrow_and_update().clone();
            let for_ms = u64::try_from(self.cluster.lease().remaining().as_millis()).unwrap_or(0);
            let (view, node) = (self.cluster.view(), self.cluster.node_id());
            let immovable =
                addresses.iter().copied().filter(|at| !view.can_address_move(*at, node)).collect();
            drop(view);
            let held = serde_json::to_vec(&Held { addresses, for_ms, immovable }).unwrap_or_default();
            self.say(HELD, &held);
            tokio::select! {
                changed = wanted.changed() => if changed.is_err() { return },
                () = tokio::time::sleep(LOOK) => {}
            }
        }
    }

    fn say(&self, kind: u8, bytes: &[u8]) -> bool {
        self.guard.send(&[&[kind], bytes].concat()).is_ok()
    }
}
