//! A prompt and a handover need a codec that Tandem can encode. In a call with another one, such as G.729, the order
//! waits while both parties are offered G.711. If one of them refuses, the other returns to the former codec.
//!
//! A recording and a stream need one that Tandem can decode, and cause the same offer.

use tandem_sip::sdp::{Media, own};
use tandem_state::calls::{ControlAction, ControlOrder, ControlRefusal, MoveKind, MoveOutcome};
use tandem_state::{Cause, LegId};

use super::{Control, require};
use crate::call::Phase;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::signalling::reinvite::OfferAnswer;
use crate::machine::Now;

#[derive(Debug, Clone)]
pub(super) struct CodecChange {
    order: Option<ControlOrder>,
    /// The audio line that each leg had before.
    former: Vec<(LegId, Media)>,
}

/// Whether the order must wait for a change of codec.
pub(super) fn is_needed(legs: &Legs, order: &ControlOrder) -> bool {
    let mut relayed = legs.bridged_legs().filter(|leg| !leg.has_own_codec());
    match order.action {
        ControlAction::Play(Some(_)) => relayed.any(|leg| order.legs.contains(&leg.id)),
        ControlAction::ToMobile(_) | ControlAction::ToPhones => relayed.next().is_some(),
        _ => false,
    }
}

impl Control {
    pub(in crate::call) fn is_changing_codec(&self) -> bool {
        self.codec_change.is_some()
    }

    /// Tells whether the parties can be asked for another codec.
    pub(super) fn check_codec_change(&self, legs: &Legs) -> Result<(), ControlRefusal> {
        // The offer would end a phone's hold.
        let may_accept = |leg: &Leg| !leg.has_only_relayed_codecs() && !leg.holds();
        let is_possible = matches!(legs.phase, Phase::Bridged { .. }) && legs.bridged_legs().all(may_accept);
        require(is_possible && !self.is_codec_refused, ControlRefusal::RelayedCodec)
    }

    pub(super) fn begin_codec_change(
        &mut self,
        legs: &mut Legs,
        offers: &mut OfferAnswer,
        now: Now,
        order: Option<ControlOrder>,
    ) {
        let line = |leg: &Leg| Some((leg.id, leg.media.local.parsed()?.audio()?.clone()));
        let former: Vec<(LegId, Media)> = legs.bridged_legs().filter_map(line).collect();
        for (id, line) in &former {
            legs.leg_mut(*id).into_iter().for_each(|leg| leg.offer_main_line(now, own::g711_line(line.port)));
        }
        self.codec_change = Some(Box::new(CodecChange { order, former }));
        offers.send_due_refreshes(legs, now);
    }

    /// Offers G.711 in a settled call whose audio Tandem needs. Each pair of parties is asked once.
    pub(in crate::call) fn make_decodable(&mut self, legs: &mut Legs, offers: &mut OfferAnswer, now: Now) {
        let pair = legs.winner().map(|winner| [legs.caller.id, winner.id]);
        let is_ready = |leg: &Leg| leg.t38().is_none() && !leg.acks.is_required();
        if self.asked_pair != pair
            && !self.is_changing_codec()
            && !legs.info.is_emergency
            && legs.bridged_legs().all(is_ready)
            && legs.bridged_legs().any(Leg::has_relayed_codec)
            && self.check_codec_change(legs).is_ok()
        {
            self.asked_pair = pair;
            self.begin_codec_change(legs, offers, now, None);
        }
    }

    /// Returns the waiting order once both parties have accepted.
    pub(in crate::call) fn follow_codec_change(
        &mut self,
        legs: &mut Legs,
        offers: &mut OfferAnswer,
        now: Now,
    ) -> Option<ControlOrder> {
        let CodecChange { order, former } = *self.codec_change.take_if(|_| !legs.is_moving())?;
        if !matches!(legs.phase, Phase::Bridged { .. }) {
            return None;
        }
        let is_accepted = legs.bridged_legs().all(Leg::has_own_codec);
        for (id, line) in former {
            match legs.leg_mut(id).filter(|leg| leg.has_own_codec()) {
                // The parties may have chosen different laws.
                Some(leg) if is_accepted => {
                    leg.keep_chosen_codec();
                    leg.store_negotiated_codec();
                }
                Some(leg) => leg.offer_main_line(now, line),
                None => {}
            }
        }
        if is_accepted {
            legs.request(Due::Media);
            return order;
        }
        self.is_codec_refused = true;
        order.iter().for_each(|order| fail_handover(legs, order));
        offers.send_due_refreshes(legs, now);
        None
    }
}

/// Shows the failure in the call and its events, if the order is a handover.
pub(super) fn fail_handover(legs: &mut Legs, order: &ControlOrder) {
    let Some(leg) = order.legs.first().and_then(|id| legs.leg_mut(*id)) else { return };
    let to = match &order.action {
        ControlAction::ToMobile(number) => number.clone(),
        ControlAction::ToPhones => leg.party.number.clone(),
        _ => return,
    };
    leg.control.begin_move(MoveKind::Handover, &to);
    leg.control.settle_move(MoveKind::Handover, MoveOutcome::Failed(Cause::MediaNotAcceptable));
    legs.request(Due::Checkpoint(None));
}
