//! Call recording: which calls are recorded, and the stored recordings.

pub(crate) mod policy;
pub(crate) mod recording;
pub(crate) mod status;

use imbl::OrdMap;

use crate::calls::Call;
use crate::ids::{CallId, TenantId};
use crate::tables::State;

pub use status::Tape;

/// The replicated tables of call recording.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordingTables {
    /// How long calls of each tenant were recorded on each day since 1970, in ms.
    pub daily_ms: OrdMap<(TenantId, u64), u64>,
    /// Derived: calls that are recorded.
    pub active: OrdMap<(TenantId, CallId), ()>,
}

impl State {
    pub(crate) fn taped(call: &Call) -> Option<(TenantId, CallId)> {
        call.tape.as_ref()?.since.map(|_| (call.tenant, call.id))
    }
}
