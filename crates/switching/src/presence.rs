//! NOTIFY and MESSAGE to phones: BLF and presence, MWI, feature keys, check-sync and instant messages.

pub mod blf;
pub mod check_sync;
pub(crate) mod feature_keys;
pub mod instant_message;
pub(crate) mod message_body;
pub mod mwi;
pub mod numbering;
pub mod sent;
