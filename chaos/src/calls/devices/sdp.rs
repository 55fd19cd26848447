//! A device's side of offer/answer (RFC 3264), for one audio stream. It shares no code with Tandem's.

use std::fmt::Write;
use std::net::SocketAddr;

/// The `a=rtpmap` value of DTMF events, in lower case like all codecs here.
pub const EVENTS: &str = "telephone-event/8000";

const SUITE: &str = "AES_CM_128_HMAC_SHA1_80";
const BASE64: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// The audio stream of one SDP.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Media {
    pub address: SocketAddr,
    /// Payload types and their codecs, in order of preference.
    pub formats: Vec<(u8, String)>,
    pub sends: bool,
    pub receives: bool,
    /// The tag and the Base64 key of `a=crypto`.
    crypto: Option<(String, String)>,
}

impl Media {
    fn parse(sdp: &str) -> Option<Media> {
        let after = |prefix: &'static str| sdp.lines().filter_map(move |line| line.strip_prefix(prefix));
        let mut words = after("m=audio ").next()?.split(' ');
        let address = SocketAddr::new(
            after("c=IN IP").next_back()?.get(2..)?.parse().ok()?,
            words.next()?.parse().ok()?,
        );
        let is_secure = words.next()? == "RTP/SAVP";
        let codec = |number: &str| {
            let mapped =
                after("a=rtpmap:").filter_map(|map| map.split_once(' ')).find(|(of, _)| *of == number);
            let fixed = [("0", "pcmu/8000"), ("8", "pcma/8000"), ("9", "g722/8000")];
            let (_, codec) = mapped.or_else(|| fixed.into_iter().find(|(of, _)| *of == number))?;
            Some((number.parse().ok()?, codec.to_lowercase()))
        };
        let crypto = after("a=crypto:").filter(|_| is_secure).find_map(|line| {
            let (tag, rest) = line.split_once(' ')?;
            Some((tag.to_owned(), rest.strip_prefix(SUITE)?.strip_prefix(" inline:")?.get(..40)?.to_owned()))
        });
        let has = |attribute: &str| after("a=").any(|line| line == attribute);
        Some(Media {
            address,
            formats: words.filter_map(codec).collect(),
            sends: !has("recvonly") && !has("inactive"),
            receives: !has("sendonly") && !has("inactive"),
            crypto,
        })
    }

    fn text(&self, version: u32) -> String {
        let family = if self.address.is_ipv6() { "IP6" } else { "IP4" };
        let (host, port) = (self.address.ip(), self.address.port());
        let profile = if self.crypto.is_some() { "RTP/SAVP" } else { "RTP/AVP" };
        let numbers: Vec<String> = self.formats.iter().map(|(number, _)| number.to_string()).collect();
        let mut sdp = format!(
            "v=0\r\no=- {port} {version} IN {family} {host}\r\ns=-\r\nc=IN {family} {host}\r\nt=0 0\r\n\
             m=audio {port} {profile} {}\r\n",
            numbers.join(" ")
        );
        for (number, codec) in &self.formats {
            let codec = if codec.ends_with("/8000") && codec != EVENTS {
                codec.to_uppercase()
            } else {
                codec.clone()
            };
            let _ = write!(sdp, "a=rtpmap:{number} {codec}\r\n");
        }
        if let Some((tag, key)) = &self.crypto {
            let _ = write!(sdp, "a=crypto:{tag} {SUITE} inline:{key}\r\n");
        }
        sdp + match (self.sends, self.receives) {
            (true, true) => "a=sendrecv\r\n",
            (true, false) => "a=sendonly\r\n",
            (false, true) => "a=recvonly\r\n",
            (false, false) => "a=inactive\r\n",
        }
    }

    /// The SRTP master key and salt with which the SDP's author encrypts.
    pub fn key(&self) -> Option<Vec<u8>> {
        let sextets =
            self.crypto.as_ref()?.1.chars().filter_map(|letter| u32::try_from(BASE64.find(letter)?).ok());
        let sextets: Vec<u32> = sextets.collect();
        let groups = sextets.chunks(4).map(|four| four.iter().fold(0, |bits, sextet| bits << 6 | sextet));
        Some(groups.flat_map(|bits: u32| bits.to_be_bytes().into_iter().skip(1)).collect())
    }

    pub fn number_of(&self, codec: &str) -> Option<u8> {
        self.formats.iter().find(|(_, other)| other == codec).map(|(number, _)| *number)
    }
}

/// A device's media capabilities.
#[derive(Debug, Clone)]
pub(super) struct Abilities {
    pub(super) formats: Vec<(u8, &'static str)>,
    pub(super) offers_srtp: bool,
    pub(super) accepts_rtp: bool,
    /// Its offer for a hold has the null address, as in RFC 2543.
    pub(super) holds_by_address: bool,
}

/// The result of the last complete exchange.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stream {
    pub local: Media,
    pub remote: Media,
}

impl Stream {
    /// The payload type and codec of the audio that the device sends. A device that holds sends none.
    pub fn sent_format(&self) -> Option<(u8, &str)> {
        let is_usable = |(_, codec): &&(u8, String)| codec != EVENTS && self.local.number_of(codec).is_some();
        let (number, codec) = self.remote.formats.iter().find(is_usable)?;
        (self.local.sends && self.remote.receives).then_some((*number, codec))
    }

    pub fn receives(&self) -> bool {
        self.local.receives && self.remote.sends
    }
}

#[derive(Debug, Clone)]
pub(super) struct Session {
    address: SocketAddr,
    abilities: Abilities,
    version: u32,
    /// The last SDP of the peer.
    theirs: String,
    /// Our offer, until it is answered or refused.
    offer: Option<Media>,
    pub(super) stream: Option<Stream>,
    pub(super) holds: bool,
}

impl Session {
    pub(super) fn new(address: SocketAddr, abilities: Abilities) -> Session {
        Session {
            address,
            abilities,
            theirs: String::new(),
            version: 0,
            offer: None,
            stream: None,
            holds: false,
        }
    }

    /// An SDP with the `o=` line of the last one counts as unchanged (RFC 3264 section 8).
    fn read(&mut self, sdp: &str) -> Option<Media> {
        if self.theirs.lines().nth(1) != sdp.lines().nth(1) {
            sdp.clone_into(&mut self.theirs);
        }
        Media::parse(&self.theirs)
    }

    fn own_key(&self) -> String {
        format!("{:0>40}", self.address.port())
    }

    pub(super) fn awaits_answer(&self) -> bool {
        self.offer.is_some()
    }

    pub(super) fn withdraw_offer(&mut self) {
        self.offer = None;
    }

    /// Offers all codecs. Those in use keep their payload types (RFC 3264 section 8.3.2).
    pub(super) fn offer(&mut self) -> String {
        let former = self.stream.as_ref().map(|stream| &stream.local);
        let format = |(number, codec): &(u8, &str)| {
            (former.and_then(|former| former.number_of(codec)).unwrap_or(*number), (*codec).to_owned())
        };
        let crypto = match former {
            Some(former) => former.crypto.clone(),
            None => self.abilities.offers_srtp.then(|| ("1".to_owned(), self.own_key())),
        };
        let formats = self.abilities.formats.iter().map(format).collect();
        let offer = Media { address: self.address, formats, sends: true, receives: !self.holds, crypto };
        self.version += 1;
        let text = self.offer.insert(offer).text(self.version);
        if !(self.holds && self.abilities.holds_by_address) {
            return text;
        }
        let null = if self.address.is_ipv6() { "0:0:0:0:0:0:0:0" } else { "0.0.0.0" };
        text.replace(&format!(" {}\r\nt=", self.address.ip()), &format!(" {null}\r\nt="))
            .replace("a=sendonly\r\n", "")
    }

    /// Answers with the offer's first usable codec. `None` means 488.
    pub(super) fn answer(&mut self, offer: &str) -> Option<String> {
        let remote = self.read(offer)?;
        let is_secure = remote.crypto.is_some();
        if !(if is_secure { self.abilities.offers_srtp } else { self.abilities.accepts_rtp }) {
            return None;
        }
        let is_known =
            |(_, codec): &&(u8, String)| self.abilities.formats.iter().any(|(_, own)| own == codec);
        let known = || remote.formats.iter().filter(is_known).cloned();
        let audio = known().find(|(_, codec)| codec != EVENTS)?;
        let local = Media {
            address: self.address,
            formats: std::iter::once(audio).chain(known().find(|(_, codec)| codec == EVENTS)).collect(),
            sends: remote.receives,
            receives: remote.sends && !self.holds,
            crypto: remote.crypto.as_ref().map(|(tag, _)| (tag.clone(), self.own_key())),
        };
        self.version += 1;
        let text = local.text(self.version);
        self.stream = Some(Stream { local, remote });
        Some(text)
    }

    /// Takes the answer to our offer.
    pub(super) fn accept(&mut self, answer: Option<&str>) -> Result<(), &'static str> {
        let Some(local) = self.offer.take() else { return Ok(()) };
        let remote = answer.and_then(|sdp| self.read(sdp)).ok_or("got no answer to its SDP offer")?;
        if !remote.formats.iter().any(|(_, codec)| codec != EVENTS && local.number_of(codec).is_some()) {
            return Err("got an SDP answer without a codec that it offered");
        }
        if local.crypto.is_some() != remote.crypto.is_some() {
            return Err("got an SDP answer that differs from its offer in SRTP");
        }
        self.stream = Some(Stream { local, remote });
        Ok(())
    }
}
