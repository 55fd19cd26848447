//! JSON types for the transcripts of voicemail and recordings.

use serde::{Deserialize, Serialize};
use tandem_integrations::speech::Segment;
use tandem_state::bundles::BundleRow;
use tandem_state::speech::AudioKind;
use tandem_state::{Party, State, TenantId};
use utoipa::ToSchema;

/// The state of a transcript.
///
/// - `not_requested`: there is no transcript, but one can be requested.
/// - `pending`: the audio waits for the speech service.
/// - `done`: the transcript is complete. It is empty if nobody speaks.
/// - `failed`: the service refused the audio, or kept failing. The transcript can be requested again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum TranscriptStatus {
    NotRequested,
    Pending,
    Done,
    Failed,
}

/// The state of a transcript, and the beginning of a voicemail's text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TranscriptSummaryView {
    /// Status. The state of the transcript.
    pub status: TranscriptStatus,
    /// Text. Up to 400 bytes of a voicemail's text. Empty for a recording. Example: `"Please call me back."`.
    pub text: String,
    /// More text. The complete transcript has more than `text`.
    pub has_more: bool,
    /// Error. Why the transcript failed. Empty otherwise. Example: `""`.
    pub error: String,
}

/// The complete transcript of a voicemail message or a recording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TranscriptView {
    /// Text. Everything that was said, without speakers. Example: `"Please call me back."`.
    pub text: String,
    /// Turns. For a recording: who said what, in order of time. Empty for voicemail.
    pub turns: Vec<TranscriptTurnView>,
}

/// A stretch of a recording in which one party speaks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TranscriptTurnView {
    /// Channel. The speaker's stereo channel: `left` or `right`. Example: `"left"`.
    pub channel: String,
    /// Number. The speaker's extension or phone number. Example: `"101"`.
    pub number: String,
    /// Name. The speaker's display name. Empty if unknown. Example: `"Ann"`.
    pub name: String,
    /// Start. Milliseconds from the start of the recording. Example: `1200`.
    pub start_ms: usize,
    /// End. Milliseconds from the start of the recording. Example: `4800`.
    pub end_ms: usize,
    /// Text. The speaker's words. Example: `"How can I help?"`.
    pub text: String,
}

impl TranscriptSummaryView {
    pub fn of(state: &State, tenant: TenantId, row: &BundleRow) -> Option<TranscriptSummaryView> {
        let (key, known) = (&row.key(tenant), row.transcript.as_ref());
        let is_audio = row.message().is_none_or(|message| message.pages == 0);
        let status = match known {
            Some(known) if known.error.is_empty() => TranscriptStatus::Done,
            Some(_) => TranscriptStatus::Failed,
            None if state.outbox.transcript_status(key).is_some() => TranscriptStatus::Pending,
            None => {
                state.speech_of(key.tenant).filter(|(_, service)| service.transcribes() && is_audio)?;
                TranscriptStatus::NotRequested
            }
        };
        let known = known.cloned().unwrap_or_default();
        Some(TranscriptSummaryView {
            status,
            has_more: known.file.is_some(),
            text: known.text,
            error: known.error,
        })
    }

    pub fn pending() -> TranscriptSummaryView {
        let (text, error) = Default::default();
        TranscriptSummaryView { status: TranscriptStatus::Pending, text, has_more: false, error }
    }
}

impl TranscriptView {
    pub fn of(kind: AudioKind, text: String, segments: Vec<Segment>, parties: &[Party]) -> TranscriptView {
        let turn = |Segment { channel, start_ms, end_ms, text }: Segment| {
            let Party { number, name } = parties.get(channel).cloned().unwrap_or_default();
            let channel = if channel == 0 { "left" } else { "right" }.to_owned();
            TranscriptTurnView { channel, number, name, start_ms, end_ms, text }
        };
        let turns = segments.into_iter().filter(|_| kind == AudioKind::Recording).map(turn);
        TranscriptView { text, turns: turns.collect() }
    }
}
