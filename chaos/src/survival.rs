//! Simulates survival mode on three nodes: partitions, links that flap, pauses, crashes, and proposals that are lost,
//! late or repeated. Callers spend their tenants' credit on both sides of each partition.
//!
//! The nodes run the production [`Survivor`](tandem_state::survival::Survivor) and `apply`. The checks use what the
//! carrier has seen of each call: no call has two owners, no limit is overspent, and each CDR is booked once.

mod log;
mod node;
mod provider;
#[cfg(test)]
mod tests;
mod wire;

use std::collections::BTreeSet;

use tandem_state::survival::SurvivalAction;
use tandem_state::{ClusterTime, NodeId};

use self::log::Log;
use self::node::{Node, Power, StepInputs};
use self::provider::Provider;
use self::wire::Wire;
use crate::world::Random;

const STEP_MS: u64 = 1_000;
/// Early in a UTC day, so that a daily limit holds for the whole run.
const START: ClusterTime = ClusterTime(1_800_000_000_000);
const FAULTY_STEPS: u32 = 300;
/// More than the longest call and the copy's lingering together.
const CALM_STEPS: u32 = 240;

/// A fault that is put into the nodes, to show that the checks notice it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mutant {
    None,
    /// A lone node goes on acting for its calls of the log.
    KeepsLoggedCalls,
    /// The log frees a node's allowances when its lease expires.
    ReleasesOnExpiry,
    /// A node reports its CDRs without their serials.
    ReportsWithoutSerials,
    /// An answered call is not on disk until it ends.
    JournalsOnlyEnds,
}

/// Statistics of a run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Report {
    /// The calls that nodes have connected alone.
    pub lone_calls: u32,
    /// Those that a crash has ended.
    pub interrupted: u32,
    /// The calls that lone nodes have refused.
    pub refused: u32,
    /// The steps in which several nodes were in the mode, or one was while others had a quorum.
    pub divided_steps: u32,
    /// Whether the calls have used nine tenths of a limit.
    pub is_limit_reached: bool,
}

struct Simulation {
    random: Random,
    now: ClusterTime,
    provider: Provider,
    log: Log,
    nodes: Vec<Node>,
    wire: Wire,
    /// The nodes that reach each other at their cluster addresses.
    linked: BTreeSet<NodeId>,
    /// The share of probes that reach a peer's public address.
    public_per_mille: u64,
    divided_steps: u32,
}

/// Runs one seed. An error describes the violation.
pub fn run(seed: u64, mutant: Mutant) -> Result<Report, String> {
    let mut simulation = Simulation::new(seed, mutant)?;
    for _ in 0..FAULTY_STEPS {
        simulation.disturb();
        simulation.step(true)?;
    }
    let lost = simulation.repair();
    for _ in 0..CALM_STEPS {
        simulation.step(false)?;
        if simulation.is_settled() && lost.iter().all(|node| simulation.log.state().nodes.is_down(node.id()))
        {
            break;
        }
    }
    simulation.finish(lost)
}

impl Simulation {
    fn new(seed: u64, mutant: Mutant) -> Result<Simulation, String> {
        let mut random = Random::new(seed);
        let (provider, mut log) = (Provider::new(&mut random), Log::new(mutant));
        let nodes: Vec<Node> = (1..=3).map(|id| Node::new(NodeId(id), mutant)).collect();
        log.set_up(nodes.iter().map(Node::record), provider.configuration())?;
        let (linked, wire) = (nodes.iter().map(Node::id).collect(), Wire::default());
        let (now, public_per_mille) = (START, 0);
        Ok(Simulation { random, now, provider, log, nodes, wire, linked, public_per_mille, divided_steps: 0 })
    }

    /// The running nodes that form a quorum, or none.
    fn majority(&self) -> BTreeSet<NodeId> {
        let running = self.nodes.iter().filter(|node| node.power() == Power::Running).map(Node::id);
        let linked: BTreeSet<NodeId> = running.filter(|id| self.linked.contains(id)).collect();
        if linked.len() >= 2 { linked } else { BTreeSet::new() }
    }

    fn disturb(&mut self) {
        // A whole cluster breaks sooner than a broken one changes, so that most steps have a lone node.
        if self.random.chance(if self.linked.len() == 3 { 120 } else { 30 }) {
            self.linked = self.nodes.iter().map(Node::id).filter(|_| self.random.chance(720)).collect();
            self.public_per_mille = self.random.pick(&[0, 0, 0, 100, 1_000]).copied().unwrap_or_default();
        }
        for node in &mut self.nodes {
            match node.power() {
                Power::Running if self.random.chance(5) => node.crash(self.now, &mut self.wire),
                Power::Running if self.random.chance(5) => node.pause(),
                Power::Paused | Power::Off if self.random.chance(120) => node.resume(),
                _ => {}
            }
        }
        if !self.majority().is_empty() && self.random.chance(40) {
            let _ = self.log.operate(self.now, self.provider.change(&mut self.random));
        }
    }

    fn step(&mut self, has_callers: bool) -> Result<(), String> {
        self.now = self.now.plus_ms(STEP_MS);
        let (majority, now) = (self.majority(), self.now);
        if !majority.is_empty() {
            self.log.run(now, &mut self.random);
        }
        let has_leases = self.nodes.iter().any(|node| node.has_lease(now));
        for node in self.nodes.iter_mut().filter(|node| node.power() == Power::Running) {
            let peer_has_quorum = has_leases && self.random.chance(self.public_per_mille);
            let (log, wire, random) = (&mut self.log, &mut self.wire, &mut self.random);
            let has_quorum = majority.contains(&node.id());
            node.step(StepInputs { now, has_quorum, peer_has_quorum, has_callers, log, wire, random })?;
        }
        let alone = self.nodes.iter().filter(|node| node.is_surviving(now)).count();
        self.divided_steps += u32::from(alone + usize::from(!majority.is_empty()) > 1);
        self.check_owners()
    }

    fn check_owners(&self) -> Result<(), String> {
        let mut owned = BTreeSet::new();
        for (node, call) in
            self.nodes.iter().flat_map(|node| node.acts_for(self.now).map(|call| (node.id(), call)))
        {
            // The log ends the call of a lost node if no other can take it.
            let owner = self.log.state().calls.active().get(&call).map(|logged| logged.owner);
            let is_taken = owner.is_some_and(|owner| owner != node) || self.log.cdrs().contains_key(&call);
            if is_taken || !owned.insert(call) {
                return Err(format!("call {call} has two owners"));
            }
        }
        Ok(())
    }

    /// Ends all faults, except that one node may be lost for good.
    fn repair(&mut self) -> Option<Node> {
        let mut lost = self.random.chance(300).then(|| self.nodes.remove(0));
        lost.iter_mut().for_each(|node| node.crash(self.now, &mut self.wire));
        self.nodes.iter_mut().for_each(Node::resume);
        self.linked = self.nodes.iter().map(Node::id).collect();
        lost
    }

    fn is_settled(&self) -> bool {
        self.nodes.iter().all(Node::is_settled) && self.log.state().calls.active().is_empty()
    }

    fn finish(mut self, lost: Option<Node>) -> Result<Report, String> {
        if !self.is_settled() {
            return Err("a node still has its copy or a CDR, or the log has a call".to_owned());
        }
        if let Some(node) = &lost {
            // An operator runs `tandem salvage` twice.
            let salvage = || SurvivalAction::Report(node.id(), node.read_disk().ended().collect());
            for action in [salvage(), salvage()] {
                self.log.operate(self.now, action.into()).map_err(|refusal| refusal.to_string())?;
            }
        }
        let _ = self.log.operate(self.now, SurvivalAction::Allow(false).into());
        for _ in 0..CALM_STEPS {
            self.step(false)?;
            // A lost node's last request for an allowance may still be under way.
            if let Some(node) = lost.as_ref().filter(|_| self.log.is_quiet()) {
                let released = self.log.operate(self.now, SurvivalAction::Release(node.id()).into());
                released.map_err(|refusal| refusal.to_string())?;
            }
            if self.log.state().billing.allowances().is_empty() && self.log.is_quiet() {
                self.log.state().check_invariants().map_err(|broken| broken.to_string())?;
                let is_limit_reached = self.provider.check_limits(self.log.cdrs())?;
                let report = self.wire.check_cdrs(self.log.cdrs())?;
                return Ok(Report { divided_steps: self.divided_steps, is_limit_reached, ..report });
            }
        }
        Err("a node keeps an allowance although the mode is off".to_owned())
    }
}
