//! What was acknowledged is kept and is one truth, whatever becomes of processes and disks.
//!
//! Each file's tests share a cluster of their own: `tests/run e2e NAME` runs one file in a process of its own.

mod avalanche;
mod backup;
mod disks;
mod kill;
mod linearizability;
mod move_data;
mod released;
#[path = "../support/mod.rs"]
mod support;
