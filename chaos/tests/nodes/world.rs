//! The simulated machines, their network and their shared time.

use std::future::Future;
use std::time::Duration;

use tandem_chaos::world::Random;
use tandem_cluster::sim::Network;
use tandem_cluster::{Cluster, MemberState};
use tandem_state::Role;
use tempfile::TempDir;

use crate::checks::CheckResult;
use crate::clients::Clients;
use crate::machine::{Machine, NOT_STARTED};

/// The simulation's time step.
pub(crate) const TICK: Duration = Duration::from_millis(1);
/// The number of clients per node.
const CLIENTS: usize = 2;
const LEASE: Duration = Duration::from_millis(2_500);
/// How long to wait for a condition.
const WAIT: Duration = Duration::from_secs(60);

pub(crate) struct World {
    pub(crate) network: Network,
    pub(crate) machines: Vec<Machine>,
    pub(crate) random: Random,
    pub(crate) clients: Option<Clients>,
    directory: TempDir,
}

impl World {
    /// Creates machines without nodes.
    fn empty(seed: u64, count: u8, lease: Duration) -> World {
        let memory = std::path::Path::new("/dev/shm");
        let directory = if memory.is_dir() { tempfile::tempdir_in(memory) } else { tempfile::tempdir() };
        let directory = directory.expect("cannot create a temporary directory");
        let network = Network::new(seed);
        let machines = (0..count).map(|at| Machine::new(&network, at, directory.path(), lease)).collect();
        World { network, machines, random: Random::new(seed), clients: None, directory }
    }

    /// Forms a cluster of `count` voters: initialises the first node and joins the others.
    pub(crate) fn formed(seed: u64, count: u8) -> Result<World, String> {
        World::formed_with(seed, count, LEASE)
    }

    /// Like [`World::formed`], with this lease duration.
    pub(crate) fn formed_with(seed: u64, count: u8, lease: Duration) -> Result<World, String> {
        let mut world = World::empty(seed, count, lease);
        {
            let first = &world.machines[0];
            let _entered = first.host.enter();
            tandem_cluster::init(first.data()).expect("cluster init failed");
        }
        world.machines[0].start(Vec::new());
        world.wait_until("the first node starts", |world| world.node(0).is_some())?;
        for at in 1..usize::from(count) {
            let node = world.node(0).expect("n1 is not running");
            let token = world.run_on(0, async move { node.invite(Role::Full, WAIT).await });
            let (data, token) = (world.machines[at].data().to_owned(), token.expect("invite failed"));
            world
                .run_on(at, async move { tandem_cluster::join(&data, &token, "").await })
                .expect("join failed");
            world.machines[at].start(Vec::new());
        }
        world.wait_until("all nodes are voters", World::all_vote)?;
        world.wait_until("all nodes hold leases", |world| world.all_hold_leases())?;
        Ok(world)
    }

    /// Adds a machine without a node, and returns its index.
    pub(crate) fn add_machine(&mut self) -> usize {
        let at = self.machines.len();
        self.machines.push(Machine::new(&self.network, at as u8, self.directory.path(), LEASE));
        at
    }

    pub(crate) fn node(&self, at: usize) -> Option<Cluster> {
        self.machines[at].cluster()
    }

    /// Advances the network and all machines by one tick.
    pub(crate) fn tick(&mut self) {
        self.network.advance(1_000 * TICK.as_millis() as u64);
        for machine in &mut self.machines {
            machine.advance(TICK);
        }
    }

    pub(crate) fn advance(&mut self, span: Duration) {
        for _ in 0..span.as_millis() {
            self.tick();
        }
    }

    /// Advances time until the condition is met.
    fn wait_until(&mut self, what: &str, met: impl Fn(&mut World) -> bool) -> CheckResult {
        const POLL_INTERVAL: Duration = Duration::from_millis(100);
        for _ in 0..WAIT.as_millis() / POLL_INTERVAL.as_millis() {
            if met(self) {
                return Ok(());
            }
            self.advance(POLL_INTERVAL);
        }
        Err(format!("timed out waiting until {what}: {}", self.describe()))
    }

    /// Runs a task on a machine, and advances time until it finishes. There is no timeout.
    pub(crate) fn run_on<T: Send + 'static>(
        &mut self,
        at: usize,
        work: impl Future<Output = T> + Send + 'static,
    ) -> T {
        let done = self.machines[at].spawn(work);
        while !done.is_finished() {
            self.tick();
        }
        self.machines[at].take(done)
    }

    /// Starts clients on all running nodes, and on every node that starts later.
    pub(crate) fn start_clients(&mut self, clients: &Clients) {
        self.clients = Some(clients.clone());
        for at in 0..self.machines.len() {
            let Some(node) = self.node(at) else { continue };
            for (random, clients) in self.new_clients() {
                let client = crate::clients::Client { node: node.clone(), random, clients };
                drop(self.machines[at].spawn(client.run()));
            }
        }
    }

    fn new_clients(&mut self) -> Vec<(Random, Clients)> {
        let Some(clients) = self.clients.clone() else { return Vec::new() };
        (0..CLIENTS).map(|_| (Random::new(self.random.number()), clients.clone())).collect()
    }

    pub(crate) fn restart(&mut self, at: usize) {
        if !self.machines[at].is_up() {
            let clients = self.new_clients();
            self.machines[at].start(clients);
        }
    }

    /// Blocks or unblocks traffic from one machine to another.
    pub(crate) fn cut(&self, (from, to): (usize, usize), cut: bool) {
        self.network.cut(self.machines[from].id, self.machines[to].id, cut);
    }

    /// A node that considers itself the leader.
    pub(crate) fn leader(&self) -> Option<usize> {
        (0..self.machines.len()).find(|at| self.node(*at).is_some_and(|node| node.considers_itself_leader()))
    }

    pub(crate) fn all_hold_leases(&self) -> bool {
        self.machines.iter().all(|machine| {
            let _entered = machine.host.enter();
            machine.cluster().is_some_and(|node| node.lease().holds())
        })
    }

    /// Checks that no node has failed. A node that hit a disk error at startup is restarted, as its supervisor would
    /// do.
    pub(crate) fn no_node_failed(&mut self) -> CheckResult {
        for at in 0..self.machines.len() {
            match self.machines[at].failure() {
                Some(why) if why.starts_with(NOT_STARTED) && why.contains("Input/output error") => {
                    self.machines[at].kill();
                    self.restart(at);
                }
                Some(why) => return Err(format!("n{} failed: {why}", at + 1)),
                None => {}
            }
        }
        Ok(())
    }

    /// A one-line summary of all nodes, for failure messages.
    pub(crate) fn describe(&self) -> String {
        let each = self.machines.iter().map(|machine| {
            let _entered = machine.host.enter();
            let Some(node) = machine.cluster() else { return format!("n{} is down", machine.id.0) };
            let (applied, leads, holds) =
                (node.applied(), node.considers_itself_leader(), node.lease().holds());
            format!("n{} applied {applied}, leads {leads}, holds its lease {holds}", machine.id.0)
        });
        each.collect::<Vec<_>>().join("; ")
    }

    fn all_vote(&mut self) -> bool {
        let count = self.machines.len();
        let Some(node) = self.node(0) else { return false };
        let status = self.run_on(0, async move { node.status().await });
        let up = status.nodes.iter().filter(|node| node.state == MemberState::Up).count();
        status.quorum && up == count && (count < 3 || status.survives.any_one_node)
    }
}
