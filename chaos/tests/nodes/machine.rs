//! A simulated machine that runs one node. A process is a Tokio runtime, and killing the process drops the runtime.

use std::future::Future;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tandem_chaos::world::Random;
use tandem_cluster::sim::{Host, MachineId, Network};
use tandem_cluster::{Cluster, NodeConfig, Timing};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

use crate::clients::{Client, Clients};
use crate::stalls::Stalls;

pub(crate) struct Machine {
    pub(crate) id: MachineId,
    pub(crate) host: Host,
    data: PathBuf,
    process: Option<Process>,
    lease: Duration,
    powered_off: bool,
    /// The time that has passed while the process was paused.
    behind: Duration,
    stopped: bool,
    stalls: Option<Stalls>,
}

/// A node's process. The fields are dropped in this order.
struct Process {
    cluster: Arc<Mutex<Option<Cluster>>>,
    /// The reason why the node failed.
    failed: Arc<Mutex<Option<String>>>,
    runtime: Runtime,
}

/// The prefix of the failure message of a node that did not start.
pub(crate) const NOT_STARTED: &str = "failed to start";

fn timing(lease: Duration) -> Timing {
    Timing {
        // A long lease stands for slow disks, where a commit takes several flushes and needs the real deadline.
        propose_deadline: Duration::from_secs(4).max(lease).min(Timing::default().propose_deadline),
        lease,
        preferred_site_after: Duration::from_secs(8),
        snapshot_after: 50,
        log_keep: 10,
        segment_bytes: 16 * 1024,
        ..Timing::default()
    }
}

impl Machine {
    pub(crate) fn new(network: &Network, at: u8, directory: &Path, lease: Duration) -> Machine {
        let id = MachineId(at + 1);
        let data = directory.join(format!("n{}", id.0));
        let host = Host::new(network, id);
        Machine {
            id,
            host,
            data,
            process: None,
            lease,
            powered_off: false,
            behind: Duration::ZERO,
            stopped: false,
            stalls: None,
        }
    }

    pub(crate) fn data(&self) -> &Path {
        &self.data
    }

    fn config(&self) -> NodeConfig {
        NodeConfig {
            site: if self.id.0 < 3 { "east".into() } else { "west".into() },
            listen: SocketAddr::from(([10, 0, 0, self.id.0], 7400)),
            sip_advertise: format!("10.0.0.{}", self.id.0),
            timing: timing(self.lease),
            ..NodeConfig::test(format!("n{}", self.id.0), &self.data)
        }
    }

    /// Creates a process without starting a node in it.
    fn create_process(&mut self) {
        let host = self.host.clone();
        let runtime = Builder::new_current_thread()
            .enable_time()
            .start_paused(true)
            .on_thread_start(move || std::mem::forget(host.enter()))
            .build()
            .expect("cannot build a runtime");
        self.process = Some(Process { cluster: Arc::default(), failed: Arc::default(), runtime });
        (self.behind, self.stopped) = (Duration::ZERO, false);
    }

    /// Starts the node, in the existing process or a new one, and then its clients.
    pub(crate) fn start(&mut self, clients: Vec<(Random, Clients)>) {
        if std::mem::take(&mut self.powered_off) {
            self.host.power_on();
        }
        if self.process.is_none() {
            self.create_process();
        }
        let config = self.config();
        let Some(Process { cluster, failed, runtime }) = &self.process else { return };
        let (cluster, failed) = (Arc::clone(cluster), Arc::clone(failed));
        runtime.spawn(async move {
            let why = match Cluster::start(config).await {
                Ok(started) => {
                    *cluster.lock().unwrap() = Some(started.clone());
                    for (random, clients) in clients {
                        tokio::spawn(Client { node: started.clone(), random, clients }.run());
                    }
                    started.failed().await
                }
                Err(error) => format!("{NOT_STARTED}: {error}"),
            };
            *failed.lock().unwrap() = Some(why);
        });
    }

    /// Advances this machine's time.
    pub(crate) fn advance(&mut self, span: Duration) {
        let Some(process) = &self.process else { return };
        if self.stopped {
            self.behind += span;
            return;
        }
        let _entered = self.host.enter();
        let behind = std::mem::take(&mut self.behind);
        process.runtime.block_on(async {
            if !behind.is_zero() {
                tokio::time::advance(behind).await;
            }
            match &mut self.stalls {
                Some(stalls) => stalls.sleep(span).await,
                None => tokio::time::sleep(span).await,
            }
        });
    }

    /// Lets time pass also while a blocking task waits for the network, as the repair of a segment does.
    pub(crate) fn allow_stalls(&mut self) {
        self.stalls = Some(Stalls::new());
    }

    /// Spawns a task in the machine's process.
    pub(crate) fn spawn<T: Send + 'static>(
        &mut self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        if self.process.is_none() {
            self.create_process();
        }
        self.process.as_ref().expect("the process was just created").runtime.spawn(work)
    }

    /// The result of a finished task from [`Machine::spawn`].
    pub(crate) fn take<T>(&self, done: JoinHandle<T>) -> T {
        let process = self.process.as_ref().expect("the process is not running");
        process.runtime.block_on(done).expect("the task panicked")
    }

    pub(crate) fn cluster(&self) -> Option<Cluster> {
        self.process.as_ref()?.cluster.lock().unwrap().clone()
    }

    pub(crate) fn failure(&self) -> Option<String> {
        self.process.as_ref()?.failed.lock().unwrap().clone()
    }

    pub(crate) fn is_up(&self) -> bool {
        self.process.is_some()
    }

    pub(crate) fn stop(&mut self, stopped: bool) {
        self.stopped = stopped;
    }

    /// Kills the process immediately.
    pub(crate) fn kill(&mut self) {
        let _entered = self.host.enter();
        self.host.faults().freeze(true);
        if let Some(Process { cluster, failed, runtime }) = self.process.take() {
            cluster.lock().unwrap().take();
            drop((cluster, failed, runtime));
        }
        self.host.faults().freeze(false);
    }

    /// Simulates a power failure. Each file keeps only `torn` bytes of its unsynced data.
    pub(crate) fn cut_power(&mut self, torn: u64) {
        self.kill();
        self.powered_off = true;
        self.host.cut_power(torn).expect("cannot truncate the files");
    }
}
