//! Conference membership and moderation: joining, leaving, muting, locking, and the choice of the mixing node.
//!
//! As with queues, a call is a participant while its call flow is at a `room` step. A conference is mixed on the node
//! of its longest-present participant, and other nodes hand their participants' calls over to that node.

use tandem_callflow::{ConferenceStepState, StepState, reason};

use crate::apply::ApplyStep;
use crate::bounds::invalid;
use crate::calls::lifecycle::call_info;
use crate::calls::{Call, Calls, StepKind};
use crate::conferences::{ConferenceChange, Conferences, ParticipantRecord, legacy};
use crate::config::{Common, Conference, Page, ScheduledCall, ScheduledTarget};
use crate::event::{ConferenceEvent, ConferenceEventKind, EventKind};
use crate::ids::*;
use crate::nodes::Nodes;
use crate::outcome::{Outcome, Reply};
use crate::queues::Queues;
use crate::tables::State;

impl Call {
    /// The state of the `room` step, if the call flow has admitted the caller to a conference.
    fn conference_step(&self) -> Option<&ConferenceStepState> {
        match &self.program.path.last()?.kind {
            StepKind::Named(StepState::ConferenceStep(step_state)) => {
                Some(step_state).filter(|step_state| !step_state.conference.is_empty())
            }
            StepKind::Named(_) | StepKind::Dial { .. } => None,
        }
    }
}

impl State {
    /// Starts the recording of a room with `record`, on the call of its longest-present participant.
    pub(crate) fn start_conference_recording(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        room: &str,
    ) {
        if !self.find::<Conference>(tenant, room).is_some_and(|room| room.record) {
            return;
        }
        let first =
            self.conferences.participants_of(&self.calls, tenant, room).next().map(|(call, _)| call.clone());
        if let Some(mut first) = first {
            self.recordings.sync_recording(
                &self.common,
                &self.commerce,
                &self.calls,
                &self.conferences,
                step,
                &mut first,
            );
            self.put_call(first);
        }
    }

    pub(crate) fn moderate(
        &mut self,
        step: &mut ApplyStep<'_>,
        tenant: TenantId,
        room: &str,
        change: &ConferenceChange,
    ) -> Outcome {
        let participants: Vec<CallId> =
            self.conferences.participants_of(&self.calls, tenant, room).map(|(call, _)| call.id).collect();
        let check_present = |call: &CallId| match participants.contains(call) {
            true => Ok(()),
            false => Err(invalid("call", reason!(WrongState as not_in_call, "is not in this room"))),
        };
        match change {
            ConferenceChange::Mute { call, on } => {
                check_present(call)?;
                mute(self, step, *call, *on);
            }
            ConferenceChange::MuteOthers(call) => {
                check_present(call)?;
                let others = participants.iter().filter(|other| *other != call);
                others.for_each(|other| mute_unless_moderator(self, step, *other));
            }
            ConferenceChange::WrongPin { is_external } => {
                self.common.count_conference_pin_failure(step, tenant, room, *is_external)
            }
            ConferenceChange::Lock { by, on } => {
                by.iter().try_for_each(check_present)?;
                let Some(by) = by.or(participants.first().copied()) else {
                    return Err(invalid(
                        "room",
                        reason!(
                            EmptyConference as empty_conference,
                            "has no participants, so it cannot be locked",
                            was = "has nobody in it who could lock it"
                        ),
                    ));
                };
                for id in participants {
                    update_participant(self, id, |participant| participant.holds_lock = *on);
                }
                if let Some(call) = self.calls.active().get(&by) {
                    emit_conference_event(step, call, room, ConferenceEventKind::Locked(*on));
                }
            }
        }
        Ok(Reply::Done)
    }
}

impl Conferences {
    /// Makes the call join or leave a conference to match its current call flow step.
    pub(crate) fn sync_conference(
        &self,
        common: &mut Common,
        calls: &Calls,
        nodes: &Nodes,
        queues: &mut Queues,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
    ) {
        let step_state = call.conference_step().cloned();
        if let (Some(participant), Some(step_state)) = (&mut call.participant, &step_state)
            && participant.room == step_state.conference
        {
            participant.is_moderator = step_state.is_moderator;
            return;
        }
        self.leave_conference(common, calls, step, call);
        if let Some(ConferenceStepState { conference, is_moderator, .. }) = step_state {
            let settings = common.find::<Conference>(call.tenant, &conference).cloned();
            // Several callers may have been admitted concurrently, so check the capacity again.
            let capacity = settings.as_ref().map_or(usize::MAX, |room| room.capacity(common));
            let others = self
                .participants_of(calls, call.tenant, &conference)
                .filter(|(other, _)| other.id != call.id)
                .count();
            if others >= capacity {
                return emit_conference_event(step, call, &conference, ConferenceEventKind::Full);
            }
            let pages = settings.as_ref().is_some_and(|room| room.pages);
            let is_late = self.is_too_late(common, calls, call, &conference, pages);
            let muted = (others > 0 || is_late) && pages;
            let participant = ParticipantRecord {
                room: conference,
                since: step.now,
                is_moderator,
                muted,
                holds_lock: false,
            };
            emit_conference_event(step, call, &participant.room, ConferenceEventKind::Entered);
            // The phones of a recorded page have calls of their own, so its caller is done.
            if is_late || settings.as_ref().is_some_and(|room| room.recording().is_some()) {
                emit_conference_event(step, call, &participant.room, ConferenceEventKind::Over);
            }
            call.participant = Some(participant);
            if let Some(room) = settings.filter(|_| others == 0) {
                calls.conference_dial_out(common, nodes, queues, step, call, &room);
            }
        }
    }

    /// Whether the room has called this party, and has since sent such parties away: a page has ended, or the last
    /// extension has left a PSTN party alone.
    fn is_too_late(&self, common: &Common, calls: &Calls, call: &Call, room: &str, pages: bool) -> bool {
        let scheduled = common.find::<ScheduledCall>(call.tenant, &call.scheduled_call);
        if legacy::keeps_late_parties(common) || !scheduled.is_some_and(|one| one.is_conference_dial_out) {
            return false;
        }
        let is_own = |one: &Call| common.extension(call.tenant, &calls.party_in_flow(one).number).is_some();
        let mut others =
            self.participants_of(calls, call.tenant, room).filter(|(other, _)| other.id != call.id);
        match pages {
            true => others.all(|(_, participant)| participant.muted),
            false => !is_own(call) && !others.any(|(other, _)| is_own(other)),
        }
    }

    /// Removes the call from its conference, because it has left the step or has ended.
    pub(crate) fn leave_conference(
        &self,
        common: &Common,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
    ) {
        let Some(participant) = call.participant.take() else { return };
        emit_conference_event(step, call, &participant.room, ConferenceEventKind::Left);
        let pages = common.find::<Conference>(call.tenant, &participant.room).is_some_and(|room| room.pages);
        let others = || {
            self.participants_of(calls, call.tenant, &participant.room)
                .filter(|(other, _)| other.id != call.id)
        };
        let is_own =
            |other: &Call| common.extension(call.tenant, &calls.party_in_flow(other).number).is_some();
        let scheduled = common.find::<ScheduledCall>(call.tenant, &call.scheduled_call);
        // The speaker must not go on when an emergency page has taken the last listener.
        let is_silenced = scheduled.is_some_and(|one| one.page == Some(Page::Preempted))
            && others().all(|(_, other)| !other.muted);
        let is_over = pages && (!participant.muted || is_silenced);
        // PSTN legs that Tandem originated cost money, so they end when the tenant's last extension leaves.
        let is_left_alone = !others().any(|(other, _)| is_own(other));
        let must_leave = |other: &Call| is_over || is_left_alone && is_originated(common, other);
        others().filter(|(other, _)| must_leave(other)).for_each(|(other, _)| {
            emit_conference_event(step, other, &participant.room, ConferenceEventKind::Over);
        });
    }

    /// Whether this call carries the recording of its conference.
    pub(crate) fn records_conference(&self, common: &Common, calls: &Calls, call: &Call) -> bool {
        let Some(participant) = &call.participant else { return false };
        let is_first = || {
            self.participants_of(calls, call.tenant, &participant.room)
                .next()
                .is_some_and(|(first, _)| first.id == call.id)
        };
        common.find::<Conference>(call.tenant, &participant.room).is_some_and(|room| room.record)
            && is_first()
    }

    /// The participants of a conference, in the order in which they joined.
    pub fn participants_of<'a>(
        &'a self,
        calls: &'a Calls,
        tenant: TenantId,
        room: &str,
    ) -> impl Iterator<Item = (&'a Call, &'a ParticipantRecord)> {
        let (start, room) = ((tenant, room.to_owned(), ClusterTime(0), CallId(0)), room.to_owned());
        let rows = self.participants.range(start..).map(|(row, ())| row);
        let rows = rows.take_while(move |(of, name, ..)| *of == tenant && *name == room);
        rows.filter_map(|(.., id)| calls.active().get(id))
            .filter_map(|call| Some((call, call.participant.as_ref()?)))
    }

    /// Whether the conference is locked against new participants.
    pub fn is_locked(&self, calls: &Calls, tenant: TenantId, room: &str) -> bool {
        self.participants_of(calls, tenant, room).any(|(_, participant)| participant.holds_lock)
    }

    /// The node on which this call must be mixed: that of its conference, or that of the call it monitors.
    pub fn mixing_node(&self, calls: &Calls, call: &Call) -> Option<NodeId> {
        if let Some(monitor) = call.monitor.as_ref().filter(|monitor| !monitor.took_over) {
            return calls.active().get(&monitor.call).map(|of| of.owner);
        }
        self.participants_of(calls, call.tenant, &call.participant.as_ref()?.room)
            .map(|(first, _)| first.owner)
            .next()
    }

    /// For a call that must leave its node: an eligible node that has another participant of the same conference.
    pub(crate) fn node_of_other_participant(
        &self,
        calls: &Calls,
        call: CallId,
        is_good: impl Fn(NodeId) -> bool,
    ) -> Option<NodeId> {
        let call = calls.active().get(&call)?;
        let mut others = self
            .participants_of(calls, call.tenant, &call.participant.as_ref()?.room)
            .map(|(other, _)| other.owner);
        others.find(|node| is_good(*node))
    }
}

fn mute_unless_moderator(state: &mut State, step: &mut ApplyStep<'_>, id: CallId) {
    let participant = state.calls.active().get(&id).and_then(|call| call.participant.as_ref());
    if participant.is_some_and(|participant| !participant.is_moderator) {
        mute(state, step, id, true);
    }
}

/// Mutes or unmutes a participant. Emits no event if nothing changes.
fn mute(state: &mut State, step: &mut ApplyStep<'_>, id: CallId, on: bool) {
    let call = state.calls.active().get(&id);
    let participant =
        call.and_then(|call| call.participant.as_ref()).filter(|participant| participant.muted != on);
    if let Some((call, participant)) = call.zip(participant) {
        emit_conference_event(step, call, &participant.room, ConferenceEventKind::Muted(on));
        update_participant(state, id, |participant| participant.muted = on);
    }
}

fn update_participant(state: &mut State, id: CallId, change: impl Fn(&mut ParticipantRecord)) {
    if let Some(mut call) = state.calls.active().get(&id).cloned() {
        call.participant.iter_mut().for_each(change);
        state.put_call(call);
    }
}

fn emit_conference_event(step: &mut ApplyStep<'_>, call: &Call, room: &str, kind: ConferenceEventKind) {
    let event = ConferenceEvent { call: call_info(call), room: room.to_owned(), kind };
    step.event(Some(call.tenant), EventKind::Conference(Box::new(event)));
}

/// Whether Tandem has called the participant. The other party of a user's click-to-call counts as dialled by that user.
fn is_originated(common: &Common, call: &Call) -> bool {
    let is_users = |one: &ScheduledCall| {
        matches!(one.to, ScheduledTarget::Number(_)) && common.extension(call.tenant, &one.calls).is_some()
    };
    !call.scheduled_call.is_empty()
        && (legacy::ends_click_to_calls(common)
            || !common.find::<ScheduledCall>(call.tenant, &call.scheduled_call).is_some_and(is_users))
}

#[cfg(test)]
mod tests;
