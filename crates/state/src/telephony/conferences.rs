//! Conference rooms, their participants and moderation.

pub mod legacy;
pub(crate) mod moderation;
pub(crate) mod participant;
pub(crate) mod room;

use crate::calls::Call;
use crate::config::{Common, Kind};
use crate::ids::{CallId, ClusterTime, TenantId};
use crate::privacy::Person;
use crate::tables::{OrdMap, ResourceChange, State, Subject, subject_tables};

pub use participant::{ConferenceChange, ParticipantRecord};

subject_tables! {
    /// The replicated tables of conferences.
    pub struct Conferences {
        derived {
            /// Conference participants, by tenant, room and join time.
            participants: OrdMap<(TenantId, String, ClusterTime, CallId), ()>,
        }
    }
}

impl Subject for Conferences {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, state: &State, owner: TenantId, kind: Kind, key: &str) -> Option<String> {
        let is_in_use = kind == Kind::Conference
            && !legacy::deletes_occupied_rooms(state)
            && self.participants_of(&state.calls, owner, key).next().is_some();
        is_in_use.then(|| "has participants; delete it when the conference has ended".to_owned())
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, _: i64) {}
}

impl Conferences {
    pub(crate) fn index_call(&mut self, call: &Call) {
        self.participants.extend(participant_key(call).map(|row| (row, ())));
    }

    pub(crate) fn unindex_call(&mut self, call: &Call) {
        if let Some(row) = participant_key(call) {
            self.participants.remove(&row);
        }
    }
}

fn participant_key(call: &Call) -> Option<(TenantId, String, ClusterTime, CallId)> {
    call.participant
        .as_ref()
        .map(|participant| (call.tenant, participant.room.clone(), participant.since, call.id))
}
