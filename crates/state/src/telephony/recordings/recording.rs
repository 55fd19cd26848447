//! Stored call recordings, the tenant's recording quota, and the recording modes of extensions.

use serde::{Deserialize, Serialize};
use tandem_callflow::{Span, reason};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{NAME_MAX, RECORDINGS_MAX};
use crate::calls::Party;
use crate::config::{Object, Resource, ValidationError, VoicemailMessage};
use crate::ids::{CallEpoch, CallId, ClusterTime, FileHash, InteractionId};

/// One file of a call recording. A conversation has several files if it is long, or if it is transferred, paused or
/// moved to another node. All files of a conversation share the same `interaction`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Recording {
    /// ID. Identifies the file in the tenant. Later recordings have higher IDs.
    /// Example: `"01a2a7c3e50000000000000012670e1p0"`.
    #[n(1)]
    pub id: String,
    /// Call ID. The call that was recorded. Example: `4711`.
    #[n(2)]
    #[schema(value_type = u64)]
    pub call: CallId,
    /// Interaction ID. Links the calls and recordings of one conversation across transfers. Example: `4711`.
    #[n(3)]
    #[schema(value_type = u64)]
    pub interaction: InteractionId,
    /// Start time. When this file starts, in milliseconds since the Unix epoch. Example: `1798106400000`.
    #[n(4)]
    #[schema(value_type = u64)]
    pub start: ClusterTime,
    /// Duration. The length of this file in seconds. Example: `185`.
    #[n(5)]
    pub seconds: u32,
    /// File hash. The SHA-256 of the audio file (WAV, mu-law, 8 kHz, two channels), in hexadecimal.
    /// Example: `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    #[n(6)]
    #[schema(value_type = String)]
    pub sound: FileHash,
    /// Parties. The party on each audio channel, the left channel first.
    #[n(7)]
    pub parties: Vec<Party>,
    /// Queue. The queue that connected the parties, or empty if there was none. Example: `"support"`.
    #[n(8)]
    pub queue: String,
    /// The numbers of all who were in the conference that this file records, so that an erasure finds it.
    #[n(9, since = 5)]
    #[serde(skip)]
    pub participants: Vec<String>,
}

impl Recording {
    /// The ID of one file of a recording.
    pub fn id_of(start: ClusterTime, call: CallId, epoch: CallEpoch, part: u32) -> String {
        format!("{}e{}p{part}", VoicemailMessage::id_of(start, call, 0), epoch.0)
    }

    /// Whether this extension is one of the recorded parties.
    fn has_party(&self, extension: &str) -> bool {
        self.parties.iter().any(|party| party.number == extension)
    }
}

impl Resource for Recording {
    const NOUN: &'static str = "recording";
    const KEY: &'static str = "id";
    const MAX: usize = RECORDINGS_MAX;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), ValidationError> {
        if !(1..=NAME_MAX).contains(&self.id.len()) || !self.id.bytes().all(|b| b.is_ascii_alphanumeric()) {
            return Err(ValidationError::new(
                "id",
                reason!(BadName as bad_name(most = NAME_MAX), "is not 1 to {NAME_MAX} letters and digits"),
            ));
        }
        Ok(())
    }

    fn concerns_extension(&self, extension: &str) -> bool {
        self.has_party(extension)
    }

    fn queue(&self) -> Option<&str> {
        Some(&self.queue)
    }
}

/// The resource that recorded audio is stored as.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum StoredAudio {
    /// A voicemail message.
    #[n(1)]
    Message(#[n(1)] VoicemailMessage),
    /// One file of a call recording.
    #[n(2)]
    Call(#[n(1)] Recording),
    #[n(100, since = 5)]
    Greeting(#[n(1)] RecordedGreeting),
}

/// A mailbox's greeting that a caller records.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RecordedGreeting {
    /// Tells the recordings of one greeting apart.
    #[n(1)]
    pub id: String,
    #[n(2)]
    pub call: CallId,
    #[n(3)]
    pub file: Object,
}

impl StoredAudio {
    pub fn id(&self) -> &str {
        match self {
            StoredAudio::Message(message) => &message.id,
            StoredAudio::Call(recording) => &recording.id,
            StoredAudio::Greeting(greeting) => &greeting.id,
        }
    }

    /// The call in which the audio was recorded, and the start time.
    pub fn call_and_start(&self) -> (CallId, ClusterTime) {
        match self {
            StoredAudio::Message(message) => (message.call, message.time),
            StoredAudio::Call(recording) => (recording.call, recording.start),
            StoredAudio::Greeting(greeting) => (greeting.call, greeting.file.created),
        }
    }

    /// The number of audio channels, one for each party.
    pub fn channels(&self) -> u8 {
        match self {
            StoredAudio::Message(_) | StoredAudio::Greeting(_) => 1,
            StoredAudio::Call(_) => 2,
        }
    }

    /// Sets the duration and, for voicemail, the number of gaps.
    #[must_use]
    pub fn with_duration(self, seconds: u32, gaps: u32) -> StoredAudio {
        match self {
            StoredAudio::Message(message) => {
                StoredAudio::Message(VoicemailMessage { seconds, gaps, ..message })
            }
            StoredAudio::Call(recording) => StoredAudio::Call(Recording { seconds, ..recording }),
            greeting @ StoredAudio::Greeting(_) => greeting,
        }
    }

    /// Moves the start by a step of cluster time.
    pub fn shift(&mut self, by_ms: i64) {
        let start = match self {
            StoredAudio::Message(message) => &mut message.time,
            StoredAudio::Call(recording) => &mut recording.start,
            StoredAudio::Greeting(greeting) => &mut greeting.file.created,
        };
        *start = start.shifted(by_ms);
    }

    /// Sets the hash of the audio file.
    #[must_use]
    pub fn with_audio(self, sound: FileHash) -> StoredAudio {
        match self {
            StoredAudio::Message(message) => StoredAudio::Message(VoicemailMessage { sound, ..message }),
            StoredAudio::Call(recording) => StoredAudio::Call(Recording { sound, ..recording }),
            StoredAudio::Greeting(mut greeting) => {
                greeting.file.hash = sound;
                StoredAudio::Greeting(greeting)
            }
        }
    }
}

/// A tenant's call recording quota. A tenant without one cannot record. At a limit, Tandem refuses or stops the
/// recording, and the call continues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = RecordingTerms)]
pub struct RecordingQuota {
    /// Concurrent recordings. How many calls can be recorded at once, cluster-wide. If omitted, there is no limit.
    /// Example: `10`.
    #[n(1)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_once: Option<u32>,
    /// Monthly minutes. How many minutes can be recorded within the last 30 days. If omitted, there is no limit.
    /// Example: `1000`.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub minutes_monthly: Option<u32>,
    /// Retention time. How long a recording is kept before Tandem deletes it, as a duration. If omitted, recordings are
    /// kept indefinitely. Example: `"30d"`.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub keep: Option<Span>,
}

/// The call recording mode of an extension.
///
/// - `never`: the extension cannot start a recording, but other parties can still record its calls.
/// - `on_demand`: the user starts and pauses the recording with `*1`.
/// - `always`: all of the extension's calls are recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = Recorded)]
pub enum RecordingMode {
    /// The extension cannot start a recording.
    #[n(1)]
    Never,
    /// The user starts and pauses the recording with `*1`.
    #[default]
    #[n(2)]
    OnDemand,
    #[n(3)]
    Always,
}
