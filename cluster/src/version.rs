//! Commands and snapshots of other state machine versions.

use tandem_encoding::{ApplyVersion, Record};
use tandem_state::snapshot::SnapshotError;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{Command, Principal, Refusal};
pub(crate) use tandem_storage::version::{is_newer, newest, read_message, read_stored};

/// Whether a snapshot cannot be read because a later release wrote it.
pub(crate) fn is_newer_snapshot(error: &SnapshotError) -> bool {
    match error {
        SnapshotError::UnknownLayout(_)
        | SnapshotError::UnknownApplyVersion(_)
        | SnapshotError::UnknownTable(_) => true,
        SnapshotError::Unreadable(error) => is_newer(error),
        SnapshotError::Corrupt(_) => false,
    }
}

/// Downgrades a command to the active state machine version before it enters the Raft log, so that every member can
/// apply it. Newer fields are reset to their defaults, or the command is refused.
pub(crate) fn downgrade(command: &mut Command, active: u16) -> Result<(), Refusal> {
    // A test build that emulates an older release also omits the fields that this release would not have.
    if active >= NEWEST_APPLY_VERSION {
        return Ok(());
    }
    let refused = |ApplyVersion(needs)| Refusal::NotInForce { needs, current: active };
    command.downgrade(ApplyVersion(active)).map_err(refused)
}

/// The state machine version that a request needs if it is to lose no field, where that is above the active one.
///
/// This covers all that a user asks for. A node's own records of calls and registrations do without newer fields
/// instead, and so does a drain's reason: an upgrade must be able to drain a node.
pub(crate) fn needed_by(principal: &Principal, command: &Command, active: u16) -> Option<u16> {
    let is_request = match command {
        Command::Configure { .. } => true,
        Command::Drain { .. } => false,
        _ => !matches!(principal, Principal::Node(_)),
    };
    let is_lossless = |version: &u16| {
        let mut known = command.clone();
        known.downgrade(ApplyVersion(*version)).is_ok() && known == *command
    };
    let needed = || (active..NEWEST_APPLY_VERSION).find(is_lossless).unwrap_or(NEWEST_APPLY_VERSION);
    is_request.then(needed).filter(|needed| *needed > active)
}
