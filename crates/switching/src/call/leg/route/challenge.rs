//! Digest authentication towards a carrier, with Tandem as the UAC (RFC 3261 section 22).

use tandem_sip::digest::{Algorithm, ClientCredentials, ServerChallenge, ha1_md5, ha1_sha256};
use tandem_sip::header::Header;
use tandem_sip::message::Message;
use tandem_sip::method::Method;
use tandem_state::LegId;

use super::Route;

/// The carrier's latest challenge. Later requests on the leg reuse it, which avoids a new challenge for each.
#[derive(Debug, Clone)]
pub(super) struct Challenge {
    value: String,
    by_proxy: bool,
    uses: u32,
    /// This challenge replaced one whose nonce was stale.
    is_renewed: bool,
}

impl Route {
    /// Stores the challenge of a 401 or 407, and returns whether to retry the request with credentials. Credentials
    /// that were rejected at the first use of a nonce are wrong, unless the nonce was stale.
    pub(in crate::call) fn accept_challenge(&mut self, message: &Message) -> bool {
        let by_proxy = match message.status() {
            Some(401) => false,
            Some(407) => true,
            _ => return false,
        };
        if self.trunk.as_ref().is_none_or(|line| line.auth.is_none()) {
            return false;
        }
        let challenge_header = if by_proxy { Header::ProxyAuthenticate } else { Header::WwwAuthenticate };
        let read = |value| Some((value, ServerChallenge::parse(value).ok()?.stale));
        let Some((value, is_stale)) = message.headers(challenge_header).find_map(read) else { return false };
        let refused = self.challenge.as_ref().filter(|stored| stored.uses == 1);
        if refused.is_some_and(|stored| stored.is_renewed || !is_stale) {
            return false;
        }
        let is_renewed = refused.is_some();
        self.challenge = Some(Challenge { value: value.to_owned(), by_proxy, uses: 0, is_renewed });
        true
    }

    /// The `Authorization` or `Proxy-Authorization` header for a request, once the peer has sent a challenge.
    pub(in crate::call) fn authorization(
        &mut self,
        leg: LegId,
        method: &Method,
        uri: &str,
    ) -> Option<(Header<'static>, String)> {
        let stored = self.challenge.as_mut()?;
        let auth = self.trunk.as_ref()?.auth.as_ref()?;
        let challenge = ServerChallenge::parse(&stored.value).ok()?;
        stored.uses = stored.uses.saturating_add(1);
        let ha1 = match challenge.algorithm {
            Algorithm::Md5 => ha1_md5,
            Algorithm::Sha256 => ha1_sha256,
        };
        let ha1 = ha1(&auth.username, challenge.realm, &auth.password.0);
        // The leg ID is random, and only the peer knows it.
        let cnonce = format!("{:016x}", leg.0 & u128::from(u64::MAX));
        let client =
            ClientCredentials { username: &auth.username, ha1: &ha1, cnonce: &cnonce, nc: stored.uses };
        let header = if stored.by_proxy { Header::ProxyAuthorization } else { Header::Authorization };
        Some((header, challenge.authorization(client, method.as_str(), uri)))
    }
}
