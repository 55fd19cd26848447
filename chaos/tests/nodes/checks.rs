//! The invariants of the real-cluster simulation.

pub(crate) mod leases;
pub(crate) mod linearizability;
pub(crate) mod once;
pub(crate) mod recovery;
pub(crate) mod replicas;

/// The result of a check. An error describes the violation.
pub(crate) type CheckResult = Result<(), String>;
