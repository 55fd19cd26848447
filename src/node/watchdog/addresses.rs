//! The service addresses (floating IPs) on this machine. The worker reports which addresses the Raft log assigns to it,
//! and how long its lease lasts. The watchdog removes them when the worker dies or stops reporting. The kernel removes
//! them if the watchdog dies.
//!
//! Without a lease, another node of the site may have taken an address over. But the last node of a cluster must stay
//! reachable for emergency calls. So it keeps an address that no other node could take, and takes back any other while
//! [probes](super::probe) find it unused.

use std::collections::BTreeMap;
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::process::Command;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};

use super::interface::Interface;
use super::probe::Probes;
use crate::config::{Mover, Service};

/// The worker's periodic report.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct AddressReport {
    /// The addresses to hold.
    pub(super) addresses: Vec<IpAddr>,
    /// The remaining time of the worker's lease.
    pub(super) for_ms: u64,
    /// The addresses that no other node could take over.
    #[serde(default)]
    pub(super) immovable: Vec<IpAddr>,
}

/// The service addresses that this machine holds.
#[derive(Default)]
pub(super) struct Addresses {
    mover: Option<AddressBackend>,
    active: BTreeMap<IpAddr, AddressTimes>,
    /// The worker's last report and its arrival time.
    report: Option<(AddressReport, Instant)>,
    /// Runs while the worker has no lease.
    probes: Option<Probes>,
}

/// The method for adding and removing addresses.
enum AddressBackend {
    Interface(Interface),
    Command(Commands),
}

/// Runs the operator's `command take|leave ADDRESS`. Commands run in order in the background. The watchdog waits for
/// them only when it exits.
struct Commands {
    path: PathBuf,
    last: Option<JoinHandle<()>>,
    /// When the last `take` of an address failed, and the pause until the next. A cloud's API fails at times, and nobody
    /// else would move the address.
    failed: Arc<Mutex<BTreeMap<IpAddr, (Instant, Duration)>>>,
    /// Dropping an entry ends that address's `take`. A late one would take the address from its next holder.
    takes: BTreeMap<IpAddr, oneshot::Sender<()>>,
}

struct AddressTimes {
    taken: Instant,
    renewed: Instant,
    announced: Option<Instant>,
}

/// The interval for renewing an address, whose kernel lifetime is two seconds.
const RENEW_INTERVAL: Duration = Duration::from_millis(500);
/// The duration and interval of announcements. They are repeated because one can be lost.
const ANNOUNCE_FOR: Duration = Duration::from_secs(2);
const ANNOUNCE_INTERVAL: Duration = Duration::from_millis(200);
/// The interval for checking what is due.
const TICK: Duration = Duration::from_millis(100);
/// A worker that has not reported for this long is frozen, and holds nothing beyond its lease.
const WORKER_SILENT: Duration = Duration::from_secs(1);
/// The timeout for the operator's command.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);
/// The pause before a failed `take` runs again. It doubles with each failure, because a cloud's API has a quota.
const COMMAND_RETRY: Duration = Duration::from_secs(1);
const COMMAND_RETRY_MAX: Duration = Duration::from_secs(30);

impl Addresses {
    pub(super) fn new(config: Option<&Service>) -> Addresses {
        let mover = config.and_then(|config| match &config.mover {
            Mover::Command(path) => Some(AddressBackend::Command(Commands {
                path: path.clone(),
                last: None,
                failed: Arc::default(),
                takes: BTreeMap::new(),
            })),
            Mover::Interface(name) => match Interface::open(name) {
                Ok(interface) => Some(AddressBackend::Interface(interface)),
                Err(error) => {
                    tracing::error!(%error, interface = name, "this node cannot hold service addresses");
                    None
                }
            },
        });
        Addresses { mover, ..Addresses::default() }
    }

    /// Waits for the next tick. Never completes while this machine holds no address.
    pub(super) async fn due(&self) {
        match self.active.is_empty() {
            true => std::future::pending().await,
            false => tokio::time::sleep(TICK).await,
        }
    }

    /// Applies a report from the worker.
    pub(super) async fn on_report(&mut self, report: AddressReport) {
        let movable = report.addresses.iter().copied().filter(|address| !report.immovable.contains(address));
        let in_doubt: Vec<IpAddr> = movable.filter(|_| report.for_ms == 0).collect();
        self.probes = match (self.probes.take(), &self.mover) {
            (Some(probes), _) if probes.are_for(&in_doubt) => Some(probes),
            (_, Some(AddressBackend::Interface(interface))) if !in_doubt.is_empty() => {
                Some(interface.probe(in_doubt))
            }
            _ => None,
        };
        self.report = Some((report, Instant::now()));
        self.reconcile().await;
    }

    /// The addresses that this machine may have now.
    fn allowed(&self) -> Vec<IpAddr> {
        let Some((report, reported)) = &self.report else { return Vec::new() };
        let has_lease = reported.elapsed() < Duration::from_millis(report.for_ms);
        let is_unused =
            |address: &IpAddr| self.probes.as_ref().is_some_and(|probes| probes.is_unused(*address));
        let is_safe = |address: &IpAddr| report.immovable.contains(address) || is_unused(address);
        let is_allowed =
            |address: &IpAddr| has_lease || (reported.elapsed() < WORKER_SILENT && is_safe(address));
        report.addresses.iter().copied().filter(is_allowed).collect()
    }

    async fn reconcile(&mut self) {
        let allowed = self.allowed();
        let gone = self.active.keys().copied().filter(|address| !allowed.contains(address));
        for address in gone.collect::<Vec<_>>() {
            self.leave(address).await;
        }
        for address in allowed {
            self.take(address).await;
            if let Some(AddressBackend::Command(commands)) = &mut self.mover {
                commands.retry_take(address);
            }
        }
    }

    /// Drops the addresses that the worker may no longer hold, and renews and announces the others.
    pub(super) async fn on_tick(&mut self) {
        self.reconcile().await;
        let Some(AddressBackend::Interface(interface)) = &self.mover else { return };
        for (address, times) in &mut self.active {
            if times.renewed.elapsed() >= RENEW_INTERVAL {
                times.renewed = Instant::now();
                log_failure("renewed", *address, interface.put(*address).await);
            }
            let is_new = times.taken.elapsed() < ANNOUNCE_FOR;
            if is_new && times.announced.is_none_or(|last| last.elapsed() >= ANNOUNCE_INTERVAL) {
                times.announced = Some(Instant::now());
                log_failure("announced", *address, interface.announce(*address));
            }
        }
    }

    /// Removes all addresses.
    pub(super) async fn leave_all(&mut self) {
        for address in self.active.keys().copied().collect::<Vec<_>>() {
            self.leave(address).await;
        }
    }

    /// Waits for the operator's pending commands.
    pub(super) async fn finish(self) {
        if let Some(AddressBackend::Command(Commands { last: Some(last), .. })) = self.mover {
            let _ = last.await;
        }
    }

    async fn take(&mut self, address: IpAddr) {
        if self.active.contains_key(&address) {
            return;
        }
        let Some(mover) = &mut self.mover else { return };
        let now = Instant::now();
        let mut times = AddressTimes { taken: now, renewed: now, announced: None };
        match mover {
            AddressBackend::Interface(interface) => {
                log_failure("taken", address, interface.put(address).await);
                times.announced = Some(now);
                log_failure("announced", address, interface.announce(address));
            }
            AddressBackend::Command(commands) => commands.begin("take", address),
        }
        tracing::info!(%address, "this machine has a service address");
        self.active.insert(address, times);
    }

    async fn leave(&mut self, address: IpAddr) {
        match &mut self.mover {
            Some(AddressBackend::Interface(interface)) => {
                if let Err(error) = interface.remove(address).await {
                    tracing::debug!(%address, %error, "cannot remove the address; it has probably expired");
                }
            }
            Some(AddressBackend::Command(commands)) => commands.begin("leave", address),
            None => {}
        }
        tracing::info!(%address, "this machine has left a service address");
        self.active.remove(&address);
    }
}

fn log_failure(what: &str, address: IpAddr, done: io::Result<()>) {
    if let Err(error) = done {
        tracing::error!(%address, %error, "a service address cannot be {what}: see docs/guide/install.md");
    }
}

impl Commands {
    fn begin(&mut self, verb: &'static str, address: IpAddr) {
        let failed_before = self.failed.lock().unwrap_or_else(PoisonError::into_inner).remove(&address);
        let pause = failed_before.map_or(COMMAND_RETRY, |(_, pause)| (pause * 2).min(COMMAND_RETRY_MAX));
        let (wanted, superseded) = oneshot::channel::<()>();
        match verb {
            "take" => self.takes.insert(address, wanted),
            _ => self.takes.remove(&address),
        };
        let (path, before, failed) = (self.path.clone(), self.last.take(), Arc::clone(&self.failed));
        self.last = Some(tokio::spawn(async move {
            if let Some(before) = before {
                let _ = before.await;
            }
            let done = tokio::select! {
                biased;
                _ = superseded, if verb == "take" => return,
                done = run(&path, verb, address) => done,
            };
            if verb == "take" && (done.is_err() || !is_local(address)) {
                failed
                    .lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .insert(address, (Instant::now(), pause));
            }
            log_failure(if verb == "take" { "taken" } else { "left" }, address, done);
        }));
    }

    /// Runs `take` again after a failure, or if the address has left the interface, as when the network is restarted.
    fn retry_take(&mut self, address: IpAddr) {
        let failed = self.failed.lock().unwrap_or_else(PoisonError::into_inner).get(&address).copied();
        let has_left = || self.last.as_ref().is_none_or(JoinHandle::is_finished) && !is_local(address);
        if failed.map_or_else(has_left, |(at, pause)| at.elapsed() >= pause) {
            self.begin("take", address);
        }
    }
}

fn is_local(address: IpAddr) -> bool {
    // Any other error, such as a lack of file descriptors, says nothing about the address.
    !std::net::UdpSocket::bind((address, 0))
        .is_err_and(|error| error.kind() == io::ErrorKind::AddrNotAvailable)
}

async fn run(command: &Path, verb: &str, address: IpAddr) -> io::Result<()> {
    let mut command = Command::new(command);
    command.arg(verb).arg(address.to_string()).stdin(Stdio::null()).kill_on_drop(true);
    let status = timeout(COMMAND_TIMEOUT, command.status()).await.map_err(|_| io::ErrorKind::TimedOut)??;
    if status.success() { Ok(()) } else { Err(io::Error::other(status.to_string())) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs `PROGRAM take ADDRESS` to its end.
    async fn after_take(program: &str, address: IpAddr) -> Commands {
        let mut commands =
            Commands { path: program.into(), last: None, failed: Arc::default(), takes: BTreeMap::new() };
        commands.begin("take", address);
        commands.last.take().unwrap().await.unwrap();
        commands
    }

    #[tokio::test]
    async fn a_take_that_is_still_queued_at_the_leave_never_runs() {
        let address = IpAddr::from([192, 0, 2, 11]);
        let mut commands = after_take("false", address).await;
        commands.begin("take", address);
        commands.begin("leave", address);
        commands.last.take().unwrap().await.unwrap();
        assert!(commands.failed.lock().unwrap().is_empty(), "`false take` has run");
    }

    #[tokio::test]
    async fn only_a_failed_take_runs_again_and_only_after_a_pause() {
        let address = IpAddr::from([192, 0, 2, 11]);
        let mut commands = after_take("true", [127, 0, 0, 1].into()).await;
        commands.retry_take([127, 0, 0, 1].into());
        assert!(commands.last.is_none() && commands.failed.lock().unwrap().is_empty());
        let mut commands = after_take("false", address).await;
        let later = Instant::now() + Duration::from_secs(3600);
        assert!(commands.failed.lock().unwrap().insert(address, (later, COMMAND_RETRY)).is_some());
        commands.retry_take(address);
        assert!(commands.last.is_none());
        commands.failed.lock().unwrap().insert(address, (Instant::now() - COMMAND_RETRY, COMMAND_RETRY));
        commands.retry_take(address);
        assert!(commands.last.is_some());
    }

    #[tokio::test]
    async fn an_address_that_is_not_on_an_interface_is_taken_again() {
        let address = IpAddr::from([192, 0, 2, 11]);
        let mut commands = after_take("true", address).await;
        assert!(commands.failed.lock().unwrap().remove(&address).is_some(), "the next try has a pause");
        commands.retry_take(address);
        assert!(commands.last.is_some());
    }

    #[tokio::test]
    async fn the_pause_doubles_with_each_failed_take_up_to_its_limit() {
        let address = IpAddr::from([192, 0, 2, 11]);
        let mut commands = after_take("false", address).await;
        let mut pauses = Vec::new();
        for _ in 0..7 {
            pauses.push(commands.failed.lock().unwrap()[&address].1.as_secs());
            commands.begin("take", address);
            commands.last.take().unwrap().await.unwrap();
        }
        assert_eq!(pauses, [1, 2, 4, 8, 16, 30, 30]);
    }
}
