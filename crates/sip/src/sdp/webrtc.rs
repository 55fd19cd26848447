//! WebRTC in SDP (RFC 8829): ICE (RFC 8839), and DTLS-SRTP (RFC 5763) with each side's certificate fingerprint.
//!
//! Internally a WebRTC m-line is a plain RTP line with a fingerprint, just as an SDES line is one with a key
//! ([`super::crypto`]).

use std::net::SocketAddr;

use super::{Attribute, Connection, Direction, Media, Sdp};

/// The transport protocol of a WebRTC m-line on the wire.
const PROTOCOL: &str = "UDP/TLS/RTP/SAVPF";
const UFRAG: &str = "ice-ufrag";
const PASSWORD: &str = "ice-pwd";
const FINGERPRINT: &str = "fingerprint";
const SETUP: &str = "setup";
const MID: &str = "mid";
const CANDIDATE: &str = "candidate";
const END_OF_CANDIDATES: &str = "end-of-candidates";
const MUX: &str = "rtcp-mux";
/// The attributes that Tandem sets on an m-line.
const LOCAL_ATTRIBUTES: [&str; 8] =
    [MID, UFRAG, PASSWORD, FINGERPRINT, SETUP, MUX, CANDIDATE, END_OF_CANDIDATES];
/// The attributes that a browser may put at session level.
const SESSION_ATTRIBUTES: [&str; 4] = [UFRAG, PASSWORD, FINGERPRINT, SETUP];
/// The browser's attributes that Tandem or the other party uses.
const KEPT_ATTRIBUTES: [&str; 9] =
    [UFRAG, PASSWORD, FINGERPRINT, SETUP, MID, "rtpmap", "fmtp", "ptime", "maxptime"];
/// Replaces the browser's address, which ICE discovers. Browsers may send `0.0.0.0`, which would read as hold.
const PLACEHOLDER_ADDRESS: &str = "127.0.0.1";
/// The priority of a host candidate (RFC 8445 section 5.1.2.1).
const PRIORITY: u32 = (126 << 24) | (65_535 << 8) | 255;

/// Our ICE and DTLS parameters for a WebRTC m-line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalWebRtc<'a> {
    /// The ICE username fragment.
    pub ufrag: &'a str,
    /// The ICE password.
    pub password: &'a str,
    /// The [fingerprint] of our certificate.
    pub fingerprint: &'a str,
    /// The address of our host candidate.
    pub candidate: SocketAddr,
    /// With dual stack, the less preferred host candidate in the other address family.
    pub second_candidate: Option<SocketAddr>,
}

/// Formats a certificate's SHA-256 hash as an SDP fingerprint (RFC 8122).
pub fn fingerprint(digest: &[u8; 32]) -> String {
    let octets: Vec<String> = digest.iter().map(|octet| format!("{octet:02X}")).collect();
    format!("sha-256 {}", octets.join(":"))
}

impl Media {
    /// The ICE username fragment. A new value means an ICE restart.
    pub fn ice_ufrag(&self) -> Option<&str> {
        self.attribute(UFRAG)
    }

    /// Whether a fingerprint on this line matches the certificate with this SHA-256 hash.
    pub fn has_certificate(&self, digest: &[u8; 32]) -> bool {
        let mut fingerprints =
            self.attributes.iter().filter(|a| a.name == FINGERPRINT).filter_map(|a| a.value.as_deref());
        fingerprints.any(|value| value.trim().eq_ignore_ascii_case(&fingerprint(digest)))
    }

    /// The first fingerprint on this line, in its SDP form.
    pub fn fingerprint(&self) -> Option<&str> {
        self.attribute(FINGERPRINT)
    }

    /// Whether this is a WebRTC m-line, local or remote.
    pub fn is_webrtc(&self) -> bool {
        self.attribute(FINGERPRINT).is_some()
    }

    /// Sets our WebRTC attributes, as an answer to `theirs` or, without it, as an offer. The browser starts the DTLS
    /// handshake in both cases.
    pub fn set_webrtc(&mut self, theirs: Option<&Media>, ours: &LocalWebRtc<'_>) {
        let mid = theirs.and_then(|theirs| theirs.attribute(MID)).unwrap_or("0").to_owned();
        let setup = if theirs.is_some() { "passive" } else { "actpass" };
        let (ip, port) = (ours.candidate.ip(), ours.candidate.port());
        self.attributes.retain(|a| !LOCAL_ATTRIBUTES.contains(&&*a.name));
        self.attributes.extend([
            Attribute::new(MID, mid),
            Attribute::new(UFRAG, ours.ufrag),
            Attribute::new(PASSWORD, ours.password),
            Attribute::new(FINGERPRINT, ours.fingerprint),
            Attribute::new(SETUP, setup),
            Attribute::flag(MUX),
            Attribute::new(CANDIDATE, format!("1 1 udp {PRIORITY} {ip} {port} typ host")),
        ]);
        if let Some(second) = ours.second_candidate {
            // The local preference begins at bit 8.
            let (priority, ip, port) = (PRIORITY - (1 << 8), second.ip(), second.port());
            self.attributes
                .push(Attribute::new(CANDIDATE, format!("2 1 udp {priority} {ip} {port} typ host")));
        }
        self.attributes.push(Attribute::flag(END_OF_CANDIDATES));
    }
}

/// Converts WebRTC m-lines to the internal form. Fingerprints on other lines are dropped.
pub(super) fn to_internal(sdp: &mut Sdp) {
    let Sdp { attributes: of_session, media, .. } = sdp;
    for line in media.iter_mut() {
        if !line_to_internal(of_session, line) {
            line.attributes.retain(|a| a.name != FINGERPRINT);
        }
    }
    let is_any = media.iter().any(Media::is_webrtc);
    of_session.retain(|a| a.name != FINGERPRINT && (!is_any || Direction::parse(&a.name).is_some()));
}

/// Returns false if this is not a usable WebRTC m-line.
fn line_to_internal(session: &[Attribute], line: &mut Media) -> bool {
    let is_present = |name: &str| session.iter().any(|a| a.name == name) || line.attribute(name).is_some();
    let is_webrtc = line.kind == "audio" && line.protocol.starts_with("UDP/TLS/RTP/SAVP");
    if !is_webrtc || !SESSION_ATTRIBUTES.into_iter().all(is_present) {
        return false;
    }
    "RTP/AVP".clone_into(&mut line.protocol);
    let inherited = session
        .iter()
        .filter(|a| SESSION_ATTRIBUTES.contains(&&*a.name) && line.attribute(&a.name).is_none());
    let inherited: Vec<Attribute> = inherited.cloned().collect();
    line.attributes.extend(inherited);
    line.attributes.retain(|a| KEPT_ATTRIBUTES.contains(&&*a.name) || Direction::parse(&a.name).is_some());
    line.connection = Some(Connection { address: PLACEHOLDER_ADDRESS.to_owned() });
    true
}

/// Converts WebRTC m-lines to the form that is sent. The SRTP keys are removed, because the DTLS handshake provides
/// them.
pub(super) fn to_wire(sdp: &mut Sdp) {
    let mut mids = Vec::new();
    for line in sdp.media.iter_mut().filter(|line| line.port != 0 && line.is_webrtc()) {
        PROTOCOL.clone_into(&mut line.protocol);
        line.set_crypto(None);
        mids.extend(line.attribute(MID).map(str::to_owned));
    }
    if !mids.is_empty() {
        let bundle = Attribute::new("group", format!("BUNDLE {}", mids.join(" ")));
        sdp.attributes.extend([Attribute::flag("ice-lite"), bundle]);
    }
}

#[cfg(test)]
mod tests {
    use super::super::crypto::{to_internal, to_wire};
    use super::*;

    /// A shortened offer from Chromium.
    const OFFER: &str = "v=0\r\no=- 7 2 IN IP4 127.0.0.1\r\ns=-\r\nt=0 0\r\na=group:BUNDLE 0\r\n\
        a=extmap-allow-mixed\r\n\
        m=audio 9 UDP/TLS/RTP/SAVPF 111 8 110\r\nc=IN IP4 0.0.0.0\r\na=rtcp:9 IN IP4 0.0.0.0\r\na=ice-ufrag:theirs\r\n\
        a=ice-pwd:a password of 22 octets\r\na=fingerprint:sha-256 0A:0B\r\na=setup:actpass\r\na=mid:a1\r\n\
        a=extmap:1 urn:x\r\n\
        a=sendrecv\r\na=msid:- x\r\na=rtcp-mux\r\na=rtpmap:111 opus/48000/2\r\na=rtcp-fb:111 transport-cc\r\n\
        a=rtpmap:8 PCMA/8000\r\n\
        a=rtpmap:110 telephone-event/48000\r\na=ssrc:1 cname:x\r\n";

    #[test]
    fn a_webrtc_line_converts_to_plain_rtp_that_is_not_on_hold() {
        let sdp = Sdp::parse(&to_internal(OFFER)).unwrap();
        let line = sdp.audio().unwrap();
        assert!(line.is_plain_rtp() && line.is_webrtc() && !sdp.is_hold());
        assert_eq!(line.ice_ufrag(), Some("theirs"));
        let names: Vec<&str> = line.attributes.iter().map(|a| &*a.name).collect();
        let kept =
            ["ice-ufrag", "ice-pwd", "fingerprint", "setup", "mid", "sendrecv", "rtpmap", "rtpmap", "rtpmap"];
        assert_eq!(names, kept);
    }

    #[test]
    fn session_attributes_apply_to_each_line() {
        let of_session = "a=ice-ufrag:theirs\r\na=ice-pwd:a password of 22 octets\r\na=fingerprint:sha-256 0A:0B\r\n\
            a=setup:actpass\r\n";
        let session_level =
            OFFER.replace(of_session, "").replace("t=0 0\r\n", &format!("t=0 0\r\n{of_session}"));
        let sdp = Sdp::parse(&to_internal(&session_level)).unwrap();
        assert!(sdp.audio().unwrap().is_webrtc());
        let bare = OFFER.replace("a=fingerprint:sha-256 0A:0B\r\n", "");
        assert!(
            to_internal(&bare).contains("UDP/TLS/RTP/SAVPF"),
            "an offer without a fingerprint is not converted"
        );
    }

    #[test]
    fn local_webrtc_sdp_has_ice_and_dtls_attributes_but_no_keys() {
        let offer = Sdp::parse(&to_internal(OFFER)).unwrap();
        let mut line = Media::audio(4000, &offer.audio().unwrap().codecs());
        line.set_crypto(super::super::crypto::Crypto::parse(
            "1 AES_CM_128_HMAC_SHA1_80 inline:WVNfX19zZW1jdGwgKCkgewkyMjA7fQp9CnVubGVz",
        ));
        let candidate = "192.0.2.1:4000".parse().unwrap();
        let second_candidate = "[2001:db8::1]:4000".parse().ok();
        let ours = LocalWebRtc {
            ufrag: "ours",
            password: "pw",
            fingerprint: &fingerprint(&[10; 32]),
            candidate,
            second_candidate,
        };
        line.set_webrtc(offer.audio(), &ours);
        let internal = Sdp { media: vec![line], ..Sdp::new(1, 1, "192.0.2.1") }.to_string();
        let wire = to_wire(&internal);
        for part in [
            "a=ice-lite\r\na=group:BUNDLE a1\r\nm=audio 4000 UDP/TLS/RTP/SAVPF 111 8 110\r\n",
            "a=mid:a1\r\na=ice-ufrag:ours\r\na=ice-pwd:pw\r\na=fingerprint:sha-256 0A:0A:",
            "a=setup:passive\r\na=rtcp-mux\r\na=candidate:1 1 udp 2130706431 192.0.2.1 4000 typ host\r\n",
            "a=candidate:2 1 udp 2130706175 2001:db8::1 4000 typ host\r\na=end-of-candidates\r\n",
        ] {
            assert!(wire.contains(part), "{part} in {wire}");
        }
        assert!(internal.contains("a=crypto:") && !wire.contains("crypto"));
    }

    #[test]
    fn a_certificate_is_matched_by_its_fingerprint() {
        let mut line = Media::audio(4000, &[]);
        line.attributes.push(Attribute::new(FINGERPRINT, fingerprint(&[10; 32]).to_lowercase()));
        assert!(line.has_certificate(&[10; 32]) && !line.has_certificate(&[11; 32]));
    }
}
