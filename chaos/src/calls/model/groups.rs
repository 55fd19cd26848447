//! The members that a ring group rings next, and its overflow (`docs/guide/ring-groups.md`).

use super::routing::Branch;
use super::*;

/// The state of ring groups that outlasts their calls.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Groups {
    /// The extensions that are logged out of all their groups.
    logged_out: BTreeSet<Number>,
    /// The turns that each rotating group has passed.
    rotations: BTreeMap<Number, usize>,
}

impl Groups {
    pub(super) fn toggle_login(&mut self, member: Number) {
        if !self.logged_out.remove(&member) {
            self.logged_out.insert(member);
        }
    }
}

/// A call's way through ring groups.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Round {
    /// The group's rotation when the call came to it.
    first: usize,
    /// The last turn has rung nobody.
    is_skipped: bool,
    /// When the delayed member starts to ring.
    pub(super) delay: Option<Timer>,
    /// The groups that have overflowed to another group or a menu, since a person last sent the call somewhere.
    pub(super) overflowed: Vec<Number>,
}

impl Model {
    pub(super) fn begin_round(&mut self, call: &mut Call, group: Number) {
        // A turn that has failed at once is not committed yet when the call overflows into its group again.
        let is_racing =
            call.round.is_skipped && call.round.overflowed.contains(&group) && self.setup.rotates(group);
        let behind = usize::from(is_racing && self.may());
        call.round.first =
            self.groups.rotations.get(&group).copied().unwrap_or_default().saturating_sub(behind);
    }

    /// The members that are logged in, each with the number of its turn, from this turn on.
    pub(super) fn members_from(&self, call: &Call, group: Number, turn: usize) -> Vec<(usize, Number)> {
        let mut members = self.setup.members(group);
        let first = call.round.first % members.len().max(1);
        members.rotate_left(first);
        members.into_iter().enumerate().skip(turn).filter(|(_, one)| self.is_logged_in(group, *one)).collect()
    }

    fn is_logged_in(&self, group: Number, member: Number) -> bool {
        !(self.setup.is_resource(group) && self.groups.logged_out.contains(&member))
    }

    /// Rings the members of this turn. In a group that rings at once, the turn 1 includes the delayed member.
    pub(super) fn ring_turn(&mut self, call: &mut Call, group: Number, mut turn: usize) {
        let is_in_turn = self.setup.rings_in_turn(group);
        let (mut due, mut seconds) =
            (self.members_from(call, group, if is_in_turn { turn } else { 0 }), self.setup.ring_s(group));
        if is_in_turn {
            due.truncate(1);
            turn = due.first().map_or(self.setup.members(group).len(), |(own, _)| *own);
        }
        if self.setup.rotates(group) && !due.is_empty() {
            call.features.add("rotating");
            // A node may die before the call has reached the group, or has committed its turn.
            if !(self.notes.has_early_kill && self.may()) {
                let rotation = self.groups.rotations.entry(group).or_default();
                *rotation = (*rotation).max(call.round.first + turn + 1);
            }
        }
        let delayed = self.setup.delayed(group).filter(|_| turn == 0);
        if due.pop_if(|(_, last)| Some(*last) == delayed).is_some() {
            call.features.add("delayed");
            call.round.delay = Some(self.timer(MEMBER_DELAY_S));
            seconds += MEMBER_DELAY_S;
        }
        if self.setup.members(group).into_iter().any(|member| !self.is_logged_in(group, member)) {
            call.features.add("toggle-groups");
        }
        call.stage = Stage::Group { number: group, member: turn };
        for (_, member) in due {
            self.ring_unless_calling(call, group, member);
        }
        call.round.is_skipped = call.rings.is_empty();
        self.await_answer(call, seconds);
    }

    /// "A member who calls the group is not rung."
    fn ring_unless_calling(&mut self, call: &mut Call, group: Number, member: Number) {
        if !(self.setup.is_resource(group) && call.caller.extension() == Some(member)) {
            self.ring_member(call, member, Branch::of(call));
        }
    }

    pub(super) fn ring_delayed(&mut self, call: &mut Call) {
        call.round.delay = None;
        let Stage::Group { number: group, .. } = call.stage else { return };
        call.stage = Stage::Group { number: group, member: 1 };
        if let Some(member) = self.setup.delayed(group).filter(|one| self.is_logged_in(group, *one)) {
            self.ring_unless_calling(call, group, member);
        }
        self.await_answer(call, self.setup.ring_s(group));
    }

    /// "If nobody rings any more, the next members start without waiting for their delay." False if none is left.
    pub(super) fn ring_next_turn(&mut self, call: &mut Call, group: Number, turn: usize) -> bool {
        if self.setup.rings_in_turn(group) && turn + 1 < self.setup.members(group).len() {
            self.ring_group(call, group, turn + 1);
        } else if turn == 0 && self.setup.delayed(group).is_some() {
            self.ring_delayed(call);
        } else {
            return false;
        }
        true
    }

    /// "A group overflows a call only once."
    pub(super) fn overflow_once(&self, call: &mut Call, group: Number) -> Option<Target> {
        let to = self.setup.overflow(group)?;
        if call.round.overflowed.contains(&group) {
            call.features.add("loop");
            return None;
        }
        if to.within(call.tenant).is_some_and(|number| kind_of(number) != Kind::Queue) {
            call.round.overflowed.push(group);
        }
        Some(to)
    }

    /// "A loop can have one more round" at the call's next node.
    pub(super) fn move_round(&mut self, call: &mut Call) {
        if !call.round.overflowed.is_empty() && self.may() {
            call.round.overflowed.clear();
        }
    }
}
