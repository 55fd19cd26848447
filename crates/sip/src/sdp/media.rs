//! An SDP media description: one m-line with its attributes, codecs and direction.

use std::borrow::Cow;
use std::fmt;

use super::{Connection, write_all, write_connection, write_parts};

/// An m-line and the lines below it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Media {
    /// `audio`, `video`, `image`, ... in lower case.
    pub kind: String,
    /// The port; 0 for a line that is rejected.
    pub port: u16,
    /// `RTP/AVP`, `RTP/SAVP`, `udptl`, ...
    pub protocol: String,
    /// The formats: payload types for RTP, in order of preference.
    pub formats: Vec<String>,
    /// The line's own `c=`.
    pub connection: Option<Connection>,
    /// Its `b=` values.
    pub bandwidths: Vec<String>,
    /// Its `a=` lines.
    pub attributes: Vec<Attribute>,
}

/// `a=name` or `a=name:value`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attribute {
    /// The name, as written.
    pub name: Cow<'static, str>,
    /// The text after the colon.
    pub value: Option<String>,
}

/// The media direction, from the point of view of the SDP's author.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    SendRecv,
    /// The author only sends, which puts the peer on hold.
    SendOnly,
    RecvOnly,
    Inactive,
}

/// A payload type with its `rtpmap` and `fmtp`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Codec {
    /// The RTP payload type, 0 to 127.
    pub payload_type: u8,
    /// The encoding name, as written: `PCMA`, `opus`, `telephone-event`.
    pub name: String,
    /// The clock rate in Hz.
    pub clock_rate: u32,
    /// Channels; 1 when not written.
    pub channels: u8,
    /// The value of its `fmtp` line.
    pub fmtp: Option<String>,
}

/// The encoding of a payload type: the part of a [`Codec`] that identifies it, borrowed from its m-line.
#[derive(Clone, Copy)]
struct Encoding<'a> {
    name: &'a str,
    clock_rate: u32,
    channels: u8,
}

impl Encoding<'_> {
    /// Whether the two have the same [`Codec::label`].
    fn is_same(self, other: Encoding<'_>) -> bool {
        self.name.eq_ignore_ascii_case(other.name)
            && self.clock_rate == other.clock_rate
            && self.channels.max(1) == other.channels.max(1)
    }

    fn is_telephone_event(self) -> bool {
        self.name.eq_ignore_ascii_case("telephone-event")
    }

    fn is_auxiliary(self) -> bool {
        let auxiliary = ["telephone-event", "CN", "red", "ulpfec", "flexfec", "rtx"];
        auxiliary.iter().any(|name| self.name.eq_ignore_ascii_case(name))
    }
}

impl Direction {
    /// The direction of an attribute name.
    pub fn parse(name: &str) -> Option<Self> {
        [Self::SendRecv, Self::SendOnly, Self::RecvOnly, Self::Inactive]
            .into_iter()
            .find(|d| d.as_str() == name)
    }

    /// The attribute's name.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::SendRecv => "sendrecv",
            Self::SendOnly => "sendonly",
            Self::RecvOnly => "recvonly",
            Self::Inactive => "inactive",
        }
    }

    /// The direction from the other side's point of view: the most that an answer may allow (RFC 3264 section 6.1).
    pub fn reversed(self) -> Self {
        match self {
            Self::SendOnly => Self::RecvOnly,
            Self::RecvOnly => Self::SendOnly,
            both => both,
        }
    }
}

impl Attribute {
    /// `a=name`
    pub fn flag(name: &str) -> Self {
        Self { name: attribute_name(name), value: None }
    }

    /// `a=name:value`
    pub fn new(name: &str, value: impl Into<String>) -> Self {
        Self { name: attribute_name(name), value: Some(value.into()) }
    }
}

/// The names that most SDPs have take no allocation.
fn attribute_name(name: &str) -> Cow<'static, str> {
    const COMMON: [&str; 7] = ["rtpmap", "fmtp", "ptime", "sendrecv", "maxptime", "rtcp", "rtcp-fb"];
    COMMON
        .into_iter()
        .find(|common| *common == name)
        .map_or_else(|| Cow::Owned(name.to_owned()), Cow::Borrowed)
}

impl fmt::Display for Attribute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        self.value.iter().try_for_each(|value| write_parts(f, &[":", value.as_str()]))
    }
}

impl Media {
    /// Creates an `RTP/AVP` audio line with these codecs.
    pub fn audio(port: u16, codecs: &[Codec]) -> Self {
        let mut media = Self {
            kind: "audio".to_owned(),
            port,
            protocol: "RTP/AVP".to_owned(),
            formats: codecs.iter().map(|c| c.payload_type.to_string()).collect(),
            connection: None,
            bandwidths: Vec::new(),
            attributes: Vec::new(),
        };
        for codec in codecs {
            media.attributes.push(Attribute::new("rtpmap", format!("{} {codec}", codec.payload_type)));
            if let Some(fmtp) = &codec.fmtp {
                media.attributes.push(Attribute::new("fmtp", format!("{} {fmtp}", codec.payload_type)));
            }
        }
        media
    }

    /// The value of the first attribute of that name; `""` for one without a value.
    pub fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|a| a.name == name).map(|a| a.value.as_deref().unwrap_or(""))
    }

    /// The m-line's own direction attribute. The last one wins.
    pub fn own_direction(&self) -> Option<Direction> {
        self.attributes.iter().rev().find_map(|a| Direction::parse(&a.name))
    }

    /// Replaces the direction attribute.
    pub fn set_direction(&mut self, direction: Direction) {
        self.attributes.retain(|a| Direction::parse(&a.name).is_none());
        self.attributes.push(Attribute::flag(direction.as_str()));
    }

    /// Keeps the matching formats and their attributes. Changes nothing if no primary codec would remain.
    pub fn retain_formats(&mut self, is_wanted: impl Fn(&str) -> bool) {
        let mut kept = self.clone();
        kept.formats.retain(|format| is_wanted(format));
        let of_format = |a: &Attribute| matches!(&*a.name, "rtpmap" | "fmtp" | "rtcp-fb");
        let formats = &kept.formats;
        kept.attributes.retain(|a| {
            let named = a.value.as_deref().and_then(|value| value.split_whitespace().next());
            !of_format(a) || named.is_none_or(|named| named == "*" || formats.iter().any(|f| f == named))
        });
        if kept.primary_codec().is_some() {
            *self = kept;
        }
    }

    /// Keeps the named codecs, in the order of `names`, and auxiliary ones such as telephone-event. Returns false and
    /// changes nothing if the line has none of them.
    pub fn keep_codecs(&mut self, names: &[String]) -> bool {
        let codecs = self.codecs();
        let rank = |format: &str| {
            let codec = codecs.iter().find(|codec| codec.payload_type.to_string() == format)?;
            let named = || names.iter().position(|name| name.eq_ignore_ascii_case(&codec.name));
            if codec.is_auxiliary() { Some(names.len()) } else { named() }
        };
        if !self.formats.iter().filter_map(|format| rank(format)).any(|rank| rank < names.len()) {
            return false;
        }
        self.retain_formats(|format| rank(format).is_some());
        self.formats.sort_by_key(|format| rank(format));
        true
    }

    /// True for RTP/AVP and RTP/AVPF, which a relay passes without keys.
    pub fn is_plain_rtp(&self) -> bool {
        matches!(self.protocol.as_str(), "RTP/AVP" | "RTP/AVPF")
    }

    /// True for T.38 over UDPTL.
    pub fn is_fax(&self) -> bool {
        self.kind == "image" && self.protocol.eq_ignore_ascii_case("udptl")
    }

    /// The packet time in milliseconds.
    pub fn ptime_ms(&self) -> Option<u16> {
        self.attribute("ptime")?.trim().parse().ok()
    }

    /// The port that `a=rtcp` names (RFC 3605); else RTCP is at the next odd port.
    pub fn rtcp_port(&self) -> Option<u16> {
        self.attribute("rtcp")?.split_whitespace().next()?.parse().ok()
    }

    /// True when RTP and RTCP share a port (RFC 5761).
    pub fn has_rtcp_mux(&self) -> bool {
        self.attribute("rtcp-mux").is_some()
    }

    /// The codecs of the formats, in order of preference; static payload types need no rtpmap (RFC 3551).
    pub fn codecs(&self) -> Vec<Codec> {
        self.iter_codecs().collect()
    }

    fn iter_codecs(&self) -> impl Iterator<Item = Codec> {
        self.formats.iter().filter_map(|format| self.codec(format.parse().ok()?))
    }

    fn encodings(&self) -> impl Iterator<Item = (u8, Encoding<'_>)> {
        let numbers = self.formats.iter().filter_map(|format| format.parse::<u8>().ok());
        numbers.filter_map(move |number| Some((number, self.encoding(number)?)))
    }

    fn encoding(&self, payload_type: u8) -> Option<Encoding<'_>> {
        let map = self.payload_attribute("rtpmap", payload_type).and_then(rtpmap);
        let (name, clock_rate, channels) = map.or_else(|| static_codec(payload_type))?;
        Some(Encoding { name, clock_rate, channels })
    }

    /// The meaning of one payload type in this line.
    pub fn codec(&self, payload_type: u8) -> Option<Codec> {
        let Encoding { name, clock_rate, channels } = self.encoding(payload_type)?;
        let fmtp = self.payload_attribute("fmtp", payload_type).map(str::to_owned);
        Some(Codec { payload_type, name: name.to_owned(), clock_rate, channels, fmtp })
    }

    /// The clock rate of one payload type in this line, in Hz.
    pub fn clock_rate(&self, payload_type: u8) -> Option<u32> {
        Some(self.encoding(payload_type)?.clock_rate)
    }

    /// This line's payload type for the other side's codec. An answer should keep the offer's numbers, but may give a
    /// dynamic one another (RFC 3264 section 6.1).
    pub fn payload_type_for(&self, codec: &Codec) -> Option<u8> {
        self.number_for(codec.payload_type, codec.encoding())
    }

    fn number_for(&self, their_number: u8, theirs: Encoding<'_>) -> Option<u8> {
        let has_number = self.formats.iter().any(|format| format.parse() == Ok(their_number));
        match has_number && self.encoding(their_number).is_none_or(|own| own.is_same(theirs)) {
            true => Some(their_number),
            false => self.encodings().find(|(_, own)| own.is_same(theirs)).map(|(number, _)| number),
        }
    }

    /// Whether `other` lists a codec of this line under another payload type.
    pub fn is_renumbered_in(&self, other: &Media) -> bool {
        // Fast path: a relayed line has the attributes of its source, which give each number the same meaning.
        if self.formats == other.formats && self.rtpmaps().eq(other.rtpmaps()) {
            return false;
        }
        self.encodings()
            .any(|(number, own)| other.number_for(number, own).is_some_and(|theirs| theirs != number))
    }

    fn rtpmaps(&self) -> impl Iterator<Item = &Attribute> {
        self.attributes.iter().filter(|a| a.name == "rtpmap")
    }

    /// The first primary codec of this line that `other` lists too.
    pub fn first_codec_shared_with(&self, other: &Media) -> Option<Codec> {
        let mut primary = self.encodings().filter(|(_, own)| !own.is_auxiliary());
        let (number, _) = primary.find(|(number, own)| other.number_for(*number, *own).is_some())?;
        self.codec(number)
    }

    /// Gives each dynamic payload type of this answer the number that its codec has in `offer`. The line stays as it is
    /// if two formats would get the same number.
    pub fn adopt_payload_types(&mut self, offer: &Media) {
        let dynamic: Vec<Codec> = self.iter_codecs().filter(|codec| codec.payload_type >= 96).collect();
        let renumbered = |format: &str| {
            let codec = dynamic.iter().find(|codec| format.parse() == Ok(codec.payload_type));
            let number = codec.and_then(|codec| offer.payload_type_for(codec));
            number.map_or_else(|| format.to_owned(), |number| number.to_string())
        };
        let formats: Vec<String> = self.formats.iter().map(|format| renumbered(format)).collect();
        let distinct = formats.iter().collect::<std::collections::BTreeSet<_>>().len();
        if formats == self.formats || distinct < formats.len() {
            return;
        }
        self.formats = formats;
        let names_format =
            |name: &str| ["rtpmap", "fmtp", "rtcp-fb"].iter().any(|one| name.eq_ignore_ascii_case(one));
        let attributes = self.attributes.iter_mut().filter(|attribute| names_format(&attribute.name));
        for value in attributes.filter_map(|attribute| attribute.value.as_mut()) {
            if let Some((format, rest)) = value.split_once(' ') {
                *value = format!("{} {rest}", renumbered(format));
            }
        }
    }

    /// Keeps the formats that the other side's line has too, under whichever number.
    pub fn retain_shared_with(&mut self, other: &Media) {
        let codecs = self.codecs();
        self.retain_formats(|format| {
            match codecs.iter().find(|codec| format.parse() == Ok(codec.payload_type)) {
                Some(codec) => other.payload_type_for(codec).is_some(),
                None => other.formats.iter().any(|theirs| theirs == format),
            }
        });
    }

    /// The packet time that the line's party wants to receive: `a=ptime`, limited by `a=maxptime`.
    pub fn receive_ptime_ms(&self) -> Option<u16> {
        let longest = self.attribute("maxptime").and_then(|value| value.trim().parse().ok());
        Some(self.ptime_ms()?.min(longest.unwrap_or(u16::MAX)))
    }

    /// The first primary codec, which is the one in use if this is an answer.
    pub fn primary_codec(&self) -> Option<Codec> {
        self.iter_codecs().find(|codec| !codec.is_auxiliary())
    }

    /// The payload type of telephone-event at 8 kHz (RFC 4733), or else at any rate.
    pub fn telephone_event(&self) -> Option<u8> {
        let events = self.encodings().filter(|(_, encoding)| encoding.is_telephone_event());
        events.min_by_key(|(_, event)| event.clock_rate != 8000).map(|(number, _)| number)
    }

    fn payload_attribute(&self, name: &str, payload_type: u8) -> Option<&str> {
        let lines = self.attributes.iter().filter(|a| a.name == name).filter_map(|a| a.value.as_deref());
        let mut pairs = lines.filter_map(|value| value.trim().split_once(' '));
        pairs.find(|(pt, _)| pt.parse() == Ok(payload_type)).map(|(_, rest)| rest.trim())
    }
}

impl Codec {
    /// An uppercase label such as `PCMA/8000`, which is the same for a codec in every SDP.
    pub fn label(&self) -> String {
        let mut label = self.to_string();
        label.make_ascii_uppercase();
        label
    }

    fn encoding(&self) -> Encoding<'_> {
        Encoding { name: &self.name, clock_rate: self.clock_rate, channels: self.channels }
    }

    /// True for telephone-event.
    pub fn is_telephone_event(&self) -> bool {
        self.encoding().is_telephone_event()
    }

    /// True for comfort noise, telephone-event and redundancy formats, which need a primary codec.
    pub fn is_auxiliary(&self) -> bool {
        self.encoding().is_auxiliary()
    }
}

impl fmt::Display for Codec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.name, self.clock_rate)?;
        if self.channels > 1 { write!(f, "/{}", self.channels) } else { Ok(()) }
    }
}

impl fmt::Display for Media {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "m={} {} {}", self.kind, self.port, self.protocol)?;
        self.formats.iter().try_for_each(|format| write_parts(f, &[" ", format.as_str()]))?;
        f.write_str("\r\n")?;
        write_connection(f, self.connection.as_ref())?;
        write_all(f, "b", &self.bandwidths)?;
        write_all(f, "a", &self.attributes)
    }
}

fn rtpmap(value: &str) -> Option<(&str, u32, u8)> {
    let mut parts = value.split('/');
    let name = parts.next().filter(|name| !name.is_empty())?;
    let clock_rate = parts.next()?.trim().parse().ok()?;
    let channels = parts.next().and_then(|c| c.trim().parse().ok()).unwrap_or(1);
    Some((name, clock_rate, channels))
}

/// The static payload types of RFC 3551 table 4 that phones use.
fn static_codec(payload_type: u8) -> Option<(&'static str, u32, u8)> {
    match payload_type {
        0 => Some(("PCMU", 8000, 1)),
        3 => Some(("GSM", 8000, 1)),
        4 => Some(("G723", 8000, 1)),
        8 => Some(("PCMA", 8000, 1)),
        9 => Some(("G722", 8000, 1)),
        10 => Some(("L16", 44100, 2)),
        11 => Some(("L16", 44100, 1)),
        13 => Some(("CN", 8000, 1)),
        15 => Some(("G728", 8000, 1)),
        18 => Some(("G729", 8000, 1)),
        26 => Some(("JPEG", 90000, 1)),
        31 => Some(("H261", 90000, 1)),
        34 => Some(("H263", 90000, 1)),
        _ => None,
    }
}
