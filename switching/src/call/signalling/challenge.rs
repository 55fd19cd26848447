//! Towards a carrier the switch proves itself as a phone does (RFC 3261 section 22).

use tandem_sip::digest::{Algorithm, ClientAnswer, ServerChallenge, ha1_md5, ha1_sha256};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;

use crate::call::leg::Leg;

/// What a carrier asked last. Each later request of the leg answers it too, so that it is not asked anew each time.
#[derive(Debug, Clone)]
pub(in crate::call) struct Challenge {
    value: String,
    by_proxy: bool,
    uses: u32,
    /// The nonce before was too old.
    is_renewed: bool,
}

impl Leg {
    /// Whether a refusal is a challenge that the same request can answer when it is made again. A proof that was refused at the first
    /// use of its nonce was wrong.
    pub(in crate::call) fn takes_challenge(&mut self, message: &Message) -> bool {
        let by_proxy = match message.status() {
            Some(401) => false,
            Some(407) => true,
            _ => return false,
        };
        if self.line.as_ref().is_none_or(|line| line.auth.is_none()) {
            return false;
        }
        let asked = if by_proxy { Header::ProxyAuthenticate } else { Header::WwwAuthenticate };
        let read = |value| Some((value, ServerChallenge::parse(value).ok()?.stale));
        let Some((value, is_stale)) = message.headers(asked).find_map(read) else { return false };
        let refused = self.challenge.as_ref().filter(|known| known.uses == 1);
        if refused.is_some_and(|known| known.is_renewed || !is_stale) {
            return false;
        }
        let is_renewed = refused.is_some();
        self.challenge = Some(Challenge { value: value.to_owned(), by_proxy, uses: 0, is_renewed });
        true
    }

    /// The proof that a request of ours carries, once the far end has asked for one.
    pub(in crate::call) fn proof(&mut self, method: &Method) -> Option<(Header<'static>, String)> {
        let known = self.challenge.as_mut()?;
        let auth = self.line.as_ref()?.auth.as_ref()?;
        let challenge = ServerChallenge::parse(&known.value).ok()?;
        known.uses = known.uses.saturating_add(1);
        let ha1 = match challenge.algorithm {
            Algorithm::Md5 => ha1_md5,
            Algorithm::Sha256 => ha1_sha256,
        };
        let ha1 = ha1(&auth.username, challenge.realm, &auth.password.0);
        // The leg's id is chance, and the far end's alone to know.
        let cnonce = format!("{:016x}", self.id.0 & u128::from(u64::MAX));
        let client = ClientAnswer { username: &auth.username, ha1: &ha1, cnonce: &cnonce, nc: known.uses };
        let header = if known.by_proxy { Header::ProxyAuthorization } else { Header::Authorization };
        Some((header, challenge.answer(client, method.as_str(), &self.dialog.remote_target)))
    }
}
