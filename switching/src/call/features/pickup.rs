//! Call pickup: a phone's own INVITE takes a ringing or parked call, or replaces one party of a connected call.

use std::net::SocketAddr;

use tandem_media::plan::EndId;
use tandem_sip::dialog::Dialog;
use tandem_sip::message::Message;
use tandem_sip::sdp::{Direction, Sdp, relay};
use tandem_sip::transaction::ServerKey;
use tandem_state::{Attempt, Cause, Flow, LegDirection, LegId, Party};

use crate::call::failover::retarget::Refresh;
use crate::call::leg::{Leg, Stage};
use crate::call::setup::{CSEQ_BLOCK, leg, leg_media};
use crate::call::signalling::messages;
use crate::call::{Call, Creation, Output, Phase, Settings};
use crate::endpoint::nat::way_of_requests;
use crate::machine::Now;

/// The party that picks a call up, with its INVITE.
#[derive(Debug, Clone)]
pub struct Joiner {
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
    pub instead_of: Option<LegId>,
}

impl Call {
    /// Connects the caller to the new leg, or rejects that leg if the call cannot be picked up any more.
    pub(in crate::call) fn joined(&mut self, now: Now, joiner: Joiner) {
        let id = joiner.leg;
        if let Some(former) = joiner.instead_of {
            return self.joined_instead(now, joiner, former);
        }
        let number = self.next_attempt();
        let (to, start, trunk) = (joiner.party.clone(), now.cluster, self.attempt.trunk.clone());
        let Some(mut leg) = leg_of(joiner, &self.settings) else { return };
        leg.count_from(self.epoch);
        self.callees.push(leg);
        let waits = matches!(self.phase, Phase::Dialling { .. } | Phase::Served { .. });
        let can_be_had =
            waits && self.create == Creation::Created && !self.is_moving() && self.transfer.is_none();
        if !can_be_had {
            return self.leave(now, id, Cause::UnknownNumber);
        }
        if !self.agrees_with(id) {
            return self.leave(now, id, Cause::MediaNotAcceptable);
        }
        let (answer, end, quality, by) = (None, None, None, None);
        self.tries.push(Attempt {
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
        self.take_from_flow(now, id);
        self.answer_attempt(now);
        self.phase = Phase::Answering { winner: id };
        self.leave_dial(now, Some(id), Cause::AnsweredElsewhere);
        self.note_codec();
        self.agreed();
    }

    fn agreed(&mut self) {
        self.update_hold();
        self.set_media();
        if self.telling == crate::call::Telling::Nothing {
            self.propose_answer();
        }
    }

    /// Replaces one party of a connected call. The called party stays the same, so there is no new attempt.
    fn joined_instead(&mut self, now: Now, joiner: Joiner, former: LegId) {
        let id = joiner.leg;
        let Some(mut leg) = leg_of(joiner, &self.settings) else { return };
        leg.count_from(self.epoch);
        self.callees.push(leg);
        // The replaced leg's pending target refresh does not matter.
        let is_moving = self.legs_adrift().any(|leg| leg.id != former);
        let is_free = self.exchange.is_none() && self.transfer.is_none() && !is_moving;
        let winner = match self.phase {
            Phase::Talking { winner, .. } if is_free && [winner, self.caller.id].contains(&former) => winner,
            _ => return self.leave(now, id, Cause::Unreachable),
        };
        let has_called = former == self.caller.id;
        if has_called {
            self.call_from(winner);
        }
        if !self.agrees_with(id) {
            if has_called {
                self.call_from(former);
            }
            return self.leave(now, id, Cause::MediaNotAcceptable);
        }
        self.phase = Phase::Answering { winner: id };
        self.leg(former).into_iter().for_each(|leg| leg.refresh = Refresh::Done);
        self.leave_dial(now, Some(id), Cause::NormalClearing);
        self.leg(id).into_iter().for_each(Leg::note_own_codec);
        self.agreed();
    }

    /// Swaps the roles of this callee and the caller.
    pub(in crate::call) fn call_from(&mut self, id: LegId) {
        if let Some(leg) = self.callees.iter_mut().find(|leg| leg.id == id) {
            std::mem::swap(&mut self.caller, leg);
        }
    }

    /// Answers the new leg's offer, and the caller's if it is still open, with the codecs that both share. Returns
    /// false if there are none.
    fn agrees_with(&mut self, id: LegId) -> bool {
        let is_answered = self.caller.stage == Stage::Confirmed;
        // On a leg that Tandem called, the remote SDP lists the party's codecs.
        let has_offered = !is_answered || self.caller.direction == LegDirection::Out;
        let known = if has_offered { &self.caller.media.remote } else { &self.caller.media.local };
        let Some(known) = known.clone() else { return false };
        let Some(leg) = self.leg(id) else { return false };
        if !leg.answer_with(&known) {
            return false;
        }
        let theirs = leg.media.local.clone().unwrap_or_default();
        is_answered || self.caller.answer_with(&theirs)
    }

    /// Sends the 200 to the INVITE that picked the call up.
    pub(in crate::call) fn answer_joiner(&mut self, now: Now, id: LegId) {
        let product = self.settings.product.clone();
        let Some(leg) = self.leg(id) else { return };
        let Stage::Invited { key, invite } = leg.stage.clone() else { return };
        let description = leg.media.local.clone();
        let Some(message) = leg.response(&invite, 200, None, description.as_deref(), &product) else {
            return self.finish(now, Cause::Internal);
        };
        leg.stage = Stage::Confirmed;
        leg.answered = Some(now.cluster);
        leg.await_ack(now.steady_ms, key.clone(), message.clone(), invite.cseq().number);
        self.put(Output::Respond { key, message });
    }
}

impl Leg {
    /// Answers the peer's offer with the codecs that are also in the SDP `theirs`. Returns false if there are none.
    pub(in crate::call) fn answer_with(&mut self, theirs: &str) -> bool {
        self.answer_by(theirs, Direction::SendRecv)
    }

    /// Like [`Self::answer_with`], with the given media direction.
    pub(in crate::call) fn answer_by(&mut self, theirs: &str, direction: Direction) -> bool {
        let offer = self.media.remote.as_deref().and_then(|offer| Sdp::parse(offer).ok());
        let Some((offer, theirs)) = offer.zip(Sdp::parse(theirs).ok()) else { return false };
        let said = self.said_from_here(&offer, |ours| relay::in_common(&offer, &theirs, direction, ours));
        let Some(sdp) = said else { return false };
        self.say(sdp);
        true
    }
}

/// Builds the new leg. Returns `None` if the INVITE cannot form a dialog.
fn leg_of(joiner: Joiner, settings: &Settings) -> Option<Leg> {
    let Joiner { leg: id, party, invite, key, flow, sent_by, media: (end, here), .. } = joiner;
    let mut dialog = Dialog::uas(&invite, &id.to_string()).ok()?;
    dialog.local_cseq = CSEQ_BLOCK;
    let flow = way_of_requests(&flow, &invite, &dialog.remote_target);
    let mut leg = leg(id, LegDirection::In, party, flow, sent_by, dialog, leg_media(id, end, here));
    leg.media.remote = messages::description(&invite);
    leg.encrypt_like_them(&settings.secret);
    leg.meet_browser(settings);
    leg.stage = Stage::Invited { key, invite };
    Some(leg)
}
