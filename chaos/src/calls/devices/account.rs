//! A phone's account: its digest credentials, its registration and its BLF keys.

use std::collections::BTreeMap;

use tandem_sip::digest::{ClientCredentials, ServerChallenge, ha1_md5};
use tandem_sip::header::Header;
use tandem_sip::message::Message;

use super::wire::{Content, Dialog, Wire};
use crate::calls::scenario::{Number, domain_of, password_of, tenant_of};
use crate::calls::system::Blf;

/// The credentials for a challenge, as a header.
pub(super) fn authorization(extension: Number, unauthorized: &Message, uri: &str) -> Option<Content> {
    // The last challenge is the MD5 one.
    let challenge = ServerChallenge::parse(unauthorized.headers(Header::WwwAuthenticate).last()?).ok()?;
    let user = extension.to_string();
    let ha1 = ha1_md5(&user, &domain_of(tenant_of(extension)), &password_of(extension));
    let credentials = ClientCredentials { username: &user, ha1: &ha1, cnonce: "c", nc: 1 };
    let value = challenge.authorization(credentials, unauthorized.method().as_str(), uri);
    Some(Content::default().header("Authorization", &value))
}

#[derive(Debug, Default)]
pub(super) struct Account {
    /// The REGISTER and the SUBSCRIBEs, by Call-ID.
    requests: BTreeMap<String, (Dialog, Content)>,
    /// The state of each key, with the CSeq of its NOTIFY.
    pub(super) keys: BTreeMap<String, (u32, Blf)>,
    pub(super) is_registered: bool,
    pub(super) has_messages: bool,
}

impl Account {
    pub(super) fn send(&mut self, wire: &mut Wire, mut dialog: Dialog, method: &str, content: Content) {
        let content = content.header("Expires", "3600");
        wire.request(&mut dialog, method, &content);
        self.requests.insert(dialog.call_id.clone(), (dialog, content));
    }

    pub(super) fn owns(&self, call_id: &str) -> bool {
        self.requests.contains_key(call_id)
    }

    /// Answers a challenge.
    pub(super) fn on_response(&mut self, wire: &mut Wire, extension: Number, response: &Message) {
        let Some((dialog, content)) = self.requests.get_mut(response.call_id()) else { return };
        self.is_registered |= response.method().as_str() == "REGISTER" && response.status() == Some(200);
        if let Some(mut credentials) = authorization(extension, response, &dialog.target) {
            credentials.headers += &content.headers;
            wire.request(dialog, response.method().as_str(), &credentials);
        }
    }

    pub(super) fn on_notify(&mut self, notify: &Message) {
        let Some(key) = super::user_of(notify.from().uri) else { return };
        let has = |state: &str| notify.body_text().is_some_and(|body| body.contains(state));
        let shown = match (has("<state>confirmed"), has("<state>early")) {
            (true, _) => Blf::Busy,
            (false, true) => Blf::Ringing,
            (false, false) => Blf::Idle,
        };
        let (cseq, known) = (notify.cseq().number, self.keys.entry(key).or_insert((0, shown)));
        if cseq > known.0 {
            *known = (cseq, shown);
        }
    }
}
