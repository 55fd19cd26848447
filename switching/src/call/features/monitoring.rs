//! Call monitoring: a supervisor listens to a two-party call, whispers to the agent, barges in, or takes the call over.

use tandem_callflow::Joins;
use tandem_media::plan::{Hears, MediaPlan, NodePlan, RoomId, Says};
use tandem_state::{CallId, LegId};

use super::transfer::Transfer;
use crate::call::flow::position::Place;
use crate::call::leg::Leg;
use crate::call::{Call, Phase};
use crate::machine::Now;

/// How a call is being monitored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Heard {
    /// The extension of the monitored agent.
    pub agent: String,
    /// Listen, whisper or barge.
    pub joins: Joins,
    /// The agent hears a beep when monitoring starts.
    pub is_told: bool,
}

/// The conference that mixes a monitored call with its supervisors.
pub(in crate::call) fn room_of(call: CallId) -> RoomId {
    RoomId(format!("call {call}").into())
}

impl Call {
    /// Starts, changes or stops the monitoring of this call.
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

    /// Adds both parties to the supervisor's conference. A party that hears the supervisor also gets its peer's audio
    /// from the mix; otherwise the direct relay stays.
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

    /// Makes this call's caller replace `leg` in another call, as when a supervisor takes over from an agent.
    pub(in crate::call) fn take_place_of(&mut self, now: Now, leg: LegId) {
        let Some(domain) = self.running.take().map(|running| running.domain()) else { return };
        let party = self.caller.party.clone();
        let Some(place) = Place::put_through(&party.number) else { return };
        self.transfer = Some(Transfer::in_place_of(leg, party));
        self.put_through(now, place, domain);
    }
}
