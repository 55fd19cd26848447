//! PBX features that read the replicated state: queues, conferences, voicemail, recording and monitoring.

pub(crate) mod conference;
pub mod linked_calls;
pub(crate) mod monitoring;
pub(crate) mod night_mode;
pub(crate) mod queue;
pub mod recording;
mod request;
mod ring_group;
pub mod scheduled_call;
pub(crate) mod settings;
pub mod spool;
pub mod streams;
pub mod trunk_test;
pub mod voicemail;

pub use request::{Commit, Request, Response, handle};
