//! Cluster operations: membership changes, leases, quorum loss, overload, and the operator's commands for them.

mod addresses;
mod alerts;
mod apply_failure;
mod clock;
mod cloud_scripts;
mod divergence;
mod doctor;
mod force_quorum;
mod install;
mod leases;
mod local_requests;
mod manual;
mod members;
mod new_ca;
mod node_names;
mod overload;
mod panics;
mod public_side;
mod quorum;
mod replace;
mod request_memory;
mod sample_data;
mod service;
mod setup;
mod stalled_log;
mod witness;
