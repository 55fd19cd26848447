//! A login in progress, as the browser keeps it, and the checks of the URL to which the browser returns.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use reqwest::Url;
use ring::digest::{SHA256, digest};
use ring::rand::{SecureRandom, SystemRandom};
use tandem_state::ClusterTime;

use super::{is_same_issuer, quoted};

const VALID_MS: u64 = 15 * 60_000;

/// Why an identity provider's callback completes no login.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallbackError {
    #[error("the callback is not a URL")]
    NoUrl,
    #[error("the response belongs to another login; start it again")]
    OtherLogin,
    #[error("the identity provider refused the login: {}", quoted(.0))]
    Denied(String),
    #[error("the login has expired or was already used; start it again")]
    Expired,
}

/// A login in progress. It needs no signature of its own: a changed ticket gives another `state`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ticket {
    /// The identity provider's tenant. Empty for the provider.
    pub tenant: String,
    /// The identity provider's name.
    pub provider: String,
    pub(super) redirect_uri: String,
    until: u64,
    random: String,
}

impl Ticket {
    /// Starts a login at the console with this origin. `None` if the system has no randomness.
    ///
    /// Each identity provider has its own redirect URI, so that one tenant's server cannot obtain a code that another
    /// server has issued (the mix-up attack, RFC 9700 section 4.4).
    pub fn new(tenant: &str, provider: &str, origin: &str, now: ClusterTime) -> Option<Ticket> {
        let mut random = [0_u8; 24];
        SystemRandom::new().fill(&mut random).ok()?;
        let separator = if tenant.is_empty() { "" } else { "/" };
        Some(Ticket {
            tenant: tenant.to_owned(),
            provider: provider.to_owned(),
            redirect_uri: format!("{origin}/sso/{tenant}{separator}{provider}"),
            until: now.plus_ms(VALID_MS).0,
            random: URL_SAFE_NO_PAD.encode(random),
        })
    }

    pub fn encode(&self) -> String {
        let fields =
            serde_json::json!([self.tenant, self.provider, self.redirect_uri, self.until, self.random]);
        URL_SAFE_NO_PAD.encode(fields.to_string())
    }

    pub fn decode(text: &str) -> Option<Ticket> {
        let fields = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(text).ok()?);
        let (tenant, provider, redirect_uri, until, random) = fields.ok()?;
        Some(Ticket { tenant, provider, redirect_uri, until, random })
    }

    /// The authorization code in the callback URL, if that URL belongs to this login.
    pub(super) fn code_in(
        &self,
        callback: &str,
        state: &str,
        issuer: &str,
        now: ClusterTime,
    ) -> Result<String, CallbackError> {
        let url = Url::parse(callback).map_err(|_| CallbackError::NoUrl)?;
        let parameter = |name: &str| url.query_pairs().find(|(key, _)| key == name).map(|(_, value)| value);
        // Comparing digests reveals nothing about the expected value through timing.
        let hashed = |text: &str| digest(&SHA256, text.as_bytes()).as_ref().to_vec();
        let is_own = callback.split('?').next() == Some(self.redirect_uri.as_str())
            && parameter("state").is_some_and(|given| hashed(&given) == hashed(state))
            && parameter("iss").is_none_or(|given| is_same_issuer(&given, issuer));
        if !is_own {
            return Err(CallbackError::OtherLogin);
        }
        if let Some(error) = parameter("error") {
            let why = parameter("error_description").unwrap_or(error);
            return Err(CallbackError::Denied(why.into_owned()));
        }
        parameter("code").filter(|_| now.0 < self.until).map(String::from).ok_or(CallbackError::Expired)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_own_callback_gives_a_code_and_only_in_time() {
        let ticket = Ticket::new("acme", "entra", "https://pbx.example", ClusterTime(0)).unwrap();
        assert_eq!(Ticket::decode(&ticket.encode()).as_ref(), Some(&ticket));
        let code = |rest: &str, now| {
            ticket.code_in(
                &format!("https://pbx.example/sso/{rest}"),
                "s",
                "https://id.example",
                ClusterTime(now),
            )
        };
        assert_eq!(code("acme/entra?code=c&state=s&iss=https://id.example", 1), Ok("c".to_owned()));
        assert_eq!(code("acme/entra?code=c&state=s", VALID_MS), Err(CallbackError::Expired));
        assert!(
            code("acme/entra?error=access_denied&state=s", 1)
                .unwrap_err()
                .to_string()
                .contains("access_denied")
        );
        for foreign in [
            "acme/entra?code=c",
            "acme/entra?code=c&state=t",
            "globex/entra?code=c&state=s",
            "acme/entra?code=c&state=s&iss=https://other.example",
        ] {
            assert!(code(foreign, 1).unwrap_err().to_string().contains("another login"), "{foreign}");
        }
    }
}
