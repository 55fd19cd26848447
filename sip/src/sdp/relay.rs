//! What a relay does to descriptions: it puts itself in the place of the far side.

use super::media::{Attribute, Codec, Media};
use super::{Connection, Direction, Origin, Sdp};

/// Our side of a relayed description.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ours<'a> {
    /// Our `o=` id for this leg: never changes while the leg lives.
    pub session_id: u64,
    /// Our `o=` version: one more with each change (RFC 3264 section 8).
    pub version: u64,
    /// The address that phones send media to.
    pub address: &'a str,
    /// Our port for each m-line, in order: `None` (or a missing entry) rejects the line.
    pub ports: &'a [Option<u16>],
}

/// Attributes that bind media to addresses or keys of the far side, which we don't relay (ICE, DTLS, SDES, bundles,
/// RTCP addresses).
const DROPPED: [&str; 22] = [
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

/// True for sound, pictures and text in plain RTP, and for fax by UDPTL (T.38 annex D): what a relay can carry.
pub fn is_relayable(media: &Media) -> bool {
    let is_rtp = matches!(&*media.kind, "audio" | "video" | "text") && media.is_plain_rtp();
    media.port != 0 && (is_rtp || media.is_fax())
}

/// Which line a call is about: the first with sound, or a fax in its place.
pub fn main_line(sdp: &Sdp) -> Option<usize> {
    let first = |kind: &str| sdp.media.iter().position(|line| line.kind == kind && is_relayable(line));
    first("audio").or_else(|| first("image"))
}

/// Lines that pass beside the sound: pictures, what is shown besides, text. Each takes ports at every phone that rings.
pub const BESIDE_MAX: usize = 3;

/// Tells lines beside the sound apart, wherever a description has them: their kind, and how many of it come before.
pub type Which = (String, usize);

/// All lines but the main one, in order.
pub fn others(sdp: &Sdp) -> Vec<(Which, &Media)> {
    let main = main_line(sdp);
    let mut others: Vec<(Which, &Media)> = Vec::new();
    for (_, line) in sdp.media.iter().enumerate().filter(|(at, _)| Some(*at) != main) {
        let before = others.iter().filter(|((kind, _), _)| *kind == line.kind).count();
        others.push(((line.kind.clone(), before), line));
    }
    others
}

/// The lines beside the sound that a relay carries too, at most [`BESIDE_MAX`]. There are none without sound, or a fax.
pub fn lines_beside(sdp: &Sdp) -> Vec<Which> {
    let others = others(sdp).into_iter().filter(|(_, line)| main_line(sdp).is_some() && is_relayable(line));
    others.map(|(which, _)| which).take(BESIDE_MAX).collect()
}

/// The same without the lines beside its main one.
#[must_use]
pub fn alone(mut sdp: Sdp) -> Sdp {
    let main = main_line(&sdp);
    for (_, line) in sdp.media.iter_mut().enumerate().filter(|(at, _)| Some(*at) != main) {
        *line = rejected(line);
    }
    sdp
}

/// The far side's description as ours: our origin, address and ports, nothing of theirs that we don't relay. Lines that
/// can't be relayed are rejected by port 0 and keep their place (RFC 3264 section 6).
pub fn rewrite(theirs: &Sdp, ours: &Ours<'_>) -> Sdp {
    let ports = ours.ports.iter().copied().chain(std::iter::repeat(None));
    let media = theirs.media.iter().zip(ports).map(|(line, port)| rewrite_media(theirs, line, port));
    Sdp {
        origin: origin(ours),
        session_name: "-".to_owned(),
        connection: Some(Connection { address: ours.address.to_owned() }),
        bandwidths: theirs.bandwidths.clone(),
        times: vec![super::UNBOUNDED.to_owned()],
        attributes: kept(&theirs.attributes).filter(|a| super::Direction::parse(&a.name).is_none()).collect(),
        media: media.collect(),
    }
}

/// The answer to an offer that was heard when somebody else's description was known: ours, with the codecs that are in both, by the numbers
/// of the offer, sending and listening as `direction` says. `None`: they have none in common.
pub fn in_common(offer: &Sdp, theirs: &Sdp, direction: Direction, ours: &Ours<'_>) -> Option<Sdp> {
    let mut answer = alone(rewrite(offer, ours));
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
    answer.audio()?.chosen()?;
    Some(answer)
}

/// The answer that follows an offer line by line: what we send back when the far side's answer has fewer lines than
/// the offer, or lines in another order of kinds. Extra lines are left out.
pub fn aligned(answer: Sdp, offer: &Sdp) -> Sdp {
    let (media, _) = fitted(answer.media, &offer.media);
    Sdp { media, ..answer }
}

/// An offer to whom `last` was said: no line goes away, and none becomes another (RFC 3264 section 8).
pub fn following(offer: Sdp, last: &Sdp) -> Sdp {
    let (mut media, more) = fitted(offer.media, &last.media);
    media.extend(more);
    Sdp { media, ..offer }
}

/// For each line of `shape` the one of its kind at its place, else the next of that kind, else a rejected one. And what is left.
fn fitted(lines: Vec<Media>, shape: &[Media]) -> (Vec<Media>, Vec<Media>) {
    let mut lines: Vec<Option<Media>> = lines.into_iter().map(Some).collect();
    let at_place = shape
        .iter()
        .enumerate()
        .map(|(at, asked)| lines.get_mut(at).and_then(|line| line.take_if(|line| line.kind == asked.kind)));
    let at_place: Vec<Option<Media>> = at_place.collect();
    let fitted = at_place.into_iter().zip(shape).map(|(line, asked)| {
        let mut others = lines.iter_mut();
        let other = || others.find_map(|line| line.take_if(|line| line.kind == asked.kind && line.port != 0));
        line.or_else(other).unwrap_or_else(|| rejected(asked))
    });
    (fitted.collect(), lines.into_iter().flatten().collect())
}

/// What we said last, said again from another place as a new offer: of each relayed line the formats that the far side has
/// too, so that what was agreed is agreed again.
pub fn renewed(last: &Sdp, theirs: Option<&Sdp>, ours: &Ours<'_>) -> Sdp {
    let mut sdp = rewrite(last, ours);
    for (at, line) in sdp.media.iter_mut().enumerate() {
        // Gateways answer one line of T.38 with two, the former sound first.
        let far = theirs.and_then(|theirs| theirs.media.get(at)).filter(|far| far.kind == line.kind);
        if far.is_some_and(|far| far.port == 0) {
            *line = rejected(line);
        }
        let agreed = far.filter(|far| far.chosen().is_some());
        if let Some(far) = agreed.filter(|_| line.port != 0) {
            line.retain_formats(|format| far.formats.iter().any(|theirs| theirs == format));
        }
    }
    sdp
}

fn origin(ours: &Ours<'_>) -> Origin {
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
        attributes: kept(&line.attributes).collect(),
    };
    // The session's direction and the old hold by address are written where every phone looks for them.
    let held = theirs.destination(line).is_some_and(|(address, _)| matches!(address, "0.0.0.0" | "::"));
    let direction = match (theirs.direction(line), held) {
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

fn kept(attributes: &[Attribute]) -> impl Iterator<Item = Attribute> {
    let dropped = |a: &&Attribute| !DROPPED.iter().any(|name| a.name.eq_ignore_ascii_case(name));
    attributes.iter().filter(dropped).cloned()
}
