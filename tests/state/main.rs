//! Durability and consistency: acknowledged writes survive process and disk failures, and all nodes agree on them.
//!
//! The tests of one file share a cluster. `tests/run e2e NAME` runs one file in its own process.

mod avalanche;
mod backup;
mod damage;
mod disks;
mod kill;
mod linearizability;
mod move_data;
mod released;
#[path = "../support/mod.rs"]
mod support;
