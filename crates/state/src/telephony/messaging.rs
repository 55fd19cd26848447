//! Voicemail, outgoing e-mail, chat and instant messages.

pub mod chat;
pub(crate) mod instant_message;
pub mod legacy;
pub(crate) mod mail;
pub(crate) mod mail_relay;
pub(crate) mod mailbox;
pub(crate) mod voicemail;

pub use mailbox::pin::PinAttempt;
