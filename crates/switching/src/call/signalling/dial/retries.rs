//! Sends a rejected INVITE again to the same target, with what the target has asked for.

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::sdp::own::Preference;
use tandem_state::{LegId, Transport};

use super::Dialling;
use crate::call::Leg;
use crate::call::attempts::Attempts;
use crate::call::leg::{Feature, Stage};
use crate::call::legs::Legs;
use crate::call::signalling::prack::RELIABLE;
use crate::machine::Now;

impl Legs {
    /// Whether Tandem supports one of the caller's codecs. An answered caller may have more than it uses.
    pub(in crate::call) fn supports_caller_codec(&self) -> bool {
        match *self.caller.dialog.stage() {
            Stage::Invited { .. } => {
                self.caller.media.remote.is_known()
                    && self.caller.clone().own_sdp(Preference::Theirs).is_some()
            }
            _ => !self.caller.has_only_relayed_codecs(),
        }
    }
}

impl Leg {
    /// Makes the first change that may get the INVITE accepted after this rejection. Returns false if none is left.
    fn adapt_invite(&mut self, rejection: &Message, may_transcode: bool) -> bool {
        let (status, flow) = (rejection.status().unwrap_or(500), self.path.flow());
        let (remote, is_tls_phone) = (flow.remote, flow.transport == Transport::Tls && !self.is_trunk());
        let is_about_sdp = matches!(status, 488 | 606);
        // RFC 3261 section 21.4.16.
        (status == 421 && rejection.has_token(Header::Require, RELIABLE) && self.route.add(Feature::Reliable))
            || self.meets_demand(rejection)
            || (is_about_sdp && self.fall_back_to_ipv4())
            // No status tells for certain that the caller's location was not the reason.
            || self.route.drop_location(remote)
            || (may_transcode && self.route.add(Feature::OwnCodecs))
            || (is_about_sdp && is_tls_phone && self.route.add(Feature::Srtp))
            // An earlier INVITE has replaced the phone's dialog, and its answer is lost with its flow.
            || (status == 481 && !self.abandoned_invites.is_empty() && self.route.drop_replaces())
    }
}

impl Dialling {
    /// Returns whether the target of leg `id` gets another INVITE after this final response of 400 or more.
    pub(in crate::call) fn retry(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        rejection: &Message,
    ) -> bool {
        let may_transcode =
            matches!(rejection.status(), Some(415 | 488 | 606)) && legs.supports_caller_codec();
        let adapts = |leg: &mut Leg| {
            leg.id == id && leg.is_open_attempt() && leg.adapt_invite(rejection, may_transcode)
        };
        let index = legs.callees.iter_mut().position(adapts);
        index.is_some_and(|index| self.send_invite(legs, attempts, now, index))
    }
}
