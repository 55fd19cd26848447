//! SDP offer/answer for each leg: codecs and SRTP keys.

mod added_codecs;
mod double_keys;
pub(super) mod dtmf;
pub(super) mod early;
pub(super) mod extra_streams;
mod family;
mod leg_media;
pub(super) mod plan;
mod refused_offer;
mod relayed_codecs;
mod sdp_text;
pub(super) mod stream_renewal;
pub(super) mod timeout;
pub(super) mod webrtc;

use std::borrow::Cow;
use std::net::{IpAddr, SocketAddr};

use tandem_media::plan::{
    AudioSegment, Clip, Codec, EndPlan, MediaKind, MediaPlan, PayloadType, ProcessorPlan,
};
use tandem_media::srtp::{Keys, MasterKey, Secret, Suite};
use tandem_media::stream;
use tandem_sip::message::Message;
use tandem_sip::sdp::crypto::Crypto;
use tandem_sip::sdp::own::Preference;
use tandem_sip::sdp::relay::{self, LocalMedia};
use tandem_sip::sdp::{Direction, Media, Sdp, own};
use tandem_state::LegDirection;
use tandem_state::config::Network;

pub use self::family::offers_other_family;
pub(super) use self::leg_media::LegMedia;
pub(super) use self::sdp_text::SdpText;
use super::leg::{Feature, Leg, PeerSdp, Stage};
use super::legs::Legs;
use super::media::plan::MediaPlanner;
use super::signalling::messages;
use super::{Call, Effect, Phase, Settings};
use crate::machine::Now;

/// The lowest payload type that has no fixed codec (RFC 3551).
const FIRST_DYNAMIC_TYPE: u8 = 96;

/// Whether an INVITE can be relayed: it has no SDP, or its SDP has an audio or T.38 stream that Tandem supports.
pub fn is_relayable(invite: &Message) -> bool {
    match messages::sdp_text(invite) {
        Some(text) => Sdp::has_main_line(&text),
        None => !has_unreadable_body(invite),
    }
}

/// Whether an INVITE has a body that Tandem must understand but cannot (RFC 3261 section 8.2.3). A multipart body
/// without SDP, such as a location, and a body that is marked as optional leave the offer to the response.
pub fn has_unreadable_body(invite: &Message) -> bool {
    let has = |header: &str, text: &str| {
        invite.header(header).is_some_and(|value| value.to_ascii_lowercase().contains(text))
    };
    let is_optional = || has("Content-Type", "multipart/") || has("Content-Disposition", "handling=optional");
    !invite.body().is_empty() && !invite.has_body_of("application/sdp") && !is_optional()
}

impl SdpText {
    /// Whether T.38 has taken the place of the audio.
    pub(super) fn is_fax(&self) -> bool {
        self.parsed().and_then(|sdp| sdp.media.get(relay::main_line(sdp)?)).is_some_and(Media::is_fax)
    }
}

impl Leg {
    /// Takes the offer of the peer's initial INVITE, without the codecs that its trunk does not allow.
    pub(super) fn take_first_offer(&mut self, invite: &Message, settings: &Settings) {
        let allowed = |offer: &SdpText| {
            let (codecs, mut sdp) = (self.trunk_codecs()?, offer.parsed()?.clone());
            let line = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at))?;
            line.keep_codecs(codecs).then(|| sdp.to_string().into())
        };
        self.media.remote =
            PeerSdp::offered(messages::sdp_body(invite).map(|offer| allowed(&offer).unwrap_or(offer)));
        self.enable_srtp_if_offered(&settings.secret);
        self.use_families(settings);
        self.init_webrtc(settings);
    }

    /// Prepares the offer of an initial INVITE. The early media of an earlier INVITE says nothing about this one's.
    pub(super) fn begin_offer(&mut self, settings: &Settings) {
        self.media.remote = PeerSdp::default();
        self.use_families_for_invite(settings);
        self.init_webrtc(settings);
        match self.route.has(Feature::Srtp) && !self.is_webrtc() {
            true => self.generate_srtp_key(&settings.secret),
            false => self.media.key = None,
        }
    }

    /// Continues with the previous owner's SRTP key, because some phones reject a new key mid-call. This node sends a
    /// different RTP stream, so no keystream is reused.
    pub(super) fn restore_media(&mut self, settings: &Settings) {
        let crypto = self.media.local.parsed().and_then(Sdp::audio).and_then(Media::crypto);
        self.media.key = crypto.map(|crypto| MasterKey(crypto.key));
        self.use_families(settings);
        self.restore_webrtc(settings);
    }

    /// Builds this leg's local SDP from the other leg's SDP `far`, with our address and `o=` line.
    pub(super) fn relay_sdp(&mut self, far: &SdpText) -> Option<SdpText> {
        let mut far = Cow::Borrowed(far.parsed()?);
        self.keep_dtmf_events(&mut far, None);
        Some(self.build_relayed_sdp(&far, None))
    }

    /// The same for an offer within the call. A hold by `inactive` becomes `sendonly`, so that this party gets music.
    pub(super) fn relay_reoffer(&mut self, far: &SdpText) -> Option<SdpText> {
        let sdp = far.parsed()?;
        let is_inactive = sdp.audio().is_some_and(|line| sdp.direction(line) == Direction::Inactive);
        if !is_inactive || self.holds() || self.is_link() {
            return self.relay_sdp(far);
        }
        let mut sdp = sdp.clone();
        let at = relay::main_line(&sdp)?;
        sdp.media.get_mut(at)?.set_direction(Direction::SendOnly);
        self.relay_sdp(&sdp.to_string().into())
    }

    /// The SDP to offer to targets that are dialled for this leg. A hold direction is reset to `sendrecv`, because it
    /// stems from a party that has left the call.
    pub(super) fn offer_for_targets(&self) -> Option<SdpText> {
        let raw_sdp = self.media.remote.current()?;
        let Some(sdp) = self.media.remote.parsed() else { return Some(raw_sdp) };
        let waits = |line: &Media| {
            line.own_direction().is_some_and(|media_direction| media_direction != Direction::SendRecv)
        };
        if !self.dialog.is_confirmed() || !sdp.media.iter().any(waits) {
            return Some(raw_sdp);
        }
        let mut sdp = sdp.clone();
        for line in sdp.media.iter_mut().filter(|line| line.port != 0 && waits(line)) {
            line.set_direction(Direction::SendRecv);
        }
        Some(sdp.to_string().into())
    }

    /// Like `relay_sdp`, but as an answer whose `m=` lines match this leg's offer.
    pub(super) fn relay_answer(&mut self, far: &SdpText) -> Option<SdpText> {
        let remote = self.media.remote.current();
        let mut offer = remote.as_ref().and_then(SdpText::parsed).map(Cow::Borrowed);
        let mut far = Cow::Borrowed(far.parsed()?);
        offer.iter_mut().for_each(|offer| self.choose_audio_line(offer, &mut far));
        // Many phones expect their own numbers in the answer. The media plan maps them to the other leg's.
        if let Some((at, offered)) = relay::main_line(&far).zip(offer.as_deref().and_then(Sdp::audio))
            && far.media.get(at).is_some_and(|answered| answered.is_renumbered_in(offered))
            && let Some(answered) = far.to_mut().media.get_mut(at)
        {
            answered.adopt_payload_types(offered);
        }
        // The other leg's offer may have had another direction (RFC 3264 section 6.1): Teams gets `sendrecv` for
        // `sendonly`, and a held party `sendonly` for `inactive`.
        let direction = |sdp: &Sdp| sdp.audio().map(|line| sdp.direction(line));
        let corrected = match (offer.as_deref().and_then(direction), direction(&far)) {
            (Some(Direction::SendOnly), Some(Direction::SendRecv)) => Some(Direction::RecvOnly),
            (Some(Direction::Inactive), Some(answered)) if answered != Direction::Inactive => {
                Some(Direction::Inactive)
            }
            _ => None,
        };
        if let Some((corrected, at)) = corrected.zip(relay::main_line(&far))
            && let Some(answered) = far.to_mut().media.get_mut(at)
        {
            answered.set_direction(corrected);
        }
        self.keep_dtmf_events(&mut far, offer.as_deref());
        Some(self.build_relayed_sdp(&far, offer.as_deref()))
    }

    /// Where an offer has several audio lines, keeps the one that the other leg's `answer` accepts, if this leg can use
    /// it.
    fn choose_audio_line(&mut self, offer: &mut Cow<'_, Sdp>, answer: &mut Cow<'_, Sdp>) {
        let has_several = |sdp: &Sdp| sdp.media.iter().filter(|line| line.kind == "audio").count() > 1;
        let Some((first, accepted)) = relay::main_line(offer).zip(relay::main_line(answer)) else { return };
        if !has_several(offer) || offer.media.get(first).is_some_and(Media::is_fax) {
            return;
        }
        let is_usable = |line: &&Media| {
            line.kind == "audio"
                && relay::is_relayable(line)
                && (line.crypto().is_none() || self.media.key.is_some())
        };
        let chosen = offer.media.get(accepted).filter(is_usable).map_or(first, |_| accepted);
        let answer = answer.to_mut();
        relay::keep_audio_line(answer, accepted);
        if chosen < answer.media.len() {
            answer.media.swap(accepted, chosen);
        }
        relay::keep_audio_line(offer.to_mut(), chosen);
        self.media.remote.narrow(offer);
        if self.media.webrtc.is_none() && self.remote_crypto().is_none() {
            self.media.key = None;
        }
    }

    /// An unchanged SDP keeps its version (RFC 3264 section 8).
    fn build_relayed_sdp(&mut self, far: &Sdp, offer: Option<&Sdp>) -> SdpText {
        let mut sdp = self.with_local_ports(far, |ours| relay::rewrite(far, ours));
        // Fast path: most sessions only ever have one `m=` line.
        let last = || self.media.local.text().filter(|last| last.matches("\nm=").count() > 1);
        match offer {
            Some(offer) => sdp = relay::align_answer(sdp, offer),
            None => {
                let last = last().and_then(|last| Sdp::parse(last).ok());
                sdp = last.into_iter().fold(sdp, |sdp, last| relay::align_offer(sdp, &last));
            }
        }
        self.set_local_sdp(sdp)
    }

    /// Builds the local SDP with Tandem's own codecs: an answer to this leg's offer, or an offer if there was none.
    /// Returns `None` if there is no common codec.
    pub(super) fn own_sdp(&mut self, preference: Preference) -> Option<SdpText> {
        self.choose_decodable_line();
        let offer = if self.media.remote.is_known() { Some(self.media.remote.parsed()?) } else { None };
        let (session_id, version) = (self.media.local.session_id(), self.media.local.version());
        let local_address = self.rtp_address();
        let sdp = match offer {
            Some(offer) => self.with_local_ports(offer, |ours| {
                own::answer(offer, ours, (self.media.own_codecs, preference))
            })?,
            None => own::offer(
                session_id,
                version,
                &local_address.ip().to_string(),
                local_address.port(),
                (self.media.own_codecs, preference),
            ),
        };
        Some(self.set_local_sdp(sdp))
    }

    /// Where an offer has several audio lines and Tandem knows no codec of the first, keeps a later one that it can use.
    fn choose_decodable_line(&mut self) {
        let Some(offer) = self.media.remote.parsed() else { return };
        let is_usable = |line: &Media| {
            line.kind == "audio"
                && relay::is_relayable(line)
                && line.crypto().is_some() == self.remote_crypto().is_some()
                && self.media.own_codecs.choose(Preference::Theirs, &line.codecs()).is_some()
        };
        if let Some(at) =
            offer.media.iter().position(is_usable).filter(|at| relay::main_line(offer) < Some(*at))
        {
            let mut part = offer.clone();
            relay::keep_audio_line(&mut part, at);
            self.media.remote.narrow(&part);
        }
    }

    /// The band of this leg's codec. Before the answer, it is the band of the first supported codec in the leg's offer.
    pub(super) fn band(&self) -> Preference {
        let offered = || {
            let codecs = self.media.remote.parsed()?.audio()?.codecs();
            Some(self.media.own_codecs.choose(Preference::Theirs, &codecs)?.label())
        };
        let codec = if self.dialog.is_confirmed() { self.negotiated_codec() } else { offered() };
        Preference::like(&codec.unwrap_or_default())
    }

    /// The preference for answering a party whose audio is transcoded for this leg.
    pub(super) fn preference_for_peer(&self) -> Preference {
        if self.band() == Preference::Wideband { Preference::Theirs } else { Preference::Narrowband }
    }

    /// Like `own_sdp`, for a re-INVITE or UPDATE. The session is unchanged if this returns `None`.
    pub(super) fn own_sdp_for_reoffer(
        &mut self,
        offer: Option<SdpText>,
        accepts_t38: bool,
        preference: Preference,
    ) -> Option<SdpText> {
        if offer.is_none() && accepts_t38 && self.t38().is_some() {
            // A session refresh must not interrupt a long fax.
            return self.renewed_offer();
        }
        let reoffered = self.media.remote.reoffered(offer);
        let before = std::mem::replace(&mut self.media.remote, reoffered);
        let reply = accepts_t38.then(|| self.answer_t38()).flatten().or_else(|| self.own_sdp(preference));
        if reply.is_none() {
            self.media.remote = before;
        }
        reply
    }

    /// Our SDES `a=crypto` attribute, with the peer's tag and suite if the peer has sent one.
    pub(super) fn own_crypto(&self) -> Option<Crypto> {
        let MasterKey(key) = self.media.key?;
        let (tag, suite) = match (&self.media.webrtc, self.remote_crypto()) {
            (Some(browser), _) => (1, browser.suite().name()),
            (None, Some(crypto)) => (crypto.tag, crypto.suite),
            (None, None) => (1, Suite::default().name()),
        };
        Some(Crypto { tag, suite, key, mki_len: 0 })
    }

    pub(super) fn is_encrypted(&self) -> bool {
        self.media.key.is_some() || self.media.webrtc.is_some()
    }

    fn remote_crypto(&self) -> Option<Crypto> {
        self.media.remote.parsed()?.audio()?.crypto()
    }

    /// Derives a fresh SRTP key for the media that we send.
    fn generate_srtp_key(&mut self, secret: &Secret) {
        let (id, version, cseq) = (self.id.0, self.media.local.version(), self.dialog.local_cseq);
        let name = [&id.to_be_bytes()[..], &version.to_be_bytes(), &cseq.to_be_bytes()].concat();
        self.media.key = Some(secret.key(&name));
    }

    /// Enables SRTP if the peer offered it.
    pub(super) fn enable_srtp_if_offered(&mut self, secret: &Secret) {
        let is_wanted = self.route.has(Feature::Srtp) && !self.media.remote.is_known();
        if self.media.key.is_none() && (is_wanted || self.remote_crypto().is_some()) {
            self.generate_srtp_key(secret);
        }
    }

    /// Whether the peer answered our SRTP offer with plain RTP.
    pub(super) fn is_answered_without_srtp(&self) -> bool {
        match self.media.webrtc {
            Some(_) => !self.media.remote.text().is_some_and(|raw_sdp| raw_sdp.contains("\na=fingerprint:")),
            None => self.media.key.is_some() && self.remote_crypto().is_none(),
        }
    }

    /// The one check of an SDP answer to Tandem's offer, in any message and on any kind of leg. An answer is useless if
    /// it cannot be read, rejects all streams, or has none of the offered audio codecs (RFC 3264 section 6).
    pub(in crate::call) fn is_useless_answer(&self, answer: Option<&SdpText>) -> bool {
        let Some(answer) = answer.and_then(SdpText::parsed) else { return true };
        let offer = self.media.local.parsed();
        let Some(offered) = offer.and_then(|offer| offer.audio_agreed_with(Some(answer))) else {
            return false;
        };
        let Some(answered) = answer.audio() else { return answer.rejects_all() };
        // A payload type that the answer does not define has the meaning that the offer gave it.
        let types = answered.formats.iter().filter_map(|format| format.parse().ok());
        let codecs = types.filter_map(|number| answered.codec(number).or_else(|| offered.codec(number)));
        let ours = offered.codecs();
        // Some phones have a name of their own for a static payload type, such as `G729a`.
        !codecs.filter(|codec| !codec.is_auxiliary()).any(|codec| {
            ours.iter().any(|our| {
                our.name.eq_ignore_ascii_case(&codec.name)
                    || (our.payload_type == codec.payload_type && our.payload_type < FIRST_DYNAMIC_TYPE)
            })
        })
    }

    /// The codecs that the leg's trunk allows, unless it allows all.
    fn trunk_codecs(&self) -> Option<&[String]> {
        self.trunk().map(|line| line.codecs.as_slice()).filter(|codecs| !codecs.is_empty())
    }

    /// Whether the trunk allows none of the codecs in `offer`.
    pub(super) fn trunk_allows_no_codec(&self, offer: &str) -> bool {
        let keeps = |codecs| Some(Sdp::parse(offer).ok()?.audio()?.clone().keep_codecs(codecs));
        self.trunk_codecs().and_then(keeps) == Some(false)
    }

    pub(super) fn set_local_sdp(&mut self, mut sdp: Sdp) -> SdpText {
        if let Some(line) = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at)) {
            // If no allowed codec would remain, the line stays unchanged and the peer rejects it.
            self.trunk_codecs().map(|codecs| line.keep_codecs(codecs));
            self.add_security_attributes(line);
            // Teams knows no `sendonly`. Its leg stays open during a hold, so that its user hears the music.
            if self.is_teams() && line.own_direction() == Some(Direction::SendOnly) {
                line.set_direction(Direction::SendRecv);
            }
        }
        self.media.local.issue(sdp)
    }

    /// Calls `build` with our address and a port for each `m=` line of `shape`. The main line gets a port, and so does
    /// each extra stream that has a media end.
    pub(super) fn with_local_ports<T>(&self, shape: &Sdp, build: impl FnOnce(&LocalMedia<'_>) -> T) -> T {
        let here = self.rtp_address();
        let port_of = |(which, line): (_, &Media)| {
            // A further audio line is an alternative to the main one. An encrypted leg is offered no plain alternative,
            // and neither is a trunk with a codec list, which applies to the main line.
            if line.kind == "audio" {
                return (!self.is_encrypted() && self.trunk_codecs().is_none()).then_some(here.port());
            }
            // WebRTC clients bundle all streams on one transport, on which Tandem carries only audio.
            let line = self
                .media
                .extra_streams
                .iter()
                .find(|line| line.which == which && self.media.webrtc.is_none());
            line.map(|line| line.local_address.port())
        };
        let mut ports: Vec<Option<u16>> = relay::other_lines(shape).into_iter().map(port_of).collect();
        relay::main_line(shape).into_iter().for_each(|at| ports.insert(at, Some(here.port())));
        let address = here.ip().to_string();
        let (session_id, version) = (self.media.local.session_id(), self.media.local.version());
        build(&LocalMedia { session_id, version, address: &address, ports: &ports })
    }

    /// Whether the peer's SDP lists a primary codec of `other`.
    pub(in crate::call) fn shares_codec_with(&self, other: &str) -> bool {
        let other = Sdp::parse(other).ok();
        let lines = self.media.remote.parsed().and_then(Sdp::audio).zip(other.as_ref().and_then(Sdp::audio));
        lines.is_some_and(|(own, other)| {
            other.codecs().iter().any(|codec| !codec.is_auxiliary() && own.payload_type_for(codec).is_some())
        })
    }

    /// Our SDP for this leg, taken off hold, if the peer has listed no codec of `other` and Tandem can transcode.
    pub(super) fn sdp_for_transcoding(&self, other: &str) -> Option<SdpText> {
        let codecs = [self.negotiated_payload()?, Sdp::parse(other).ok()?.audio()?.primary_codec()?];
        // A link's offer may list codecs that its call could have transcoded then. A new offer goes to its far party.
        let [_, wanted] = &codecs;
        let is_agreed = || self.payloads().iter().any(|own| own.codec == payload(wanted.clone()).codec);
        let can_change = self.shares_codec_with(other) && (!self.is_link() || is_agreed());
        if can_change || !codecs.iter().all(|codec| self.media.own_codecs.contains(&codec.label())) {
            return None;
        }
        let mut sdp = Sdp::parse(self.media.local.text()?).ok()?;
        let at = relay::main_line(&sdp)?;
        sdp.media.get_mut(at)?.set_direction(Direction::SendRecv);
        Some(sdp.to_string().into())
    }

    /// Whether the peer has another payload type for a codec than our SDP has.
    fn has_renumbered_payload(&self) -> bool {
        let remote = self.media.remote.parsed();
        let ours = self.media.local.parsed().and_then(|local| local.audio_agreed_with(remote));
        ours.zip(remote.and_then(Sdp::audio)).is_some_and(|(ours, theirs)| ours.is_renumbered_in(theirs))
    }

    /// Whether our last SDP put this peer on hold.
    pub(super) fn is_put_on_hold(&self) -> bool {
        let direction = self.media.local.parsed().and_then(|sdp| Some(sdp.direction(sdp.audio()?)));
        direction.is_some_and(|direction| direction != Direction::SendRecv)
    }

    /// The payload type for DTMF (RFC 4733 telephone-event).
    pub(super) fn dtmf_payload_type(&self) -> Option<u8> {
        self.media.local.parsed()?.audio()?.telephone_event()
    }

    /// Whether another SDP matches our SDP for this leg in codec, payload types for audio and DTMF, direction and extra
    /// streams.
    pub(super) fn is_compatible_with(&self, their_sdp: &str) -> bool {
        // A phone keeps its DTMF events, although the other party has none.
        let has_none =
            || Sdp::parse(their_sdp).is_ok_and(|sdp| sdp.audio().and_then(Media::telephone_event).is_none());
        let ignores_events = self.may_use_feature_codes() && has_none();
        let agreed = |text: &str| {
            let sdp = Sdp::parse(text).ok()?;
            let (line, codec) = (sdp.audio()?, sdp.audio()?.primary_codec()?);
            let extra_streams = relay::extra_streams(&sdp);
            Some((
                codec.payload_type,
                codec.label(),
                line.telephone_event().filter(|_| !ignores_events),
                sdp.direction(line),
                extra_streams,
            ))
        };
        self.media.local.text().is_some_and(|ours| agreed(ours) == agreed(their_sdp))
    }

    /// Stores the codec that was negotiated on this leg.
    pub(super) fn store_negotiated_codec(&mut self) {
        if let Some(codec) = self.negotiated_codec() {
            self.media.codec = codec;
        }
    }

    /// The first codec in our SDP that the peer's SDP lists too, whichever side made the offer.
    pub(super) fn negotiated_codec(&self) -> Option<String> {
        Some(self.negotiated_payload()?.label())
    }

    pub(super) fn negotiated_payload(&self) -> Option<tandem_sip::sdp::Codec> {
        let remote = self.media.remote.parsed();
        let line = self.media.local.parsed()?.audio_agreed_with(remote)?;
        let shared = remote.and_then(Sdp::audio).and_then(|theirs| line.first_codec_shared_with(theirs));
        shared.or_else(|| line.primary_codec())
    }
}

/// Converts an SDP codec to a media plan's payload type.
pub(super) fn payload(codec: tandem_sip::sdp::Codec) -> PayloadType {
    PayloadType {
        number: codec.payload_type,
        codec: Codec { name: codec.name, clock_rate: codec.clock_rate, channels: codec.channels },
        is_receive_only: false,
    }
}

pub(super) fn music_on_hold() -> Clip {
    let segments = vec![AudioSegment { name: "hold-music".to_owned(), samples: None }];
    Clip { id: u32::MAX - 1, segments, repeats: true }
}

pub(super) fn ringback() -> Clip {
    let segments = vec![AudioSegment { name: super::flow::RINGBACK.to_owned(), samples: None }];
    Clip { id: u32::MAX - 3, segments, repeats: true }
}

fn is_null_address(ip: IpAddr) -> bool {
    ip.is_unspecified()
}

impl Legs {
    fn has_no_common_codec(&self, callee: &Leg) -> bool {
        let (ours, theirs) = (&self.caller.media.codec, &callee.media.codec);
        if ours == theirs || ours.is_empty() || theirs.is_empty() || callee.t38().is_some() {
            return false;
        }
        if self.has_handed_over_leg(callee) {
            return true;
        }
        let codecs_of = |leg: &Leg| {
            leg.payloads().into_iter().map(|payload| payload.codec).filter(|codec| !codec.is_event())
        };
        let [own, other] = [&self.caller, callee].map(|leg| codecs_of(leg).collect::<Vec<Codec>>());
        // A party sends with its first codec, whichever others it shares with its peer.
        let lacks_first =
            |from: &[Codec], to: &[Codec]| from.first().is_some_and(|first| !to.contains(first));
        let is_decodable = [&self.caller, callee].into_iter().all(Leg::has_own_codec);
        !own.iter().any(|codec| other.contains(codec))
            || (is_decodable && (lacks_first(&own, &other) || lacks_first(&other, &own)))
    }

    /// Whether the call is bridged through a transcoder.
    pub(super) fn is_transcoded(&self) -> bool {
        matches!(self.phase, Phase::Bridged { .. })
            && self.winner().is_some_and(|winner| self.has_no_common_codec(winner))
    }

    /// Stores the codec that an SDP answer selected, on both legs.
    pub(super) fn store_codecs(&mut self) {
        let codec = match self.caller.dialog.stage() {
            Stage::Invited { .. } if !self.caller.media.remote.is_known() => None,
            _ => self.caller.negotiated_codec(),
        };
        let Some(codec) = codec else { return };
        self.caller.media.codec = codec.clone();
        let winner = self.winner().map(|leg| leg.id);
        if let Some(leg) = winner.and_then(|id| self.leg_mut(id)) {
            leg.media.codec = codec;
        }
    }
}

impl MediaPlanner<'_> {
    fn set_payloads(&self, plan: &mut MediaPlan, callee: &Leg) {
        for end in &mut plan.ends {
            let leg = if end.end == callee.media.end { callee } else { &self.legs.caller };
            end.payloads = leg.payloads();
        }
    }
}
