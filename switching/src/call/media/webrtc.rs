//! WebRTC legs (RFC 8827): ICE and DTLS-SRTP. The browser starts both the connectivity checks and the handshake.
//!
//! The SRTP keys are stored in the leg's local SDP, like SDES keys, and so are replicated. A successor continues with
//! them without a new DTLS handshake; an ICE restart leads the browser to that node.

use std::sync::Arc;

use tandem_media::ice::Credentials;
use tandem_media::plan::{EndId, EndPlan};
use tandem_media::srtp::{Keys, MasterKey, Secret, Suite};
use tandem_sip::sdp::crypto::Crypto;
use tandem_sip::sdp::webrtc::Ours;
use tandem_sip::sdp::{Attribute, Media, Sdp};
use tandem_state::{LegDirection, Transport};

use crate::call::leg::Leg;
use crate::call::{Call, Settings};

/// Our ICE and DTLS state for a WebRTC leg.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::call) struct Browser {
    ice: Credentials,
    /// The fingerprint of our certificate, in its SDP form.
    fingerprint: Arc<str>,
    /// The SRTP suite and the browser's key, after the handshake. Our key is `LegMedia::key`.
    agreed: Option<(Suite, MasterKey)>,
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
const THEIRS: u32 = 2;

impl Browser {
    pub(in crate::call) fn suite(&self) -> Suite {
        self.agreed.map(|(suite, _)| suite).unwrap_or_default()
    }

    fn new(secret: &Secret, name: &[u8], fingerprint: Arc<str>) -> Browser {
        let MasterKey(drawn) = secret.key(name);
        let (ufrag, password) = drawn.split_at(4);
        let text = |octets: &[u8]| octets.iter().map(|octet| format!("{octet:02x}")).collect();
        Browser {
            ice: Credentials { ufrag: text(ufrag), password: text(password) },
            fingerprint,
            agreed: None,
        }
    }

    fn plan(&self, plan: EndPlan, ours: Option<MasterKey>) -> EndPlan {
        let keys = ours.zip(self.agreed).map(|(ours, (suite, theirs))| Keys { ours, theirs, suite });
        EndPlan {
            remote: None,
            remote_rtcp: None,
            rtcp_mux: true,
            ice: Some(self.ice.clone()),
            srtp: keys,
            // No media passes until the SRTP keys are known.
            may_send: plan.may_send && keys.is_some(),
            may_receive: plan.may_receive && keys.is_some(),
            ..plan
        }
    }
}

impl Leg {
    /// Whether the peer is a WebRTC client: its SDP has a fingerprint, or we are calling it over WebSocket (RFC 7118).
    fn has_browser(&self) -> bool {
        let said = self.media.remote.as_deref();
        let is_called = self.direction == LegDirection::Out && said.is_none();
        let by_web = matches!(self.flow.transport, Transport::Ws | Transport::Wss);
        said.is_some_and(|said| said.contains("\na=fingerprint:")) || (is_called && by_web)
    }

    /// Generates fresh ICE credentials if the peer is a WebRTC client.
    pub(in crate::call) fn meet_browser(&mut self, settings: &Settings) {
        self.name_checks(settings, "");
    }

    fn name_checks(&mut self, settings: &Settings, of: &str) {
        let (id, version, cseq) = (self.id.0, self.media.version, self.dialog.local_cseq);
        let name =
            [b"ice", &id.to_be_bytes()[..], &version.to_be_bytes(), &cseq.to_be_bytes(), of.as_bytes()];
        let name = name.concat();
        let browser = || Browser::new(&settings.secret, &name, Arc::clone(&settings.fingerprint));
        self.media.browser = self.has_browser().then(browser).map(Box::new);
    }

    /// Like `init_webrtc`, after a takeover: keeps the SRTP keys of the earlier handshake.
    pub(in crate::call) fn meet_browser_again(&mut self, settings: &Settings) {
        self.meet_browser(settings);
        let said = self.media.local.as_deref().and_then(|said| Sdp::parse(said).ok());
        let line = said.as_ref().and_then(Sdp::audio);
        let theirs = line.and_then(|line| line.cryptos().find(|crypto| crypto.tag == THEIRS));
        if let Some(browser) = &mut self.media.browser {
            browser.agreed =
                theirs.and_then(|crypto| Some((Suite::named(crypto.suite)?, MasterKey(crypto.key))));
        }
    }

    /// Generates new ICE credentials if the offer is an ICE restart (RFC 8839 section 4.4.1.1.1).
    pub(in crate::call) fn heeds_restart(&mut self, offer: Option<&str>, settings: &Settings) {
        let ufrag = |said: &str| Some(Sdp::parse(said).ok()?.audio()?.ice_ufrag()?.to_owned());
        let known = self.media.browser.as_ref().and(self.media.remote.as_deref()).and_then(ufrag);
        let Some(new) = offer.and_then(ufrag).filter(|new| known.as_ref().is_some_and(|known| known != new))
        else {
            return;
        };
        let agreed = self.media.browser.as_ref().and_then(|browser| browser.agreed);
        self.name_checks(settings, &new);
        self.media.browser.iter_mut().for_each(|browser| browser.agreed = agreed);
    }

    /// Adds the SDES or WebRTC security attributes to an `m=` line.
    pub(in crate::call) fn secure(&self, line: &mut Media) {
        line.set_crypto(self.own_crypto());
        let Some(browser) = &self.media.browser else { return };
        let theirs = self.media.remote.as_deref().and_then(|said| Sdp::parse(said).ok());
        let Credentials { ufrag, password } = &browser.ice;
        let ours = Ours { ufrag, password, fingerprint: &browser.fingerprint, here: self.media.here };
        line.set_webrtc(theirs.as_ref().and_then(Sdp::audio), &ours);
        let theirs =
            browser.agreed.map(|(suite, MasterKey(key))| Crypto { tag: THEIRS, suite: suite.name(), key });
        line.attributes.extend(theirs.map(|theirs| Attribute::new("crypto", theirs.to_string())));
    }

    /// Extends `plan` with ICE and DTLS-SRTP if this is a WebRTC leg.
    pub(in crate::call) fn browser_plan(&self, plan: &EndPlan) -> Option<EndPlan> {
        Some(self.media.browser.as_ref()?.plan(plan.clone(), self.media.key))
    }

    /// Accepts the keys of a handshake if the certificate matches the fingerprint in the peer's SDP.
    fn takes_keys(&mut self, Handshake { certificate, keys }: Handshake) -> bool {
        let theirs = self.media.remote.as_deref().and_then(|said| Sdp::parse(said).ok());
        let is_his =
            theirs.as_ref().and_then(Sdp::audio).is_some_and(|line| line.has_certificate(&certificate));
        let Some(browser) = self.media.browser.as_mut().filter(|_| is_his) else { return false };
        browser.agreed = Some((keys.suite, keys.theirs));
        self.media.key = Some(keys.ours);
        // Store the keys in the local SDP, where a successor finds them.
        let said = self.media.local.as_deref().and_then(|said| Sdp::parse(said).ok());
        if let Some(mut said) = said {
            said.media.iter_mut().filter(|line| line.is_browsers()).for_each(|line| self.secure(line));
            self.media.local = Some(said.to_string().into());
        }
        true
    }
}

impl Call {
    /// Applies and replicates the SRTP keys of a DTLS handshake.
    pub(in crate::call) fn agreed_on_keys(&mut self, end: EndId, handshake: Handshake) {
        let mut legs = std::iter::once(&mut self.caller).chain(&mut self.callees);
        let leg = legs.find(|leg| leg.media.end == end);
        if leg.is_some_and(|leg| leg.takes_keys(handshake)) {
            self.set_media();
            self.checkpoint(None);
        }
    }
}
