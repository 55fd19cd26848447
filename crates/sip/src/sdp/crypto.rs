//! SDES (RFC 4568): an `RTP/SAVP` m-line carries its SRTP key in `a=crypto`.
//!
//! Internally such a line is a plain RTP line with a key, so other code needs no special case. [`to_internal`] converts
//! received SDP to that form, and [`to_wire`] converts it back for sending.

use std::borrow::Cow;
use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::{Attribute, Media, Sdp, webrtc};

/// An `a=crypto` attribute.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Crypto {
    /// The tag by which an answer identifies the attribute that it accepts.
    pub tag: u32,
    /// Such as `AES_CM_128_HMAC_SHA1_80`.
    pub suite: &'static str,
    /// The sender's master key and salt, padded with zeros.
    pub key: [u8; 44],
    /// The length of the master key identifier (MKI) in the sender's packets, or 0.
    pub mki_len: u8,
}

const NAME: &str = "crypto";
/// The supported suites, each with the combined length of key and salt (RFC 4568, RFC 7714).
const SUITES: [(&str, usize); 4] = [
    ("AES_CM_128_HMAC_SHA1_80", 30),
    ("AES_CM_128_HMAC_SHA1_32", 30),
    ("AEAD_AES_128_GCM", 28),
    ("AEAD_AES_256_GCM", 44),
];
/// The plain RTP profiles and their SRTP equivalents.
const PROTOCOLS: [(&str, &str); 2] = [("RTP/AVP", "RTP/SAVP"), ("RTP/AVPF", "RTP/SAVPF")];

impl Crypto {
    /// Returns `None` for an unsupported suite or parameter, such as several keys or `UNENCRYPTED_SRTP`.
    pub fn parse(value: &str) -> Option<Crypto> {
        let mut parts = value.split_whitespace();
        let (tag, suite, keys) = (parts.next()?.parse().ok()?, parts.next()?, parts.next()?);
        let (suite, length) = *SUITES.iter().find(|(known, _)| known.eq_ignore_ascii_case(suite))?;
        let (_, keys) = keys.split_once(':').filter(|(method, _)| method.eq_ignore_ascii_case("inline"))?;
        // A lifetime and an MKI, which has a colon, may follow the key.
        let mut fields = keys.split('|');
        let key = fields.next()?;
        let mki_len = match fields.find_map(|field| field.split_once(':')) {
            Some((_, length)) => length.parse().ok().filter(|length| (1..=128).contains(length))?,
            None => 0,
        };
        if keys.contains(';') || !parts.all(is_harmless_parameter) {
            return None;
        }
        let raw = STANDARD.decode(key).ok().filter(|raw| raw.len() == length)?;
        let mut key = [0; 44];
        key.get_mut(..length)?.copy_from_slice(&raw);
        Some(Crypto { tag, suite, key, mki_len })
    }
}

/// Whether a session parameter can be ignored (RFC 4568 section 6.3). One that starts with `-` is optional.
fn is_harmless_parameter(parameter: &str) -> bool {
    ["-", "WSH=", "FEC_ORDER="].iter().any(|start| parameter.starts_with(start)) || parameter == "KDR=0"
}

/// With one key the MKI's value does not matter, so it is written as 1. Tandem's own keys have no MKI.
impl fmt::Display for Crypto {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let length = SUITES.iter().find(|(known, _)| *known == self.suite).map_or(0, |(_, length)| *length);
        let key = self.key.get(..length).unwrap_or_default();
        write!(f, "{} {} inline:{}", self.tag, self.suite, STANDARD.encode(key))?;
        if self.mki_len == 0 { Ok(()) } else { write!(f, "|1:{}", self.mki_len) }
    }
}

impl fmt::Debug for Crypto {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Crypto {{ tag: {}, .. }}", self.tag)
    }
}

impl Media {
    /// The first supported `a=crypto` attribute.
    pub fn crypto(&self) -> Option<Crypto> {
        self.cryptos().next()
    }

    /// All supported `a=crypto` attributes.
    pub fn cryptos(&self) -> impl Iterator<Item = Crypto> {
        let values = self.attributes.iter().filter(|a| a.name == NAME).filter_map(|a| a.value.as_deref());
        values.filter_map(Crypto::parse)
    }

    /// Replaces all `a=crypto` attributes with this one.
    pub fn set_crypto(&mut self, crypto: Option<Crypto>) {
        self.attributes.retain(|a| a.name != NAME);
        self.attributes.extend(crypto.map(|crypto| Attribute::new(NAME, crypto.to_string())));
    }
}

/// Converts received SDP to the internal form, in which an SRTP line is a plain RTP line with a key. A key on a plain
/// RTP line (optional SRTP) is dropped.
pub fn to_internal(text: &str) -> Cow<'_, str> {
    let has_keys =
        ["\na=crypto:", "\na=fingerprint:", "RTP/SAVP"].into_iter().any(|marker| text.contains(marker));
    let Some(mut sdp) = has_keys.then(|| Sdp::parse(text).ok()).flatten() else { return Cow::Borrowed(text) };
    webrtc::to_internal(&mut sdp);
    for line in sdp.media.iter_mut().filter(|line| !line.is_webrtc()) {
        let plain = PROTOCOLS.iter().find(|(_, secure)| *secure == line.protocol).map(|(plain, _)| *plain);
        let crypto = line.crypto().filter(|_| line.kind == "audio");
        match plain.zip(crypto) {
            Some((plain, crypto)) => {
                plain.clone_into(&mut line.protocol);
                line.set_crypto(Some(crypto));
            }
            None => line.set_crypto(None),
        }
    }
    Cow::Owned(sdp.to_string())
}

/// Converts SDP from the internal form to the form that is sent.
pub fn to_wire(text: &str) -> Cow<'_, str> {
    let has_keys = text.contains("\na=crypto:") || text.contains("\na=fingerprint:");
    let Some(mut sdp) = has_keys.then(|| Sdp::parse(text).ok()).flatten() else { return Cow::Borrowed(text) };
    webrtc::to_wire(&mut sdp);
    for line in sdp.media.iter_mut().filter(|line| line.crypto().is_some()) {
        let secure = PROTOCOLS.iter().find(|(plain, _)| *plain == line.protocol);
        secure.into_iter().for_each(|(_, secure)| (*secure).clone_into(&mut line.protocol));
    }
    Cow::Owned(sdp.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONG: &str = "AES_CM_128_HMAC_SHA1_80";
    const KEY: &str = "WVNfX19zZW1jdGwgKCkgewkyMjA7fQp9CnVubGVz";

    fn sdp_text(protocol: &str, attributes: &str) -> String {
        format!(
            "v=0\r\no=- 1 1 IN IP4 192.0.2.1\r\ns=-\r\nc=IN IP4 192.0.2.1\r\nt=0 0\r\nm=audio 4000 {protocol} 8\r\n\
             {attributes}"
        )
    }

    #[test]
    fn an_srtp_line_round_trips_through_the_internal_form() {
        let crypto = format!("a=crypto:2 {LONG} inline:{KEY}\r\n");
        let raw = sdp_text("RTP/SAVP", &format!("a=crypto:1 AEAD_AES_256_GCM inline:AAAA\r\n{crypto}"));
        let internal = to_internal(&raw);
        let line = Sdp::parse(&internal).unwrap().media.remove(0);
        assert!(line.is_plain_rtp() && line.crypto().is_some_and(|crypto| crypto.tag == 2), "{internal}");
        assert_eq!(to_wire(&internal), sdp_text("RTP/SAVP", &crypto));
    }

    #[test]
    fn lines_with_an_unusable_key_and_plain_lines_are_not_converted() {
        let unknown = sdp_text("RTP/SAVP", "a=crypto:1 F8_128_HMAC_SHA1_80 inline:AAAA\r\n");
        assert!(to_internal(&unknown).contains("RTP/SAVP"));
        let plain = sdp_text("RTP/AVP", "");
        assert!(
            matches!(to_internal(&plain), Cow::Borrowed(_)) && matches!(to_wire(&plain), Cow::Borrowed(_))
        );
        let optional = sdp_text("RTP/AVP", &format!("a=crypto:1 {LONG} inline:{KEY}\r\n"));
        assert_eq!(to_internal(&optional), plain);
    }

    #[test]
    fn only_complete_keys_are_parsed() {
        let read = |rest: &str| Crypto::parse(&format!("1 {LONG} inline:{rest}")).is_some();
        assert!(read(KEY) && read(&format!("{KEY}|2^20")) && read(&format!("{KEY}|2^20|1:4")));
        assert!(
            !read("AAAA") && !read(&format!("{KEY}|2^20|1:0")) && !read(&format!("{KEY} UNENCRYPTED_SRTP"))
        );
        let gcm = "1 AEAD_AES_128_GCM inline:WVNfX19zZW1jdGwgKCkgewkyMjA7fQp9CnVubA==";
        assert_eq!(Crypto::parse(gcm).map(|crypto| crypto.to_string()).as_deref(), Some(gcm));
        assert!(Crypto::parse(&format!("1 AEAD_AES_128_GCM inline:{KEY}")).is_none());
        assert!(Crypto::parse("").is_none() && Crypto::parse(&format!("1 {LONG} x")).is_none());
    }
}
