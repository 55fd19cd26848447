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
