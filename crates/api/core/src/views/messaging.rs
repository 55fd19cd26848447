//! Voicemail, chat and SMS.

pub mod chat;
pub mod sms;
pub(super) mod voicemail;
