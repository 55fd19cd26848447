//! PBX features that read the replicated state: queues, conferences, voicemail, recording and monitoring.

pub mod conference;
pub(crate) mod linked_calls;
pub mod monitoring;
pub mod queue;
pub mod recording;
pub mod scheduled_call;
pub mod settings;
pub mod voicemail;
