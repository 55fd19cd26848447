//! The cluster and its nodes: membership, health, backups, alerts and the audit log.

pub(super) mod alert;
pub mod alert_log;
pub(super) mod audit;
pub mod certificate;
pub(super) mod cluster;
pub mod cluster_time;
pub mod cluster_version;
pub mod recovery;
pub mod survival;
pub mod task;
pub(super) mod trace;
