//! What callers leave for somebody who did not answer.

use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{MESSAGES_MAX, NAME_MAX, PARTY_NUMBER_MAX, SHOWN_NAME_MAX};
use crate::config::{Kind, Reference, Resource, Unfit};
use crate::ids::{CallId, ClusterTime, FileHash};

/// A message in the voicemail of an extension.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Message {
    /// Later calls have higher ones.
    #[n(1)]
    pub id: String,
    /// For whom it is.
    #[n(2)]
    pub extension: String,
    /// Who left it.
    #[n(3)]
    pub from: String,
    /// The name that the caller showed.
    #[n(4)]
    pub name: String,
    /// When the caller began to speak.
    #[n(5)]
    #[schema(value_type = u64)]
    pub time: ClusterTime,
    /// How long it is.
    #[n(6)]
    pub seconds: u32,
    /// The sound: WAV, mu-law, 8 kHz.
    #[n(7)]
    #[schema(value_type = String)]
    pub sound: FileHash,
    /// Somebody has listened to it.
    #[n(8)]
    pub heard: bool,
    /// The call in which it was left.
    #[n(9)]
    #[schema(value_type = u64)]
    pub call: CallId,
    /// So many times its node died, or gave the call away, while the caller spoke: up to a second is missing each time.
    /// Of a fax: 1 if it broke off.
    #[n(10)]
    pub gaps: u32,
    /// It is a fax of so many pages, and `sound` is their PDF; 0: it is spoken.
    #[n(11)]
    pub pages: u32,
}

impl Message {
    /// The id of the n-th message that is left in a call.
    pub fn id_of(began: ClusterTime, call: CallId, number: u32) -> String {
        let [_, _, _, _, _, _, _, _, low @ ..] = call.0.to_be_bytes();
        format!("{:012x}{:016x}{number:x}", began.0, u64::from_be_bytes(low))
    }

    /// Of its file.
    pub fn media_type(&self) -> &'static str {
        if self.pages > 0 { "application/pdf" } else { "audio/wav" }
    }
}

impl Resource for Message {
    const NOUN: &'static str = "message";
    const KEY: &'static str = "id";
    const MAX: usize = MESSAGES_MAX;
    const GOES_ALONG: bool = true;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), Unfit> {
        if !(1..=NAME_MAX).contains(&self.id.len()) || !self.id.bytes().all(|b| b.is_ascii_alphanumeric()) {
            return Err(Unfit::new("id", format!("is not 1 to {NAME_MAX} letters and digits")));
        }
        if self.from.len() > PARTY_NUMBER_MAX || self.name.len() > SHOWN_NAME_MAX {
            return Err(Unfit::new("from", "is too long"));
        }
        Ok(())
    }

    fn is_of(&self, extension: &str) -> bool {
        self.extension == extension
    }

    /// It may have been removed when somebody says that he has heard it.
    fn is_remark(&self) -> bool {
        self.heard
    }

    fn refers_to(&self) -> Vec<Reference> {
        vec![Reference { kind: Kind::Extension, key: self.extension.clone() }]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_of_later_calls_come_later() {
        let id = |time, call| Message::id_of(ClusterTime(time), CallId(call), 0);
        assert!(id(5, u128::MAX) < id(6, 0));
        assert_ne!(id(5, 1), id(5, 2));
        assert_ne!(id(5, 1), Message::id_of(ClusterTime(5), CallId(1), 1));
    }
}
