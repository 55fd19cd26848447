//! Media before the answer: offers in an early dialog (RFC 3311), and a trunk's limit on free two-way audio.

use tandem_sip::message::Message;
use tandem_sip::sdp::{Sdp, relay};
use tandem_sip::transaction::ServerKey;
use tandem_state::LegId;

use crate::call::leg::{Leg, Stage};
use crate::call::media::SdpText;
use crate::call::signalling::messages;
use crate::call::{Call, Output, Phase};
use crate::machine::Now;

/// Whether the caller's audio reaches the callee before the answer. Nobody pays for that time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(in crate::call) enum EarlyAudio {
    /// No early media has begun on a trunk.
    #[default]
    Unlimited,
    TwoWay {
        until_ms: u64,
    },
    /// The caller still hears announcements and ringback.
    OneWay,
}

impl Leg {
    /// Whether the initial offer has a reliable answer, after which either side may send a new offer (RFC 3311
    /// section 5.1). Many carriers do not wait for that if the answer came in an unreliable 183.
    fn has_early_session(&self) -> bool {
        let is_early = matches!(self.stage, Stage::Invited { .. } | Stage::Inviting { cancel: None, .. });
        is_early && self.media.local.is_some() && self.media.remote.is_some()
    }

    /// Answers an offer with the codecs in use, so that the other leg needs no new offer.
    fn answer_early_offer(&mut self, offer: &str) -> Option<SdpText> {
        let mut offer = Sdp::parse(offer).ok()?;
        let mut in_use = Sdp::parse(self.media.local.as_deref()?).ok()?;
        let codec = self.negotiated_payload()?;
        // An offer without the codec in use is refused.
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
        let replaced = self.media.remote.replace(offer.to_string().into());
        self.superseded_answer = self.superseded_answer.take().or(replaced);
        Some(self.set_local_sdp(answer))
    }

    /// The SDP in a response to the initial INVITE. A response may repeat the first answer even after an UPDATE, and
    /// that must not undo the UPDATE (RFC 6337 section 3.1).
    pub(in crate::call) fn sdp_of_response(&self, response: &Message) -> Option<SdpText> {
        let sdp = messages::sdp_body(response)?;
        if self.superseded_answer.as_ref() == Some(&sdp) { self.media.remote.clone() } else { Some(sdp) }
    }
}

impl Call {
    /// Answers an UPDATE with an offer in an early dialog. Returns false if the leg has no early session.
    pub(in crate::call) fn answer_early_update(
        &mut self,
        id: LegId,
        key: &ServerKey,
        update: &Message,
        offer: &str,
    ) -> bool {
        let product = self.settings.product.clone();
        let is_dialling = matches!(self.phase, Phase::Dialling { .. });
        let Some(leg) = self.leg_mut(id).filter(|leg| is_dialling && leg.has_early_session()) else {
            return false;
        };
        let answer = leg.answer_early_offer(offer);
        let status = if answer.is_some() { 200 } else { 488 };
        if let Some(message) = leg.response(update, status, None, answer.as_deref(), &product) {
            self.emit(Output::Respond { key: key.clone(), message });
        }
        self.set_media();
        true
    }

    /// The leg that gets a digit which leg `id` sends by INFO before the answer, as for an IVR in early media.
    pub(in crate::call) fn early_dtmf_target(&self, id: LegId) -> Option<LegId> {
        let is_two_way =
            matches!(self.phase, Phase::Dialling { .. }) && self.early_audio != EarlyAudio::OneWay;
        let callee = self.early_media_leg.filter(|_| is_two_way && id == self.caller.id)?;
        self.find_leg(callee).filter(|leg| leg.takes_dtmf_in_media()).map(|leg| leg.id)
    }

    /// Starts the limit of the trunks of the caller and of leg `id`, unless one runs already.
    pub(in crate::call) fn limit_early_audio(&mut self, now: Now, id: LegId) {
        let legs = [Some(&self.caller), self.find_leg(id)];
        let limit_ms =
            legs.into_iter().flatten().filter_map(|leg| leg.trunk_line.as_ref()?.early_media_ms).min();
        self.early_audio =
            match limit_ms.filter(|_| self.early_audio == EarlyAudio::Unlimited && !self.is_emergency) {
                None => self.early_audio,
                Some(0) => EarlyAudio::OneWay,
                Some(limit_ms) => EarlyAudio::TwoWay { until_ms: now.steady_ms.saturating_add(limit_ms) },
            };
    }

    pub(in crate::call) fn early_audio_timer_ms(&self) -> Option<u64> {
        match (self.early_audio, &self.phase) {
            (EarlyAudio::TwoWay { until_ms }, Phase::Dialling { .. }) => Some(until_ms),
            _ => None,
        }
    }

    pub(in crate::call) fn on_early_audio_timer(&mut self, now: Now) {
        if self.early_audio_timer_ms().is_some_and(|until_ms| now.steady_ms >= until_ms) {
            self.early_audio = EarlyAudio::OneWay;
            self.set_media();
        }
    }
}
