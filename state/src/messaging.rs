//! Voicemail, outgoing e-mail and instant messages.

pub(crate) mod instant_message;
pub(crate) mod mail;
pub(crate) mod mail_relay;
pub(crate) mod voicemail;
