//! Failover of one call: checkpoints, handover, takeover, and the re-INVITEs that retarget its phones.

pub(super) mod checkpoint;
pub(super) mod commit_gate;
pub(super) mod early_answer;
pub(super) mod handover;
pub(super) mod invites;
pub(super) mod late_hangup;
pub(super) mod record;
pub(super) mod retarget;
pub(super) mod takeover;
