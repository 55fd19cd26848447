//! Disaster recovery: backup and restore, forcing a quorum, and salvaging CDRs. Also moves a data directory.

pub(crate) mod backup;
pub(crate) mod directory;
pub(crate) mod force_quorum;
mod intact_log;
pub(crate) mod notes;
pub(crate) mod offline;
pub(crate) mod original;
pub(crate) mod relocate;
pub(crate) mod salvage;
