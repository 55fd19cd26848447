//! The call quality that a trunk must keep.

use serde::{Deserialize, Serialize};
use tandem_callflow::Span;
use tandem_encoding::Record;
use utoipa::ToSchema;

/// The quality thresholds of a trunk. Tandem demotes a trunk whose recent calls miss one of them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = Expected)]
pub struct QualityThresholds {
    /// Minimum answer rate. The lowest acceptable answer-seizure ratio (ASR), in percent from 0 to 100. If omitted, it
    /// is not checked. Example: `30`.
    #[n(1)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub answered_percent: Option<u32>,
    /// Maximum post-dial delay. The longest acceptable average time until the callee rings (PDD), as a duration. If
    /// omitted, it is not checked. Example: `"8s"`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub rings_within: Option<Span>,
    /// Minimum MOS. The lowest acceptable average mean opinion score times 100, as in CDRs, up to 450; 350 is fair. If
    /// omitted, it is not checked. Example: `350`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mos_x100: Option<u16>,
    /// Minimum time to answer. Detects false answer supervision (FAS), in which a carrier answers before the callee
    /// does and charges for the ringing. The trunk is demoted if most answers come sooner than this duration. If
    /// omitted, it is not checked. Example: `"1s"`.
    #[n(4)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub answers_after: Option<Span>,
}

impl QualityThresholds {
    pub(super) fn is_nothing(&self) -> bool {
        *self == QualityThresholds::default()
    }
}
