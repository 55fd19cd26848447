//! The media plan: a graph of ends and links, built by the call state machine and executed by a relay.
//!
//! An end is a local RTP/RTCP port pair that faces one remote party. A link forwards the media received at one end to
//! another. A two-party call has two ends and two links. A [processor](ProcessorPlan) generates or consumes audio
//! inside the session, and names the ends that it works on.

mod streams;

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use crate::audio::Audio;
use crate::external::{ExternalLink, T38};

pub use streams::StreamPlan;

/// The index of an end in its session, assigned from 0 when its ports are opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EndId(pub u32);

impl EndId {
    /// A pseudo-end that stands for the other participants of a conference.
    pub const CONFERENCE: EndId = EndId(u32::MAX - 1);
}

/// The complete media configuration of one session. Each plan replaces the previous one.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MediaPlan {
    /// The active ends. An end that the plan omits neither receives nor sends.
    pub ends: Vec<EndPlan>,
    /// Forwarding between ends. A source may have several sinks. A sink has one source: the last link to it wins.
    pub links: Vec<Link>,
    /// The audio processors. An end that gets its audio from a processor has no incoming link, except to relay DTMF.
    pub processors: Vec<ProcessorPlan>,
    /// Report a media timeout when no end has sent media for the configured time. Off before answer and on hold.
    pub detect_media_timeout: bool,
    /// Streams that have not sent yet start at this [sequence number](crate::stream::first_sequence) instead of a
    /// random one.
    pub first_sequence: Option<u16>,
    /// The encoder of G.729. The code that applies the plan fills it in, if the node has one.
    pub g729: Option<crate::external::G729Link>,
}

/// The kind of media that an end carries.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum MediaKind {
    /// Audio. Only audio counts for call quality and for per-end media timeouts.
    #[default]
    Audio,
    /// Video or text over RTP, in addition to the audio.
    VideoOrText,
    /// Datagrams that are relayed unchanged: T.38 fax over UDPTL.
    Datagrams,
}

/// The negotiated parameters of one end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndPlan {
    /// The end that these parameters apply to.
    pub end: EndId,
    /// The kind of media.
    pub carries: MediaKind,
    /// The RTP address in the remote party's SDP; `None` until it is known.
    pub remote: Option<SocketAddr>,
    /// The remote party's SIP source host. Behind NAT, its RTP may come from there.
    pub sip_source: Option<IpAddr>,
    /// The RTCP address from `a=rtcp` (RFC 3605). Defaults to the RTP port plus one.
    pub remote_rtcp: Option<SocketAddr>,
    /// RTCP shares the RTP port (`a=rtcp-mux`, RFC 5761).
    pub rtcp_mux: bool,
    /// Symmetric RTP (RFC 4961): send to the source of received packets instead of to `remote`. Use it for every phone
    /// that may be behind NAT. Without it, only packets from `remote`'s host are accepted.
    pub symmetric: bool,
    /// Accept media from the remote party. False if its direction is `recvonly` or `inactive`.
    pub may_send: bool,
    /// Send media to the remote party. False if its direction is `sendonly` or `inactive`.
    pub may_receive: bool,
    /// The payload types negotiated on this leg. If empty, payload type numbers are relayed unchanged.
    pub payloads: Vec<PayloadType>,
    /// DTMF events (RFC 4733) with this payload type are reported as well as relayed. This needs no processor.
    pub dtmf_payload_type: Option<u8>,
    /// Of those events, a `*` and the digits after it are [withheld](crate::processor::Event::WithheldDigit), because
    /// they may be an in-call code.
    pub withholds_codes: bool,
    /// In-band DTMF is reported, and its tones are not passed on. This needs `payloads`, but no processor.
    pub extracts_tones: bool,
    /// SRTP keys, if the media is encrypted.
    pub srtp: Option<crate::srtp::Keys>,
    /// Local ICE credentials, if the remote party uses ICE. Media then goes to the nominated address, not to `remote`.
    pub ice: Option<crate::ice::Credentials>,
    /// A DTLS handshake presents the second of the cluster's two certificates.
    pub uses_second_certificate: bool,
    /// Set after a takeover: while no RTP passes in either direction, the party is sent silence in this payload type.
    /// A phone that sends to the source of the last packet may still be sending to the call's previous owner.
    pub keepalive: Option<PayloadType>,
    /// Further networks from which the party's media is accepted at once, such as a carrier's.
    pub trusted_networks: Vec<HostRange>,
    /// A host other than those from which the party's RTP has come, so that a new owner accepts it at once.
    pub former_host: Option<IpAddr>,
    /// The SSRC in the party's SDP (RFC 5576), which identifies its packets from any host.
    pub signalled_ssrc: Option<u32>,
    /// The packet time that the party asked for. It applies to audio that the session generates.
    pub ptime_ms: Option<u16>,
    /// DTMF digits to generate for the party.
    pub outgoing_dtmf: Option<OutgoingDtmf>,
    /// The facts by which the party's packets are judged for the CDR.
    pub expected: crate::relay::Expected,
}

/// An IP network, as its first and last address.
pub type HostRange = std::ops::RangeInclusive<IpAddr>;

/// The DTMF digits for one end. Each is sent once, however many plans repeat it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutgoingDtmf {
    /// The number of digits since the leg began.
    pub total: u32,
    /// The most recent ones.
    pub latest: String,
    /// A `telephone-event` payload type for RFC 4733 events, or an audio codec for in-band tones.
    pub payload: PayloadType,
}

/// A payload type number on one leg and the codec that it maps to (RFC 8866 `a=rtpmap`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PayloadType {
    /// 0 to 127.
    pub number: u8,
    /// The codec.
    pub codec: Codec,
    /// The party sends the codec under this number, but receives it under another.
    pub is_receive_only: bool,
}

/// A codec, as compared between legs. Format parameters are ignored, because offer/answer has settled them.
#[derive(Debug, Clone)]
pub struct Codec {
    /// The encoding name, such as `PCMA`, `opus` or `telephone-event`. Case-insensitive.
    pub name: String,
    /// Clock rate in Hz, 8000 for most telephone codecs.
    pub clock_rate: u32,
    /// Number of channels; 1 if the SDP gives none.
    pub channels: u8,
}

/// A processor that generates or consumes audio in the session. Its ends need [payload types](EndPlan::payloads).
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProcessorPlan {
    /// Sends audio to an end continuously: a clip, or silence if there is none.
    Player {
        /// The end that receives the audio.
        to: EndId,
        /// The clip to play.
        clip: Option<Clip>,
    },
    /// Sends one end's audio to another, and a clip while that is silent.
    Filler {
        /// The source.
        from: EndId,
        /// The sink.
        to: EndId,
        /// The clip, or silence if there is none.
        clip: Option<Clip>,
        /// The clip returns after a long pause. Otherwise it plays only until the source is first heard.
        resumes: bool,
    },
    /// Sends a tone to an end, and reports whether another one comes from there.
    TestTone {
        /// The end that gets the tone.
        to: EndId,
        /// The tone to send, a multiple of 100 Hz.
        sends_hz: u16,
        /// The tone to listen for, likewise.
        expects_hz: u16,
    },
    /// Detects DTMF, as RFC 4733 events or in-band tones.
    DtmfDetector {
        /// The end to listen to.
        of: EndId,
    },
    /// Decodes one end's audio and encodes it in another end's codec and packet time. DTMF events are relayed by a
    /// link.
    Transcoder {
        /// The source.
        from: EndId,
        /// The sink.
        to: EndId,
    },
    /// Joins the remote party to a [conference](crate::conference), which spans sessions.
    Participant {
        /// The participant's end.
        end: EndId,
        /// The conference to join.
        conference: ConferenceId,
        /// The participants who hear this one.
        says: SpeakMode,
        /// The audio that this participant receives. With `Nothing`, a link may supply its audio instead.
        hears: ListenMode,
        /// Play a chime to the conference when this participant joins or leaves.
        chimes: bool,
        /// A recorded name to announce on joining.
        name: Option<AudioSegment>,
    },
    /// Records both sides of a call in stereo.
    CallRecorder {
        /// The ends for the left and the right channel. [`EndId::CONFERENCE`] is the mix that the participant at the
        /// other channel's end hears. While the left end hears [`ListenMode::All`], the right channel is that mix.
        of: [EndId; 2],
        /// The recording's ID.
        recording: u128,
    },
    /// Exchanges the remote party's media with an external program.
    External {
        /// The remote party's end.
        end: EndId,
        /// The link to the program. The plan's author leaves it `None`; the code that applies the plan fills it in.
        link: Option<ExternalLink>,
        /// If set, T.38 datagrams replace audio.
        t38: Option<T38>,
    },
    /// Exchanges a party's audio with a voice agent or a listener.
    Stream(StreamPlan),
    /// Records the audio from one remote party.
    Recorder {
        /// The end to record.
        of: EndId,
        /// The recording's ID.
        recording: u128,
    },
}

/// Identifies a conference.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ConferenceId(pub Arc<str>);

/// The audience of a conference participant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SpeakMode {
    /// The participant is muted.
    Nothing,
    /// All participants.
    All,
    /// Only participants who hear whispers.
    Whisper,
}

/// The part of a conference that a participant hears. Its own audio is never included.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListenMode {
    /// No conference audio.
    Nothing,
    /// All audio except whispers.
    All,
    /// All audio, including whispers.
    AllAndWhispers,
}

/// A sequence of audio segments to play.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Clip {
    /// A new ID restarts playback; the same ID continues it.
    pub id: u32,
    /// The segments, in order.
    pub segments: Vec<AudioSegment>,
    /// Play in a loop.
    pub repeats: bool,
}

/// One audio file of a clip. The plan's author sets the name; the code that applies the plan fills in the samples.
#[derive(Debug, Clone, Eq, Default)]
pub struct AudioSegment {
    /// The name by which the samples are looked up.
    pub name: String,
    /// The audio. `None` is treated as empty.
    pub samples: Option<Audio>,
}

impl PartialEq for AudioSegment {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// Forwards the media received at `from` to `to`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Link {
    /// The source.
    pub from: EndId,
    /// The sink.
    pub to: EndId,
}

impl MediaPlan {
    /// A two-way bridge between two ends.
    pub fn bridge(a: EndPlan, b: EndPlan) -> Self {
        let links = vec![Link { from: a.end, to: b.end }, Link { from: b.end, to: a.end }];
        Self { ends: vec![a, b], links, detect_media_timeout: true, ..Self::default() }
    }

    /// The plan of one end.
    pub fn end(&self, end: EndId) -> Option<&EndPlan> {
        self.ends.iter().find(|plan| plan.end == end)
    }

    /// Plays a clip to an end in place of any other audio.
    pub fn play_to(&mut self, end: EndId, clip: Clip) {
        self.play(ProcessorPlan::Player { to: end, clip: Some(clip) });
    }

    /// Adds a player or a filler in place of any other audio for its end.
    pub fn play(&mut self, player: ProcessorPlan) {
        let Some(end) = player.plays_to() else { return };
        self.unlink(end);
        self.processors.retain(|processor| processor.plays_to() != Some(end));
        for processor in &mut self.processors {
            if let ProcessorPlan::Participant { end: participant, hears, .. } = processor
                && *participant == end
            {
                *hears = ListenMode::Nothing;
            }
        }
        self.processors.push(player);
    }

    /// Removes the links and transcoders that feed an end.
    pub fn unlink(&mut self, end: EndId) {
        self.links.retain(|link| link.to != end);
        self.processors
            .retain(|processor| !matches!(processor, ProcessorPlan::Transcoder { to, .. } if *to == end));
    }

    /// Replaces all clips with silence.
    #[must_use]
    pub fn without_clips(mut self) -> Self {
        for processor in &mut self.processors {
            if let ProcessorPlan::Player { clip, .. } | ProcessorPlan::Filler { clip, .. } = processor {
                *clip = None;
            }
        }
        self
    }

    /// The audio segments of all clips and recorded names.
    pub fn segments_mut(&mut self) -> impl Iterator<Item = &mut AudioSegment> {
        self.processors.iter_mut().flat_map(|processor| match processor {
            ProcessorPlan::Player { clip: Some(clip), .. }
            | ProcessorPlan::Filler { clip: Some(clip), .. } => &mut clip.segments[..],
            ProcessorPlan::Participant { name, .. } => name.as_mut_slice(),
            _ => &mut [],
        })
    }

    /// The end that is linked to `sink`.
    pub fn source_of(&self, sink: EndId) -> Option<EndId> {
        self.links.iter().rev().find(|link| link.to == sink).map(|link| link.from)
    }
}

impl ProcessorPlan {
    /// The end that gets the audio of a player or a filler.
    pub fn plays_to(&self) -> Option<EndId> {
        let (ProcessorPlan::Player { to, .. } | ProcessorPlan::Filler { to, .. }) = self else { return None };
        Some(*to)
    }
}

impl EndPlan {
    /// A symmetric end that sends and receives, with payload numbers passed unchanged.
    pub fn symmetric(end: EndId, remote: Option<SocketAddr>) -> Self {
        Self {
            end,
            carries: MediaKind::Audio,
            remote,
            sip_source: None,
            remote_rtcp: None,
            rtcp_mux: false,
            symmetric: true,
            may_send: true,
            may_receive: true,
            payloads: Vec::new(),
            dtmf_payload_type: None,
            withholds_codes: false,
            extracts_tones: false,
            srtp: None,
            ice: None,
            uses_second_certificate: false,
            keepalive: None,
            trusted_networks: Vec::new(),
            former_host: None,
            signalled_ssrc: None,
            ptime_ms: None,
            outgoing_dtmf: None,
            expected: crate::relay::Expected::default(),
        }
    }
}

impl PayloadType {
    /// A payload type for a mono codec.
    pub fn new(number: u8, name: &str, clock_rate: u32) -> Self {
        Self {
            number,
            codec: Codec { name: name.to_owned(), clock_rate, channels: 1 },
            is_receive_only: false,
        }
    }
}

impl Codec {
    /// Whether this is `telephone-event` (RFC 4733).
    pub fn is_event(&self) -> bool {
        self.name.eq_ignore_ascii_case("telephone-event")
    }
}

impl PartialEq for Codec {
    fn eq(&self, other: &Self) -> bool {
        self.name.eq_ignore_ascii_case(&other.name)
            && self.clock_rate == other.clock_rate
            && self.channels == other.channels
    }
}

impl Eq for Codec {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codecs_are_compared_by_case_insensitive_name_and_clock_rate() {
        let a = PayloadType::new(0, "PCMU", 8000).codec;
        assert_eq!(a, PayloadType::new(96, "pcmu", 8000).codec);
        assert_ne!(a, PayloadType::new(96, "pcmu", 16000).codec);
    }

    #[test]
    fn the_last_link_to_a_sink_wins() {
        let mut plan =
            MediaPlan::bridge(EndPlan::symmetric(EndId(0), None), EndPlan::symmetric(EndId(1), None));
        plan.links.push(Link { from: EndId(2), to: EndId(1) });
        assert_eq!(plan.source_of(EndId(1)), Some(EndId(2)));
        assert_eq!(plan.source_of(EndId(0)), Some(EndId(1)));
        assert_eq!(plan.source_of(EndId(3)), None);
    }
}
