//! A link leg, whose peer is another Tandem call ([`crate::features::linked_calls`]). Both calls may fail over at the
//! same time, and each then sends a re-INVITE. These are answered locally, so each phone sees only the re-INVITEs of
//! its own call.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::{Direction, Sdp, relay};
use tandem_sip::transaction::ServerKey;
use tandem_state::{LegDirection, LegId};

use crate::call::Output;
use crate::call::leg::Leg;
use crate::call::leg::Origin;
use crate::call::legs::{Due, Legs};
use crate::call::media::extra_streams::extra_streams_of;
use crate::call::signalling::reinvite::OfferAnswer;
use crate::features::linked_calls;
use crate::machine::Now;

impl Leg {
    pub(in crate::call) fn is_link(&self) -> bool {
        linked_calls::is_loopback_flow(self.path.flow())
    }

    /// Whether this link joins two calls of one tenant. An on-net call's link is addressed to a node, not to the domain
    /// that its Call-ID names.
    pub(in crate::call) fn is_transfer_link(&self) -> bool {
        let to = if self.direction == LegDirection::In { &self.dialog.local } else { &self.dialog.remote };
        let domain = self.dialog.call_id.split_once('@').map(|(_, domain)| format!("@{domain}>"));
        self.is_link() && domain.is_some_and(|domain| to.contains(&domain))
    }

    /// In-call feature codes are only for the tenant's extensions. A party behind a link uses them in its own call.
    pub(in crate::call) fn may_use_feature_codes(&self) -> bool {
        (!self.is_trunk() && !self.is_link()) || self.control.is_mobile()
    }

    /// Whether an offer on a link only retargets the other call, without new streams, formats or directions.
    pub(in crate::call) fn is_link_retarget(&self, offer: &Message) -> bool {
        let sdp = crate::call::signalling::messages::sdp_body(offer);
        let (sdp, previous) = (sdp.as_ref().and_then(|sdp| sdp.parsed()), self.media.remote.parsed());
        let Some((sdp, previous)) = sdp.zip(previous).filter(|_| self.is_link()) else { return false };
        sdp.media.len() == previous.media.len()
            && sdp.media.iter().zip(&previous.media).all(|(now, before)| {
                let is_unchanged = now.formats.iter().all(|format| before.formats.contains(format));
                let is_opened = now.kind != "audio" && now.port != 0 && before.port == 0;
                is_unchanged && !is_opened && sdp.direction(now) == previous.direction(before)
            })
    }

    /// Answers a retarget with the streams of our previous SDP `own`. Returns `None` if there is no common codec.
    fn answer_retarget(&mut self, own: &str, direction: Direction) -> Option<String> {
        if !self.answer_with_direction(own, direction) {
            return None;
        }
        if !extra_streams_of(own).is_empty() {
            let (own, mut answer) = (Sdp::parse(own).ok()?, self.media.local.parsed()?.clone());
            let kept = self.with_local_ports(&own, |ours| relay::rewrite(&own, ours));
            let offered = &self.media.remote.parsed()?.media;
            for ((line, kept), offered) in answer.media.iter_mut().zip(kept.media).zip(offered) {
                if kept.kind != "audio" && line.port == 0 && offered.port != 0 {
                    *line = kept;
                }
            }
            self.set_local_sdp(answer);
        }
        self.media.local.text().map(str::to_owned)
    }

    /// The answer to a retarget of a held call that our pending re-INVITE resumes. Only an offer can end a hold (RFC
    /// 3264 section 6.1). If this answer did, the other call would take that offer for a retarget, and not relay it.
    fn answer_before_resume(&self) -> Option<String> {
        let (offer, mut answer) = (self.media.remote.parsed()?, self.media.local.parsed()?.clone());
        let offered = offer.direction(offer.audio()?);
        if self.refresh.is_done()
            || answer.direction(answer.audio()?) != Direction::SendRecv
            || !matches!(offered, Direction::RecvOnly | Direction::Inactive)
        {
            return None;
        }
        let at = relay::main_line(&answer)?;
        answer.media.get_mut(at)?.set_direction(offered.reversed());
        Some(answer.to_string())
    }
}

impl OfferAnswer {
    /// Resumes our party if the other call has ended its hold in the answer to a retarget, which nothing relays.
    pub(in crate::call) fn follow_link_off_hold(&mut self, legs: &mut Legs, now: Now) {
        let links = legs.bridged_legs().filter(|leg| leg.is_link() && !legs.is_held());
        let parties: Vec<LegId> = links.filter_map(|link| legs.peer_of(link.id)).collect();
        parties.into_iter().for_each(|party| self.take_off_hold(legs, now, party));
    }

    pub(in crate::call) fn on_link_retarget(
        &mut self,
        legs: &mut Legs,
        now: Now,
        id: LegId,
        key: ServerKey,
        offer: &Message,
    ) {
        let Some(leg) = legs.leg_mut(id) else { return };
        if leg.acks.is_required() {
            return legs.respond_without_body(id, key, offer, 491, None);
        }
        let own = leg.media.local.current().unwrap_or_default();
        leg.media.remote.receive(crate::call::signalling::messages::sdp_body(offer));
        leg.refresh_target(offer);
        // Keep the hold state.
        let direction = Sdp::parse(&own).ok().and_then(|own| Some(own.direction(own.audio()?)));
        let direction = direction.unwrap_or(Direction::SendRecv);
        let sdp = leg.answer_retarget(&own, direction);
        let held_answer = leg.answer_before_resume();
        let is_resuming = held_answer.is_some();
        let sdp = sdp.map(|sdp| held_answer.unwrap_or(sdp));
        let Some(message) = sdp.and_then(|sdp| leg.response(offer, 200, None, Some(&sdp))) else {
            return legs.respond_without_body(id, key, offer, 488, None);
        };
        // The offer may have dropped the codec that our party sends, which then needs a transcoder.
        leg.store_negotiated_codec();
        if *offer.method() == Method::Invite {
            leg.acks.wait(now.steady_ms, key.clone(), message.clone(), Origin::ThisOwner);
        }
        // This answer also gives the other call the current target. Both calls may retarget at once, since neither
        // offer changes the negotiated session.
        if !is_resuming && !leg.refresh.is_sent() {
            leg.refresh.cancel();
            leg.refresh.on_retargeted();
        }
        legs.emit(Output::Respond { key, message });
        legs.request(Due::Media);
        self.schedule_waiting_refreshes(legs, now);
        legs.request(Due::Checkpoint(None));
    }
}
