//! The formats that Tandem adds to a relayed SDP, because it can convert them for the other party.

use std::borrow::Cow;

use tandem_sip::sdp::{Codec, Media, Sdp, own, relay};

use super::SdpText;
use crate::call::leg::Leg;

/// The dynamic payload types (RFC 3551 section 6).
const DYNAMIC: std::ops::RangeInclusive<u8> = 96..=127;

/// Adds the codecs that the audio line lacks. One whose payload type is taken gets a free one.
fn add_codecs(sdp: &mut Cow<'_, Sdp>, codecs: impl IntoIterator<Item = Codec>) {
    let Some(at) = relay::main_line(sdp).filter(|_| sdp.audio().is_some()) else { return };
    for codec in codecs {
        let Some(line) = sdp.media.get(at).filter(|line| line.payload_type_for(&codec).is_none()) else {
            continue;
        };
        let is_free = |number: &u8| !line.formats.contains(&number.to_string());
        let Some(payload_type) = std::iter::once(codec.payload_type).chain(DYNAMIC).find(is_free) else {
            continue;
        };
        let Media { formats, attributes, .. } = Media::audio(0, &[Codec { payload_type, ..codec }]);
        if let Some(line) = sdp.to_mut().media.get_mut(at) {
            line.formats.extend(formats);
            line.attributes.extend(attributes);
        }
    }
}

fn has_events(sdp: &Sdp) -> Option<bool> {
    Some(sdp.audio()?.telephone_event().is_some())
}

impl Leg {
    /// A phone keeps its DTMF events if the other party has none, or its in-call codes would not reach Tandem. `offer`
    /// is the phone's own, if `far` answers it.
    pub(in crate::call) fn keep_dtmf_events(&self, far: &mut Cow<'_, Sdp>, offer: Option<&Sdp>) {
        match (has_events(far), offer.and_then(has_events)) {
            (Some(false), None | Some(true)) if self.may_use_feature_codes() => {
                let codecs =
                    offer.and_then(Sdp::audio).map_or_else(|| own::g711_line(0).codecs(), Media::codecs);
                let rate = far.audio().and_then(Media::primary_codec).map(|codec| codec.clock_rate);
                let events = codecs.into_iter().filter(Codec::is_telephone_event);
                add_codecs(far, events.min_by_key(|event| Some(event.clock_rate) != rate));
            }
            // Those were for the other phone only.
            (Some(true), Some(false)) => {
                let line = relay::main_line(far).and_then(|at| far.to_mut().media.get_mut(at));
                line.into_iter().for_each(|line| {
                    let events: Vec<Codec> =
                        line.codecs().into_iter().filter(Codec::is_telephone_event).collect();
                    line.retain_formats(|format| {
                        events.iter().all(|event| format.parse() != Ok(event.payload_type))
                    });
                });
            }
            _ => {}
        }
    }

    /// The party's SDP with only the codecs that Tandem's has too. Either can list more than the leg may carry.
    pub(in crate::call) fn agreed_sdp(&self) -> Option<SdpText> {
        let (mut sdp, ours) = (self.media.remote.parsed()?.clone(), self.media.local.parsed()?.audio()?);
        let at = relay::main_line(&sdp)?;
        sdp.media.get_mut(at)?.retain_shared_with(ours);
        Some(sdp.to_string().into())
    }

    /// Whether only one of the two parties has DTMF events.
    pub(super) fn differs_in_dtmf_from(&self, peer: &Leg) -> bool {
        let has = |leg: &Leg| {
            [leg.media.local.parsed(), leg.media.remote.parsed()].map(|sdp| sdp.and_then(has_events))
                == [Some(true); 2]
        };
        has(self) != has(peer)
    }

    /// The callee's offer for a caller whose INVITE had none. That caller cannot ask for other codecs, so it is also
    /// offered those that Tandem transcodes.
    pub(in crate::call) fn with_transcodable_codecs(&self, offer: &SdpText) -> SdpText {
        let is_supported = |sdp: &&Sdp| {
            sdp.audio()
                .and_then(Media::primary_codec)
                .is_some_and(|codec| self.media.own_codecs.contains(&codec.label()))
        };
        let Some(mut sdp) = offer.parsed().filter(is_supported).map(Cow::Borrowed) else {
            return offer.clone();
        };
        add_codecs(&mut sdp, own::line(0).codecs().into_iter().filter(|codec| !codec.is_auxiliary()));
        sdp.to_string().into()
    }

    /// Whether this leg's party, which has made the offer, lacks the first codec of the other party's answer.
    pub(in crate::call) fn lacks_codec_of(&self, answer: &SdpText) -> bool {
        let chosen = answer.parsed().and_then(Sdp::audio).and_then(Media::primary_codec);
        let offered = self.media.remote.parsed().and_then(Sdp::audio);
        chosen.zip(offered).is_some_and(|(chosen, offered)| {
            self.media.own_codecs.contains(&chosen.label()) && offered.payload_type_for(&chosen).is_none()
        })
    }

    /// Settles on the first codec of the party's answer, so that only that one is sent to it.
    pub(in crate::call) fn keep_chosen_codec(&mut self) {
        let Some(mut answer) = self.media.remote.parsed().cloned() else { return };
        if let Some(line) = relay::main_line(&answer).and_then(|at| answer.media.get_mut(at)) {
            let kept: Vec<Codec> =
                line.codecs().into_iter().filter(Codec::is_auxiliary).chain(line.primary_codec()).collect();
            line.retain_formats(|format| kept.iter().any(|codec| format.parse() == Ok(codec.payload_type)));
        }
        self.media.remote.narrow(&answer);
    }
}
