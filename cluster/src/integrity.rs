//! Keeps a node whose state cannot be trusted from acting on it. Each check ends in a [`halt`].

pub(crate) mod comparison;
pub(crate) mod failed_entry;
pub(crate) mod halt;
pub(crate) mod history;
#[cfg(feature = "faults")]
mod planted;
