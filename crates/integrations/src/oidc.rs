//! The OpenID Connect client: the authorization code flow with PKCE.
//!
//! No node stores a login in progress. The browser keeps a [`Ticket`], from which any node derives the same `state`,
//! `nonce` and PKCE verifier with the cluster key.

mod discovery;
mod id_token;
mod person;
mod ticket;

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use reqwest::{Method, RequestBuilder, Url};
use ring::digest;
use serde_json::Value;
use tandem_state::Counterpart;
use tandem_state::TenantId;
use tandem_state::config::IdentityProvider;

use crate::percent::percent_encode;
use crate::{Egress, RemoteError, Response};
use discovery::Endpoints;
pub use person::{EmailError, Person};
pub use ticket::{CallbackError, Ticket};

const TIMEOUT: Duration = Duration::from_secs(5);
const RESPONSE_BYTES_MAX: usize = 256 * 1024;
/// The longest text of the identity provider in an error.
const QUOTED_CHARS_MAX: usize = 200;

/// The reason why a login failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LoginError {
    /// The callback is invalid or late, or the identity provider turned the person down.
    Refused(String),
    /// The identity provider is down, or it or its resource is misconfigured.
    Provider(RemoteError),
}

impl From<RemoteError> for LoginError {
    fn from(error: RemoteError) -> LoginError {
        LoginError::Provider(error)
    }
}

/// The client of one identity provider.
pub struct Client<'a> {
    pub egress: &'a Egress,
    pub owner: TenantId,
    pub provider: &'a IdentityProvider,
}

impl Client<'_> {
    /// The URL at which the browser starts the login.
    pub async fn authorization_url(&self, ticket: &Ticket) -> Result<String, RemoteError> {
        let found = self.endpoints().await.inspect_err(|error| self.report(Some(error)));
        let mut url = found?.authorization;
        let challenge = digest::digest(&digest::SHA256, self.derived("verifier", ticket).as_bytes());
        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("scope", "openid email profile")
            .append_pair("client_id", &self.provider.client_id)
            .append_pair("redirect_uri", &ticket.redirect_uri)
            .append_pair("state", &self.derived("state", ticket))
            .append_pair("nonce", &self.derived("nonce", ticket))
            .append_pair("code_challenge", &URL_SAFE_NO_PAD.encode(challenge))
            .append_pair("code_challenge_method", "S256");
        Ok(url.into())
    }

    /// Redeems the code in the URL to which the browser returned, and says who has logged in.
    pub async fn finish(&self, ticket: &Ticket, callback: &str) -> Result<Person, LoginError> {
        let (state, now) = (self.derived("state", ticket), self.egress.cluster().view().time);
        let code = ticket
            .code_in(callback, &state, &self.provider.issuer, now)
            .map_err(|why| LoginError::Refused(why.to_string()))?;
        let result = self.redeem(ticket, &code).await;
        match &result {
            Ok(_) => self.report(None),
            Err(LoginError::Provider(error)) => self.report(Some(error)),
            Err(LoginError::Refused(_)) => {}
        }
        result
    }

    /// Checks the discovery document and the signing keys. Only a login shows whether the client secret is right.
    pub async fn check(&self) -> Result<(), RemoteError> {
        let result = async {
            let keys = self.get(self.discover().await?.keys.as_str(), "the signing keys").await?;
            id_token::check_keys(&keys)
        };
        let result = result.await;
        self.report(result.as_ref().err());
        result
    }

    /// The keys are fetched for each login, so a rotation takes effect at once.
    async fn redeem(&self, ticket: &Ticket, code: &str) -> Result<Person, LoginError> {
        let endpoints = self.endpoints().await?;
        let tokens = self.tokens(&endpoints, ticket, code).await?;
        let keys = self.get(endpoints.keys.as_str(), "the signing keys").await?;
        let expected = id_token::Expected {
            issuer: &endpoints.issuer,
            client_id: &self.provider.client_id,
            nonce: &self.derived("nonce", ticket),
            now_s: jiff::Timestamp::now().as_second(),
        };
        let mut claims = id_token::verify(text(&tokens, "id_token"), &keys, &expected)?;
        if text(&claims, "email").is_empty()
            && let Some(url) = &endpoints.user_info
        {
            let request = self.request(Method::GET, url.as_str())?.bearer_auth(text(&tokens, "access_token"));
            person::add_user_info(&mut claims, &fetch(request, "the user's details").await?)?;
        }
        Ok(Person::of(&claims, self.provider))
    }

    async fn tokens(&self, endpoints: &Endpoints, ticket: &Ticket, code: &str) -> Result<Value, LoginError> {
        let (id, secret) = (self.provider.client_id.as_str(), self.provider.client_secret.0.as_str());
        let verifier = self.derived("verifier", ticket);
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", ticket.redirect_uri.as_str()),
            ("code_verifier", verifier.as_str()),
        ];
        let mut request = self.request(Method::POST, endpoints.token.as_str())?;
        if secret.is_empty() {
            form.push(("client_id", id));
        } else if endpoints.takes_basic_auth {
            // RFC 6749 section 2.3.1.
            request = request.basic_auth(percent_encode(id), Some(percent_encode(secret)));
        } else {
            form.extend([("client_id", id), ("client_secret", secret)]);
        }
        let response = crate::send(request.form(&form), TIMEOUT, RESPONSE_BYTES_MAX).await;
        tokens_in(response.map_err(|error| error.context("cannot redeem the code"))?)
    }

    /// A secret of one login. It also covers the issuer, so that a code never goes to a server that was set later.
    fn derived(&self, purpose: &str, ticket: &Ticket) -> String {
        let purpose = format!("single sign-on {purpose} {} {}", ticket.encode(), self.provider.issuer);
        URL_SAFE_NO_PAD.encode(self.egress.cluster().derived_key(&purpose))
    }

    fn request(&self, method: Method, url: &str) -> Result<RequestBuilder, RemoteError> {
        Ok(self.egress.request(self.owner, method, url)?.header("accept", "application/json"))
    }

    async fn get(&self, url: &str, what: &str) -> Result<Value, RemoteError> {
        fetch(self.request(Method::GET, url)?, what).await
    }

    fn report(&self, error: Option<&RemoteError>) {
        let counterpart = Counterpart::of::<IdentityProvider>(self.owner, &self.provider.name);
        self.egress.report(counterpart, error.map(|error| error.text.as_str()));
    }
}

async fn fetch(request: RequestBuilder, what: &str) -> Result<Value, RemoteError> {
    let response = crate::send(request, TIMEOUT, RESPONSE_BYTES_MAX).await.and_then(Response::success);
    response
        .and_then(|response| response.json())
        .map_err(|error| error.context(&format!("cannot read {what}")))
}

/// Anybody can present a wrong code, so `invalid_grant` is not the identity provider's fault.
fn tokens_in(response: Response) -> Result<Value, LoginError> {
    let body = response.json().unwrap_or_default();
    let error = match text(&body, "error") {
        "" if response.status.is_success() => return Ok(body),
        "" => format!("the server responded with {}", response.status),
        "invalid_grant" => return Err(LoginError::Refused(CallbackError::Expired.to_string())),
        "invalid_client" => "the server does not accept the client ID and secret".to_owned(),
        error => format!("the server responded with {}", quoted(error)),
    };
    Err(LoginError::Provider(response.error(error).context("cannot redeem the code")))
}

/// A string member of a JSON object, or an empty string.
fn text<'a>(object: &'a Value, name: &str) -> &'a str {
    object.get(name).and_then(Value::as_str).unwrap_or_default()
}

fn quoted(text: &str) -> String {
    format!("{:?}", text.chars().take(QUOTED_CHARS_MAX).collect::<String>())
}

fn is_same_issuer(one: &str, other: &str) -> bool {
    one.trim_end_matches('/') == other.trim_end_matches('/')
}

/// The origin of an HTTP URL, such as `https://pbx.example.com`.
pub fn origin_of(url: &str) -> Option<String> {
    let url = Url::parse(url).ok().filter(|url| ["http", "https"].contains(&url.scheme()))?;
    Some(url.origin().ascii_serialization())
}
