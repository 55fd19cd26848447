//! Simulates node leases: the real lease machines and the real `apply` over a model of the Raft log, with drifting
//! clocks.
//!
//! The model has nodes that crash, restart and pause; clock drift within the allowed bound; delayed, lost, duplicated
//! and reordered messages; leader changes that lose uncommitted proposals; and lagging replicas. The invariant, at
//! every instant of real time: while a node believes that its lease is valid, no replica has applied the end of that
//! lease. Start at [`run`], then [`world`].

mod mutant;
mod node;
mod world;

pub use mutant::Mutant;
use world::Idle;
pub(crate) use world::{SimEvent, Work, World};

/// The parameters of a run, apart from its seed.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// How long faults are injected, in milliseconds of real time. A fault-free period follows.
    pub length_ms: u64,
    /// The planted bug, if any.
    pub mutant: Mutant,
    /// The faults to inject.
    pub faults: Faults,
    /// Most processes send beats to observers, and a few are of a release that knows none.
    pub has_fast_detection: bool,
}

/// A set of faults.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Faults {
    /// All kinds of fault.
    All,
    /// Only repeated leader changes and slow commits. No node fails.
    Elections,
    /// Only one node's disk becomes full.
    FullDisk,
}

impl Default for Options {
    fn default() -> Self {
        Options { length_ms: 30_000, mutant: Mutant::None, faults: Faults::All, has_fast_detection: false }
    }
}

/// Statistics of a run that passed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Report {
    /// Log entries.
    pub entries: usize,
    /// Renewals that were applied.
    pub renewals: usize,
    /// Nodes declared down, for any reason.
    pub downs: usize,
    /// Nodes declared down because their lease expired.
    pub expired: usize,
    /// Expiries that two observers have proposed.
    pub observed: usize,
    /// Leader elections.
    pub elections: usize,
    /// How often a running node's lease lapsed by its own clock.
    pub lapses: usize,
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
    World::new(seed, options, Idle)
        .run()
        .map(|(report, _)| report)
        .map_err(|message| Failure { seed, message })
}

#[cfg(test)]
mod tests;
