//! The re-INVITE that asks a party for the codec of its new peer. The party may refuse even a codec that it has listed.
//! Its session then stays as it was (RFC 3261 section 14.1), and Tandem transcodes.

use tandem_state::{Cause, LegId};

use super::SdpText;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::signalling::reinvite::OfferAnswer;
use crate::machine::Now;

impl Leg {
    /// Schedules a re-INVITE with the media of the peer's SDP `far`.
    pub(in crate::call) fn offer_media_of(&mut self, now: Now, far: &SdpText) {
        let agreed = self.media.local.current();
        self.relay_sdp(far);
        self.media.local.fall_back_on(agreed);
        self.refresh.schedule_optional(now.steady_ms);
    }
}

impl OfferAnswer {
    /// Returns to the SDP from before [`Leg::offer_media_of`], if that is the offer which the party has refused.
    pub(in crate::call) fn keep_agreed_media(&mut self, legs: &mut Legs, now: Now, id: LegId) {
        let Some(leg) = legs.leg_mut(id) else { return };
        if !leg.media.local.fall_back() {
            return;
        }
        leg.store_negotiated_codec();
        if legs.is_transcoded() && !legs.bridged_legs().all(Leg::has_own_codec) {
            return legs.request_end(Cause::MediaNotAcceptable);
        }
        // The refused offer may also have ended the hold of a party that has left.
        let peer = legs.peer_of(id).and_then(|peer| legs.find_leg(peer));
        if peer.is_some_and(|peer| !peer.holds()) {
            self.take_off_hold(legs, now, id);
        }
        legs.request(Due::Checkpoint(None));
    }
}
