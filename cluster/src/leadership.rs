//! Leadership: the leader's duties, node leases, cluster time, and fast elections after a process dies.

pub(crate) mod clock;
pub(crate) mod death_notice;
pub(crate) mod election;
pub(crate) mod leader;
pub(crate) mod lease;
pub(crate) mod preference;
pub(crate) mod quorum;
pub(crate) mod slow_disk;
pub(crate) mod time_steps;
pub(crate) mod transfer;
pub(crate) mod witness;
pub(crate) mod wrap_up;
