//! The JSON type for voicemail messages and received faxes.

use serde::{Deserialize, Serialize};
use tandem_state::config::VoicemailMessage;
use tandem_state::speech::{AudioKey, AudioKind};
use tandem_state::{State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::audio::transcript::TranscriptSummaryView;

/// A voicemail message or a received fax.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = MessageView)]
pub struct VoicemailView {
    /// Message ID. IDs sort in chronological order. Example: `"01a2cf8b5400a7d6e5f4031221300"`.
    pub id: String,
    /// Mailbox. The extension that the message is for. Example: `"101"`.
    pub extension: String,
    /// From. The caller's number. Example: `"+442079460000"`.
    pub from: String,
    /// Caller name. The display name that the caller presented. Example: `"Ben"`.
    pub name: String,
    /// Time. When the recording started.
    #[schema(format = DateTime)]
    pub time: String,
    /// Duration. The length of the message, in seconds. Example: `23`.
    pub seconds: u32,
    /// Heard. The message has been played or marked as heard.
    pub heard: bool,
    /// Gaps. How many times another node took over the recording. Up to one second is missing each time. For a fax, 1
    /// means that it is incomplete. Example: `0`.
    pub gaps: u32,
    /// Fax pages. The number of pages of a fax. 0 for a voice message. Example: `0`.
    pub pages: u32,
    /// Call ID. The call in which the message was left. Example: `"5f0c1d2e3a4b49c8a7d6e5f403122130"`.
    pub call: String,
    /// Transcript. The state of the transcript. `null` if there is none, and the tenant cannot request one.
    pub transcript: Option<TranscriptSummaryView>,
}

impl VoicemailView {
    pub(crate) fn of(state: &State, tenant: TenantId, message: &VoicemailMessage) -> VoicemailView {
        VoicemailView {
            id: message.id.clone(),
            extension: message.extension.clone(),
            from: message.from.clone(),
            name: message.name.clone(),
            time: rfc3339(message.time),
            seconds: message.seconds,
            heard: message.heard,
            gaps: message.gaps,
            pages: message.pages,
            call: message.call.to_string(),
            transcript: TranscriptSummaryView::of(
                state,
                &AudioKey::new(tenant, AudioKind::Voicemail, &message.id),
            ),
        }
    }
}
