//! Offers in an early dialog (RFC 3311).

use tandem_sip::message::Message;
use tandem_sip::sdp::own::Preference;
use tandem_sip::sdp::{Sdp, relay};
use tandem_sip::transaction::ServerKey;
use tandem_state::LegId;

use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};
use crate::call::media::SdpText;
use crate::call::{Output, Phase};

impl Leg {
    /// Whether the initial offer has a reliable answer, after which either side may send a new offer (RFC 3311
    /// section 5.1). Many carriers do not wait for that if the answer came in an unreliable 183.
    fn has_early_session(&self) -> bool {
        let is_early = self.dialog.is_invited() || self.dialog.may_answer();
        is_early && self.media.local.text().is_some() && self.media.remote.is_known()
    }

    /// Answers an offer that lacks the codec in use with one that Tandem can transcode.
    fn change_early_codec(&mut self, offer: &str) -> Option<SdpText> {
        let offer = Sdp::parse(offer).ok()?;
        let before = self.media.remote.clone();
        self.media.remote.supersede(&offer);
        let answer = self.own_sdp(Preference::Theirs);
        match answer {
            Some(_) => self.store_negotiated_codec(),
            None => self.media.remote = before,
        }
        answer
    }

    /// Answers an offer with the codecs in use, so that the other leg needs no new offer.
    fn answer_early_offer(&mut self, offer: &str) -> Option<SdpText> {
        let mut offer = Sdp::parse(offer).ok()?;
        let mut in_use = Sdp::parse(self.media.local.text()?).ok()?;
        let codec = self.negotiated_payload()?;
        offer.audio()?.payload_type_for(&codec)?;
        for line in in_use.media.iter_mut().filter(|line| line.kind == "audio") {
            let events = line.telephone_event();
            line.retain_formats(|format| {
                format.parse().is_ok_and(|n| n == codec.payload_type || Some(n) == events)
            });
        }
        let direction = offer.direction(offer.audio()?).reversed();
        let answer = self.with_local_ports(&offer, |ours| {
            relay::answer_with_common_codecs(&offer, &in_use, direction, ours)
        })?;
        // If the 2xx has no SDP, this one stands for the peer's answer, and must list only what was agreed.
        for (line, agreed) in offer.media.iter_mut().zip(&answer.media).filter(|(_, agreed)| agreed.port != 0)
        {
            line.retain_formats(|format| agreed.formats.iter().any(|agreed| agreed == format));
        }
        self.media.remote.supersede(&offer);
        Some(self.set_local_sdp(answer))
    }
}

impl Legs {
    /// Answers an UPDATE or a PRACK with an offer in an early dialog. Returns false if the leg has no early session.
    pub(in crate::call) fn answer_early_update(
        &mut self,
        id: LegId,
        key: &ServerKey,
        update: &Message,
        offer: &str,
    ) -> bool {
        let is_dialling = matches!(self.phase, Phase::Dialling { .. });
        let may_transcode = self
            .all()
            .filter(|leg| leg.has_early_session() || leg.dialog.is_confirmed())
            .all(Leg::has_own_codec);
        let Some(leg) = self.leg_mut(id).filter(|leg| is_dialling && leg.has_early_session()) else {
            return false;
        };
        if leg.dialog.may_answer() {
            leg.media.remote.turn_to_fork(update.from().tag().unwrap_or_default());
        }
        let kept = leg.answer_early_offer(offer);
        let is_change = kept.is_none() && may_transcode;
        let answer = if is_change { leg.change_early_codec(offer) } else { kept };
        let status = if answer.is_some() { 200 } else { 488 };
        if let Some(message) = leg.response(update, status, None, answer.as_deref()) {
            self.emit(Output::Respond { key: key.clone(), message });
        }
        let callee = self.callees.iter().find(|leg| leg.has_early_session()).map(|leg| leg.id);
        if let Some(callee) = callee.filter(|_| is_change && self.caller.dialog.is_invited()) {
            self.keeps_early_codec(callee);
        }
        self.request(Due::Media);
        true
    }
}
