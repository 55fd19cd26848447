//! The newest rules that this process follows, and what it reads by them.

use tandem_encoding::{Record, Rules, Unreadable, decode, decode_skipping};
use tandem_state::snapshot::SnapshotError;
use tandem_state::tables::NEWEST_APPLY_VERSION;
use tandem_state::{Command, Principal, Refusal};

/// Reads what is stored and applied: what a later release added is an error.
pub(crate) fn read_stored<T: Record>(bytes: &[u8]) -> Result<T, Unreadable> {
    decode(bytes, Rules(newest()))
}

/// Whether decoding failed on a field or variant of a later release.
pub(crate) fn is_newer(error: &Unreadable) -> bool {
    matches!(error, Unreadable::UnknownField { .. } | Unreadable::UnknownVariant { .. })
}

/// Whether a snapshot cannot be read because a later release wrote it.
pub(crate) fn is_newer_snapshot(error: &SnapshotError) -> bool {
    match error {
        SnapshotError::UnknownLayout(_) | SnapshotError::UnknownRules(_) | SnapshotError::UnknownTable(_) => {
            true
        }
        SnapshotError::Unreadable(error) => is_newer(error),
        SnapshotError::Damaged(_) => false,
    }
}

/// Reads what another node says: what a later release added to it is skipped.
pub(crate) fn read_message<T: Record>(bytes: &[u8]) -> Result<T, Unreadable> {
    decode_skipping(bytes, Rules(newest()))
}

/// Makes a command one that every member knows, before it enters the log: what begins with later rules than those in force
/// has its default in it, or it is refused.
pub(crate) fn follow(command: &mut Command, in_force: u16) -> Result<(), Refusal> {
    // A test build that passes for an older release does not say either what that one could not.
    if in_force >= NEWEST_APPLY_VERSION {
        return Ok(());
    }
    let refused = |Rules(needs)| Refusal::NotInForce { needs, current: in_force };
    command.follow(Rules(in_force)).map_err(refused)
}

/// The state machine version that a request needs if it is to lose no field, where that is above the active one.
///
/// This covers all that a user asks for. A node's own records of calls and registrations do without newer fields
/// instead, and so does a drain's reason: an upgrade must be able to drain a node.
pub(crate) fn needed_by(principal: &Principal, command: &Command, in_force: u16) -> Option<u16> {
    let is_request = match command {
        Command::Configure { .. } => true,
        Command::Drain { .. } => false,
        _ => !matches!(principal, Principal::Node(_)),
    };
    let is_whole = |version: &u16| {
        let mut known = command.clone();
        known.follow(Rules(*version)).is_ok() && known == *command
    };
    let needed = || (in_force..NEWEST_APPLY_VERSION).find(is_whole).unwrap_or(NEWEST_APPLY_VERSION);
    is_request.then(needed).filter(|needed| *needed > in_force)
}

/// Those of this release.
#[cfg(not(feature = "faults"))]
pub(crate) fn newest() -> u16 {
    NEWEST_APPLY_VERSION
}

/// Those of this release, or older ones: a test build passes for an older release by the environment's
/// `TANDEM_APPLY_VERSION`.
#[cfg(feature = "faults")]
pub(crate) fn newest() -> u16 {
    use std::sync::LazyLock;
    use tandem_state::tables::FIRST_APPLY_VERSION;
    static NEWEST: LazyLock<u16> = LazyLock::new(|| {
        let asked = std::env::var("TANDEM_APPLY_VERSION").ok().and_then(|text| text.parse().ok());
        asked.unwrap_or(NEWEST_APPLY_VERSION).clamp(FIRST_APPLY_VERSION, NEWEST_APPLY_VERSION)
    });
    *NEWEST
}
