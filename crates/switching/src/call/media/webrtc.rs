//! WebRTC legs (RFC 8827): ICE and DTLS-SRTP. The browser starts both the connectivity checks and the handshake.
//!
//! The SRTP keys are stored in the leg's local SDP, like SDES keys, and so are replicated. A successor continues with
//! them without a new DTLS handshake; an ICE restart leads the browser to that node. If the owner was lost before the
//! keys were replicated, the successor offers the other certificate, which makes the browser start a new handshake
//! (RFC 8842 section 3.1).

use std::sync::Arc;

use tandem_media::ice::Credentials;
use tandem_media::plan::{EndId, EndPlan};
use tandem_media::srtp::{Keys, MasterKey, Suite};
use tandem_sip::sdp::crypto::Crypto;
use tandem_sip::sdp::webrtc::LocalWebRtc;
use tandem_sip::sdp::{Attribute, Media, Sdp};
use tandem_state::{LegDirection, Transport};

use crate::call::Settings;
use crate::call::leg::Leg;
use crate::call::legs::{Due, Legs};

/// Our ICE and DTLS state for a WebRTC leg.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::call) struct WebRtcState {
    ice: Credentials,
    /// The fingerprint of our certificate, in its SDP form.
    fingerprint: Arc<str>,
    uses_second_certificate: bool,
    /// The SRTP suite and the browser's key, after the handshake. Our key is `LegMedia::key`.
    remote_key: Option<(Suite, MasterKey)>,
}

/// The result of a DTLS handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Handshake {
    /// The SHA-256 hash of the peer's certificate.
    pub certificate: [u8; 32],
    /// The SRTP keys for both directions.
    pub keys: Keys,
}

/// The tag of the `a=crypto` line that stores the browser's key, after ours.
const REMOTE_KEY_TAG: u32 = 2;

impl WebRtcState {
    pub(in crate::call) fn suite(&self) -> Suite {
        self.remote_key.map(|(suite, _)| suite).unwrap_or_default()
    }

    fn new(settings: &Settings, name: &[u8], uses_second_certificate: bool) -> WebRtcState {
        let MasterKey(derived) = settings.secret.key(name);
        let fingerprint =
            if uses_second_certificate { &settings.second_fingerprint } else { &settings.fingerprint };
        let (ufrag, password) = derived.split_at(4);
        let text = |octets: &[u8]| octets.iter().map(|octet| format!("{octet:02x}")).collect();
        WebRtcState {
            ice: Credentials { ufrag: text(ufrag), password: text(password) },
            fingerprint: Arc::clone(fingerprint),
            uses_second_certificate,
            remote_key: None,
        }
    }

    fn plan(&self, plan: EndPlan, ours: Option<MasterKey>) -> EndPlan {
        let keys = ours.zip(self.remote_key).map(|(ours, (suite, theirs))| Keys {
            ours,
            theirs,
            suite,
            their_mki_len: 0,
        });
        EndPlan {
            remote: None,
            remote_rtcp: None,
            rtcp_mux: true,
            ice: Some(self.ice.clone()),
            uses_second_certificate: self.uses_second_certificate,
            srtp: keys,
            // No media passes until the SRTP keys are known.
            may_send: plan.may_send && keys.is_some(),
            may_receive: plan.may_receive && keys.is_some(),
            ..plan
        }
    }
}

impl Leg {
    pub(in crate::call) fn is_webrtc(&self) -> bool {
        self.media.webrtc.is_some()
    }

    /// Whether the peer is a WebRTC client: its SDP has a fingerprint, or we are calling it over WebSocket (RFC 7118).
    fn needs_webrtc(&self) -> bool {
        let sdp = self.media.remote.text();
        let is_called = self.direction == LegDirection::Out && sdp.is_none();
        let is_websocket = matches!(self.path.flow().transport, Transport::Ws | Transport::Wss);
        sdp.is_some_and(|sdp| sdp.contains("\na=fingerprint:")) || (is_called && is_websocket)
    }

    /// Generates fresh ICE credentials if the peer is a WebRTC client.
    pub(super) fn init_webrtc(&mut self, settings: &Settings) {
        self.generate_ice_credentials(settings, "", false);
    }

    fn generate_ice_credentials(&mut self, settings: &Settings, of: &str, uses_second_certificate: bool) {
        let (id, version, cseq) = (self.id.0, self.media.local.version(), self.dialog.local_cseq);
        let name =
            [b"ice", &id.to_be_bytes()[..], &version.to_be_bytes(), &cseq.to_be_bytes(), of.as_bytes()];
        let name = name.concat();
        let browser = || WebRtcState::new(settings, &name, uses_second_certificate);
        self.media.webrtc = self.needs_webrtc().then(browser).map(Box::new);
    }

    /// Like `init_webrtc`, after a takeover: keeps the certificate and the SRTP keys of the earlier handshake. Without
    /// keys it changes the certificate.
    pub(in crate::call) fn restore_webrtc(&mut self, settings: &Settings) {
        let line = self.media.local.parsed().and_then(Sdp::audio);
        let theirs = line.and_then(|line| line.cryptos().find(|crypto| crypto.tag == REMOTE_KEY_TAG));
        let offered = line.and_then(Media::fingerprint);
        let uses_second =
            offered.is_some_and(|offered| (*offered == *settings.second_fingerprint) == theirs.is_some());
        self.generate_ice_credentials(settings, "", uses_second);
        if let Some(browser) = &mut self.media.webrtc {
            browser.remote_key =
                theirs.and_then(|crypto| Some((Suite::from_name(crypto.suite)?, MasterKey(crypto.key))));
        }
    }

    /// Generates new ICE credentials if the offer is an ICE restart (RFC 8839 section 4.4.1.1.1).
    pub(in crate::call) fn handle_ice_restart(&mut self, offer: Option<&str>, settings: &Settings) {
        let ufrag = |sdp: &str| Some(Sdp::parse(sdp).ok()?.audio()?.ice_ufrag()?.to_owned());
        let previous_ufrag = self.media.webrtc.as_ref().and(self.media.remote.text()).and_then(ufrag);
        let Some(new) = offer
            .and_then(ufrag)
            .filter(|new| previous_ufrag.as_ref().is_some_and(|previous_ufrag| previous_ufrag != new))
        else {
            return;
        };
        let agreed = self.media.webrtc.as_ref().and_then(|browser| browser.remote_key);
        let uses_second = self.media.webrtc.as_ref().is_some_and(|browser| browser.uses_second_certificate);
        self.generate_ice_credentials(settings, &new, uses_second);
        self.media.webrtc.iter_mut().for_each(|browser| browser.remote_key = agreed);
    }

    /// Adds the SDES or WebRTC security attributes to an `m=` line.
    pub(in crate::call) fn add_security_attributes(&self, line: &mut Media) {
        line.set_crypto(self.own_crypto());
        let Some(browser) = &self.media.webrtc else { return };
        let Credentials { ufrag, password } = &browser.ice;
        let ours = LocalWebRtc {
            ufrag,
            password,
            fingerprint: &browser.fingerprint,
            candidate: self.rtp_address(),
            second_candidate: self.other_rtp_address(),
        };
        line.set_webrtc(self.media.remote.parsed().and_then(Sdp::audio), &ours);
        let theirs = browser.remote_key.map(|(suite, MasterKey(key))| Crypto {
            tag: REMOTE_KEY_TAG,
            suite: suite.name(),
            key,
            mki_len: 0,
        });
        line.attributes.extend(theirs.map(|theirs| Attribute::new("crypto", theirs.to_string())));
    }

    /// Extends `plan` with ICE and DTLS-SRTP if this is a WebRTC leg.
    pub(in crate::call) fn webrtc_plan(&self, plan: &EndPlan) -> Option<EndPlan> {
        Some(self.media.webrtc.as_ref()?.plan(plan.clone(), self.media.key))
    }

    /// Accepts the keys of a handshake if the certificate matches the fingerprint in the peer's SDP.
    fn accept_handshake(&mut self, Handshake { certificate, keys }: Handshake) -> bool {
        let theirs = self.media.remote.parsed().and_then(Sdp::audio);
        let matches_fingerprint = theirs.is_some_and(|line| line.has_certificate(&certificate));
        let Some(browser) = self.media.webrtc.as_mut().filter(|_| matches_fingerprint) else { return false };
        browser.remote_key = Some((keys.suite, keys.theirs));
        self.media.key = Some(keys.ours);
        // Store the keys in the local SDP, where a successor finds them.
        let sdp = self.media.local.text().and_then(|sdp| Sdp::parse(sdp).ok());
        if let Some(mut sdp) = sdp {
            sdp.media
                .iter_mut()
                .filter(|line| line.is_webrtc())
                .for_each(|line| self.add_security_attributes(line));
            self.media.local.store(Some(sdp.to_string().into()));
        }
        true
    }
}

impl Legs {
    /// Applies and replicates the SRTP keys of a DTLS handshake.
    pub(in crate::call) fn on_dtls_handshake(&mut self, end: EndId, handshake: Handshake) {
        let leg = self.all_mut().find(|leg| leg.media.end == end);
        if leg.is_some_and(|leg| leg.accept_handshake(handshake)) {
            self.request(Due::Media);
            self.request(Due::Checkpoint(None));
        }
    }
}
