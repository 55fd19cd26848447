//! A simulated host for a node: its clocks, network and disk. Test builds only.
//!
//! Each host has its own tokio runtime with paused time. The simulator runs the hosts in turn for the same small
//! interval, and calls [`Network::advance`] before each round. Time is therefore equal on all hosts, and advances only
//! when all tasks are idle. A power cut drops the runtime.
//!
//! There are four hooks: [`crate::leadership::clock`], [`crate::rpc::net`], [`tandem_storage::thread`] and
//! [`tandem_storage::disk`]. Each checks whether the current thread belongs to a [`Host`]. Files (which are real, and
//! only truncated), the sled index, randomness and TLS are not simulated.

mod network;
mod stream;

use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

pub use network::{Listener, MachineId, Network};
pub use stream::Stream;

use tandem_storage::disk::faults::Faults;
use tandem_storage::thread::IS_SIMULATED;

/// A simulated host. Clones share it.
#[derive(Debug, Clone)]
pub struct Host(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    machine: MachineId,
    network: Network,
    faults: Faults,
    clocks: Mutex<Clocks>,
}

/// How a host's clocks differ from simulated time.
#[derive(Debug, Clone, Copy, Default)]
pub struct Clocks {
    /// The simulated time of boot in microseconds, at which the boot-time clock was 0.
    pub booted_us: u64,
    /// The boot-time clock's drift in ppm; negative means slow.
    pub drift_ppm: i64,
    /// How far the wall clock is ahead.
    pub wall_ahead_ms: i64,
}

thread_local! {
    static CURRENT_HOST: RefCell<Option<Host>> = const { RefCell::new(None) };
}

/// While this guard lives, the current thread runs as a host.
#[derive(Debug)]
pub struct Entered(Option<Host>);

impl Drop for Entered {
    fn drop(&mut self) {
        IS_SIMULATED.set(self.0.is_some());
        CURRENT_HOST.set(self.0.take());
    }
}

impl Host {
    /// Creates a host in a network.
    pub fn new(network: &Network, machine: MachineId) -> Host {
        let (network, faults, clocks) = (network.clone(), Faults::default(), Mutex::default());
        Host(Arc::new(Inner { machine, network, faults, clocks }))
    }

    /// Makes the current thread run as this host.
    #[must_use]
    pub fn enter(&self) -> Entered {
        IS_SIMULATED.set(true);
        Entered(CURRENT_HOST.replace(Some(self.clone())))
    }

    /// Fault injection for the host's disk.
    pub fn faults(&self) -> &Faults {
        &self.0.faults
    }

    /// Cuts the power without notifying peers. Files keep their synced bytes and the first `torn` unsynced bytes. The
    /// node's runtime must have been dropped.
    pub fn cut_power(&self, torn: u64) -> io::Result<()> {
        self.0.network.power_off(self.0.machine);
        self.0.faults.cut_power(torn)
    }

    /// Restores power: the host's connections are reset, and its boot-time clock restarts at 0.
    pub fn power_on(&self) {
        self.0.network.power_on(self.0.machine);
        let now_us = self.0.network.now_us();
        self.set_clocks(|clocks| clocks.booted_us = now_us);
    }

    /// Changes the host's clocks.
    pub fn set_clocks(&self, set: impl FnOnce(&mut Clocks)) {
        set(&mut self.clocks());
    }

    /// The host's boot-time clock.
    pub fn boot_us(&self) -> u64 {
        let clocks = *self.clocks();
        let since_us = self.0.network.now_us().saturating_sub(clocks.booted_us);
        let drifted = i128::from(since_us) * i128::from(1_000_000 + clocks.drift_ppm) / 1_000_000;
        u64::try_from(drifted).unwrap_or(0)
    }

    pub(crate) async fn connect(&self, address: &str) -> io::Result<Stream> {
        let address = address.parse().map_err(|_| io::ErrorKind::InvalidInput)?;
        self.0.network.connect(self.0.machine, address).await
    }

    pub(crate) fn listen(&self, address: SocketAddr) -> io::Result<Listener> {
        self.0.network.listen(self.0.machine, address)
    }

    fn clocks(&self) -> MutexGuard<'_, Clocks> {
        self.0.clocks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The current thread's host.
pub(crate) fn host() -> Option<Host> {
    CURRENT_HOST.with_borrow(Clone::clone)
}

/// The current host's boot-time clock, in microseconds.
pub(crate) fn boot_us() -> Option<u64> {
    CURRENT_HOST.with_borrow(|current| current.as_ref().map(Host::boot_us))
}

/// The current host's wall clock, in milliseconds.
pub(crate) fn wall_ms() -> Option<u64> {
    CURRENT_HOST.with_borrow(|current| {
        let host = current.as_ref()?;
        let ahead_ms = host.clocks().wall_ahead_ms;
        Some(host.0.network.wall_ms().saturating_add_signed(ahead_ms))
    })
}

/// The current host's disk faults.
pub(crate) fn disk_faults() -> Option<Faults> {
    CURRENT_HOST.with_borrow(|current| current.as_ref().map(|host| host.faults().clone()))
}

/// Sleeps for the simulated duration of a log sync.
pub(crate) async fn sleep_for_sync() {
    let delay = host().map(|host| host.faults().sync_delay()).unwrap_or_default();
    tokio::time::sleep(delay).await;
}
