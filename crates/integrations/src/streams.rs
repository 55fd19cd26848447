//! Audio streams in the Twilio Media Streams protocol, in which Tandem is the WebSocket client.
//!
//! A media worker and a [`Conversation`] share a [`Wire`] of two bounded queues, so a slow server delays no audio of
//! another call.

mod conversation;
mod playout;
mod protocol;
mod wire;

pub use conversation::{Conversation, Farewell};
pub use protocol::{Ending, Opening};
pub use wire::Wire;

/// Why an open stream has failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StreamError {
    #[error("{0}")]
    Socket(String),
    #[error("the server has stopped responding")]
    Unresponsive,
    #[error("the bot sent a binary message")]
    Binary,
    #[error("the bot sent a message that is not a JSON object")]
    NotJson,
    #[error("the bot sent `media` without a base64 `media.payload`")]
    BadMedia,
    #[error("the bot sent `mark` without a `mark.name` of up to 500 bytes")]
    BadMark,
    #[error("the bot sent `transfer` without exactly one of the strings `transfer.to` and `transfer.queue`")]
    BadTransfer,
    #[error("the bot sent more than 2 minutes of audio ahead of time")]
    TooMuchAudio,
    #[error("the bot has more than {} marks waiting", playout::CUES_MAX)]
    TooManyMarks,
}
