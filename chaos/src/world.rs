//! Simulates a cluster over a model of the Raft log. All choices come from one seed, so a run is reproducible.
//!
//! The real code under test is `tandem_state`: `apply`, snapshots and hashes. The model covers the log (committed
//! entries are never lost, uncommitted ones die with their leader), the network (delay, loss, duplication, reordering),
//! processes (crash, and restart from a snapshot and the log with a higher incarnation), clock jumps and slow replicas.
//! A [`Workload`] decides what the nodes propose. Start at [`run`], then [`cluster`]. The invariants are in [`checks`].

pub mod checks;
pub mod client;
pub mod cluster;
pub mod history;
pub mod mutant;
pub mod random;
pub mod replica;
pub mod trace;
pub mod workload;

pub use cluster::World;
pub use history::History;
pub use mutant::Mutant;
pub use random::Random;
pub use workload::{View, Workload};

use workload::Mixed;

/// Statistics of a run that passed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// A hash of the trace and the final state. Identical runs have the same hash.
    pub trace_hash: u64,
    /// The trace, if it was requested.
    pub trace: Vec<String>,
    /// Log entries committed.
    pub entries: usize,
    /// Proposals acknowledged.
    pub acknowledged: usize,
    /// Proposals that were in the log more than once.
    pub repeated: usize,
    /// CDRs written.
    pub cdrs: usize,
    /// Node crashes.
    pub crashes: u32,
    /// Leader elections.
    pub elections: u32,
}

/// A failed run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The seed that reproduces the failure.
    pub seed: u64,
    /// The name of the violated invariant.
    pub check: &'static str,
    /// The details of the violation.
    pub message: String,
    /// The trace, if it was requested.
    pub trace: Vec<String>,
}

impl std::fmt::Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "seed {}: violated \"{}\": {}\n  repeat it: make sim SEED={}",
            self.seed, self.check, self.message, self.seed
        )
    }
}

/// The parameters of a run, apart from its seed.
#[derive(Debug, Clone, Copy)]
pub struct Options {
    /// How long the workload and faults run, in simulated milliseconds. A fault-free period follows.
    pub length_ms: u64,
    /// The planted bug, if any.
    pub mutant: Mutant,
    /// Keep the trace.
    pub trace: bool,
}

impl Default for Options {
    fn default() -> Self {
        Options { length_ms: 3_000, mutant: Mutant::None, trace: false }
    }
}

/// Runs one seed with the mixed workload.
pub fn run(seed: u64, options: Options) -> Result<Report, Box<Failure>> {
    run_with(seed, options, Mixed::default())
}

/// Runs one seed with a workload.
pub fn run_with<W: Workload>(seed: u64, options: Options, workload: W) -> Result<Report, Box<Failure>> {
    World::new(seed, options, workload).run()
}

#[cfg(test)]
mod tests;
