//! Voicemail messages and received faxes in a mailbox.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::apply::ApplyStep;
use crate::bounds::{DISPLAY_NAME_MAX, MESSAGES_MAX, NAME_MAX, PARTY_NUMBER_MAX};
use crate::config::{Common, Kind, Reference, Resource, ValidationError};
use crate::event::EventKind;
use crate::ids::{CallId, ClusterTime, FileHash, TenantId};
use crate::messaging::legacy;

/// A voicemail message or a received fax in a mailbox.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = Message)]
pub struct VoicemailMessage {
    /// ID. Identifies the message in the tenant. Messages from later calls have higher IDs.
    /// Example: `"01a2a7c3e50000000000000012670"`.
    #[n(1)]
    pub id: String,
    /// Mailbox. The extension or shared mailbox for which the message was left. Example: `"101"`.
    #[n(2)]
    pub extension: String,
    /// Caller number. The number of the caller who left the message. Example: `"+442079460123"`.
    #[n(3)]
    pub from: String,
    /// Caller name. The display name that the caller presented. Example: `"Ann"`.
    #[n(4)]
    pub name: String,
    /// Start time. When the recording started, in milliseconds since the Unix epoch. Example: `1798106400000`.
    #[n(5)]
    #[schema(value_type = u64)]
    pub time: ClusterTime,
    /// Duration. The length of the message in seconds. Example: `23`.
    #[n(6)]
    pub seconds: u32,
    /// File hash. The SHA-256 of the audio file (WAV, mu-law, 8 or 16 kHz), or of a fax's PDF, in hexadecimal.
    /// Example: `"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"`.
    #[n(7)]
    #[schema(value_type = String)]
    pub sound: FileHash,
    /// Heard. Whether the message has been played.
    #[n(8)]
    pub heard: bool,
    /// Call ID. The call in which the message was left. Example: `4711`.
    #[n(9)]
    #[schema(value_type = u64)]
    pub call: CallId,
    /// Gaps. How often the call's node failed or handed the call over during the recording. Up to one second is missing
    /// each time. For a fax, 1 means that it is incomplete. Example: `0`.
    #[n(10)]
    pub gaps: u32,
    /// Fax pages. The number of pages if the message is a fax, or 0 for a voice message. Example: `2`.
    #[n(11)]
    pub pages: u32,
}

impl VoicemailMessage {
    /// The ID of the message with this sequence number within a call.
    pub fn id_of(began: ClusterTime, call: CallId, number: u32) -> String {
        let [_, _, _, _, _, _, _, _, low @ ..] = call.0.to_be_bytes();
        format!("{:012x}{:016x}{number:x}", began.0, u64::from_be_bytes(low))
    }

    /// A new message in another mailbox, with the same audio. A mailbox holds one copy of a message.
    #[must_use]
    pub fn copy_for(&self, mailbox: &str) -> VoicemailMessage {
        let original = self.id.split_once('x').map_or(self.id.as_str(), |(original, _)| original);
        let (id, extension) = (format!("{original}x{mailbox}"), mailbox.to_owned());
        VoicemailMessage { id, extension, heard: false, ..self.clone() }
    }

    /// The media type of the message's file.
    pub fn media_type(&self) -> &'static str {
        if self.pages > 0 { "application/pdf" } else { "audio/wav" }
    }
}

impl Resource for VoicemailMessage {
    const NOUN: &'static str = "message";
    const KEY: &'static str = "id";
    const MAX: usize = MESSAGES_MAX;
    const CASCADES: bool = true;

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
        if self.from.len() > PARTY_NUMBER_MAX || self.name.len() > DISPLAY_NAME_MAX {
            return Err(ValidationError::new("from", reason!(TooLong as oversized, "is too long")));
        }
        Ok(())
    }

    fn concerns_extension(&self, extension: &str) -> bool {
        self.extension == extension
    }

    /// Marking a message as heard must not recreate it if it was deleted in the meantime.
    fn is_update_only(&self) -> bool {
        self.heard
    }

    fn takes_mailbox(&self, _: &str) -> bool {
        true
    }

    fn refers_to(&self) -> Vec<Reference> {
        vec![Reference { kind: Kind::Extension, key: self.extension.clone() }]
    }
}

impl Common {
    /// Emits `voicemail.received` for a new message, unless it is a fax.
    pub(crate) fn announce_voicemail(&self, step: &mut ApplyStep<'_>, tenant: TenantId, id: &str) {
        let message = self.find::<VoicemailMessage>(tenant, id);
        if let Some(message) = message.filter(|one| one.pages == 0 && !legacy::predates_voicemail_event(self))
        {
            let (id, extension) = (message.id.clone(), message.extension.clone());
            step.event(Some(tenant), EventKind::VoicemailReceived { id, extension });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::ConfigChange;
    use crate::fixture::{configure, propose, run, started};
    use crate::tables::State;

    fn is_announced(state: &mut State, messages: &[VoicemailMessage]) -> bool {
        let changes = messages.iter().map(|one| ConfigChange::put("acme", one.clone())).collect();
        let proposal = propose(1, 10 + state.position, configure(changes));
        run(state, proposal).events.iter().any(|event| event.kind.name() == "voicemail.received")
    }

    #[test]
    fn only_a_new_voice_message_has_an_event_from_version_4() {
        let new =
            |id: &str| VoicemailMessage { id: id.into(), extension: "101".into(), ..Default::default() };
        let mut state = started().at_version(4);
        assert!(is_announced(&mut state, &[new("a")]));
        assert!(!is_announced(&mut state, &[VoicemailMessage { heard: true, ..new("a") }]));
        assert!(!is_announced(&mut state, &[VoicemailMessage { pages: 2, ..new("fax") }]));
        assert!(!is_announced(&mut state, &[new("b"), new("not an ID")]), "the command is refused");
        assert!(!is_announced(&mut started().at_version(3), &[new("a")]));
    }

    #[test]
    fn message_ids_sort_by_call_time() {
        let id = |time, call| VoicemailMessage::id_of(ClusterTime(time), CallId(call), 0);
        assert!(id(5, u128::MAX) < id(6, 0));
        assert_ne!(id(5, 1), id(5, 2));
        assert_ne!(id(5, 1), VoicemailMessage::id_of(ClusterTime(5), CallId(1), 1));
    }
}
