//! JSON types for call recordings.

use serde::{Deserialize, Serialize};
use tandem_state::bundles::BundleRow;
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use super::transcript::TranscriptSummaryView;
use crate::time::rfc3339;

/// A call recording, or one part of it. All parts of a conversation have the same `interaction`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecordingView {
    /// Recording ID. IDs sort in chronological order. Example: `"01a2cf8b5400a7d6e5f4031221300e1p1"`.
    pub id: String,
    /// Call ID. The recorded call, as in its CDRs. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub call: String,
    /// Interaction ID. Links the calls of one conversation across transfers.
    /// Example: `"7e6d5c4b3a2941808f7e6d5c4b3a2918"`.
    pub interaction: String,
    /// Start time. When this part starts.
    #[schema(format = DateTime)]
    pub start: String,
    /// Duration. The length of this part, in seconds. Example: `184`.
    pub duration_s: u32,
    /// Parties. The recorded party on each stereo channel.
    pub legs: Vec<RecordedLegView>,
    /// Queue. The queue that connected the call. Empty if there was none. Example: `"support"`.
    pub queue: String,
    /// Transcript. The state of the transcript. `null` if there is none, and the tenant cannot request one.
    pub transcript: Option<TranscriptSummaryView>,
}

/// A party in a recording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecordedLegView {
    /// Channel. The party's stereo channel: `left` or `right`. Example: `"left"`.
    pub channel: String,
    /// Number. The party's extension or phone number. Example: `"101"`.
    pub number: String,
    /// Name. The party's display name. Empty if unknown. Example: `"Ann"`.
    pub name: String,
}

impl RecordingView {
    /// `None` for a message.
    pub fn of(state: &State, tenant: TenantId, row: &BundleRow) -> Option<RecordingView> {
        let recording = row.recording()?;
        let legs = recording.parties.iter().zip(["left", "right"]).map(|(party, channel)| RecordedLegView {
            channel: channel.to_owned(),
            number: party.number.clone(),
            name: party.name.clone(),
        });
        Some(RecordingView {
            id: recording.id.clone(),
            call: recording.call.to_string(),
            interaction: recording.interaction.to_string(),
            start: rfc3339(recording.start),
            duration_s: recording.seconds,
            legs: legs.collect(),
            queue: recording.queue.clone(),
            transcript: TranscriptSummaryView::of(state, tenant, row),
        })
    }
}
