//! Nodes that come, go, are alone or older than others; and what an operator does about them.
//!
//! Each file's tests share a cluster of their own: `tests/run e2e NAME` runs one file in a process of its own.

mod addresses;
mod clock;
mod doctor;
mod force_quorum;
mod install;
mod leases;
mod members;
mod node_names;
mod quorum;
mod replace;
mod service;
#[path = "../support/mod.rs"]
mod support;
mod upgrade;
mod versions;
