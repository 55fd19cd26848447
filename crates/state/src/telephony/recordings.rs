//! Call recording: which calls are recorded, and the stored recordings.

pub(crate) mod conversation;
pub mod legacy;
pub(crate) mod pause;
pub(crate) mod policy;
pub(crate) mod recording;
pub(crate) mod status;

use crate::calls::Call;
use crate::config::{Common, Kind};
use crate::ids::{CallId, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use pause::is_confidential;
pub use status::RecordingStatus;

subject_tables! {
    /// The replicated tables of call recording.
    pub struct Recordings {
        stored {
            /// Recorded milliseconds, by tenant and day since the Unix epoch.
            18 daily_ms: OrdMap<(TenantId, u64), u64> =>
                Owner::Key(|tenant| (tenant, 0)),
                Bound::Rule("a tenant has one row for each day or invoice"),
                Travel::ArchiveAndTrash(Restore::Backup);
        }
        derived {
            /// The calls that are being recorded.
            active: OrdMap<(TenantId, CallId), ()>,
        }
    }
}

impl Subject for Recordings {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

impl Recordings {
    pub(crate) fn index_call(&mut self, call: &Call) {
        if call.recording.as_ref().is_some_and(|status| status.since.is_some()) {
            self.active.insert((call.tenant, call.id), ());
        }
    }

    pub(crate) fn unindex_call(&mut self, call: &Call) {
        // Removing an absent key would still copy its tree nodes.
        if self.active.contains_key(&(call.tenant, call.id)) {
            self.active.remove(&(call.tenant, call.id));
        }
    }

    pub(crate) fn clear_index(&mut self) {
        self.active = OrdMap::new();
    }
}
