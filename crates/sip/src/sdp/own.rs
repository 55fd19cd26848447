//! SDP offers and answers for calls in which Tandem terminates the media itself: playback, DTMF collection and
//! recording.

use super::Sdp;
use super::media::{Codec, Direction, Media};
use super::relay::{self, LocalMedia};

/// A codec's payload type, name, clock rate and channels.
type Entry = (u8, &'static str, u32, u8);

/// The supported codecs (RFC 3551, RFC 7587).
const SUPPORTED: [Entry; 4] =
    [(8, "PCMA", 8000, 1), (0, "PCMU", 8000, 1), (9, "G722", 8000, 1), (107, "opus", 48_000, 2)];
/// G.729, which only a party without any other supported codec gets. Some devices name its Annex A, which has the
/// same bit stream.
const G729: [Entry; 2] = [(18, "G729", 8000, 1), (18, "G729A", 8000, 1)];
/// The number of leading entries that are narrowband (G.711). The others are wideband.
const G711_ENTRIES: usize = 2;
/// DTMF (RFC 4733), with the payload type that most phones use.
const TELEPHONE_EVENT: (u8, &str) = (101, "telephone-event");

/// The codecs that a node can encode.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Codecs {
    #[default]
    BuiltIn,
    /// Also G.729, by the program `tandem-g729`.
    WithG729,
}

impl Codecs {
    fn optional(self) -> &'static [Entry] {
        if self == Codecs::WithG729 { &G729 } else { &[] }
    }

    /// Whether they include the codec with this [label](Codec::label).
    pub fn contains(self, label: &str) -> bool {
        SUPPORTED.iter().chain(self.optional()).any(|entry| codec(*entry).label().eq_ignore_ascii_case(label))
    }

    /// The first preferred codec of an offer, or else its first supported one.
    pub fn choose(self, preference: Preference, offered: &[Codec]) -> Option<&Codec> {
        let first_of = |entries: &[Entry]| {
            offered.iter().find(|codec| entries.iter().any(|one| is_same_codec(codec, one)))
        };
        [preference.codecs(), &SUPPORTED, self.optional()].into_iter().find_map(first_of)
    }
}

/// The codecs that Tandem chooses where a party supports several.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Preference {
    /// G.711, which is the cheapest to encode and carries fax tones.
    Narrowband,
    /// G.722 or Opus.
    Wideband,
    /// The first in the party's offer. Tandem's own offer starts with G.711.
    Theirs,
}

impl Preference {
    /// The band of the codec with this [label](Codec::label).
    pub fn like(label: &str) -> Preference {
        match Preference::Wideband.codecs().iter().any(|entry| codec(*entry).label() == label) {
            true => Preference::Wideband,
            false => Preference::Narrowband,
        }
    }

    fn codecs(self) -> &'static [Entry] {
        let (narrowband, wideband) = SUPPORTED.split_at(G711_ENTRIES);
        match self {
            Preference::Narrowband => narrowband,
            Preference::Wideband => wideband,
            Preference::Theirs => &SUPPORTED,
        }
    }
}

/// Answers an offer with one codec, plus DTMF. Returns `None` if no offered codec is supported.
pub fn answer(offer: &Sdp, ours: &LocalMedia<'_>, (own, preference): (Codecs, Preference)) -> Option<Sdp> {
    let mut sdp = relay::main_line_only(relay::rewrite(offer, ours));
    let line = sdp.media.iter_mut().find(|line| line.port != 0)?;
    let codecs = line.codecs();
    let voice = own.choose(preference, &codecs)?;
    // Prefer the telephone-event with the audio codec's clock rate (RFC 4733 section 2.1).
    let events = || codecs.iter().filter(|codec| codec.is_telephone_event());
    let events = events().find(|codec| codec.clock_rate == voice.clock_rate).or_else(|| events().next());
    let (voice, events) = (voice.payload_type, events.map(|codec| codec.payload_type));
    line.retain_formats(|format| {
        format.parse().is_ok_and(|number| number == voice || Some(number) == events)
    });
    let theirs = line.own_direction().unwrap_or(Direction::SendRecv);
    line.set_direction(theirs.reversed());
    Some(sdp)
}

fn codec((payload_type, name, clock_rate, channels): Entry) -> Codec {
    Codec { payload_type, name: name.to_owned(), clock_rate, channels, fmtp: None }
}

fn is_same_codec(codec: &Codec, (_, name, clock_rate, channels): &Entry) -> bool {
    codec.name.eq_ignore_ascii_case(name) && codec.clock_rate == *clock_rate && codec.channels == *channels
}

/// An offer with all supported codecs, the preferred ones first.
pub fn offer(
    session_id: u64,
    version: u64,
    address: &str,
    port: u16,
    (own, preference): (Codecs, Preference),
) -> Sdp {
    let mut entries: Vec<Entry> = SUPPORTED.iter().chain(own.optional().first()).copied().collect();
    entries.sort_by_key(|entry| !preference.codecs().contains(entry));
    Sdp { media: vec![line_with(port, &entries)], ..Sdp::new(session_id, version, address) }
}

/// An audio m-line on this port with all supported codecs.
pub fn line(port: u16) -> Media {
    line_with(port, &SUPPORTED)
}

/// An audio m-line on this port with only G.711.
pub fn g711_line(port: u16) -> Media {
    line_with(port, Preference::Narrowband.codecs())
}

fn line_with(port: u16, entries: &[Entry]) -> Media {
    let (payload_type, name) = TELEPHONE_EVENT;
    let events = Codec { fmtp: Some("0-15".to_owned()), ..codec((payload_type, name, 8000, 1)) };
    let codecs: Vec<Codec> = entries.iter().copied().map(codec).chain([events]).collect();
    let mut line = Media::audio(port, &codecs);
    line.set_direction(Direction::SendRecv);
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answered(lines: &str) -> Option<String> {
        answered_with(lines, Preference::Narrowband)
    }

    fn answered_with(lines: &str, preference: Preference) -> Option<String> {
        let offer = format!("v=0\r\no=- 1 1 IN IP4 10.0.0.1\r\ns=-\r\nc=IN IP4 10.0.0.1\r\nt=0 0\r\n{lines}");
        let ours = LocalMedia { session_id: 7, version: 3, address: "192.0.2.1", ports: &[Some(4000)] };
        let text = answer(&Sdp::parse(&offer).unwrap(), &ours, (Codecs::BuiltIn, preference))?.to_string();
        let (_, media) = text.split_once("m=")?;
        Some(media.replace("\r\n", "|"))
    }

    #[test]
    fn the_answer_has_the_first_supported_codec_and_dtmf() {
        let phone = "m=audio 5004 RTP/AVP 96 0 8 97 101\r\na=rtpmap:96 opus/48000/2\r\n\
            a=rtpmap:97 telephone-event/48000\r\n\
            a=rtpmap:101 telephone-event/8000\r\na=fmtp:101 0-16\r\na=sendonly\r\n";
        let expected =
            "audio 4000 RTP/AVP 0 101|a=rtpmap:101 telephone-event/8000|a=fmtp:101 0-16|a=recvonly|";
        assert_eq!(answered(phone).as_deref(), Some(expected));
        let browser = "m=audio 5004 RTP/AVP 96 97 98\r\na=rtpmap:96 opus/48000/2\r\n\
            a=rtpmap:97 telephone-event/8000\r\n\
            a=rtpmap:98 telephone-event/48000\r\n";
        assert!(answered(browser).is_some_and(|answer| answer.starts_with("audio 4000 RTP/AVP 96 98|")));
        assert_eq!(answered("m=audio 5004 RTP/AVP 18 101\r\na=rtpmap:18 G729/8000\r\n"), None);
        assert_eq!(answered("m=audio 0 RTP/AVP 8\r\n"), None);
    }

    #[test]
    fn the_preference_chooses_among_the_offered_codecs() {
        let chosen = |formats: &str| {
            [Preference::Theirs, Preference::Narrowband, Preference::Wideband].map(|preference| {
                let answer =
                    answered_with(&format!("m=audio 5004 RTP/AVP {formats}\r\n"), preference).unwrap();
                answer.split([' ', '|']).nth(3).unwrap().to_owned()
            })
        };
        assert_eq!(chosen("18 9 0 8"), ["9", "0", "9"]);
        assert_eq!(chosen("8 9"), ["8", "8", "9"]);
        assert_eq!((chosen("9"), chosen("0")), (["9"; 3].map(String::from), ["0"; 3].map(String::from)));
    }

    #[test]
    fn g729_is_the_last_resort() {
        let offered = |entries: &[Entry]| entries.iter().copied().map(codec).collect::<Vec<_>>();
        let chosen = |own: Codecs, entries| {
            own.choose(Preference::Theirs, &offered(entries)).map(|one| one.payload_type)
        };
        assert_eq!(chosen(Codecs::WithG729, &[G729[0], SUPPORTED[1]]), Some(0));
        assert_eq!(
            [Codecs::WithG729, Codecs::BuiltIn].map(|own| chosen(own, &[(18, "G729a", 8000, 1)])),
            [Some(18), None]
        );
        let text = offer(7, 3, "192.0.2.1", 4000, (Codecs::WithG729, Preference::Wideband)).to_string();
        assert!(text.contains("m=audio 4000 RTP/AVP 9 107 8 0 18 101\r\n"), "{text}");
    }

    #[test]
    fn an_offer_lists_all_supported_codecs() {
        let text = offer(7, 3, "192.0.2.1", 4000, (Codecs::BuiltIn, Preference::Wideband)).to_string();
        assert!(text.contains("m=audio 4000 RTP/AVP 9 107 8 0 101\r\n"), "{text}");
        let text = offer(7, 3, "192.0.2.1", 4000, (Codecs::BuiltIn, Preference::Theirs)).to_string();
        assert!(text.contains("m=audio 4000 RTP/AVP 8 0 9 107 101\r\n"), "{text}");
        assert!(text.contains("a=rtpmap:107 opus/48000/2\r\n"), "{text}");
        assert!(text.contains("a=rtpmap:8 PCMA/8000\r\n") && text.contains("a=sendrecv\r\n"), "{text}");
    }
}
