//! Emergency calls: their numbers, the locations of phones, and the calls of the last hour (decision 0078).

pub mod calls;
pub(crate) mod location;
pub mod numbers;
pub mod registration;
pub mod setup;
#[cfg(test)]
mod tests;
mod whereabouts;

pub use calls::{EmergencyCall, EmergencyEvent, RecentCalls};
pub use whereabouts::{CallingPhone, LocatedBy, Whereabouts};

/// The state machine version that has locations, default numbers and the record of calls.
pub const SINCE: u16 = 5;
