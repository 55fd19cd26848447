//! Simulates call failover and planned handover between nodes.
//!
//! The real code under test is `apply`, the lease machines, and all of a node's call logic: the SIP endpoint,
//! out-of-dialog requests, the registrar, routing, and calls with their takeover, handover and teardown.
//!
//! Nodes, the log and clocks come from [`crate::leases`], with more faults: nodes are drained, or partitioned from the
//! log but not from their phones, and their messages are delayed, duplicated or lost. [`log`] and [`wire`] carry out
//! a [node](crate::node)'s outputs. The phones are those of [`crate::calls`], with users who act at random.
//!
//! Not modelled: connections (all flows are UDP, so every node reaches every phone), forking, media, and crashes of
//! single actors.
//!
//! The invariants are in [`observer`] and [`checks`]. Start at [`run`], then [`work`].

mod callers;
mod checks;
mod log;
mod mutant;
mod observer;
mod phone;
mod process;
mod wire;
mod work;

pub use mutant::Mutant;
use work::Calls;

use crate::leases::{self, Faults, World};

/// The parameters of a run, apart from its seed.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// How long faults are injected, in milliseconds of real time. A fault-free period follows.
    pub length_ms: u64,
    /// The planted bug, if any.
    pub mutant: Mutant,
}

impl Default for Options {
    fn default() -> Self {
        Options { length_ms: 25_000, mutant: Mutant::None }
    }
}

/// Statistics of a run that passed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Report {
    /// Calls committed to the log.
    pub calls: usize,
    /// Calls that were answered.
    pub answered: usize,
    /// Changes of owner.
    pub moved: usize,
    /// Planned handovers whose success the old owner learned of.
    pub handed_over: usize,
    /// Calls that a new owner resumed.
    pub taken_over: usize,
    /// Calls that waited for their lost node and returned to it.
    pub waited: usize,
    /// Messages that nodes sent for calls and that need a valid lease.
    pub owner_messages: usize,
    /// Messages that fencing blocked.
    pub fenced: usize,
    /// Proposals with an unknown outcome.
    pub unknown: usize,
}

/// A failed run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The seed that reproduces the failure.
    pub seed: u64,
    /// The violation.
    pub message: String,
}

/// Runs one seed.
pub fn run(seed: u64, options: Options) -> Result<Report, Failure> {
    let leases =
        leases::Options { length_ms: options.length_ms, faults: Faults::All, ..leases::Options::default() };
    let world = World::new(seed, leases, Calls::new(options.mutant)).run();
    let (_, work) = world.map_err(|message| Failure { seed, message })?;
    Ok(Report { owner_messages: work.observer.owner_messages, ..work.report })
}

#[cfg(test)]
mod tests;
