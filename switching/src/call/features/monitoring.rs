//! A supervisor hears two who talk, and may speak to one of them, or to both.

use tandem_callflow::Joins;
use tandem_media::plan::{Hears, MediaPlan, NodePlan, RoomId, Says};
use tandem_state::{CallId, LegId};

use super::transfer::Transfer;
use crate::call::flow::position::Place;
use crate::call::leg::Leg;
use crate::call::{Call, Phase};
use crate::machine::Now;

/// Who hears a call, as far as that matters to it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Heard {
    /// For whose sake.
    pub agent: String,
    /// How the supervisor takes part.
    pub joins: Joins,
    /// The agent is told when it begins.
    pub is_told: bool,
}

/// Where a call's parties and its supervisors meet.
pub(in crate::call) fn room_of(call: CallId) -> RoomId {
    RoomId(format!("call {call}").into())
}

impl Call {
    /// Somebody hears this call from now on, or otherwise than before, or nobody does.
    pub(in crate::call) fn is_heard(&mut self, heard: Option<Heard>) {
        if self.heard == heard {
            return;
        }
        let begins = self.heard.is_none();
        self.heard = heard;
        let told = self.heard.as_ref().filter(|heard| heard.is_told && begins);
        let agent = told.and_then(|heard| self.legs_that_talk().find(|leg| leg.party.number == heard.agent));
        if let Some(id) = agent.map(|leg| leg.id) {
            self.recorder.announce(id, "beep");
        }
        if matches!(self.phase, Phase::Talking { .. }) {
            self.set_media();
        }
    }

    /// Both parties have a seat where their supervisor is. Whoever hears him hears the other one there too; else they hear each other as before.
    pub(in crate::call) fn heard_into(&self, plan: &mut MediaPlan, heard: &Heard, legs: [&Leg; 2]) {
        for leg in legs {
            let (end, is_agent) = (leg.media.end, leg.party.number == heard.agent);
            let is_spoken_to =
                plan.nodes.iter().any(|node| matches!(node, NodePlan::Player { to, .. } if *to == end));
            let hears = match heard.joins {
                _ if is_spoken_to => Hears::Nothing,
                Joins::Speaks => Hears::All,
                Joins::Whispers if is_agent => Hears::Asides,
                Joins::Whispers | Joins::Listens => Hears::Nothing,
            };
            if hears != Hears::Nothing {
                plan.unlink(end);
            }
            plan.nodes.push(NodePlan::Seat {
                end,
                room: room_of(self.id),
                says: Says::All,
                hears,
                chimes: false,
                name: None,
            });
        }
    }

    /// This call's caller takes the place of somebody who talks to this leg: of the leg itself.
    pub(in crate::call) fn take_place_of(&mut self, now: Now, leg: LegId) {
        let Some(domain) = self.running.take().map(|running| running.domain()) else { return };
        let party = self.caller.party.clone();
        let Some(place) = Place::put_through(&party.number) else { return };
        self.transfer = Some(Transfer::in_place_of(leg, party));
        self.put_through(now, place, domain);
    }
}
