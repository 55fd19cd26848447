//! The media plan: a graph of ends and links, made by the call machine and carried out by a relay.
//!
//! An end is one transport address pair of ours that faces one far party. A link says that what one end receives is sent
//! to another. A two-party call has two ends and two links. What makes or takes sound inside of the session is a
//! [node](NodePlan), which names the ends that it speaks to or hears.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use crate::external::{T38, Wire};

/// One end of a session: the index that the session gave it when its ports were opened, counted from 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EndId(pub u32);

impl EndId {
    /// No end: the others in a room.
    pub const ROOM: EndId = EndId(u32::MAX - 1);
}

/// What is to be done with the media of one session, in full: a plan replaces the one before it.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MediaPlan {
    /// The ends that take part; an end that the session has and the plan leaves out neither receives nor is sent to.
    pub ends: Vec<EndPlan>,
    /// Who is heard by whom. A sink has one source: of several links to one end the last counts. A source may have
    /// several sinks.
    pub links: Vec<Link>,
    /// What speaks, listens and records here. An end that one speaks to has no link, but for digits.
    pub nodes: Vec<NodePlan>,
    /// Report it when no end at all has sent media for the configured time. Off while a call is held or not answered.
    pub watch_silence: bool,
    /// Streams that have sent nothing yet begin with this [sequence number](crate::stream::first_sequence), not with a random one.
    pub first_sequence: Option<u16>,
}

/// What passes at an end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Carries {
    /// Sound, by which a call is judged: how good it is, and whether its party is there.
    #[default]
    Sound,
    /// Pictures or text beside it, as RTP.
    Beside,
    /// Datagrams that are passed as they are: fax (T.38 by UDPTL).
    Datagrams,
}

/// What signalling has agreed with the far party of one end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndPlan {
    /// Which end this is.
    pub end: EndId,
    /// What passes there.
    pub carries: Carries,
    /// Where the far party's session description says that it receives RTP; `None` before it is known.
    pub remote: Option<SocketAddr>,
    /// The host from which it signals: its packets may come from there, where a translator changes its address.
    pub signals_from: Option<IpAddr>,
    /// Where it receives RTCP, if it said so (`a=rtcp`, RFC 3605); otherwise RTP's port plus one.
    pub remote_rtcp: Option<SocketAddr>,
    /// RTCP comes and goes on the RTP port (`a=rtcp-mux`, RFC 5761).
    pub rtcp_mux: bool,
    /// Send to where packets come from (RFC 4961) instead of to `remote`; right for every phone that may sit behind a
    /// network address translator. Without it only packets from `remote`'s host are taken.
    pub symmetric: bool,
    /// The far party may send: what it sends is taken. False for `recvonly` and `inactive` as seen by it.
    pub may_send: bool,
    /// The far party may receive: it is sent to. False for `sendonly` and `inactive` as seen by it.
    pub may_receive: bool,
    /// The payload type numbers agreed on this leg; empty means that numbers pass unchanged.
    pub payloads: Vec<PayloadType>,
    /// Of this payload type are the keys (RFC 4733) that it presses, which are told beside passing on. No node has to hear them for that.
    pub keys: Option<u8>,
    /// What passes here is encrypted.
    pub srtp: Option<crate::srtp::Keys>,
    /// The far party checks by which way it reaches us, and is sent to by that one: `remote` says nothing.
    pub ice: Option<crate::ice::Credentials>,
    /// Set after a takeover: while no RTP passes in either direction, the party is sent silence in this payload type.
    /// A phone that sends to the source of the last packet may still be sending to the call's previous owner.
    pub keepalive: Option<PayloadType>,
}

/// A payload type number of one leg and the codec that it stands for there (RFC 8866 `a=rtpmap`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PayloadType {
    /// 0 to 127.
    pub number: u8,
    /// What the number stands for.
    pub codec: Codec,
}

/// A codec as two legs must agree on it. Format parameters are not compared: offer and answer have settled them.
#[derive(Debug, Clone)]
pub struct Codec {
    /// The encoding name, such as `PCMA`, `opus`, `telephone-event`; compared without case.
    pub name: String,
    /// Clock rate in Hz, 8000 for most telephone codecs.
    pub clock_rate: u32,
    /// Number of channels; 1 where the description has none.
    pub channels: u8,
}

/// What makes or takes sound inside of the session. It needs the [payload types](EndPlan::payloads) of its ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodePlan {
    /// Speaks to an end all the time: a clip, and silence where there is none.
    Player {
        /// Who hears it.
        to: EndId,
        /// What.
        clip: Option<Clip>,
    },
    /// Hears which digits the far party presses.
    Digits {
        /// Whose.
        of: EndId,
    },
    /// Says to one end what it hears at another, in a codec of that one's. Digits pass by their link.
    Transcoder {
        /// Who speaks.
        from: EndId,
        /// Who hears him.
        to: EndId,
    },
    /// The far party takes part in a [room](crate::conference), with those of other sessions.
    Seat {
        /// Who.
        end: EndId,
        /// Where.
        room: RoomId,
        /// Who hears him.
        says: Says,
        /// Whom he hears. Where that is nobody, links may say it.
        hears: Hears,
        /// All hear when he comes and goes.
        chimes: bool,
        /// And what he is called, when he comes.
        name: Option<Sound>,
    },
    /// Records two who talk.
    Conversation {
        /// Them: who is heard in the left channel, and who in the right one. [`EndId::ROOM`] is all whom somebody hears in a room.
        of: [EndId; 2],
        /// Names the recording.
        recording: u128,
    },
    /// A program beside the session speaks to the far party, and hears it.
    Wired {
        /// Who.
        end: EndId,
        /// By this. Who makes the plan leaves it out, who hands it to the session puts it in.
        wire: Option<Wire>,
        /// Datagrams pass instead of sound.
        t38: Option<T38>,
    },
    /// Records what the far party says.
    Recorder {
        /// Who speaks.
        of: EndId,
        /// Names the recording.
        recording: u128,
    },
}

/// Names a room.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct RoomId(pub Arc<str>);

/// Who in a room hears somebody.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Says {
    /// Nobody.
    Nothing,
    /// Everybody.
    All,
    /// Those who hear what is whispered.
    Aside,
}

/// Whom somebody hears in a room, beside himself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hears {
    /// Nobody.
    Nothing,
    /// Everybody who speaks to all.
    All,
    /// And what is whispered.
    Asides,
}

/// Sounds, one after the other.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Clip {
    /// A clip of another id begins anew; one of the same goes on.
    pub id: u32,
    /// What is heard.
    pub sounds: Vec<Sound>,
    /// Over and over.
    pub repeats: bool,
}

/// One sound. Who makes the plan knows its name, who hands it to the session puts the samples in.
#[derive(Debug, Clone, Eq, Default)]
pub struct Sound {
    /// By which it is found.
    pub name: String,
    /// At 8 kHz. `None` is as good as an empty one.
    pub samples: Option<Arc<[i16]>>,
}

impl PartialEq for Sound {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// What `from` receives is sent to `to`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Link {
    /// The source.
    pub from: EndId,
    /// The sink.
    pub to: EndId,
}

impl MediaPlan {
    /// Two parties who hear each other.
    pub fn bridge(a: EndPlan, b: EndPlan) -> Self {
        let links = vec![Link { from: a.end, to: b.end }, Link { from: b.end, to: a.end }];
        Self { ends: vec![a, b], links, watch_silence: true, ..Self::default() }
    }

    /// The plan of one end.
    pub fn end(&self, end: EndId) -> Option<&EndPlan> {
        self.ends.iter().find(|plan| plan.end == end)
    }

    /// This end hears a clip, and nothing else.
    pub fn speak_to(&mut self, end: EndId, clip: Clip) {
        self.unlink(end);
        for node in &mut self.nodes {
            if let NodePlan::Seat { end: seated, hears, .. } = node
                && *seated == end
            {
                *hears = Hears::Nothing;
            }
        }
        self.nodes.push(NodePlan::Player { to: end, clip: Some(clip) });
    }

    /// This end hears no other one directly.
    pub fn unlink(&mut self, end: EndId) {
        self.links.retain(|link| link.to != end);
        self.nodes.retain(|node| !matches!(node, NodePlan::Transcoder { to, .. } if *to == end));
    }

    /// The same with silence in place of all clips.
    #[must_use]
    pub fn without_clips(mut self) -> Self {
        for node in &mut self.nodes {
            if let NodePlan::Player { clip, .. } = node {
                *clip = None;
            }
        }
        self
    }

    /// The sounds that its clips name.
    pub fn sounds_mut(&mut self) -> impl Iterator<Item = &mut Sound> {
        self.nodes.iter_mut().flat_map(|node| match node {
            NodePlan::Player { clip: Some(clip), .. } => &mut clip.sounds[..],
            NodePlan::Seat { name, .. } => name.as_mut_slice(),
            _ => &mut [],
        })
    }

    /// Whom `sink` hears.
    pub fn source_of(&self, sink: EndId) -> Option<EndId> {
        self.links.iter().rev().find(|link| link.to == sink).map(|link| link.from)
    }
}

impl EndPlan {
    /// A symmetric end that sends and receives, with payload numbers passed unchanged.
    pub fn symmetric(end: EndId, remote: Option<SocketAddr>) -> Self {
        Self {
            end,
            carries: Carries::Sound,
            remote,
            signals_from: None,
            remote_rtcp: None,
            rtcp_mux: false,
            symmetric: true,
            may_send: true,
            may_receive: true,
            payloads: Vec::new(),
            keys: None,
            srtp: None,
            ice: None,
            keepalive: None,
        }
    }
}

impl PayloadType {
    /// A single-channel codec under a number.
    pub fn new(number: u8, name: &str, clock_rate: u32) -> Self {
        Self { number, codec: Codec { name: name.to_owned(), clock_rate, channels: 1 } }
    }
}

impl Codec {
    /// RFC 4733 named events.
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
    fn codecs_are_compared_without_case_and_with_their_clock() {
        let a = PayloadType::new(0, "PCMU", 8000).codec;
        assert_eq!(a, PayloadType::new(96, "pcmu", 8000).codec);
        assert_ne!(a, PayloadType::new(96, "pcmu", 16000).codec);
    }

    #[test]
    fn the_last_link_to_a_sink_is_the_one_that_counts() {
        let mut plan =
            MediaPlan::bridge(EndPlan::symmetric(EndId(0), None), EndPlan::symmetric(EndId(1), None));
        plan.links.push(Link { from: EndId(2), to: EndId(1) });
        assert_eq!(plan.source_of(EndId(1)), Some(EndId(2)));
        assert_eq!(plan.source_of(EndId(0)), Some(EndId(1)));
        assert_eq!(plan.source_of(EndId(3)), None);
    }
}
