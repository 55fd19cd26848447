//! SDP rewriting for the media relay, which replaces the other party's addresses and ports with its own.

use super::media::{Attribute, Codec, Media};
use super::{Connection, Direction, Origin, Sdp};

/// Our origin, address and ports for a relayed SDP.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalMedia<'a> {
    /// Our `o=` session ID, constant for the life of the leg.
    pub session_id: u64,
    /// Our `o=` version, incremented with each change (RFC 3264 section 8).
    pub version: u64,
    /// The address that phones send media to.
    pub address: &'a str,
    /// Our port for each m-line, in order: `None` (or a missing entry) rejects the line.
    pub ports: &'a [Option<u16>],
}

/// Attributes that are not relayed, because they bind media to the other party's addresses or keys (ICE, DTLS, SDES,
/// BUNDLE, RTCP addresses), or ask for reports that end at the relay.
const DROPPED: [&str; 23] = [
    "candidate",
    "end-of-candidates",
    "remote-candidates",
    "ice-ufrag",
    "ice-pwd",
    "ice-lite",
    "ice-options",
    "ice-mismatch",
    "ice-pacing",
    "rtcp",
    "rtcp-mux",
    "rtcp-mux-only",
    "rtcp-rsize",
    "rtcp-xr",
    "crypto",
    "fingerprint",
    "setup",
    "connection",
    "tls-id",
    "group",
    "mid",
    "ssrc",
    "msid",
];

/// True for the streams that the relay can carry: audio, video and text over plain RTP, and fax over UDPTL (T.38 annex
/// D).
pub fn is_relayable(media: &Media) -> bool {
    let is_rtp = matches!(&*media.kind, "audio" | "video" | "text") && media.is_plain_rtp();
    media.port != 0 && (is_rtp || media.is_fax())
}

/// The index of the call's main m-line: the first relayable audio line, or else a T.38 line.
pub fn main_line(sdp: &Sdp) -> Option<usize> {
    let first = |kind: &str| sdp.media.iter().position(|line| line.kind == kind && is_relayable(line));
    first("audio").or_else(|| first("image"))
}

/// The maximum number of extra streams, such as video, screen sharing and text. Each needs ports for every ringing
/// phone.
pub const EXTRA_STREAMS_MAX: usize = 3;

/// Identifies an extra stream regardless of its position in the SDP: its media type, and its index among lines of that
/// type.
pub type StreamId = (String, usize);

/// All m-lines except the main one, in order.
pub fn other_lines(sdp: &Sdp) -> Vec<(StreamId, &Media)> {
    let main = main_line(sdp);
    let mut other_lines: Vec<(StreamId, &Media)> = Vec::new();
    for (_, line) in sdp.media.iter().enumerate().filter(|(at, _)| Some(*at) != main) {
        let before = other_lines.iter().filter(|((kind, _), _)| *kind == line.kind).count();
        other_lines.push(((line.kind.clone(), before), line));
    }
    other_lines
}

/// The relayable extra streams, at most [`EXTRA_STREAMS_MAX`]. There are none without a main line. Further audio lines
/// are not among them: they are alternatives to the main line, such as a plain line beside an encrypted one.
pub fn extra_streams(sdp: &Sdp) -> Vec<StreamId> {
    let other_lines = other_lines(sdp)
        .into_iter()
        .filter(|(_, line)| main_line(sdp).is_some() && is_relayable(line) && line.kind != "audio");
    other_lines.map(|(which, _)| which).take(EXTRA_STREAMS_MAX).collect()
}

/// Rejects all audio lines except the one at `kept`.
pub fn keep_audio_line(sdp: &mut Sdp, kept: usize) {
    for (_, line) in sdp.media.iter_mut().enumerate().filter(|(at, line)| *at != kept && line.kind == "audio")
    {
        *line = rejected(line);
    }
}

/// Rejects all m-lines except the main one.
#[must_use]
pub fn main_line_only(mut sdp: Sdp) -> Sdp {
    let main = main_line(&sdp);
    for (_, line) in sdp.media.iter_mut().enumerate().filter(|(at, _)| Some(*at) != main) {
        *line = rejected(line);
    }
    sdp
}

/// Rewrites the other party's SDP with our origin, address and ports, and drops the attributes that are not relayed.
/// Lines that cannot be relayed get port 0 and keep their position (RFC 3264 section 6).
pub fn rewrite(theirs: &Sdp, ours: &LocalMedia<'_>) -> Sdp {
    let ports = ours.ports.iter().copied().chain(std::iter::repeat(None));
    let media = theirs.media.iter().zip(ports).map(|(line, port)| rewrite_media(theirs, line, port));
    let mut sdp = Sdp {
        origin: origin(ours),
        session_name: "-".to_owned(),
        connection: Some(Connection { address: ours.address.to_owned() }),
        bandwidths: theirs.bandwidths.clone(),
        times: vec![super::UNBOUNDED.to_owned()],
        attributes: relayed_attributes(&theirs.attributes)
            .filter(|a| super::Direction::parse(&a.name).is_none())
            .collect(),
        media: media.collect(),
    };
    super::xr::request_metrics(&mut sdp, theirs);
    sdp
}

/// Answers `offer` when the other party's SDP `theirs` is already known. The answer has the codecs common to both, with
/// the offer's payload types, and `direction`. Returns `None` if there is no common codec.
pub fn answer_with_common_codecs(
    offer: &Sdp,
    theirs: &Sdp,
    direction: Direction,
    ours: &LocalMedia<'_>,
) -> Option<Sdp> {
    let mut answer = main_line_only(rewrite(offer, ours));
    let known: Vec<String> = theirs.audio()?.codecs().iter().map(Codec::label).collect();
    for line in answer.media.iter_mut().filter(|line| line.port != 0) {
        let shared: Vec<String> = line
            .codecs()
            .iter()
            .filter(|codec| known.iter().any(|other| other.eq_ignore_ascii_case(&codec.label())))
            .map(|codec| codec.payload_type.to_string())
            .collect();
        line.retain_formats(|format| shared.iter().any(|known| known == format));
        line.set_direction(direction);
    }
    answer.audio()?.primary_codec()?;
    Some(answer)
}

/// Matches an answer's m-lines to the offer's, for when the other party answered with fewer lines or in another order.
/// Extra lines are dropped. An offer of RTCP-XR is accepted.
pub fn align_answer(answer: Sdp, offer: &Sdp) -> Sdp {
    let (media, _) = match_lines(answer.media, &offer.media);
    let mut answer = Sdp { media, ..answer };
    super::xr::request_metrics(&mut answer, offer);
    answer
}

/// Matches a new offer's m-lines to our previous SDP `last`: no line may be removed or change its type (RFC 3264
/// section 8).
pub fn align_offer(offer: Sdp, last: &Sdp) -> Sdp {
    let (mut media, more) = match_lines(offer.media, &last.media);
    media.extend(more);
    Sdp { media, ..offer }
}

/// For each line of `shape`, picks the line of the same type at that position, else the next of that type, else a
/// rejected line. Also returns the unused lines.
fn match_lines(lines: Vec<Media>, shape: &[Media]) -> (Vec<Media>, Vec<Media>) {
    let mut lines: Vec<Option<Media>> = lines.into_iter().map(Some).collect();
    let at_position = shape.iter().enumerate().map(|(at, expected)| {
        lines.get_mut(at).and_then(|line| line.take_if(|line| line.kind == expected.kind))
    });
    let at_position: Vec<Option<Media>> = at_position.collect();
    let matched = at_position.into_iter().zip(shape).map(|(line, expected)| {
        let mut remaining = lines.iter_mut();
        let other =
            || remaining.find_map(|line| line.take_if(|line| line.kind == expected.kind && line.port != 0));
        line.or_else(other).unwrap_or_else(|| rejected(expected))
    });
    (matched.collect(), lines.into_iter().flatten().collect())
}

/// Repeats our last SDP as a new offer from another address. Each relayed line keeps only the formats that the peer has
/// too, so that the negotiation has the same result.
pub fn reoffer(last: &Sdp, theirs: Option<&Sdp>, ours: &LocalMedia<'_>) -> Sdp {
    let mut sdp = rewrite(last, ours);
    for (at, line) in sdp.media.iter_mut().enumerate() {
        // Some gateways answer a single T.38 line with two lines, the former audio first.
        let remote = theirs.and_then(|theirs| theirs.media.get(at)).filter(|remote| remote.kind == line.kind);
        if remote.is_some_and(|remote| remote.port == 0) {
            *line = rejected(line);
        }
        let agreed = remote.filter(|remote| remote.primary_codec().is_some());
        if let Some(remote) = agreed.filter(|_| line.port != 0) {
            line.retain_shared_with(remote);
        }
    }
    sdp
}

fn origin(ours: &LocalMedia<'_>) -> Origin {
    Origin {
        username: "-".to_owned(),
        session_id: ours.session_id.to_string(),
        version: ours.version,
        address: ours.address.to_owned(),
    }
}

fn rewrite_media(theirs: &Sdp, line: &Media, port: Option<u16>) -> Media {
    let Some(port) = port.filter(|_| is_relayable(line)) else { return rejected(line) };
    let mut media = Media {
        kind: line.kind.clone(),
        port,
        protocol: line.protocol.clone(),
        formats: line.formats.clone(),
        connection: None,
        bandwidths: line.bandwidths.clone(),
        attributes: relayed_attributes(&line.attributes).collect(),
    };
    // Put a session-level direction and the legacy `0.0.0.0` hold into the m-line, where every phone looks.
    let direction = match (theirs.direction(line), theirs.has_null_address(line)) {
        (super::Direction::SendRecv, true) => super::Direction::SendOnly,
        (super::Direction::RecvOnly, true) => super::Direction::Inactive,
        (direction, _) => direction,
    };
    if !line.is_fax() {
        media.set_direction(direction);
    }
    media
}

fn rejected(line: &Media) -> Media {
    Media {
        kind: line.kind.clone(),
        port: 0,
        protocol: line.protocol.clone(),
        formats: line.formats.clone(),
        connection: None,
        bandwidths: Vec::new(),
        attributes: Vec::new(),
    }
}

fn relayed_attributes(attributes: &[Attribute]) -> impl Iterator<Item = Attribute> {
    let dropped = |a: &&Attribute| !DROPPED.iter().any(|name| a.name.eq_ignore_ascii_case(name));
    attributes.iter().filter(dropped).cloned()
}
