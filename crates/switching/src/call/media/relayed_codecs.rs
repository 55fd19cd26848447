//! Parties with codecs that Tandem only relays, such as iLBC. Such a party hears only a peer with the same codec,
//! which a transfer can change.

use tandem_sip::sdp::Sdp;
use tandem_sip::sdp::own::Preference;
use tandem_state::LegId;

use crate::call::leg::Leg;
use crate::call::legs::Legs;

impl Leg {
    /// Whether an SDP has audio, but no codec that Tandem can transcode.
    fn is_relay_only(&self, sdp: Option<&Sdp>) -> bool {
        let audio = sdp.and_then(Sdp::audio);
        audio.is_some_and(|audio| self.media.own_codecs.choose(Preference::Theirs, &audio.codecs()).is_none())
    }

    /// Whether the party is known to have no other codecs. Only its own first offer shows that: an answer, and a link's
    /// offer, may leave codecs out.
    pub(in crate::call) fn has_only_relayed_codecs(&self) -> bool {
        !self.is_link()
            && self.is_relay_only(self.media.remote.first_offer())
            && self.is_relay_only(self.media.remote.parsed())
    }

    /// Whether the party must change its codec to exchange audio with the owner of the SDP `other`.
    pub(in crate::call) fn needs_another_codec_for(&self, other: &str) -> bool {
        self.is_relay_only(self.media.remote.parsed()) && !self.shares_codec_with(other)
    }
}

impl Legs {
    /// Whether leg `id` is bridged to a peer with which it can exchange no audio.
    pub(in crate::call) fn has_no_usable_codec(&self, id: LegId) -> bool {
        let other = self.peer_of(id).and_then(|peer| self.find_leg(peer)?.media.remote.text());
        self.find_leg(id).zip(other).is_some_and(|(leg, other)| leg.needs_another_codec_for(other))
    }
}
