//! The lists of all subjects, and the cluster that runs them. This group owns the nodes, the resources and the alerts.
//!
//! - [`alerts`]: the table of alerts, and those that the state shows
//! - [`apply`]: the dispatch of each command to its subject
//! - [`archive`]: the records that leave the state, such as CDRs and ledger entries
//! - [`command`]: all commands
//! - [`config`]: the resource model, configuration changes and the apply file
//! - [`event`]: all events
//! - [`invariants`]: what must hold between the tables
//! - [`nodes`]: members, leases, service addresses, cluster time, deduplication of commands
//! - [`outcome`]: all replies and refusals
//! - [`snapshot`]: the encoding and the hash of the whole state
//! - [`tables`]: `State`, and the declaration of a table

pub mod alerts;
pub mod apply;
pub mod archive;
pub mod command;
pub mod config;
pub mod event;
pub mod invariants;
pub mod nodes;
pub mod outcome;
pub mod snapshot;
pub mod tables;
