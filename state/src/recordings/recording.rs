//! What was said in calls that were recorded.

use serde::{Deserialize, Serialize};
use tandem_callflow::Span;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{NAME_MAX, RECORDINGS_MAX};
use crate::calls::Party;
use crate::config::{Message, Resource, Unfit};
use crate::ids::{CallEpoch, CallId, ClusterTime, FileHash, InteractionId};

/// A recorded call, or a part of it: a long one has several, and so has one that is put through, interrupted, or changes its node. All parts of
/// a conversation have the same interaction.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Recording {
    /// Later ones have higher ones.
    #[n(1)]
    pub id: String,
    /// Which.
    #[n(2)]
    #[schema(value_type = u64)]
    pub call: CallId,
    /// Kept over transfers.
    #[n(3)]
    #[schema(value_type = u64)]
    pub interaction: InteractionId,
    /// When this part begins.
    #[n(4)]
    #[schema(value_type = u64)]
    pub start: ClusterTime,
    /// How long it is.
    #[n(5)]
    pub seconds: u32,
    /// The sound: WAV, mu-law, 8 kHz, two channels.
    #[n(6)]
    #[schema(value_type = String)]
    pub sound: FileHash,
    /// Who is heard in which channel, the left one first.
    #[n(7)]
    pub parties: Vec<Party>,
    /// The queue that brought them together, if one did.
    #[n(8)]
    pub queue: String,
}

impl Recording {
    /// The id of a part.
    pub fn id_of(start: ClusterTime, call: CallId, epoch: CallEpoch, part: u32) -> String {
        format!("{}e{}p{part}", Message::id_of(start, call, 0), epoch.0)
    }

    /// Whether this extension takes part.
    fn has(&self, extension: &str) -> bool {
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

    fn check(&self) -> Result<(), Unfit> {
        if !(1..=NAME_MAX).contains(&self.id.len()) || !self.id.bytes().all(|b| b.is_ascii_alphanumeric()) {
            return Err(Unfit::new("id", format!("is not 1 to {NAME_MAX} letters and digits")));
        }
        Ok(())
    }

    fn is_of(&self, extension: &str) -> bool {
        self.has(extension)
    }

    fn queue(&self) -> Option<&str> {
        Some(&self.queue)
    }
}

/// What sound becomes that is recorded.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Taken {
    /// A message for somebody who did not answer.
    #[n(1)]
    Message(#[n(1)] Message),
    /// A part of a call.
    #[n(2)]
    Call(#[n(1)] Recording),
}

impl Taken {
    /// Its id.
    pub fn id(&self) -> &str {
        match self {
            Taken::Message(message) => &message.id,
            Taken::Call(recording) => &recording.id,
        }
    }

    /// In which call it was said, and from when on.
    pub fn said(&self) -> (CallId, ClusterTime) {
        match self {
            Taken::Message(message) => (message.call, message.time),
            Taken::Call(recording) => (recording.call, recording.start),
        }
    }

    /// How many are heard, each in a channel of his own.
    pub fn channels(&self) -> u8 {
        match self {
            Taken::Message(_) => 1,
            Taken::Call(_) => 2,
        }
    }

    /// The same, so long, and with so many gaps.
    #[must_use]
    pub fn lasting(self, seconds: u32, gaps: u32) -> Taken {
        match self {
            Taken::Message(message) => Taken::Message(Message { seconds, gaps, ..message }),
            Taken::Call(recording) => Taken::Call(Recording { seconds, ..recording }),
        }
    }

    /// The same with its sound.
    #[must_use]
    pub fn heard_as(self, sound: FileHash) -> Taken {
        match self {
            Taken::Message(message) => Taken::Message(Message { sound, ..message }),
            Taken::Call(recording) => Taken::Call(Recording { sound, ..recording }),
        }
    }
}

/// What a tenant may record; left out, nothing. What is left out here has no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct RecordingTerms {
    /// Calls at once, in the whole cluster.
    #[n(1)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at_once: Option<u32>,
    /// Minutes within 30 days.
    #[n(2)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub minutes_monthly: Option<u32>,
    /// After this time a recording is removed.
    #[n(3)]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub keep: Option<Span>,
}

/// Which calls of an extension are recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Recorded {
    /// None by its doing.
    #[n(1)]
    Never,
    /// Those in which it presses `*1`.
    #[default]
    #[n(2)]
    OnDemand,
    /// All.
    #[n(3)]
    Always,
}
