//! Access tokens for mail relays that take XOAUTH2, by the client credentials grant (RFC 6749 section 4.4).

use std::time::Duration;

use reqwest::Method;
use tandem_state::TenantId;
use tandem_state::config::MailOauth;

use crate::access_token::{AccessToken, TokenCache};
use crate::{Egress, RemoteError};

const RESPONSE_BYTES_MAX: usize = 64 * 1024;

/// The cached tokens of all relays.
#[derive(Default)]
pub struct MailTokens(TokenCache);

impl MailTokens {
    /// A valid token. `timeout` includes the wait for another mail's request. The error holds no URL or secret.
    pub async fn get(
        &self,
        egress: &Egress,
        oauth: &MailOauth,
        timeout: Duration,
    ) -> Result<String, RemoteError> {
        let account = account(oauth);
        let token = tokio::time::timeout(timeout, self.0.get(&account, log_in(egress, oauth, timeout))).await;
        let token = token.unwrap_or_else(|_| Err("the request timed out".into()));
        token.map_err(|error| error.context("cannot get an access token"))
    }

    /// Drops a token that the relay has refused.
    pub async fn forget(&self, oauth: &MailOauth) {
        self.0.forget(&account(oauth)).await;
    }
}

fn account(oauth: &MailOauth) -> [&str; 4] {
    [&oauth.token_url, &oauth.client_id, &oauth.client_secret.0, &oauth.scope]
}

async fn log_in(egress: &Egress, oauth: &MailOauth, timeout: Duration) -> Result<AccessToken, RemoteError> {
    let mut form = vec![
        ("grant_type", "client_credentials"),
        ("client_id", oauth.client_id.as_str()),
        ("client_secret", oauth.client_secret.0.as_str()),
        ("scope", oauth.scope.as_str()),
    ];
    form.retain(|(_, value)| !value.is_empty());
    let request = egress.request(TenantId::PROVIDER, Method::POST, &oauth.token_url)?.form(&form);
    AccessToken::from_response(crate::send(request, timeout, RESPONSE_BYTES_MAX).await?)
}
