//! When a node or a quorum is lost for good: backups, the forced quorum, salvage. Also moving a data directory.

pub(crate) mod backup;
pub(crate) mod directory;
pub(crate) mod force_quorum;
pub(crate) mod relocate;
pub(crate) mod salvage;
