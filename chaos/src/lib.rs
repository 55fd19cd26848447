//! Deterministic simulations with fault injection.
//!
//! - [`world`] simulates the replicated state with node crashes, lost replies and clock jumps.
//! - [`leases`] simulates node leases with drifting clocks.
//! - [`takeovers`] adds calls to that. It has the same simulated node and phone as [`calls`].
//! - [`survival`] lets nodes without a quorum connect and charge calls.
//! - [`oracle`] checks histories of operations for linearizability.
//! - [`queues`] fills call queues and checks how calls are offered to agents.
//! - [`calls`] generates calls in which features meet, and compares them with a model.
//! - [`books`] generates a provider's year, and compares its ledger and invoices with a model.
//!
//! `make sim SEED=n` reproduces a failing seed exactly, and prints a trace for [`world`].
//!
//! `tests/nodes` runs the real cluster on simulated machines. There a seed reproduces the faults, but not every step.

pub mod books;
pub mod calls;
pub mod leases;
pub mod model_leader;
mod node;
pub mod oracle;
pub mod queues;
pub mod scheduler;
#[cfg(test)]
mod seeds;
pub mod survival;
pub mod takeovers;
pub mod world;
