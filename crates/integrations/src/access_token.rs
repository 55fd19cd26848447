//! OAuth access tokens of the provider's or a tenant's own accounts, cached until shortly before they expire.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::{RemoteError, Response};

/// A token is renewed this long before its end, so that it cannot expire during a request.
const MARGIN: Duration = Duration::from_secs(120);
/// The cache starts afresh when it has this many accounts, most of which are then obsolete.
const ACCOUNTS_MAX: usize = 10_000;

pub(crate) struct AccessToken {
    text: String,
    until: Instant,
}

impl AccessToken {
    pub(crate) fn new(text: String, lifetime: Duration) -> AccessToken {
        AccessToken { text, until: Instant::now() + lifetime }
    }

    /// Reads a token response (RFC 6749 section 5.1).
    pub(crate) fn from_response(response: Response) -> Result<AccessToken, RemoteError> {
        let body = response.json().unwrap_or_default();
        let text = body.get("access_token").and_then(Value::as_str).filter(|_| response.status.is_success());
        let Some(text) = text else {
            let code = body.get("error").and_then(Value::as_str).map_or_else(String::new, error_code);
            return Err(format!("the login gave no token: {}{code}", response.status).into());
        };
        let seconds = body.get("expires_in").and_then(Value::as_u64).unwrap_or(3_600).min(86_400);
        Ok(AccessToken::new(text.to_owned(), Duration::from_secs(seconds).saturating_sub(MARGIN)))
    }
}

/// A server's error code as the end of a message. Free text is left out, because it may repeat a secret.
pub(crate) fn error_code(code: &str) -> String {
    let is_code =
        (1..=60).contains(&code.len()) && code.bytes().all(|b| b.is_ascii_alphabetic() || b == b'_');
    if is_code { format!(" ({code})") } else { String::new() }
}

type Slot = Arc<tokio::sync::Mutex<Option<AccessToken>>>;

/// The tokens by account. A key holds all of an account's credentials, so that changed ones get a new token.
#[derive(Default)]
pub(crate) struct TokenCache(Mutex<BTreeMap<Vec<String>, Slot>>);

impl TokenCache {
    /// The account's valid token, or else the result of `login`. Concurrent requests share one login.
    pub(crate) async fn get(
        &self,
        account: &[&str],
        login: impl Future<Output = Result<AccessToken, RemoteError>>,
    ) -> Result<String, RemoteError> {
        let slot = self.slot(account);
        let mut cached = slot.lock().await;
        match &*cached {
            Some(token) if token.until > Instant::now() => Ok(token.text.clone()),
            _ => Ok(cached.insert(login.await?).text.clone()),
        }
    }

    /// Drops a token that the server has refused.
    pub(crate) async fn forget(&self, account: &[&str]) {
        *self.slot(account).lock().await = None;
    }

    fn slot(&self, account: &[&str]) -> Slot {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if slots.len() >= ACCOUNTS_MAX {
            slots.clear();
        }
        Arc::clone(slots.entry(account.iter().map(|part| (*part).to_owned()).collect()).or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn login(text: &str, seconds: u64) -> Result<AccessToken, RemoteError> {
        Ok(AccessToken::new(text.to_owned(), Duration::from_secs(seconds)))
    }

    #[tokio::test]
    async fn a_token_is_reused_until_it_expires_or_is_refused() {
        let cache = TokenCache::default();
        assert_eq!(cache.get(&["a"], login("expired", 0)).await.unwrap(), "expired");
        assert_eq!(cache.get(&["a"], login("first", 3_600)).await.unwrap(), "first");
        assert_eq!(cache.get(&["a"], login("unused", 3_600)).await.unwrap(), "first");
        assert_eq!(cache.get(&["b"], login("other", 3_600)).await.unwrap(), "other");
        cache.forget(&["a"]).await;
        assert_eq!(cache.get(&["a"], login("second", 3_600)).await.unwrap(), "second");
    }
}
