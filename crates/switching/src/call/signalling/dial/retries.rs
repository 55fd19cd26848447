//! Sends a rejected INVITE again to the same target, with what the target has asked for.

use std::sync::Arc;

use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::sdp::own::Preference;
use tandem_state::{LegId, Transport};

use super::Dialling;
use crate::call::Leg;
use crate::call::attempts::Attempts;
use crate::call::leg::Stage;
use crate::call::legs::Legs;
use crate::call::signalling::prack::RELIABLE;
use crate::machine::Now;

impl Legs {
    /// Whether Tandem supports one of the caller's codecs. An answered caller may have more than it uses.
    pub(in crate::call) fn supports_caller_codec(&self) -> bool {
        match self.caller.stage {
            Stage::Invited { .. } => {
                self.caller.media.remote.is_some()
                    && self.caller.clone().own_sdp(Preference::Theirs).is_some()
            }
            _ => !self.caller.has_only_relayed_codecs(),
        }
    }
}

impl Dialling {
    /// Resends the INVITE with the credentials or the session timer that the target has asked for.
    pub(in crate::call) fn retry_as_demanded(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        message: &Message,
    ) -> bool {
        let index = legs.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt());
        let Some(index) = index else { return false };
        legs.callees.get_mut(index).is_some_and(|leg| leg.meets_demand(message))
            && self.send_invite(legs, attempts, now, index)
    }

    /// Sends the same offer with an IPv4 address to a party that has rejected it with an IPv6 address.
    pub(in crate::call) fn retry_with_ipv4(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) -> bool {
        let index = legs.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt());
        let Some(index) = index else { return false };
        legs.callees.get_mut(index).is_some_and(Leg::fall_back_to_ipv4)
            && self.send_invite(legs, attempts, now, index)
    }

    /// If the parties share no codec, sends a new INVITE with Tandem's own codecs, and Tandem transcodes.
    pub(in crate::call) fn retry_with_own_codecs(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) -> bool {
        let can_transcode = legs.supports_caller_codec();
        let is_new = |leg: &crate::call::Leg| leg.id == id && leg.is_open_attempt() && !leg.offers_own_codecs;
        let Some(index) = legs.callees.iter().position(is_new).filter(|_| can_transcode) else {
            return false;
        };
        legs.callees.get_mut(index).into_iter().for_each(|leg| leg.offers_own_codecs = true);
        self.send_invite(legs, attempts, now, index)
    }

    /// Sends a new INVITE with SRTP to a phone on TLS that has rejected unencrypted media.
    pub(in crate::call) fn retry_with_srtp(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) -> bool {
        let may_need_srtp = |leg: &crate::call::Leg| {
            let is_tls_phone = leg.path.flow().transport == Transport::Tls && leg.trunk_line.is_none();
            leg.id == id && leg.is_open_attempt() && is_tls_phone && !leg.wants_srtp
        };
        let Some(index) = legs.callees.iter().position(may_need_srtp) else { return false };
        legs.callees.get_mut(index).into_iter().for_each(|leg| leg.wants_srtp = true);
        self.send_invite(legs, attempts, now, index)
    }

    /// Rings a phone whose dialog an earlier INVITE has replaced, if the answer to that one is lost with its flow.
    pub(in crate::call) fn retry_without_replaces(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) -> bool {
        let is_repeated = |leg: &Leg| {
            leg.id == id
                && leg.is_open_attempt()
                && leg.is_replacing_at_phone()
                && !leg.abandoned_invites.is_empty()
        };
        let Some(index) = legs.callees.iter().position(is_repeated) else { return false };
        legs.callees
            .get_mut(index)
            .into_iter()
            .for_each(|leg| (leg.replaces, leg.fallbacks) = Default::default());
        self.send_invite(legs, attempts, now, index)
    }

    /// Resends the INVITE with 100rel after a 421 that asks for it (RFC 3261 section 21.4.16).
    pub(in crate::call) fn retry_with_100rel(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
        message: &Message,
    ) -> bool {
        let is_new = |leg: &Leg| leg.id == id && leg.is_open_attempt() && !leg.wants_100rel;
        let is_asked = message.has_token(Header::Require, RELIABLE);
        let Some(index) = legs.callees.iter().position(is_new).filter(|_| is_asked) else { return false };
        legs.callees.get_mut(index).into_iter().for_each(|leg| leg.wants_100rel = true);
        self.send_invite(legs, attempts, now, index)
    }

    /// Resends a rejected INVITE without the caller's location. No status tells for certain that the location was not
    /// the reason.
    pub(in crate::call) fn retry_without_location(
        &mut self,
        legs: &mut Legs,
        attempts: &mut Attempts,
        now: Now,
        id: LegId,
    ) -> bool {
        let has_location = |leg: &Leg| leg.trunk_line.as_ref().is_some_and(|line| line.location().is_some());
        let index =
            legs.callees.iter().position(|leg| leg.id == id && leg.is_open_attempt() && has_location(leg));
        let Some((index, leg)) = index.and_then(|index| Some((index, legs.callees.get_mut(index)?))) else {
            return false;
        };
        let lines = leg.trunk_line.iter_mut().filter_map(|line| Arc::make_mut(line).emergency.as_mut());
        lines.for_each(|line| line.location = None);
        // The attempt without the location that was planned for a timeout would be the same.
        let remote = leg.path.flow().remote;
        leg.fallbacks.retain(|next| next.flow.remote != remote || next.trunk_line != leg.trunk_line);
        self.send_invite(legs, attempts, now, index)
    }
}
