//! Early media from the targets, and a trunk's limit on free two-way audio.

use tandem_sip::message::Message;
use tandem_state::LegId;

use super::Dialling;
use crate::call::Phase;
use crate::call::features::confirmation::AnswerConfirmation;
use crate::call::leg::{Feature, Leg};
use crate::call::legs::{Due, Legs};
use crate::call::media::SdpText;
use crate::machine::Now;

/// Whether the caller's audio reaches the callee before the answer. That time is not billed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum EarlyAudio {
    /// No early media has begun on a trunk.
    #[default]
    Unlimited,
    TwoWay {
        until_ms: u64,
    },
    /// The caller still hears announcements and ringback.
    OneWay,
}

impl Dialling {
    pub(in crate::call) fn early_media_leg(&self) -> Option<LegId> {
        self.early_media_leg
    }

    pub(in crate::call) fn end_early_media(&mut self) {
        self.early_media_leg = None;
    }

    /// The leg's target has failed. An answered caller gets the ringback again.
    pub(super) fn forget_early_media(&mut self, legs: &mut Legs, id: LegId) {
        if self.early_media_leg.take_if(|early| *early == id).is_some() && legs.is_in_flow() {
            legs.request(Due::Media);
        }
    }

    /// Extends the ring time of a direct call, once, if the caller hears a carrier. Returns whether it does.
    pub(in crate::call) fn wait_for_early_media(&mut self, legs: &mut Legs, now: Now) -> bool {
        let is_carrier = self.early_media_leg.and_then(|id| legs.find_leg(id)).is_some_and(Leg::is_trunk);
        let more_ms = legs.early_media_ring_ms().saturating_sub(legs.ring_ms());
        let waits = is_carrier && more_ms > 0 && !std::mem::replace(&mut self.is_ring_time_extended, true);
        if waits {
            legs.end_ring_time(now.steady_ms.saturating_add(more_ms));
        }
        waits
    }

    pub(in crate::call) fn is_early_audio_one_way(&self) -> bool {
        self.early_audio == EarlyAudio::OneWay
    }
}

impl Legs {
    /// Whether the caller keeps the codec of an earlier target's SDP answer, in which case Tandem transcodes. Many
    /// phones honour only the first answer.
    pub(in crate::call) fn keeps_early_codec(&mut self, id: LegId) -> bool {
        let early_codec = self.caller.media.local.text().and_then(|_| self.caller.negotiated_codec());
        let Some(leg) = self.callees.iter_mut().find(|leg| leg.id == id) else { return false };
        let both = early_codec.and_then(|early_codec| Some((early_codec, leg.negotiated_codec()?)));
        let both = both.filter(|(early_codec, new)| {
            early_codec != new
                && leg.media.own_codecs.contains(early_codec)
                && leg.media.own_codecs.contains(new)
        });
        let keeps = both.is_some();
        (self.caller.media.codec, leg.media.codec) = both.unwrap_or_default();
        keeps
    }
}

impl Dialling {
    /// Relays early media from the first target that sends SDP in a provisional response. Returns the SDP for the
    /// caller.
    pub(in crate::call) fn relay_early_media(
        &mut self,
        legs: &mut Legs,
        now: Now,
        id: LegId,
        message: &Message,
    ) -> Option<SdpText> {
        let offered = legs.caller.media.remote.is_known();
        let has_responded = self.early_media_leg == Some(id);
        if has_responded && message.status() == Some(180) {
            // A 180 after an announcement brings the ringback back.
            legs.request(Due::Media);
        }
        let leg = legs.leg_mut(id)?;
        let (former, has_own_codecs) = (leg.media.remote.current(), leg.route.has(Feature::OwnCodecs));
        let sdp = leg.media.remote.receive_response(message)?;
        let is_known = has_responded && former.as_ref() == Some(&sdp);
        // The caller must not hear the voicemail of a mobile that has yet to confirm.
        if !offered
            || leg.is_useless_answer(Some(&sdp))
            || leg.confirmation != AnswerConfirmation::NotRequired
            || *self.early_media_leg.get_or_insert(id) != id
        {
            return None;
        }
        if legs.caller.dialog.is_confirmed() {
            self.limit_early_audio(legs, now, id);
            legs.request(Due::Media);
            return None;
        }
        if is_known {
            return legs.caller.media.local.current();
        }
        let local = match legs.keeps_early_codec(id) {
            _ if has_own_codecs => legs.answer_caller_with_its_codecs(id, &sdp),
            true => legs.caller.media.local.current(),
            false => legs.caller.relay_answer(&sdp),
        };
        self.limit_early_audio(legs, now, id);
        legs.request(Due::Media);
        local
    }

    /// The leg that gets a digit which leg `id` sends by INFO before the answer, as for an IVR in early media.
    pub(in crate::call) fn early_dtmf_target(&self, legs: &Legs, id: LegId) -> Option<LegId> {
        let is_two_way =
            matches!(legs.phase, Phase::Dialling { .. }) && self.early_audio != EarlyAudio::OneWay;
        let callee = self.early_media_leg.filter(|_| is_two_way && id == legs.caller.id)?;
        legs.find_leg(callee).filter(|leg| leg.takes_dtmf_in_media()).map(|leg| leg.id)
    }

    /// Starts the limit of the trunks of the caller and of leg `id`, unless one runs already.
    pub(in crate::call) fn limit_early_audio(&mut self, legs: &Legs, now: Now, id: LegId) {
        let both = [Some(&legs.caller), legs.find_leg(id)];
        let limit_ms = both.into_iter().flatten().filter_map(|leg| leg.trunk()?.early_media_ms).min();
        self.early_audio =
            match limit_ms.filter(|_| self.early_audio == EarlyAudio::Unlimited && !legs.info.is_emergency) {
                None => self.early_audio,
                Some(0) => EarlyAudio::OneWay,
                Some(limit_ms) => EarlyAudio::TwoWay { until_ms: now.steady_ms.saturating_add(limit_ms) },
            };
    }

    pub(in crate::call) fn early_audio_timer_ms(&self, legs: &Legs) -> Option<u64> {
        match (self.early_audio, &legs.phase) {
            (EarlyAudio::TwoWay { until_ms }, Phase::Dialling { .. }) => Some(until_ms),
            _ => None,
        }
    }

    pub(in crate::call) fn on_early_audio_timer(&mut self, legs: &mut Legs, now: Now) {
        if self.early_audio_timer_ms(legs).is_some_and(|until_ms| now.steady_ms >= until_ms) {
            self.early_audio = EarlyAudio::OneWay;
            legs.request(Due::Media);
        }
    }
}
