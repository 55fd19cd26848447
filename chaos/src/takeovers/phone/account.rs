//! A phone's SIP account: its credentials, the last digest challenge, and its REGISTER transaction.

use tandem_sip::digest::{ClientCredentials, ServerChallenge, ha1_md5};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_state::NodeId;
use tandem_state::config::{Digests, Extension};

use super::Sent;
use super::dialog::Retransmission;
use super::text::{MessageText, RequestFields};

const DOMAIN: &str = "acme.example";

fn ha1(number: &str) -> String {
    ha1_md5(number, DOMAIN, number)
}

/// A phone's extension. The password is the extension number.
pub(in crate::takeovers) fn extension(number: String) -> Extension {
    let secret = Digests { md5: ha1(&number), sha256: String::new() };
    Extension { number, secret, ..Extension::default() }
}

/// The registration and authentication state of a phone.
#[derive(Debug, Default)]
pub(super) struct Account {
    challenge: Option<String>,
    nonce_count: u32,
    cseq: u32,
    pending: Option<Retransmission>,
    pub(super) is_registered: bool,
}

impl Account {
    /// Stores the digest challenge from a 401.
    pub(super) fn on_challenge(&mut self, unauthorized: &Message) {
        // The last challenge is the MD5 one.
        self.challenge = unauthorized.headers(Header::WwwAuthenticate).last().map(str::to_owned);
        self.nonce_count = 0;
    }

    /// The Authorization value for one request. `None` until the phone has been challenged.
    pub(super) fn authorization(&mut self, number: &str, method: &str, uri: &str) -> Option<String> {
        let challenge = ServerChallenge::parse(self.challenge.as_deref()?).ok()?;
        self.nonce_count += 1;
        let answer =
            ClientCredentials { username: number, ha1: &ha1(number), cnonce: "c", nc: self.nonce_count };
        Some(challenge.authorization(answer, method, uri))
    }

    pub(super) fn register(&mut self, now_ms: u64, text: &MessageText, home: NodeId) -> Vec<Sent> {
        self.cseq += 1;
        let (own, call_id) = (format!("<sip:{}@{DOMAIN}>", text.number), format!("r{}", text.number));
        let authorization = self.authorization(&text.number, "REGISTER", "sip:acme.example");
        let request = RequestFields {
            method: "REGISTER",
            uri: "sip:acme.example",
            call_id: &call_id,
            local: &format!("{own};tag=r"),
            remote: &own,
            cseq: self.cseq,
            branch: self.cseq,
            authorization: authorization.as_deref(),
            sdp: None,
        };
        let message = text.request(&request);
        self.pending = message.clone().map(|message| Retransmission::new(now_ms, message));
        message.map(|message| (home, message)).into_iter().collect()
    }

    pub(super) fn on_response(
        &mut self,
        now_ms: u64,
        message: &Message,
        text: &MessageText,
        home: NodeId,
    ) -> Vec<Sent> {
        let is_pending = |pending: &Retransmission| pending.message.cseq() == message.cseq();
        if !self.pending.as_ref().is_some_and(is_pending) {
            return Vec::new();
        }
        match message.status().unwrap_or_default() {
            100..=199 => {}
            200 => (self.pending, self.is_registered) = (None, true),
            401 => return self.register(now_ms, text, home),
            // The timer retries the registration.
            _ => {}
        }
        Vec::new()
    }

    pub(super) fn on_timer(&mut self, now_ms: u64, text: &MessageText, home: NodeId) -> Vec<Sent> {
        let Some(pending) = &mut self.pending else { return Vec::new() };
        if pending.until_ms <= now_ms {
            return self.register(now_ms, text, home);
        }
        pending.due(now_ms).map(|message| (home, message)).into_iter().collect()
    }

    pub(super) fn poll_timeout(&self) -> Option<u64> {
        self.pending.as_ref().map(|pending| pending.next_ms.min(pending.until_ms))
    }

    /// Abandons the pending REGISTER.
    pub(super) fn stop(&mut self) {
        self.pending = None;
    }
}
