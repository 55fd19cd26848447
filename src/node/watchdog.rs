//! The guard of a node: a small process that starts the worker, waits for it, and tells the other members when the kernel
//! has reaped it, so that its calls go on elsewhere at once. It forwards signals, never starts the worker again, and ends
//! with the worker's status.
//!
//! It also has the service addresses on this machine's interface, for as long as the worker may hold them ([`addresses`]).
//!
//! The worker dies with its guard (which the others then take for silence), so that nobody ever speaks for a node of whose
//! end nobody would hear.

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

/// The notice is given up after this.
const NOTICE: Duration = Duration::from_secs(1);
/// How often the worker says until when it may hold its addresses, and looks whether its testament has to change.
const LOOK: Duration = Duration::from_millis(200);

/// Runs a node's worker, and ends as it ends.
pub(super) fn run(path: &Path, log_json: bool) -> anyhow::Result<()> {
    let config = Config::load(path)?;
    logs::start(log_json);
    // One thread, the main one: the worker's death signal is bound to the thread that starts it.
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
    // Before anybody is told: who has them next finds them free.
    addresses.leave_all().await;
    hear(&here, &mut testament);
    if let Some(testament) = testament.filter(|_| !status.success()) {
        let told = tell_death(&config.data, testament, NOTICE).await;
        tracing::error!(%status, told, "the node's worker has ended, and so many members were told");
    }
    addresses.finish().await;
    Ok(status)
}

/// Takes all that the worker said: its last testament is kept, and what it holds is given.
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
    // systemd's watchdog names this process; it is the worker that feeds it.
    command.env_remove("WATCHDOG_PID");
    // A group of its own: a terminal's Ctrl-C reaches the guard alone, which forwards it once.
    command.stdin(OwnedFd::from(socket)).process_group(0).spawn()
}

fn forward(worker: &Child) {
    let pid = worker.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
    if let Some(pid) = pid {
        let _ = kill_process(pid, Signal::TERM);
    }
}

/// How each word of the worker begins, and how long it is at most: a few members and their addresses.
const TESTAMENT: u8 = b'T';
const HELD: u8 = b'A';
const WORD_MAX: usize = 64 * 1024;

/// The worker binds its life to its guard's.
pub(super) fn be_guarded(by: u32) -> anyhow::Result<()> {
    set_parent_process_death_signal(Some(Signal::KILL)).context("the death signal")?;
    // The guard may have died before that.
    let parent = getppid().map(|pid| pid.as_raw_nonzero().get());
    if parent.and_then(|pid| u32::try_from(pid).ok()) == Some(by) {
        return Ok(());
    }
    Err(refused("the guard of this process is gone", "start the node by `tandem node run --config FILE`"))
}

/// What the worker tells its guard.
#[derive(Clone)]
pub(super) struct ToGuard {
    guard: Arc<UnixDatagram>,
    cluster: Cluster,
    left: Option<Testament>,
}

impl ToGuard {
    pub(super) fn new(cluster: Cluster) -> io::Result<ToGuard> {
        let guard = UnixDatagram::from(io::stdin().as_fd().try_clone_to_owned()?);
        // A guard that stands still holds nobody up.
        guard.set_nonblocking(true)?;
        Ok(ToGuard { guard: Arc::new(guard), cluster, left: None })
    }

    /// Leaves with the guard what it needs for a notice, and says which addresses it shall have on the interface, until these are no
    /// longer wanted.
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
