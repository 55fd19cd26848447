//! A browser at the far end of a leg (RFC 8827): it checks by which way it reaches us, and encrypts by the keys of a handshake. We wait for
//! both.
//!
//! The keys stand in what the leg was told last, as those of SDES do, and so in the log: the next node goes on with them, and the browser
//! needs no new handshake. By new names for its checks it finds that node.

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

/// Our side of that.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::call) struct Browser {
    ice: Credentials,
    /// Of our certificate, as descriptions have it.
    fingerprint: Arc<str>,
    /// How both encrypt, and by which key the browser does, once that is agreed. By which we do is the leg's own.
    agreed: Option<(Suite, MasterKey)>,
}

/// What a handshake came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Handshake {
    /// SHA-256 of the certificate that its party has.
    pub certificate: [u8; 32],
    /// By these keys both encrypt.
    pub keys: Keys,
}

/// Their keys stand behind ours.
const THEIRS: u32 = 2;

impl Browser {
    /// How both encrypt.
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
            // Nobody says in the clear what is to be encrypted.
            may_send: plan.may_send && keys.is_some(),
            may_receive: plan.may_receive && keys.is_some(),
            ..plan
        }
    }
}

impl Leg {
    /// Whether a browser is there: it says so, or will, for who speaks SIP by a WebSocket is one (RFC 7118).
    fn has_browser(&self) -> bool {
        let said = self.media.remote.as_deref();
        let is_called = self.direction == LegDirection::Out && said.is_none();
        let by_web = matches!(self.flow.transport, Transport::Ws | Transport::Wss);
        said.is_some_and(|said| said.contains("\na=fingerprint:")) || (is_called && by_web)
    }

    /// Names for the checks of a browser that were never used before.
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

    /// The same where another node has talked to it: what they agreed on goes on.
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

    /// It begins its checks anew, and wants new names for that (RFC 8839 section 4.4.1.1.1).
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

    /// Says how the sound of a line is secured, whoever is there.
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

    /// What media workers need to know of a browser.
    pub(in crate::call) fn browser_plan(&self, plan: &EndPlan) -> Option<EndPlan> {
        Some(self.media.browser.as_ref()?.plan(plan.clone(), self.media.key))
    }

    /// Takes the keys of a handshake, if its party is the one that signalling named.
    fn takes_keys(&mut self, Handshake { certificate, keys }: Handshake) -> bool {
        let theirs = self.media.remote.as_deref().and_then(|said| Sdp::parse(said).ok());
        let is_his =
            theirs.as_ref().and_then(Sdp::audio).is_some_and(|line| line.has_certificate(&certificate));
        let Some(browser) = self.media.browser.as_mut().filter(|_| is_his) else { return false };
        browser.agreed = Some((keys.suite, keys.theirs));
        self.media.key = Some(keys.ours);
        // Whoever takes the call over finds them there.
        let said = self.media.local.as_deref().and_then(|said| Sdp::parse(said).ok());
        if let Some(mut said) = said {
            said.media.iter_mut().filter(|line| line.is_browsers()).for_each(|line| self.secure(line));
            self.media.local = Some(said.to_string().into());
        }
        true
    }
}

impl Call {
    /// A browser and we have agreed on keys.
    pub(in crate::call) fn agreed_on_keys(&mut self, end: EndId, handshake: Handshake) {
        let mut legs = std::iter::once(&mut self.caller).chain(&mut self.callees);
        let leg = legs.find(|leg| leg.media.end == end);
        if leg.is_some_and(|leg| leg.takes_keys(handshake)) {
            self.set_media();
            self.checkpoint(None);
        }
    }
}
