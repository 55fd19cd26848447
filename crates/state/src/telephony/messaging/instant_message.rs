//! Instant messages (SIP MESSAGE) between extensions, stored until they are delivered.

use serde::{Deserialize, Serialize};
use tandem_callflow::reason;
use tandem_encoding::Record;
use utoipa::ToSchema;

use crate::bounds::{INSTANT_MESSAGE_BYTES_MAX, INSTANT_MESSAGES_MAX};
use crate::config::{Kind, Reference, Resource, ValidationError, check_name};
use crate::ids::ClusterTime;

/// An instant message (SIP MESSAGE, RFC 3428) that no phone of its recipient has accepted yet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(as = Text)]
pub struct InstantMessage {
    /// ID. Identifies the message in the tenant. Later messages have higher IDs. Example: `"01a2a7c3e500"`.
    #[n(1)]
    pub id: String,
    /// Sender. The extension that sent the message. Example: `"101"`.
    #[n(2)]
    pub from: String,
    /// Recipient. The extension to which the message is addressed. Example: `"102"`.
    #[n(3)]
    pub to: String,
    /// Time received. When Tandem received the message, in milliseconds since the Unix epoch. Example: `1798106400000`.
    #[n(4)]
    #[schema(value_type = u64)]
    pub time: ClusterTime,
    /// Content type. The media type of the body, up to 128 bytes. Example: `"text/plain"`.
    #[n(5)]
    pub kind: String,
    /// Body. The content of the message, up to 2,048 bytes. Example: `"Running late"`.
    #[n(6)]
    pub body: String,
    /// Relayed. Whether `from` is a chat group or an outside number, and not an extension.
    #[n(7, since = 4)]
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub relayed: bool,
}

impl Resource for InstantMessage {
    const NOUN: &'static str = "text";
    const KEY: &'static str = "id";
    const MAX: usize = INSTANT_MESSAGES_MAX;
    const CASCADES: bool = true;

    fn key(&self) -> &str {
        &self.id
    }

    fn check(&self) -> Result<(), ValidationError> {
        check_name("id", &self.id)?;
        let fits = self.kind.len() <= 128 && self.body.len() <= INSTANT_MESSAGE_BYTES_MAX;
        if fits {
            Ok(())
        } else {
            Err(ValidationError::new(
                "body",
                reason!(
                    TooLong as too_long(most = INSTANT_MESSAGE_BYTES_MAX),
                    "is longer than {INSTANT_MESSAGE_BYTES_MAX} bytes"
                ),
            ))
        }
    }

    fn refers_to(&self) -> Vec<Reference> {
        let extension = |number: &String| Reference { kind: Kind::Extension, key: number.clone() };
        if self.relayed || self.from == self.to {
            return vec![extension(&self.to)];
        }
        vec![extension(&self.from), extension(&self.to)]
    }
}
