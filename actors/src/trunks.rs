//! Services for SIP trunks: DNS, OPTIONS pings, trunk registration and rate decks.

pub(crate) mod dns;
pub(crate) mod options_pings;
pub(crate) mod rate_decks;
pub(crate) mod registration;
pub(crate) mod test;
