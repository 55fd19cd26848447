//! OpenID Connect Discovery: an issuer's endpoints.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use reqwest::Url;
use serde_json::Value;
use tandem_state::TenantId;
use tandem_state::identity::is_secure_url;

use super::{Client, is_same_issuer, quoted, text};
use crate::RemoteError;

const CACHED_FOR: Duration = Duration::from_secs(300);
const CACHED_MAX: usize = 1_000;
const URL_BYTES_MAX: usize = 2_048;

type Cache = BTreeMap<(TenantId, String), (Instant, Endpoints)>;

/// Anybody can start a login. The cache keeps that from causing a request to the issuer each time.
static CACHE: Mutex<Cache> = Mutex::new(BTreeMap::new());

#[derive(Debug, Clone)]
pub(super) struct Endpoints {
    /// The issuer as ID tokens spell it.
    pub(super) issuer: String,
    pub(super) authorization: Url,
    pub(super) token: Url,
    pub(super) keys: Url,
    pub(super) user_info: Option<Url>,
    pub(super) takes_basic_auth: bool,
}

impl Client<'_> {
    pub(super) async fn endpoints(&self) -> Result<Endpoints, RemoteError> {
        let key = (self.owner, self.provider.issuer.clone());
        let cached = CACHE.lock().unwrap_or_else(PoisonError::into_inner).get(&key).cloned();
        match cached {
            Some((at, endpoints)) if at.elapsed() < CACHED_FOR => Ok(endpoints),
            Some(_) | None => self.discover().await,
        }
    }

    pub(super) async fn discover(&self) -> Result<Endpoints, RemoteError> {
        let issuer = &self.provider.issuer;
        let url = format!("{}/.well-known/openid-configuration", issuer.trim_end_matches('/'));
        let endpoints = Endpoints::parse(&self.get(&url, "the discovery document").await?, issuer)?;
        let mut cache = CACHE.lock().unwrap_or_else(PoisonError::into_inner);
        if cache.len() >= CACHED_MAX {
            cache.clear();
        }
        cache.insert((self.owner, issuer.clone()), (Instant::now(), endpoints.clone()));
        Ok(endpoints)
    }
}

impl Endpoints {
    fn parse(document: &Value, issuer: &str) -> Result<Endpoints, RemoteError> {
        let named = text(document, "issuer");
        if !is_same_issuer(named, issuer) {
            return Err(format!(
                "the discovery document names the issuer {}; correct the issuer URL",
                quoted(named)
            )
            .into());
        }
        let endpoint = |name: &str| {
            let url = Url::parse(text(document, name)).ok();
            let url = url.filter(|url| is_secure_url(url.as_str()) && url.as_str().len() <= URL_BYTES_MAX);
            url.ok_or_else(|| format!("the discovery document has no HTTPS URL in {name}"))
        };
        let methods = document.get("token_endpoint_auth_methods_supported").and_then(Value::as_array);
        Ok(Endpoints {
            issuer: named.to_owned(),
            authorization: endpoint("authorization_endpoint")?,
            token: endpoint("token_endpoint")?,
            keys: endpoint("jwks_uri")?,
            user_info: endpoint("userinfo_endpoint").ok(),
            takes_basic_auth: methods.is_none_or(|all| all.iter().any(|one| one == "client_secret_basic")),
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_document_must_name_its_issuer_and_secure_endpoints() {
        let error = |name: &str, value: &str| {
            let mut document = json!({"issuer": "https://id.example/", "jwks_uri": "https://id.example/keys",
                "authorization_endpoint": "https://id.example/auth", "token_endpoint": "https://id.example/token"});
            document[name] = value.into();
            Endpoints::parse(&document, "https://id.example")
                .err()
                .map(|error| error.text)
                .unwrap_or_default()
        };
        assert_eq!(error("other", ""), "");
        assert!(error("issuer", "https://id.example/{tenantid}").contains("correct the issuer URL"));
        assert!(error("token_endpoint", "http://id.example/token").ends_with("token_endpoint"));
        assert!(error("authorization_endpoint", "javascript:void(0)").ends_with("authorization_endpoint"));
    }
}
