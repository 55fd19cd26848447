//! Messages in voicemails.

use serde::{Deserialize, Serialize};
use tandem_state::config::Message;
use utoipa::ToSchema;

use crate::time::rfc3339;

/// A message that a caller left.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct MessageView {
    /// Later calls have higher ones.
    pub id: String,
    /// For whom it is.
    pub extension: String,
    /// The caller's number.
    pub from: String,
    /// The name that the caller showed.
    pub name: String,
    /// When the caller began to speak.
    #[schema(format = DateTime)]
    pub time: String,
    /// How long it is.
    pub seconds: u32,
    /// Somebody has listened to it.
    pub heard: bool,
    /// So many times another node went on with the recording; up to a second is missing each time.
    pub gaps: u32,
    /// It is a fax of so many pages; 0: it is spoken.
    pub pages: u32,
    /// The call in which it was left.
    pub call: String,
}

impl From<&Message> for MessageView {
    fn from(message: &Message) -> MessageView {
        MessageView {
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
        }
    }
}
