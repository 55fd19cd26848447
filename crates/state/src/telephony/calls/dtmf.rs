//! The DTMF setting of trunks and extensions.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

/// How Tandem sends DTMF to a party that has not negotiated RFC 4733 events: `info` or `inband`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum DtmfFallback {
    /// SIP INFO, until the party rejects that or sends tones.
    #[n(1)]
    Info,
    /// In-band tones.
    #[n(2)]
    Inband,
}
