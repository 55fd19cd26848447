//! NOTIFY and MESSAGE to phones: BLF and presence, MWI, check-sync and instant messages.

pub mod blf;
pub mod check_sync;
pub mod instant_message;
pub(crate) mod message_body;
pub mod mwi;
pub mod numbering;
