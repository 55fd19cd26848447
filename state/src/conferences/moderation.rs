//! Conference membership and moderation: joining, leaving, muting, locking, and the choice of the mixing node.
//!
//! As with queues, a call is a participant while its call flow is at a `room` step. A conference is mixed on the node
//! of its longest-present participant, and other nodes hand their participants' calls over to that node.

use tandem_callflow::{RoomStand, Stand};

use crate::apply::Step;
use crate::bounds::invalid;
use crate::calls::lifecycle::facts;
use crate::calls::{Call, StepKind};
use crate::conferences::{RoomChange, Seat};
use crate::config::Room;
use crate::event::{EventKind, RoomNews, RoomStep};
use crate::ids::*;
use crate::outcome::{Outcome, Reply};
use crate::tables::State;

impl Call {
    /// The state of the `room` step, if the call flow has admitted the caller to a conference.
    fn stands_in_room(&self) -> Option<&RoomStand> {
        match &self.program.path.last()?.kind {
            StepKind::Named(Stand::Meet(stand)) => Some(stand).filter(|stand| !stand.room.is_empty()),
            StepKind::Named(_) | StepKind::Dial { .. } => None,
        }
    }
}

impl State {
    /// Makes the call join or leave a conference to match its current call flow step.
    pub(crate) fn follow_room(&mut self, step: &mut Step<'_>, call: &mut Call) {
        let stand = call.stands_in_room().cloned();
        if let (Some(seat), Some(stand)) = (&mut call.seat, &stand)
            && seat.room == stand.room
        {
            seat.moderates = stand.moderates;
            return;
        }
        self.leave_room(step, call);
        if let Some(RoomStand { room, moderates, .. }) = stand {
            let settings = self.find::<Room>(call.tenant, &room).cloned();
            // Several callers may have been admitted concurrently, so check the capacity again.
            let places = settings.as_ref().map_or(u32::MAX, |room| room.members);
            let others = self.seated_in(call.tenant, &room).filter(|(other, _)| other.id != call.id).count();
            if usize::try_from(places).is_ok_and(|places| others >= places) {
                return tell_room(step, call, &room, RoomStep::Full);
            }
            let muted = others > 0 && settings.as_ref().is_some_and(|room| room.pages);
            let seat = Seat { room, since: step.now, moderates, muted, locks: false };
            tell_room(step, call, &seat.room, RoomStep::Entered);
            call.seat = Some(seat);
            if let Some(room) = settings.filter(|_| others == 0) {
                self.call_into(step, call, &room);
            }
        }
    }

    /// Removes the call from its conference, because it has left the step or has ended.
    pub(crate) fn leave_room(&self, step: &mut Step<'_>, call: &mut Call) {
        let Some(seat) = call.seat.take() else { return };
        tell_room(step, call, &seat.room, RoomStep::Left);
        let pages = self.find::<Room>(call.tenant, &seat.room).is_some_and(|room| room.pages);
        let others = || self.seated_in(call.tenant, &seat.room).filter(|(other, _)| other.id != call.id);
        let is_own = |other: &Call| self.extension(call.tenant, &self.who_is_served(other).number).is_some();
        let is_over = pages && !seat.muted;
        // PSTN legs that Tandem originated cost money, so they end when the tenant's last extension leaves.
        let is_left_alone = !others().any(|(other, _)| is_own(other));
        let goes = |other: &Call| is_over || is_left_alone && !other.appointment.is_empty();
        others().filter(|(other, _)| goes(other)).for_each(|(other, _)| {
            tell_room(step, other, &seat.room, RoomStep::Over);
        });
    }

    /// Starts the recording of a room with `record`, on the call of its longest-present participant.
    pub(crate) fn tape_room(&mut self, step: &mut Step<'_>, tenant: TenantId, room: &str) {
        if !self.find::<Room>(tenant, room).is_some_and(|room| room.record) {
            return;
        }
        let first = self.seated_in(tenant, room).next().map(|(call, _)| call.clone());
        if let Some(mut first) = first {
            self.follow_tape(step, &mut first);
            self.put_call(first);
        }
    }

    /// Whether this call carries the recording of its conference.
    pub(crate) fn tapes_room(&self, call: &Call) -> bool {
        let Some(seat) = &call.seat else { return false };
        let is_first =
            || self.seated_in(call.tenant, &seat.room).next().is_some_and(|(first, _)| first.id == call.id);
        self.find::<Room>(call.tenant, &seat.room).is_some_and(|room| room.record) && is_first()
    }

    pub(crate) fn moderate(
        &mut self,
        step: &mut Step<'_>,
        tenant: TenantId,
        room: &str,
        change: &RoomChange,
    ) -> Outcome {
        let seated: Vec<CallId> = self.seated_in(tenant, room).map(|(call, _)| call.id).collect();
        let is_there = |call: &CallId| match seated.contains(call) {
            true => Ok(()),
            false => Err(invalid("call", "is not in this room")),
        };
        match change {
            RoomChange::Mute { call, on } => {
                is_there(call)?;
                self.mute(step, *call, *on);
            }
            RoomChange::MuteOthers(call) => {
                is_there(call)?;
                let others = seated.iter().filter(|other| *other != call);
                others.for_each(|other| self.mute_unless_moderator(step, *other));
            }
            RoomChange::WrongPin { is_outside } => self.count_guess(step, tenant, room, *is_outside),
            RoomChange::Lock { by, on } => {
                by.iter().try_for_each(is_there)?;
                let Some(by) = by.or(seated.first().copied()) else {
                    return Err(invalid("room", "has nobody in it who could lock it"));
                };
                for id in seated {
                    self.reseat(id, |seat| seat.locks = *on);
                }
                if let Some(call) = self.calls.active.get(&by) {
                    tell_room(step, call, room, RoomStep::Locked(*on));
                }
            }
        }
        Ok(Reply::Done)
    }

    fn mute_unless_moderator(&mut self, step: &mut Step<'_>, id: CallId) {
        let seat = self.calls.active.get(&id).and_then(|call| call.seat.as_ref());
        if seat.is_some_and(|seat| !seat.moderates) {
            self.mute(step, id, true);
        }
    }

    /// Mutes or unmutes a participant. Emits no event if nothing changes.
    fn mute(&mut self, step: &mut Step<'_>, id: CallId, on: bool) {
        let call = self.calls.active.get(&id);
        let seat = call.and_then(|call| call.seat.as_ref()).filter(|seat| seat.muted != on);
        if let Some((call, seat)) = call.zip(seat) {
            tell_room(step, call, &seat.room, RoomStep::Muted(on));
            self.reseat(id, |seat| seat.muted = on);
        }
    }

    fn reseat(&mut self, id: CallId, change: impl Fn(&mut Seat)) {
        if let Some(mut call) = self.calls.active.get(&id).cloned() {
            call.seat.iter_mut().for_each(change);
            self.put_call(call);
        }
    }

    /// The participants of a conference, in the order in which they joined.
    pub fn seated_in(&self, tenant: TenantId, room: &str) -> impl Iterator<Item = (&Call, &Seat)> {
        let (start, room) = ((tenant, room.to_owned(), ClusterTime(0), CallId(0)), room.to_owned());
        let rows = self.conferences.participants.range(start..).map(|(row, ())| row);
        let rows = rows.take_while(move |(of, name, ..)| *of == tenant && *name == room);
        rows.filter_map(|(.., id)| self.calls.active.get(id))
            .filter_map(|call| Some((call, call.seat.as_ref()?)))
    }

    /// Whether the conference is locked against new participants.
    pub fn is_locked(&self, tenant: TenantId, room: &str) -> bool {
        self.seated_in(tenant, room).any(|(_, seat)| seat.locks)
    }

    /// The node on which this call must be mixed: that of its conference, or that of the call it monitors.
    pub fn meeting_place(&self, call: &Call) -> Option<NodeId> {
        if let Some(observer) = call.observes.as_ref().filter(|observer| !observer.took_over) {
            return self.calls.active.get(&observer.call).map(|of| of.owner);
        }
        self.seated_in(call.tenant, &call.seat.as_ref()?.room).map(|(first, _)| first.owner).next()
    }

    /// For a call that must leave its node: an eligible node that has another participant of the same conference.
    pub(crate) fn meets_others_at(&self, call: CallId, is_good: impl Fn(NodeId) -> bool) -> Option<NodeId> {
        let call = self.calls.active.get(&call)?;
        let mut others = self.seated_in(call.tenant, &call.seat.as_ref()?.room).map(|(other, _)| other.owner);
        others.find(|node| is_good(*node))
    }
}

fn tell_room(step: &mut Step<'_>, call: &Call, room: &str, what: RoomStep) {
    let news = RoomNews { call: facts(call), room: room.to_owned(), what };
    step.event(Some(call.tenant), EventKind::Room(Box::new(news)));
}

#[cfg(test)]
mod tests;
