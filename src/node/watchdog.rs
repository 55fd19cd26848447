//! The watchdog: a small process that starts the worker and waits for it. When the worker dies, the watchdog sends an
//! exit notice to the other members, so that they take over its calls immediately. It forwards signals, never restarts
//! the worker, and exits with the worker's status.
//!
//! It also keeps the service addresses on this machine's interface while the worker may hold them ([`addresses`]).
//! It passes its errors to the worker, which raises their alerts.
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
use tandem_cluster::{Cluster, ExitNotice, send_exit_notice};
use tandem_state::alerts::AlertKind;
use tokio::process::{Child, Command};
use tokio::sync::watch;

use addresses::{AddressReport, Addresses};

mod addresses;
mod announce;
mod interface;
mod probe;

use super::logs;
use super::signals::Signals;
use crate::config::Config;
use crate::failure::refused;

/// The timeout for delivering the exit notice.
const NOTICE_TIMEOUT: Duration = Duration::from_secs(1);
/// The interval at which the worker reports its addresses and lease, and updates its exit notice.
const REPORT_INTERVAL: Duration = Duration::from_millis(200);

/// Runs a node's worker and exits with its status.
pub(super) fn run(path: &Path, log_json: bool) -> anyhow::Result<()> {
    let config = Config::load(path)?;
    logs::start(log_json)?;
    // Use only the main thread: the parent-death signal is tied to the thread that spawns the worker.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let status = runtime.block_on(supervise(&config, log_json));
    logs::flush();
    let status = status?;
    std::process::exit(status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)))
}

async fn supervise(config: &Config, log_json: bool) -> anyhow::Result<ExitStatus> {
    let (mut signals, mut incidents) = (Signals::listen()?, logs::incidents::collect());
    super::signals::ignore_reloads()?;
    let (own_end, worker_end) = UnixDatagram::pair().context("a socket to the worker")?;
    own_end.set_nonblocking(true)?;
    // Tokio's `try_send` would refuse a line that is logged before its first poll of the socket.
    let to_worker = own_end.try_clone()?;
    let own_end = tokio::net::UnixDatagram::from_std(own_end)?;
    let mut worker = start(config, log_json, worker_end).context("the node's worker")?;
    let (mut addresses, mut exit_notice) = (Addresses::new(config.service.as_ref()), None);
    let status = loop {
        tokio::select! {
            status = worker.wait() => break status.context("the node's worker")?,
            () = signals.next() => forward(&worker),
            readable = own_end.readable() => {
                readable?;
                if let Some(report) = read_messages(&own_end, &mut exit_notice) {
                    addresses.on_report(report).await;
                }
            }
            // A full socket already has lines that raise the alert.
            Some(incident) = incidents.recv() => drop(to_worker.send(&incident_message(&incident))),
            () = addresses.due() => addresses.on_tick().await,
        }
    };
    // Release the addresses before sending the notice, so that they are free for the next holder.
    addresses.leave_all().await;
    read_messages(&own_end, &mut exit_notice);
    if let Some(exit_notice) = exit_notice.filter(|_| !status.success()) {
        let notified = send_exit_notice(&config.data, exit_notice, NOTICE_TIMEOUT).await;
        tracing::error!(%status, notified, "the node's worker has ended; sent the exit notice to the other members");
    }
    addresses.finish().await;
    Ok(status)
}

fn incident_message(incident: &(AlertKind, String)) -> Vec<u8> {
    serde_json::to_vec(incident).unwrap_or_default()
}

/// Reads the pending log lines of the watchdog that raise an alert. The socket must not block.
fn read_incidents(watchdog: &UnixDatagram) -> Vec<(AlertKind, String)> {
    let (mut buffer, mut incidents) = ([0; 4_096], Vec::new());
    while let Ok(length @ 1..) = watchdog.recv(&mut buffer) {
        let read = buffer.get(..length).map(serde_json::from_slice::<(AlertKind, String)>);
        incidents.extend(read.and_then(Result::ok));
    }
    incidents
}

/// Reads all pending messages from the worker. Stores the latest exit notice and returns the latest address report.
fn read_messages(
    worker: &tokio::net::UnixDatagram,
    exit_notice: &mut Option<ExitNotice>,
) -> Option<AddressReport> {
    let mut buffer = vec![0; MESSAGE_MAX];
    let mut report = None;
    while let Ok(length) = worker.try_recv(&mut buffer) {
        match buffer.get(..length).and_then(<[u8]>::split_first) {
            Some((&EXIT_NOTICE, bytes)) => {
                *exit_notice = ExitNotice::from_bytes(bytes).or(exit_notice.take())
            }
            Some((&ADDRESS_REPORT, bytes)) => report = serde_json::from_slice(bytes).ok().or(report),
            _ => {}
        }
    }
    report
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
const EXIT_NOTICE: u8 = b'T';
const ADDRESS_REPORT: u8 = b'A';
const MESSAGE_MAX: usize = 64 * 1024;

/// Makes the kernel kill this worker when its watchdog dies.
pub(super) fn bind_to_watchdog(by: u32) -> anyhow::Result<()> {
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
pub(super) struct WatchdogLink {
    socket: Arc<UnixDatagram>,
    cluster: Cluster,
    sent_notice: Option<ExitNotice>,
}

impl WatchdogLink {
    pub(super) fn new(cluster: Cluster) -> io::Result<WatchdogLink> {
        let socket = UnixDatagram::from(io::stdin().as_fd().try_clone_to_owned()?);
        // A stalled watchdog must not block the worker.
        socket.set_nonblocking(true)?;
        Ok(WatchdogLink { socket: Arc::new(socket), cluster, sent_notice: None })
    }

    /// Keeps the watchdog supplied with the current exit notice and the service addresses to hold. Returns when the
    /// sender of `wanted` is dropped.
    pub(super) async fn report_loop(mut self, mut wanted: watch::Receiver<Vec<IpAddr>>) {
        loop {
            let exit_notice = self.cluster.exit_notice();
            if self.sent_notice.as_ref() != Some(&exit_notice)
                && self.send(EXIT_NOTICE, &exit_notice.to_bytes())
            {
                self.sent_notice = Some(exit_notice);
            }
            let addresses = wanted.borrow_and_update().clone();
            let for_ms = u64::try_from(self.cluster.lease().remaining().as_millis()).unwrap_or(0);
            let (view, node) = (self.cluster.view(), self.cluster.node_id());
            let immovable =
                addresses.iter().copied().filter(|at| !view.nodes.can_address_move(*at, node)).collect();
            drop(view);
            let report =
                serde_json::to_vec(&AddressReport { addresses, for_ms, immovable }).unwrap_or_default();
            self.send(ADDRESS_REPORT, &report);
            for (kind, line) in read_incidents(&self.socket) {
                logs::incidents::report(kind, line);
            }
            tokio::select! {
                changed = wanted.changed() => if changed.is_err() { return },
                () = self.cluster.polls().pause(REPORT_INTERVAL) => {}
            }
        }
    }

    fn send(&self, kind: u8, bytes: &[u8]) -> bool {
        self.socket.send(&[&[kind], bytes].concat()).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worker_gets_each_error_of_the_watchdog_once() {
        let (watchdog, worker) = UnixDatagram::pair().unwrap();
        worker.set_nonblocking(true).unwrap();
        let incident = (AlertKind::InternalError, "this node cannot hold service addresses".to_owned());
        watchdog.send(&incident_message(&incident)).unwrap();
        assert_eq!(read_incidents(&worker), [incident]);
        assert_eq!(read_incidents(&worker), []);
    }
}
