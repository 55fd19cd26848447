//! Call control: the API holds, mutes or transfers a party, plays it a prompt or sends it DTMF.
//!
//! Hold and mute change only the media plan, so they need no SIP and work alike with every phone and carrier. Their
//! state is in each leg's [`PartyControl`], which checkpoints replicate.

mod codec_change;
mod plan;

use tandem_state::calls::{ControlAction, ControlOrder, ControlRefusal};
use tandem_state::{CallEvent, LegId};

use crate::call::leg::{Leg, PartyControl};
use crate::call::legs::{Due, Legs};
use crate::call::{Call, Phase};
use crate::features::Request;
use crate::features::linked_calls::BehindLinks;
use crate::machine::Now;

/// The state of call control that is not replicated.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct Control {
    /// The number of playbacks that began at this node.
    playbacks: u32,
    /// The number of the last playback of each bridged leg.
    last_playbacks: Vec<(LegId, u32)>,
    codec_change: Option<Box<codec_change::CodecChange>>,
    /// A party has refused a change of codec, and is not asked again.
    is_codec_refused: bool,
    /// The parties that were last offered G.711 for a recording or a stream.
    asked_pair: Option<[LegId; 2]>,
}

/// Playbacks have clip IDs from here upwards. Call flows count theirs from 1.
const FIRST_CLIP: u32 = 1 << 31;

impl Legs {
    /// The numbers of the connected parties whose own legs are in a linked call.
    fn linked_parties(&self) -> impl Iterator<Item = &str> {
        self.bridged_legs().filter(|leg| leg.is_transfer_link()).map(|leg| leg.party.number.as_str())
    }

    /// Changes the control of these legs, and applies and replicates the result.
    pub(super) fn change_controls(&mut self, legs: &[LegId], change: impl Fn(&mut PartyControl)) {
        let was_held = self.is_held();
        for id in legs {
            self.leg_mut(*id).into_iter().for_each(|leg| change(&mut leg.control));
        }
        let event = if was_held { CallEvent::Resumed } else { CallEvent::Held };
        self.request(Due::Media);
        self.request(Due::Checkpoint((was_held != self.is_held()).then_some(event)));
    }
}

impl Control {
    fn play_to_parties(&mut self, legs: &mut Legs, ids: &[LegId], play: &ControlAction) {
        let bridged: Vec<LegId> = legs.bridged_legs().map(|leg| leg.id).collect();
        self.last_playbacks.retain(|(id, _)| bridged.contains(id) && !ids.contains(id));
        for id in ids {
            self.playbacks = self.playbacks.wrapping_add(1);
            self.last_playbacks.push((*id, self.playbacks));
        }
        legs.change_controls(ids, |control| control.apply(play));
    }

    /// The clip ID of a leg's playback. The two parties have different ones, also after a takeover.
    fn playback_clip(&self, legs: &Legs, leg: &Leg) -> u32 {
        let last = self.last_playbacks.iter().find(|(id, _)| *id == leg.id);
        let by_role = u32::from(leg.id == legs.caller.id);
        FIRST_CLIP.saturating_add(last.map_or(by_role, |(_, number)| number.saturating_add(1)))
    }

    /// Reconnects the party whose playback has ended. False if the clip was another one.
    pub(in crate::call) fn on_playback_ended(&mut self, legs: &mut Legs, clip: u32) -> bool {
        let is_playing = |leg: &&Leg| leg.control.playback.is_some() && self.playback_clip(legs, leg) == clip;
        let Some(id) = legs.bridged_legs().find(is_playing).map(|leg| leg.id) else { return false };
        if legs.is_replicated() {
            legs.change_controls(&[id], |control| control.apply(&ControlAction::Play(None)));
        }
        true
    }
}

impl Call {
    /// Tells whether the call takes this order now.
    pub fn check_control(&self, order: &ControlOrder) -> Result<(), ControlRefusal> {
        let is_answering =
            matches!(self.legs.phase, Phase::Answering { .. } | Phase::AnsweringLocally { .. });
        require(!self.node_handover.is_frozen() && !is_answering, ControlRefusal::Unsettled)?;
        require(self.legs.is_answered(), ControlRefusal::NotAnswered)?;
        let parties =
            || self.legs.bridged_legs().filter(|leg| order.legs.contains(&leg.id) && !leg.is_over());
        require(parties().count() == order.legs.len(), ControlRefusal::PartyGone)?;
        require(!self.flow.is_faxing() && self.legs.caller.t38().is_none(), ControlRefusal::Fax)?;
        require(!self.control.is_changing_codec(), ControlRefusal::Unsettled)?;
        if codec_change::is_needed(&self.legs, order) {
            self.control.check_codec_change(&self.legs)?;
            require(!self.is_unsettled(), ControlRefusal::Unsettled)?;
        }
        match (&order.action, parties().next()) {
            (ControlAction::Transfer { .. } | ControlAction::AttendedTransfer { .. }, _) => self.check_move(),
            (ControlAction::ToMobile(_), Some(leg)) => {
                require(!leg.control.is_mobile(), ControlRefusal::AtMobile)?;
                self.check_handover()
            }
            (ControlAction::ToPhones, Some(leg)) => {
                require(leg.control.is_mobile(), ControlRefusal::NotAtMobile)?;
                self.check_handover()
            }
            _ => Ok(()),
        }
    }

    fn check_move(&self) -> Result<(), ControlRefusal> {
        require(!self.transfers.is_active() && !self.mobility.is_active(), ControlRefusal::MoveInProgress)?;
        require(!self.is_unsettled(), ControlRefusal::Unsettled)?;
        require(self.attempts.has_room(), ControlRefusal::TooManyAttempts)
    }

    fn check_handover(&self) -> Result<(), ControlRefusal> {
        self.check_move()?;
        require(self.legs.winner().is_some(), ControlRefusal::InFlow)
    }

    /// Carries out an order, unless the call has changed so that it does not take it any more. `linked` is the answer
    /// to [`Request::InspectLinks`].
    pub(in crate::call) fn on_control(&mut self, now: Now, order: ControlOrder, linked: Option<BehindLinks>) {
        let checked = self.check_control(&order);
        let is_bridged = matches!(self.legs.phase, Phase::Bridged { .. });
        // An in-call code gets no response, and no prompt can be played in that codec.
        if is_bridged && matches!(checked, Err(ControlRefusal::RelayedCodec)) {
            return codec_change::fail_handover(&mut self.legs, &order);
        }
        let Some(first) = order.legs.first().copied().filter(|_| checked.is_ok()) else { return };
        if codec_change::is_needed(&self.legs, &order) {
            return self.control.begin_codec_change(&mut self.legs, &mut self.offers, now, Some(order));
        }
        let legs = &order.legs;
        match order.action {
            ControlAction::Hold(_) | ControlAction::Mute(_) => {
                self.legs.change_controls(legs, |control| control.apply(&order.action))
            }
            ControlAction::Play(_) => self.control.play_to_parties(&mut self.legs, legs, &order.action),
            ControlAction::Dtmf(digits) => legs.iter().for_each(|id| self.legs.send_dtmf(*id, &digits)),
            ControlAction::Transfer { .. } | ControlAction::AttendedTransfer { .. }
                if linked.is_none() && self.legs.linked_parties().next().is_some() =>
            {
                let numbers = self.legs.linked_parties().map(str::to_owned).collect();
                self.legs.emit(Request::InspectLinks { numbers, order: Box::new(order) });
            }
            ControlAction::Transfer { to, domain } => {
                self.transfer_party(now, first, &to, domain, None, linked.unwrap_or_default())
            }
            ControlAction::AttendedTransfer { consultation, to, domain } => {
                self.transfer_party(now, first, &to, domain, Some(consultation), linked.unwrap_or_default())
            }
            ControlAction::ToMobile(number) => self.start_handover(now, first, Some(number)),
            ControlAction::ToPhones => self.start_handover(now, first, None),
        }
    }
}

fn require(condition: bool, refusal: ControlRefusal) -> Result<(), ControlRefusal> {
    if condition { Ok(()) } else { Err(refusal) }
}

impl Leg {
    /// Whether Tandem can encode and decode the leg's audio.
    pub(in crate::call) fn has_own_codec(&self) -> bool {
        self.negotiated_codec().is_some_and(|codec| self.media.own_codecs.contains(&codec))
    }

    pub(in crate::call) fn has_relayed_codec(&self) -> bool {
        self.negotiated_codec().is_some_and(|codec| !self.media.own_codecs.contains(&codec))
    }
}
