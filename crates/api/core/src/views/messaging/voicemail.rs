//! The JSON types for voicemail messages, received faxes and greetings.

use serde::{Deserialize, Serialize};
use tandem_callflow::GreetingKind;
use tandem_state::bundles::BundleRow;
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
    /// Mailbox. The extension or shared mailbox that the message is for. Example: `"101"`.
    pub extension: String,
    /// Readers. The extension whose mailbox it is, or the members of the shared mailbox. Example: `["101"]`.
    pub readers: Vec<String>,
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
    /// `None` for a recording.
    pub fn of(state: &State, tenant: TenantId, row: &BundleRow) -> Option<VoicemailView> {
        let message = row.message()?;
        Some(VoicemailView {
            id: message.id.clone(),
            extension: message.extension.clone(),
            readers: state
                .mailbox(tenant, &message.extension)
                .map(|one| one.readers.to_vec())
                .unwrap_or_default(),
            from: message.from.clone(),
            name: message.name.clone(),
            time: rfc3339(message.time),
            seconds: message.seconds,
            heard: message.heard,
            gaps: message.gaps,
            pages: message.pages,
            call: message.call.to_string(),
            transcript: TranscriptSummaryView::of(state, tenant, row),
        })
    }
}

/// The greetings of a mailbox.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GreetingsView {
    /// Mailbox. The number of the extension or shared mailbox. Example: `"101"`.
    pub mailbox: String,
    /// Away. Callers hear the away greeting, if one is recorded.
    pub away: bool,
    /// Greetings. Those that are recorded.
    pub greetings: Vec<GreetingView>,
}

/// A greeting or the spoken name of a mailbox.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GreetingView {
    /// Kind. When the recording plays.
    pub kind: GreetingKind,
    /// Recorded. When it was recorded or uploaded.
    #[schema(format = DateTime)]
    pub recorded: String,
}

impl GreetingsView {
    pub fn of(state: &State, tenant: TenantId, mailbox: &str) -> GreetingsView {
        let recorded = |kind| {
            Some(GreetingView { kind, recorded: rfc3339(state.greeting(tenant, mailbox, kind)?.created) })
        };
        GreetingsView {
            mailbox: mailbox.to_owned(),
            away: state.mailbox(tenant, mailbox).is_some_and(|found| found.away),
            greetings: GreetingKind::ALL.into_iter().filter_map(recorded).collect(),
        }
    }
}
