//! The newest state machine version that this process supports, and version-aware decoding.

use tandem_encoding::{ApplyVersion, DecodeError, Record, decode, decode_skipping};
use tandem_state::tables::NEWEST_APPLY_VERSION;

/// Decodes data that is stored and applied. Fields that a later release added are an error.
pub fn read_stored<T: Record>(bytes: &[u8]) -> Result<T, DecodeError> {
    decode(bytes, ApplyVersion(newest()))
}

/// Whether decoding failed on a field or variant of a later release.
pub fn is_newer(error: &DecodeError) -> bool {
    matches!(error, DecodeError::UnknownField { .. } | DecodeError::UnknownVariant { .. })
}

/// Decodes a message from a peer. Fields that a later release added are skipped.
pub fn read_message<T: Record>(bytes: &[u8]) -> Result<T, DecodeError> {
    decode_skipping(bytes, ApplyVersion(newest()))
}

/// The newest state machine version of this release.
#[cfg(not(feature = "faults"))]
pub fn newest() -> u16 {
    NEWEST_APPLY_VERSION
}

/// The newest state machine version of this release. A test build emulates an older release if `TANDEM_APPLY_VERSION`
/// is set.
#[cfg(feature = "faults")]
pub fn newest() -> u16 {
    use std::sync::LazyLock;
    use tandem_state::tables::FIRST_APPLY_VERSION;
    static NEWEST: LazyLock<u16> = LazyLock::new(|| {
        let requested = std::env::var("TANDEM_APPLY_VERSION").ok().and_then(|text| text.parse().ok());
        requested.unwrap_or(NEWEST_APPLY_VERSION).clamp(FIRST_APPLY_VERSION, NEWEST_APPLY_VERSION)
    });
    *NEWEST
}
