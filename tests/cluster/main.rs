//! Cluster operations: membership changes, leases, quorum loss, upgrades, and the operator's commands for them.
//!
//! The tests of one file share a cluster. `tests/run e2e NAME` runs one file in its own process.

mod addresses;
mod alerts;
mod clock;
mod cloud_scripts;
mod doctor;
mod force_quorum;
mod install;
mod leases;
mod manual;
mod members;
mod moves;
mod new_ca;
mod node_names;
mod quorum;
mod replace;
mod sample_data;
mod service;
mod setup;
#[path = "../support/mod.rs"]
mod support;
mod upgrade;
mod versions;
