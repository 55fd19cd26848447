//! Prompts, recordings, speech and transcripts.

pub(super) mod object;
pub(super) mod recording;
pub mod speech;
pub mod transcript;
