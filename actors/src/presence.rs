//! NOTIFY and MESSAGE towards phones: BLF subscriptions, MWI, check-sync and instant messages.

pub(crate) mod check_sync;
pub(crate) mod instant_messages;
pub(crate) mod mwi;
pub(crate) mod subscriptions;
