//! Emergency calls: their numbers, the locations of phones, and the calls of the last hour (decision 0078).

pub mod calls;
pub(crate) mod location;
pub mod numbers;
pub mod registration;
pub mod setup;
#[cfg(test)]
mod tests;
mod whereabouts;

use crate::ids::TenantId;
use crate::tables::subject_tables;
use imbl::OrdMap;

pub use calls::{EmergencyCall, EmergencyEvent, RecentCalls};
pub use whereabouts::{CallingPhone, LocatedBy, Whereabouts};

subject_tables! {
    /// The replicated tables of emergency calls.
    pub struct Emergency {
        stored {
            80 calls: RecentCalls,
            /// The registration of each DID's address, by tenant and DID.
            84 addresses: OrdMap<(TenantId, String), registration::AddressRegistration>,
        }
    }
}

/// The state machine version that has locations, default numbers and the record of calls.
pub const SINCE: u16 = 5;
