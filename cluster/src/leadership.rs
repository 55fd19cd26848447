//! Who leads and what that one does; leases, the cluster's clock, and elections that don't wait for silence.

pub(crate) mod clock;
pub(crate) mod death_notice;
pub(crate) mod election;
pub(crate) mod leader;
pub(crate) mod lease;
pub(crate) mod preference;
pub(crate) mod quorum;
pub(crate) mod slow_disk;
pub(crate) mod transfer;
