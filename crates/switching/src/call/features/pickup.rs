//! Call pickup: a phone's own INVITE takes a ringing or parked call, or replaces one party of a connected call.

use std::net::SocketAddr;

use tandem_media::plan::EndId;
use tandem_sip::message::Message;
use tandem_sip::sdp::own::Preference;
use tandem_sip::sdp::{Direction, Media, Sdp, relay};
use tandem_sip::transaction::ServerKey;
use tandem_state::calls::{Decision, DecisionKind};
use tandem_state::{Attempt, Cause, Flow, LegDirection, LegId, Party};

use crate::call::attempts::Attempts;
use crate::call::flow::FlowRunner;
use crate::call::leg::{Feature, Leg, Route};
use crate::call::legs::{Due, Legs};
use crate::call::media::LegMedia;
use crate::call::signalling::dial::Dialling;
use crate::call::{Call, Creation, Phase};
use crate::endpoint::Request;
use crate::machine::Now;

/// The party that picks a call up, with its INVITE.
#[derive(Debug, Clone)]
pub struct Pickup {
    pub leg: LegId,
    pub party: Party,
    pub invite: Message,
    /// The INVITE's server transaction.
    pub key: ServerKey,
    /// The flow on which the INVITE arrived.
    pub flow: Flow,
    /// The `host:port` under which the phone knows this node.
    pub sent_by: String,
    /// The leg's media end and its local RTP address.
    pub media: (EndId, SocketAddr),
    /// The leg of a connected call that this one replaces.
    pub replaces_leg: Option<LegId>,
    /// The phone is offered SRTP if its INVITE has no offer.
    pub wants_srtp: bool,
    /// Without RFC 4733 events, the phone gets DTMF as tones.
    pub takes_tones: bool,
    /// Set if the INVITE comes from Microsoft Teams.
    pub teams: Option<std::sync::Arc<crate::routing::teams::TeamsLine>>,
}

impl Pickup {
    /// Whether the INVITE may stay unanswered, so that its CANCEL must reach the call: a linked call's.
    pub fn may_ring(&self) -> bool {
        crate::features::linked_calls::is_loopback_flow(&self.flow)
    }
}

impl Legs {
    /// Answers the new leg's offer, and the caller's if it is still open, with the codecs that both share, or
    /// else with codecs that Tandem transcodes. Returns false if there are none.
    fn negotiate_pickup(&mut self, id: LegId) -> bool {
        let is_answered = self.caller.dialog.is_confirmed();
        // On a leg that Tandem called, the remote SDP lists the party's codecs.
        let has_offered = !is_answered || self.caller.direction == LegDirection::Out;
        let caller_sdp =
            if has_offered { self.caller.media.remote.current() } else { self.caller.media.local.current() };
        let Some(caller_sdp) = caller_sdp else {
            // A caller that has made no offer gets Tandem's own.
            let answers = |leg: &mut Leg| leg.own_sdp(Preference::Narrowband).is_some();
            return !is_answered
                && self.leg_mut(id).is_some_and(answers)
                && self.caller.own_sdp(Preference::Narrowband).is_some();
        };
        let caller_sdp = self.caller.agreed_sdp().filter(|_| is_answered).unwrap_or(caller_sdp);
        let (preference, may_transcode) =
            (self.caller.preference_for_peer(), !self.caller.has_only_relayed_codecs());
        let Some(leg) = self.leg_mut(id) else { return false };
        if !leg.shares_codec_with(&caller_sdp) {
            let is_supported = may_transcode && leg.own_sdp(preference).is_some();
            let preference = leg.preference_for_peer();
            return is_supported && (is_answered || self.caller.own_sdp(preference).is_some());
        }
        if !leg.answer_with(&caller_sdp) {
            return false;
        }
        let other_sdp = leg.media.local.current().unwrap_or_default();
        is_answered || self.caller.answer_with(&other_sdp)
    }

    /// Sends the 200 to the INVITE that picked the call up.
    pub(in crate::call) fn answer_pickup(&mut self, now: Now, id: LegId) {
        let Some(leg) = self.leg_mut(id).filter(|leg| leg.dialog.is_invited()) else {
            return;
        };
        match leg.accept(now) {
            Some(answer) => self.emit(answer),
            None => self.request_end(Cause::Internal),
        }
    }

    /// Adds the leg of the party that picks the call up. Returns `None` if its INVITE cannot form a dialog.
    fn add_pickup_leg(&mut self, pickup: Pickup) -> Option<LegId> {
        let Pickup { leg: id, party, invite, key, flow, sent_by, media: (end, here), .. } = pickup;
        let (route, media) = (Route::inbound(None, pickup.wants_srtp), LegMedia::new(id, end, here));
        let request = Request { key, message: invite.clone(), flow };
        let mut leg = Leg::invited(id, party, request, sent_by, route, media, &self.settings).ok()?;
        leg.path.set_teams(pickup.teams);
        leg.set_takes_tones(pickup.takes_tones);
        leg.read_label(&invite);
        leg.use_epoch_blocks(self.info.epoch);
        self.callees.push(leg);
        Some(id)
    }
}

impl Dialling {
    /// Semi-attended transfer: the link from the transferee's call becomes the caller, and the targets keep ringing.
    fn replace_ringing_caller(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        flow: &mut FlowRunner,
        now: Now,
        id: LegId,
    ) {
        let has_offer = legs.find_leg(id).is_some_and(|leg| leg.media.remote.is_known());
        let is_ringing = matches!(legs.phase, Phase::Dialling { .. }) && legs.creation == Creation::Created;
        if !(is_ringing && has_offer && legs.find_leg(id).is_some_and(Leg::is_link)) || legs.info.is_emergency
        {
            return legs.release_leg(attempts, now, id, Cause::Unreachable);
        }
        let transferor = legs.caller.id;
        legs.swap_with_caller(id);
        legs.release_leg(attempts, now, transferor, Cause::Cancelled);
        // The targets have the transferor's offer, so their answer is matched to the link's codecs or transcoded.
        for leg in legs.callees.iter_mut().filter(|leg| leg.is_open_attempt()) {
            leg.route.add(Feature::OwnCodecs);
        }
        self.end_early_media();
        flow.present_caller(&legs.caller);
        legs.send_provisional(now, 180, None);
        legs.request(Due::Checkpoint(None));
    }
}

impl Call {
    /// Connects the caller to the new leg, or rejects that leg if the call cannot be picked up any more.
    pub(in crate::call) fn on_pickup(&mut self, now: Now, pickup: Pickup) {
        if let Some(former) = pickup.replaces_leg {
            return self.replace_party(now, pickup, former);
        }
        let number = self.attempts.next_number();
        let (to, start, trunk) = (pickup.party.clone(), now.cluster, self.attempts.inbound_trunk(&self.legs));
        let Some(id) = self.legs.add_pickup_leg(pickup) else { return };
        let waits = matches!(self.legs.phase, Phase::Dialling { .. } | Phase::InFlow { .. });
        let can_pick_up = waits && self.legs.creation == Creation::Created && !self.legs.is_moving();
        if !can_pick_up {
            return self.legs.release_leg(&mut self.attempts, now, id, Cause::UnknownNumber);
        }
        if !self.legs.negotiate_pickup(id) {
            return self.legs.release_leg(&mut self.attempts, now, id, Cause::MediaNotAcceptable);
        }
        let rung = self.legs.callees.iter().find(|leg| leg.is_open_attempt()).map(|leg| &*leg.party);
        let rung = &rung.unwrap_or(&self.attempts.current.to).number;
        let decision = Decision::by(DecisionKind::Pickup, &to.number).with_target(rung);
        self.legs.note(now, decision);
        let (answer, end, quality, by) = (None, None, None, None);
        self.attempts.others.push(Attempt {
            number,
            to,
            start,
            answer,
            end,
            quality,
            trunk,
            by,
            charge: None,
            carriers: Vec::new(),
        });
        self.attempts.promote_winner(&mut self.legs, now, id, self.transfers.transferor());
        self.attempts.answer(now);
        self.legs.enter(Phase::Answering { winner: id });
        self.transfers.release_callees(
            &mut self.legs,
            &mut self.attempts,
            now,
            Some(id),
            Cause::AnsweredElsewhere,
        );
        self.legs.caller.store_negotiated_codec();
        self.legs.leg_mut(id).into_iter().for_each(Leg::store_negotiated_codec);
        self.complete_pickup();
    }

    fn complete_pickup(&mut self) {
        self.offers.note_joined();
        self.legs.update_hold();
        self.set_media();
        if self.checkpoint_state == crate::call::CheckpointState::Idle {
            self.propose_answer();
        }
    }

    /// Replaces one party of a connected call. The called party stays the same, so there is no new attempt.
    fn replace_party(&mut self, now: Now, pickup: Pickup, former: LegId) {
        let Some(id) = self.legs.add_pickup_leg(pickup) else { return };
        self.commit_gate.close(now);
        if former == self.legs.caller.id && self.legs.caller.dialog.is_invited() {
            let transferor = (!self.legs.caller.is_trunk()).then(|| self.legs.caller.party.to_party());
            self.dialling.replace_ringing_caller(&mut self.legs, &mut self.attempts, &mut self.flow, now, id);
            if self.legs.caller.id == id {
                self.transfers.note_left_by(transferor);
                self.offers.note_joined();
            }
            return;
        }
        // The replaced leg's pending target refresh does not matter.
        let is_moving = self.legs.legs_awaiting_refresh().any(|leg| leg.id != former);
        let is_free = !self.offers.is_negotiating() && !self.transfers.is_active() && !is_moving;
        let winner = match self.legs.phase {
            Phase::Bridged { winner, .. } if is_free && [winner, self.legs.caller.id].contains(&former) => {
                winner
            }
            _ => return self.legs.release_leg(&mut self.attempts, now, id, Cause::Unreachable),
        };
        let has_called = former == self.legs.caller.id;
        if has_called {
            self.legs.swap_with_caller(winner);
        }
        if !self.legs.negotiate_pickup(id) {
            if has_called {
                self.legs.swap_with_caller(former);
            }
            return self.legs.release_leg(&mut self.attempts, now, id, Cause::MediaNotAcceptable);
        }
        self.legs.inherit_controls(id, former);
        if self.legs.find_leg(id).is_some_and(Leg::is_link) {
            self.legs.caller.control.on_peer_left();
        }
        self.legs.enter(Phase::Answering { winner: id });
        self.legs.leg_mut(former).into_iter().for_each(|leg| leg.refresh.cancel());
        self.transfers.release_callees(
            &mut self.legs,
            &mut self.attempts,
            now,
            Some(id),
            Cause::NormalClearing,
        );
        self.attempts.end_left_mobiles(&mut self.legs, now);
        self.legs.leg_mut(id).into_iter().for_each(Leg::store_negotiated_codec);
        self.complete_pickup();
    }
}

impl Leg {
    /// Answers the peer's offer with the codecs that are also in the SDP `theirs`. Returns false if there are none.
    pub(in crate::call) fn answer_with(&mut self, other_sdp: &str) -> bool {
        self.answer_with_direction(other_sdp, Direction::SendRecv)
    }

    /// Like [`Self::answer_with`], with the given media direction.
    pub(in crate::call) fn answer_with_direction(&mut self, other_sdp: &str, direction: Direction) -> bool {
        let offer = self.media.remote.parsed().cloned();
        let Some((offer, other_sdp)) = offer.zip(Sdp::parse(other_sdp).ok()) else { return false };
        let mut other_sdp = std::borrow::Cow::Owned(other_sdp);
        self.keep_dtmf_events(&mut other_sdp, Some(&offer));
        let common = self.with_local_ports(&offer, |ours| {
            relay::answer_with_common_codecs(&offer, &other_sdp, direction, ours)
        });
        let Some(mut sdp) = common else { return false };
        let line = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at));
        line.zip(other_sdp.audio()).into_iter().for_each(|(line, other)| prefer_codec_of(line, other));
        self.set_local_sdp(sdp);
        true
    }
}

/// Moves the other party's first codec to the front of an answer. A party sends with the first one, and a linked call
/// or a gateway behind the other party may carry no other.
fn prefer_codec_of(answer: &mut Media, other: &Media) {
    if let Some(first) =
        other.first_codec_shared_with(answer).and_then(|codec| answer.payload_type_for(&codec))
    {
        answer.formats.sort_by_key(|format| format.parse() != Ok(first));
    }
}
