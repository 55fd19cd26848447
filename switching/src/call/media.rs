//! SDP offer/answer for each leg, and the call's media plan: codecs, SRTP keys, transcoding and music on hold.

pub(super) mod extra_streams;
pub(super) mod timeout;
pub(super) mod webrtc;

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use tandem_media::plan::{Carries, Clip, Codec, EndPlan, MediaPlan, NodePlan, PayloadType, Sound};
use tandem_media::srtp::{Keys, MasterKey, Secret, Suite};
use tandem_media::stream;
use tandem_sip::message::Message;
use tandem_sip::sdp::crypto::Crypto;
use tandem_sip::sdp::relay::{self, Ours};
use tandem_sip::sdp::{Direction, Media, Sdp, own};
use tandem_state::LegDirection;

use super::leg::{Hold, Leg, LegMedia, Stage};
use super::signalling::messages;
use super::{Call, Chore, Phase};
use crate::machine::Now;
use crate::routing::trunks::Line;

/// Whether an INVITE can be relayed: it has no body, or its SDP has an audio or T.38 stream that Tandem supports.
pub fn is_relayable(invite: &Message) -> bool {
    match messages::description(invite) {
        Some(text) => Sdp::parse(&text).is_ok_and(|sdp| relay::main_line(&sdp).is_some()),
        None => invite.body().is_empty(),
    }
}

/// Whether this SDP puts the call on hold (RFC 3264 section 8.4).
pub(super) fn is_hold(description: &str) -> bool {
    Sdp::parse(description).is_ok_and(|sdp| sdp.is_hold())
}

impl Leg {
    /// Builds this leg's local SDP from the other leg's SDP `far`, with our address and `o=` line.
    pub(super) fn local_description(&mut self, far: &str) -> Option<Arc<str>> {
        self.describe(far, None)
    }

    /// The SDP to offer to targets that are dialled for this leg. A hold direction is reset to `sendrecv`, because it
    /// stems from a party that has left the call.
    pub(super) fn offer_for_others(&self) -> Option<Arc<str>> {
        let said = self.media.remote.clone()?;
        let Ok(mut sdp) = Sdp::parse(&said) else { return Some(said) };
        let waits = |line: &Media| line.own_direction().is_some_and(|way| way != Direction::SendRecv);
        if self.stage != Stage::Confirmed || !sdp.media.iter().any(waits) {
            return Some(said);
        }
        for line in sdp.media.iter_mut().filter(|line| line.port != 0 && waits(line)) {
            line.set_direction(Direction::SendRecv);
        }
        Some(sdp.to_string().into())
    }

    /// Like `relay_sdp`, but as an answer whose `m=` lines match this leg's offer.
    pub(super) fn local_answer(&mut self, far: &str) -> Option<Arc<str>> {
        let offer = self.media.remote.as_deref().and_then(|offer| Sdp::parse(offer).ok());
        self.describe(far, offer.as_ref())
    }

    /// An unchanged SDP keeps its version (RFC 3264 section 8).
    fn describe(&mut self, far: &str, offer: Option<&Sdp>) -> Option<Arc<str>> {
        let far = Sdp::parse(far).ok()?;
        let mut sdp = self.said_from_here(&far, |ours| relay::rewrite(&far, ours));
        // Fast path: most sessions only ever have one `m=` line.
        let last = || self.media.local.as_deref().filter(|last| last.matches("\nm=").count() > 1);
        match offer {
            Some(offer) => sdp = relay::aligned(sdp, offer),
            None => {
                let last = last().and_then(|last| Sdp::parse(last).ok());
                sdp = last.into_iter().fold(sdp, |sdp, last| relay::following(sdp, &last));
            }
        }
        Some(self.say(sdp))
    }

    /// Builds the local SDP with Tandem's own codecs: an answer to this leg's offer, or an offer if there was none.
    /// Returns `None` if there is no common codec.
    pub(super) fn speak(&mut self) -> Option<Arc<str>> {
        let offer = match self.media.remote.as_deref() {
            Some(offer) => Some(Sdp::parse(offer).ok()?),
            None => None,
        };
        let LegMedia { session_id, version, here, .. } = self.media;
        let sdp = match offer {
            Some(offer) => self.said_from_here(&offer, |ours| own::answer(&offer, ours))?,
            None => own::offer(session_id, version, &here.ip().to_string(), here.port()),
        };
        Some(self.say(sdp))
    }

    /// Like `own_sdp`, for a re-INVITE or UPDATE. The session is unchanged if this returns `None`.
    pub(super) fn reply_to(&mut self, offer: Option<Arc<str>>, accepts_t38: bool) -> Option<Arc<str>> {
        if offer.is_none() && accepts_t38 && self.t38().is_some() {
            // A session refresh must not interrupt a long fax.
            return self.renewed_offer();
        }
        let before = std::mem::replace(&mut self.media.remote, offer);
        let reply = accepts_t38.then(|| self.answer_t38()).flatten().or_else(|| self.speak());
        if reply.is_none() {
            self.media.remote = before;
        }
        reply
    }

    /// Our SDES `a=crypto` attribute, with the peer's tag and suite if the peer has sent one.
    pub(super) fn own_crypto(&self) -> Option<Crypto> {
        let MasterKey(key) = self.media.key?;
        let (tag, suite) = match (&self.media.browser, self.their_crypto()) {
            (Some(browser), _) => (1, browser.suite().name()),
            (None, Some(theirs)) => (theirs.tag, theirs.suite),
            (None, None) => (1, Suite::default().name()),
        };
        Some(Crypto { tag, suite, key })
    }

    fn their_crypto(&self) -> Option<Crypto> {
        let said = self.media.remote.as_deref().filter(|said| said.contains("\na=crypto:"))?;
        Sdp::parse(said).ok()?.audio()?.crypto()
    }

    /// Derives a fresh SRTP key for the media that we send.
    pub(super) fn encrypt(&mut self, secret: &Secret) {
        let (id, version, cseq) = (self.id.0, self.media.version, self.dialog.local_cseq);
        let name = [&id.to_be_bytes()[..], &version.to_be_bytes(), &cseq.to_be_bytes()].concat();
        self.media.key = Some(secret.key(&name));
    }

    /// Enables SRTP if the peer offered it.
    pub(super) fn encrypt_like_them(&mut self, secret: &Secret) {
        if self.their_crypto().is_some() {
            self.encrypt(secret);
        }
    }

    /// Whether the peer answered our SRTP offer with plain RTP.
    pub(super) fn is_answered_in_clear(&self) -> bool {
        match self.media.browser {
            Some(_) => !self.media.remote.as_deref().is_some_and(|said| said.contains("\na=fingerprint:")),
            None => self.media.key.is_some() && self.their_crypto().is_none(),
        }
    }

    /// Whether a carrier answered with none of the offered audio codecs, or rejected all streams (RFC 3264 section 6).
    /// Such a call would be billed but have no audio.
    pub(super) fn is_answered_with_foreign_codec(&self) -> bool {
        let read =
            |said: &Option<Arc<str>>| self.line.as_ref().and_then(|_| Sdp::parse(said.as_deref()?).ok());
        let Some((offer, answer)) = read(&self.media.local).zip(read(&self.media.remote)) else {
            return false;
        };
        let Some(offered) = offer.audio() else { return false };
        let Some(answered) = answer.audio() else { return answer.media.iter().all(|line| line.port == 0) };
        // A payload type that the answer does not define has the meaning that the offer gave it.
        let types = answered.formats.iter().filter_map(|format| format.parse().ok());
        let codecs = types.filter_map(|number| answered.codec(number).or_else(|| offered.codec(number)));
        let ours = offered.codecs();
        !codecs
            .filter(|codec| !codec.is_side_stream())
            .any(|codec| ours.iter().any(|our| our.name.eq_ignore_ascii_case(&codec.name)))
    }

    /// Restores the previous owner's SRTP key, because some phones reject a new key mid-call. This node sends a
    /// different RTP stream, so no keystream is reused.
    pub(super) fn encrypt_as_before(&mut self) {
        let said = self.media.local.as_deref().filter(|said| said.contains("\na=crypto:"));
        let crypto = said.and_then(|said| Sdp::parse(said).ok()?.audio()?.crypto());
        self.media.key = crypto.map(|crypto| MasterKey(crypto.key));
    }

    /// Removes the codecs that the trunk does not allow from a carrier's offer.
    pub(super) fn keep_codecs_of_line(&mut self) {
        let Some(rules) = self.line.as_ref().filter(|line| !line.codecs.is_empty()) else { return };
        let Some(mut sdp) = self.media.remote.as_deref().and_then(|said| Sdp::parse(said).ok()) else {
            return;
        };
        let line = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at));
        if line.is_some_and(|line| line.keep_codecs(&rules.codecs)) {
            self.media.remote = Some(sdp.to_string().into());
        }
    }

    /// Whether the trunk allows none of the codecs in `offer`.
    pub(super) fn may_use_none_of(&self, offer: &str) -> bool {
        let rules = self.line.as_ref().filter(|line| !line.codecs.is_empty());
        let line =
            |rules: &Arc<Line>| Some(Sdp::parse(offer).ok()?.audio()?.clone().keep_codecs(&rules.codecs));
        rules.and_then(line) == Some(false)
    }

    pub(super) fn say(&mut self, mut sdp: Sdp) -> Arc<str> {
        if let Some(line) = relay::main_line(&sdp).and_then(|at| sdp.media.get_mut(at)) {
            // If no allowed codec would remain, the line stays unchanged and the peer rejects it.
            self.line.iter().filter(|line| !line.codecs.is_empty()).for_each(|rules| {
                line.keep_codecs(&rules.codecs);
            });
            self.secure(line);
        }
        // The origin address identifies the session, so it stays when the call moves (RFC 8866 section 5.2).
        if let Some(address) = self.media.local.as_deref().and_then(origin_address) {
            sdp.origin.address = address.to_owned();
        }
        if self.media.local.as_deref().is_some_and(|local| local != sdp.to_string()) {
            self.media.version += 1;
            sdp.origin.version = self.media.version;
        }
        let text: Arc<str> = sdp.to_string().into();
        self.media.local = Some(Arc::clone(&text));
        text
    }

    /// Calls `build` with our address and a port for each `m=` line of `shape`. The main line gets a port, and so does
    /// each extra stream that has a media end.
    pub(super) fn said_from_here<T>(&self, shape: &Sdp, say: impl FnOnce(&Ours<'_>) -> T) -> T {
        let here = self.media.here;
        let beside = |(which, _)| {
            // WebRTC clients bundle all streams on one transport, on which Tandem carries only audio.
            let line =
                self.media.lines.iter().find(|line| line.which == which && self.media.browser.is_none());
            line.map(|line| line.here.port())
        };
        let mut ports: Vec<Option<u16>> = relay::others(shape).into_iter().map(beside).collect();
        relay::main_line(shape).into_iter().for_each(|at| ports.insert(at, Some(here.port())));
        let address = here.ip().to_string();
        let (session_id, version) = (self.media.session_id, self.media.version);
        say(&Ours { session_id, version, address: &address, ports: &ports })
    }

    /// The media plan for this leg's media end.
    pub(super) fn end_plan(&self) -> EndPlan {
        let remote = self.media.remote.as_deref().and_then(|text| Sdp::parse(text).ok());
        let mut plan = EndPlan::symmetric(self.media.end, None);
        plan.signals_from = Some(self.flow.remote.ip());
        let Some(sdp) = remote else { return plan };
        let Some(line) = relay::main_line(&sdp).and_then(|at| sdp.media.get(at)) else {
            return EndPlan { may_send: false, may_receive: false, ..plan };
        };
        plan.carries = if line.is_fax() { Carries::Datagrams } else { Carries::Sound };
        let plan = self.described(plan, &sdp, line);
        if let Some(plan) = self.browser_plan(&plan) {
            return plan;
        }
        let Some(ours) = self.media.key else { return plan };
        let keys = line.crypto().and_then(|theirs| {
            Some(Keys { ours, theirs: MasterKey(theirs.key), suite: Suite::named(theirs.suite)? })
        });
        match keys {
            Some(keys) => EndPlan { srtp: Some(keys), ..plan },
            // Never fall back to plain RTP when SRTP was negotiated.
            None => EndPlan { may_send: false, may_receive: false, ..plan },
        }
    }

    /// Sets the remote address and the direction in `plan` from an `m=` line of the peer's SDP.
    pub(super) fn described(&self, mut plan: EndPlan, sdp: &Sdp, line: &Media) -> EndPlan {
        plan.signals_from = Some(self.flow.remote.ip());
        let destination =
            sdp.destination(line).and_then(|(host, port)| Some(SocketAddr::new(host.parse().ok()?, port)));
        plan.remote = destination.filter(|remote| !is_nowhere(remote.ip()));
        plan.remote_rtcp = plan.remote.and_then(|rtp| Some(SocketAddr::new(rtp.ip(), line.rtcp_port()?)));
        (plan.may_send, plan.may_receive) = match sdp.direction(line) {
            Direction::SendRecv => (true, true),
            Direction::SendOnly => (true, false),
            Direction::RecvOnly => (false, true),
            Direction::Inactive => (false, false),
        };
        plan.may_receive &= destination.is_some_and(|remote| !is_nowhere(remote.ip()));
        plan
    }

    /// The payload types of our SDP that the peer's SDP lists too.
    pub(super) fn payloads(&self) -> Vec<PayloadType> {
        let read = |text: &Option<Arc<str>>| Sdp::parse(text.as_deref()?).ok();
        let (local, remote) = (read(&self.media.local), read(&self.media.remote));
        let theirs = remote.as_ref().and_then(Sdp::audio).map(|line| &line.formats);
        let has = |codec: &tandem_sip::sdp::Codec| {
            theirs.is_none_or(|theirs| theirs.iter().any(|their| *their == codec.payload_type.to_string()))
        };
        let codecs = local.as_ref().and_then(Sdp::audio).map(|line| line.codecs()).unwrap_or_default();
        codecs.into_iter().filter(has).map(payload).collect()
    }

    /// Whether our last SDP put this peer on hold.
    pub(super) fn is_told_to_wait(&self) -> bool {
        let told = self.media.local.as_deref().and_then(|text| Sdp::parse(text).ok());
        let direction = told.as_ref().and_then(|sdp| Some(sdp.direction(sdp.audio()?)));
        direction.is_some_and(|direction| direction != Direction::SendRecv)
    }

    /// The payload type for DTMF (RFC 4733 telephone-event).
    fn event_number(&self) -> Option<u8> {
        Sdp::parse(self.media.local.as_deref()?).ok()?.audio()?.telephone_event()
    }

    /// Whether another SDP matches our SDP for this leg in codec, payload types for audio and DTMF, direction and extra
    /// streams.
    pub(super) fn speaks_like(&self, theirs: &str) -> bool {
        let agreed = |text: &str| {
            let sdp = Sdp::parse(text).ok()?;
            let (line, codec) = (sdp.audio()?, sdp.audio()?.chosen()?);
            let beside = relay::lines_beside(&sdp);
            Some((codec.payload_type, codec.label(), line.telephone_event(), sdp.direction(line), beside))
        };
        self.media.local.as_deref().is_some_and(|ours| agreed(ours) == agreed(theirs))
    }

    /// Stores the codec that was negotiated on this leg.
    pub(super) fn note_own_codec(&mut self) {
        if let Some(codec) = self.agreed_codec() {
            self.media.codec = codec;
        }
    }

    /// The first codec in our SDP that the peer's SDP lists too, whichever side made the offer.
    pub(super) fn agreed_codec(&self) -> Option<String> {
        Some(self.agreed_payload()?.label())
    }

    pub(super) fn agreed_payload(&self) -> Option<tandem_sip::sdp::Codec> {
        let local = Sdp::parse(self.media.local.as_deref()?).ok()?;
        let remote = self.media.remote.as_deref().and_then(|text| Sdp::parse(text).ok());
        let mut line = local.audio()?.clone();
        if let Some(theirs) = remote.as_ref().and_then(Sdp::audio) {
            line.retain_formats(|format| theirs.formats.iter().any(|their| their == format));
        }
        line.chosen()
    }
}

/// The address in the `o=` line of an SDP that Tandem generated.
pub(super) fn origin_address(said: &str) -> Option<&str> {
    said.lines().nth(1)?.split(' ').next_back()
}

/// Converts an SDP codec to a media plan's payload type.
pub(super) fn payload(codec: tandem_sip::sdp::Codec) -> PayloadType {
    PayloadType {
        number: codec.payload_type,
        codec: Codec { name: codec.name, clock_rate: codec.clock_rate, channels: codec.channels },
    }
}

fn music() -> Clip {
    let sounds = vec![Sound { name: "hold-music".to_owned(), samples: None }];
    Clip { id: u32::MAX - 1, sounds, repeats: true }
}

fn is_nowhere(ip: IpAddr) -> bool {
    ip.is_unspecified()
}

impl Call {
    /// The initial RTP sequence number for the call's streams at its current owner.
    pub fn first_sequence(&self, now: Now) -> u16 {
        stream::first_sequence(self.id.0, now.cluster.since_ms(self.start), self.epoch.0)
    }

    /// Emits the media plan for the current phase. It connects the caller to the winning leg, to the leg that sends
    /// early media, or to Tandem itself.
    pub(super) fn set_media(&mut self) {
        if let Some(plan) = self.plan_of_flow() {
            return self.put(Chore::SetMedia(plan));
        }
        let heard = match self.phase {
            Phase::Dialling { .. } => self.early,
            Phase::Answering { winner } | Phase::Talking { winner, .. } => Some(winner),
            Phase::Greeting { .. } | Phase::Served { .. } | Phase::Ending { .. } | Phase::Over => None,
        };
        let Some(callee) = self.callees.iter().find(|leg| Some(leg.id) == heard) else { return };
        let mut plan = MediaPlan::bridge(self.caller.end_plan(), callee.end_plan());
        let held = self.caller.hold == Hold::Held || callee.hold == Hold::Held;
        let talks = matches!(self.phase, Phase::Talking { .. });
        for end in plan.ends.iter_mut().filter(|_| talks) {
            let leg = if end.end == callee.media.end { callee } else { &self.caller };
            end.keys = leg.may_key().then(|| leg.event_number()).flatten();
            end.keepalive = leg.keepalive().filter(|_| end.may_receive);
        }
        plan.watch_silence = talks && !held;
        if self.are_unlike(callee) {
            self.say_payloads(&mut plan, callee);
            let (one, other) = (self.caller.media.end, callee.media.end);
            let both = [(one, other), (other, one)].map(|(from, to)| NodePlan::Transcoder { from, to });
            plan.nodes.extend(both);
        } else if callee.direction == LegDirection::In || self.caller.is_link() {
            // Each leg has its own payload type numbers.
            self.say_payloads(&mut plan, callee);
        }
        if talks && self.caller.hold != callee.hold {
            let waits = if callee.hold == Hold::Held { &self.caller } else { callee };
            self.say_payloads(&mut plan, callee);
            plan.speak_to(waits.media.end, music());
        }
        if let Some(heard) = self.heard.as_ref().filter(|_| talks) {
            self.say_payloads(&mut plan, callee);
            self.heard_into(&mut plan, heard, [&self.caller, callee]);
        }
        if talks && self.recorder.needs_audio() {
            self.say_payloads(&mut plan, callee);
            self.add_recording_to(&mut plan, callee.id);
        }
        self.plan_lines(&mut plan, callee);
        self.put(Chore::SetMedia(plan));
    }

    /// Whether the caller and `callee` have no codec in common.
    fn are_unlike(&self, callee: &Leg) -> bool {
        let (ours, theirs) = (&self.caller.media.codec, &callee.media.codec);
        if ours == theirs || ours.is_empty() || theirs.is_empty() {
            return false;
        }
        let sounds = |leg: &Leg| {
            leg.payloads().into_iter().map(|payload| payload.codec).filter(|codec| !codec.is_event())
        };
        let theirs: Vec<Codec> = sounds(callee).collect();
        !sounds(&self.caller).any(|codec| theirs.contains(&codec))
    }

    /// Whether the call is bridged through a transcoder.
    pub(super) fn is_transcoded(&self) -> bool {
        matches!(self.phase, Phase::Talking { .. })
            && self.winner().is_some_and(|winner| self.are_unlike(winner))
    }

    fn say_payloads(&self, plan: &mut MediaPlan, callee: &Leg) {
        for end in &mut plan.ends {
            let leg = if end.end == callee.media.end { callee } else { &self.caller };
            end.payloads = leg.payloads();
        }
    }

    /// Stores the codec that an SDP answer selected, on both legs.
    pub(super) fn note_codec(&mut self) {
        let codec = match self.caller.stage {
            Stage::Invited { .. } if self.caller.media.remote.is_none() => None,
            _ => self.caller.agreed_codec(),
        };
        let Some(codec) = codec else { return };
        self.caller.media.codec = codec.clone();
        let winner = self.winner().map(|leg| leg.id);
        if let Some(leg) = winner.and_then(|id| self.leg(id)) {
            leg.media.codec = codec;
        }
    }
}
