//! Call recording: which calls are recorded, and the stored recordings.

pub(crate) mod policy;
pub(crate) mod recording;
pub(crate) mod status;

use imbl::OrdMap;

use crate::calls::Call;
use crate::ids::{CallId, TenantId};
use crate::tables::State;

pub use status::RecordingStatus;

/// The replicated tables of call recording.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordingTables {
    /// Recorded milliseconds, by tenant and day since the Unix epoch.
    pub daily_ms: OrdMap<(TenantId, u64), u64>,
    /// Derived: the calls that are being recorded.
    pub active: OrdMap<(TenantId, CallId), ()>,
}

impl State {
    /// The call's key in [`RecordingTables::active`], if it is being recorded.
    pub(crate) fn recording_key(call: &Call) -> Option<(TenantId, CallId)> {
        call.recording.as_ref()?.since.map(|_| (call.tenant, call.id))
    }
}
