//! Conference rooms, their participants and moderation.

pub(crate) mod moderation;
pub(crate) mod participant;
pub(crate) mod room;

use imbl::OrdMap;

use crate::calls::Call;
use crate::ids::{CallId, ClusterTime, TenantId};
use crate::tables::State;

pub use participant::{ConferenceChange, ParticipantRecord};

/// The replicated tables of conferences.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConferenceTables {
    /// Derived: conference participants, by tenant, room and join time.
    pub participants: OrdMap<(TenantId, String, ClusterTime, CallId), ()>,
}

impl State {
    /// The call's key in [`ConferenceTables::participants`], if it is in a conference.
    pub(crate) fn participant_key(call: &Call) -> Option<(TenantId, String, ClusterTime, CallId)> {
        call.participant
            .as_ref()
            .map(|participant| (call.tenant, participant.room.clone(), participant.since, call.id))
    }
}
