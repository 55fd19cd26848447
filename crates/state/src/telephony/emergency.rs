//! Emergency calls: their numbers, the locations of phones, and the calls of the last hour (decision 0078).

pub mod calls;
pub mod legacy;
pub(crate) mod location;
pub mod numbers;
pub mod registration;
pub mod setup;
pub mod street;
#[cfg(test)]
mod tests;
mod whereabouts;

use crate::config::{Common, Kind};
use crate::ids::{CallId, ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};
use tandem_encoding::Record;

pub use calls::{EmergencyCall, EmergencyEvent, RecentCalls};
pub use whereabouts::{CallingPhone, LocatedBy, Whereabouts};

subject_tables! {
    /// The replicated tables of emergency calls.
    pub struct Emergency {
        stored {
            80 calls: RecentCalls =>
                Owner::Key(|tenant| (tenant, CallId(0))),
                Bound::Rule("emergency calls are never refused, and are forgotten after an hour"),
                Travel::Stays("pending work finishes where it is");
            /// The registration of each DID's address, by tenant and DID.
            84 addresses: OrdMap<(TenantId, String), registration::AddressRegistration> =>
                Owner::Key(|tenant| (tenant, String::new())),
                Bound::Follows(Share::Numbers),
                Travel::Archive(Restore::Backup, "the restore of a resource makes or brings its row");
        }
    }
}

impl Emergency {
    /// Takes back the calls that the replacement of a tenant has removed.
    pub(crate) fn keep_calls(&mut self, before: &Emergency) {
        self.calls = before.calls.clone();
    }

    pub(crate) fn expire_calls(&mut self, now: ClusterTime) {
        self.calls.expire(now);
    }
}

impl Subject for Emergency {
    fn follow_resource(&mut self, _: &Common, change: ResourceChange<'_>) {
        if change.removes(Kind::Number) {
            self.addresses.remove(&(change.owner, change.key.to_owned()));
        }
    }

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    /// A PSAP can call back for an hour, so the calls stay until they expire.
    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        // The hour of a callback must not grow. It ends if the time has really passed.
        self.calls.0.shift_times(by_ms.min(0));
        self.addresses.shift_times(by_ms.min(0));
    }
}
