//! A link leg, whose peer is another Tandem call ([`crate::features::linked_calls`]). Both calls may fail over at the
//! same time, and each then sends a re-INVITE. These are answered locally, so each phone sees only the re-INVITEs of
//! its own call.

use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_sip::sdp::{Direction, Sdp};
use tandem_sip::transaction::ServerKey;
use tandem_state::LegId;

use crate::call::failover::retarget::Refresh;
use crate::call::leg::Leg;
use crate::call::{Call, Output};
use crate::features::linked_calls;
use crate::machine::Now;

impl Leg {
    pub(in crate::call) fn is_link(&self) -> bool {
        linked_calls::is_to_itself(&self.flow)
    }

    /// In-call feature codes are only for the tenant's extensions. A party behind a link uses them in its own call.
    pub(in crate::call) fn may_key(&self) -> bool {
        self.line.is_none() && !self.is_link()
    }

    /// Whether an offer on a link only retargets the other call, without new streams, formats or directions.
    pub(in crate::call) fn is_where_another_call_went(&self, offer: &Message) -> bool {
        let read = |text: &str| Sdp::parse(text).ok();
        let said = crate::call::signalling::messages::description(offer).and_then(|said| read(&said));
        let known = self.media.remote.as_deref().and_then(read);
        let Some((said, known)) = said.zip(known).filter(|_| self.is_link()) else { return false };
        said.media.len() == known.media.len()
            && said.media.iter().zip(&known.media).all(|(now, before)| {
                let is_known = now.formats.iter().all(|format| before.formats.contains(format));
                is_known && said.direction(now) == known.direction(before)
            })
    }
}

impl Call {
    pub(in crate::call) fn another_call_went(
        &mut self,
        now: Now,
        id: LegId,
        key: ServerKey,
        offer: &Message,
    ) {
        let product = self.settings.product.clone();
        let Some(leg) = self.leg(id) else { return };
        if leg.awaits_ack() {
            return self.refuse(id, key, offer, 491, None);
        }
        let own = leg.media.local.clone().unwrap_or_default();
        leg.media.remote = crate::call::signalling::messages::description(offer);
        leg.refresh_target(offer);
        // Keep the hold state.
        let direction = Sdp::parse(&own).ok().and_then(|own| Some(own.direction(own.audio()?)));
        let direction = direction.unwrap_or(Direction::SendRecv);
        let said = leg.answer_by(&own, direction).then(|| leg.media.local.clone()).flatten();
        let Some(message) = said.and_then(|said| leg.response(offer, 200, None, Some(&said), &product))
        else {
            return self.refuse(id, key, offer, 488, None);
        };
        if *offer.method() == Method::Invite {
            leg.await_ack(now.steady_ms, key.clone(), message.clone(), offer.cseq().number);
        }
        // This answer also gives the other call the current target. Both calls may retarget at once, since neither
        // offer changes the negotiated session.
        if !matches!(leg.refresh, Refresh::Asked { .. }) {
            leg.refresh = Refresh::Done;
        }
        self.put(Output::Respond { key, message });
        self.set_media();
        self.others_are_due(now);
        self.checkpoint(None);
    }
}
