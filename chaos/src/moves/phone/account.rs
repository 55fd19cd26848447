//! A phone's SIP account: its credentials, the last digest challenge, and its REGISTER transaction.

use tandem_sip::digest::{ClientAnswer, ServerChallenge, ha1_md5};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::NodeId;
use tandem_state::config::{Digests, Extension};

use super::Sent;
use super::dialog::Repeated;
use super::text::{Asked, Text};

const DOMAIN: &str = "acme.example";

fn ha1(number: &str) -> String {
    ha1_md5(number, DOMAIN, number)
}

/// A phone's extension. The password is the extension number.
pub(in crate::moves) fn extension(number: String) -> Extension {
    let secret = Digests { md5: ha1(&number), sha256: String::new() };
    Extension { number, secret, ..Extension::default() }
}

/// The registration and authentication state of a phone.
#[derive(Debug, Default)]
pub(super) struct Account {
    challenge: Option<String>,
    uses: u32,
    cseq: u32,
    open: Option<Repeated>,
    pub(super) is_registered: bool,
}

impl Account {
    /// Stores the digest challenge from a 401.
    pub(super) fn is_challenged(&mut self, unauthorized: &Message) {
        // The last challenge is the MD5 one.
        self.challenge = unauthorized.headers(Header::WwwAuthenticate).last().map(str::to_owned);
        self.uses = 0;
    }

    /// The Authorization value for one request. `None` until the phone has been challenged.
    pub(super) fn proof(&mut self, number: &str, method: &str, uri: &str) -> Option<String> {
        let challenge = ServerChallenge::parse(self.challenge.as_deref()?).ok()?;
        self.uses += 1;
        let answer = ClientAnswer { username: number, ha1: &ha1(number), cnonce: "c", nc: self.uses };
        Some(challenge.answer(answer, method, uri))
    }

    pub(super) fn register(&mut self, now_ms: u64, text: &Text, home: NodeId) -> Vec<Sent> {
        self.cseq += 1;
        let (own, call_id) = (format!("<sip:{}@{DOMAIN}>", text.number), format!("r{}", text.number));
        let proof = self.proof(&text.number, "REGISTER", "sip:acme.example");
        let asked = Asked {
            method: "REGISTER",
            uri: "sip:acme.example",
            call_id: &call_id,
            own: &format!("{own};tag=r"),
            far: &own,
            cseq: self.cseq,
            branch: self.cseq,
            proof: proof.as_deref(),
            description: None,
        };
        let message = text.request(&asked);
        self.open = message.clone().map(|message| Repeated::new(now_ms, message));
        message.map(|message| (home, message)).into_iter().collect()
    }

    pub(super) fn is_answered(
        &mut self,
        now_ms: u64,
        message: &Message,
        text: &Text,
        home: NodeId,
    ) -> Vec<Sent> {
        let is_open = |open: &Repeated| open.message.cseq() == message.cseq();
        if !self.open.as_ref().is_some_and(is_open) {
            return Vec::new();
        }
        match message.status().unwrap_or_default() {
            100..=199 => {}
            200 => (self.open, self.is_registered) = (None, true),
            401 => return self.register(now_ms, text, home),
            // The timer retries the registration.
            _ => {}
        }
        Vec::new()
    }

    pub(super) fn wakes(&mut self, now_ms: u64, text: &Text, home: NodeId) -> Vec<Sent> {
        let Some(open) = &mut self.open else { return Vec::new() };
        if open.until_ms <= now_ms {
            return self.register(now_ms, text, home);
        }
        open.due(now_ms).map(|message| (home, message)).into_iter().collect()
    }

    pub(super) fn poll_timeout(&self) -> Option<u64> {
        self.open.as_ref().map(|open| open.next_ms.min(open.until_ms))
    }

    /// Abandons the pending REGISTER.
    pub(super) fn rests(&mut self) {
        self.open = None;
    }
}
