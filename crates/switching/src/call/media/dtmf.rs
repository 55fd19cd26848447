//! DTMF between two bridged legs. Each leg gets a digit by the method that it supports: RFC 4733 events if it
//! negotiated them, else SIP INFO, else in-band tones. Events that both legs negotiated alike are relayed as RTP and do
//! not come here, unless they follow a `*`. Neither do in-band tones, unless only the other leg has events.

use tandem_media::plan::{EndId, OutgoingDtmf, PayloadType};
use tandem_sip::method::Method;
use tandem_state::LegId;

use super::double_keys::DoubleKeys;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::{Monitoring, Phase};
use crate::machine::Now;

/// The digits that a plan repeats, in case that the relay has not seen the plans before it.
const LATEST_MAX: usize = 32;

/// The digits that Tandem has generated for a leg.
#[derive(Debug, Clone, Default)]
pub(in crate::call) struct GeneratedDtmf {
    total: u32,
    latest: String,
    /// The peer is configured for tones, has refused a digit by INFO, or has sent one as tones.
    takes_tones: bool,
    /// The peer has sent a digit by INFO, so its audio need not be searched for tones.
    sends_info: bool,
    /// The CSeq and digit of each INFO that Tandem generated and the peer has not answered.
    pending_infos: Vec<(u32, char)>,
    double_keys: DoubleKeys,
}

impl Leg {
    pub(in crate::call) fn set_takes_tones(&mut self, takes_tones: bool) {
        self.generated_dtmf.takes_tones = takes_tones;
    }

    fn event_payloads(&self) -> Vec<PayloadType> {
        self.payloads().into_iter().filter(|payload| payload.codec.is_event()).collect()
    }

    /// Whether a digit goes to this leg in its media stream instead of by INFO.
    pub(in crate::call) fn takes_dtmf_in_media(&self) -> bool {
        self.generated_dtmf.takes_tones
            || self.trunk().is_some_and(|line| line.takes_tones)
            || !self.event_payloads().is_empty()
    }

    pub(in crate::call) fn outgoing_dtmf(&self) -> Option<OutgoingDtmf> {
        let GeneratedDtmf { total, ref latest, .. } = self.generated_dtmf;
        let payloads = (total > 0).then(|| self.payloads())?;
        let audio = payloads.iter().find(|payload| !payload.codec.is_event())?;
        // The event's clock should be the audio's (RFC 4733 section 2.1).
        let events = || payloads.iter().filter(|payload| payload.codec.is_event());
        let event = events()
            .find(|event| event.codec.clock_rate == audio.codec.clock_rate)
            .or_else(|| events().next());
        Some(OutgoingDtmf { total, latest: latest.clone(), payload: event.unwrap_or(audio).clone() })
    }

    /// Whether tones are this leg's only known DTMF method, while `peer` expects events.
    pub(in crate::call) fn has_only_tones_for(&self, peer: &Leg) -> bool {
        !self.generated_dtmf.sends_info
            && self.event_payloads().is_empty()
            && !peer.event_payloads().is_empty()
    }

    pub(in crate::call) fn note_dtmf_by_info(&mut self) {
        self.generated_dtmf.sends_info = true;
    }

    /// Whether this leg sends DTMF events that `peer` has no payload type for.
    pub(in crate::call) fn has_events_unknown_to(&self, peer: &Leg) -> bool {
        let (own, theirs) = (self.event_payloads(), peer.event_payloads());
        !own.is_empty() && !own.iter().any(|event| theirs.iter().any(|their| their.codec == event.codec))
    }
}

impl Legs {
    pub(in crate::call) fn is_second_key_in_media(&mut self, now: Now, end: EndId, digit: char) -> bool {
        let leg = self.all_mut().find(|leg| leg.media.end == end && !leg.is_over());
        leg.is_some_and(|leg| leg.generated_dtmf.double_keys.is_second_in_media(now, digit))
    }

    pub(in crate::call) fn is_second_key_by_info(&mut self, now: Now, id: LegId, digit: char) -> bool {
        let Some(leg) = self.leg_mut(id) else { return false };
        let has_events = !leg.event_payloads().is_empty();
        leg.generated_dtmf.double_keys.is_second_by_info(now, digit, has_events)
    }

    /// Whether the relay cannot pass on a digit that leg `id` has just sent as an RTP event or as tones.
    pub(in crate::call) fn converts_dtmf_of(&mut self, id: LegId, monitoring: Option<&Monitoring>) -> bool {
        let peer = self.peer_of(id).filter(|_| matches!(self.phase, Phase::Bridged { .. }));
        let Some((leg, peer)) = self.find_leg(id).zip(peer.and_then(|peer| self.find_leg(peer))) else {
            return false;
        };
        if leg.has_only_tones_for(peer) {
            self.leg_mut(id).into_iter().for_each(|leg| leg.generated_dtmf.takes_tones = true);
            return true;
        }
        monitoring.is_some_and(|monitoring| monitoring.mixes_for(peer)) || leg.has_events_unknown_to(peer)
    }

    /// Sends the digits of leg `id` to the party that it is bridged with, if any.
    pub(in crate::call) fn send_dtmf_to_peer(&mut self, id: LegId, digits: &str) {
        if let Some(peer) = self.peer_of(id).filter(|_| matches!(self.phase, Phase::Bridged { .. })) {
            self.send_dtmf(peer, digits);
        }
    }

    /// Sends digits to a leg by the method that it supports.
    pub(in crate::call) fn send_dtmf(&mut self, id: LegId, digits: &str) {
        let is_in_media = self.find_leg(id).is_some_and(Leg::takes_dtmf_in_media);
        for digit in digits.chars() {
            if is_in_media { self.send_dtmf_in_media(id, digit) } else { self.send_dtmf_by_info(id, digit) }
        }
    }

    pub(in crate::call) fn send_dtmf_in_media(&mut self, id: LegId, digit: char) {
        let Some(generated) = self.leg_mut(id).map(|leg| &mut leg.generated_dtmf) else { return };
        generated.total = generated.total.saturating_add(1);
        generated.latest.push(digit);
        if generated.latest.len() > LATEST_MAX {
            generated.latest.remove(0);
        }
        self.request(Due::Media);
    }

    fn send_dtmf_by_info(&mut self, id: LegId, digit: char) {
        if self.find_leg(id).is_none_or(|leg| leg.generated_dtmf.pending_infos.len() >= LATEST_MAX) {
            return;
        }
        let body = format!("Signal={digit}\r\nDuration=100\r\n");
        let cseq = self.send_request(id, &Method::Info, Some(("application/dtmf-relay", &body)));
        if let Some((leg, cseq)) = self.leg_mut(id).zip(cseq) {
            leg.generated_dtmf.pending_infos.push((cseq, digit));
        }
    }

    /// Handles the final status of an INFO that Tandem generated, if `cseq` is one.
    pub(in crate::call) fn on_generated_info_status(&mut self, id: LegId, cseq: u32, status: u16) {
        let Some(pending) = self.leg_mut(id).map(|leg| &mut leg.generated_dtmf.pending_infos) else { return };
        if let Some((_, digit)) =
            pending.iter().position(|(sent, _)| *sent == cseq).map(|at| pending.remove(at))
        {
            self.fall_back_to_tones(id, digit, status);
        }
    }

    /// Plays the digit as tones if `status` says that the peer takes no DTMF by INFO. Returns whether it does.
    pub(in crate::call) fn fall_back_to_tones(&mut self, id: LegId, digit: char, status: u16) -> bool {
        let is_unsupported = matches!(status, 400 | 403 | 405 | 415 | 469 | 488 | 501);
        if let Some(leg) = self.leg_mut(id).filter(|_| is_unsupported) {
            leg.generated_dtmf.takes_tones = true;
            self.send_dtmf_in_media(id, digit);
        }
        is_unsupported
    }
}
