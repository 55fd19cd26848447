//! RTP streams: validation and statistics for incoming ones, SSRC and sequence rewriting for outgoing ones.

mod incoming;
mod outgoing;
mod sequence;

pub use incoming::{IncomingStream, Received};
pub use outgoing::{OutgoingStream, Sent, Source, StreamSeed, first_sequence};
pub use sequence::SequenceStatus;
