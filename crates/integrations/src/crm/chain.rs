//! Runs the steps of a template against a CRM, with its authentication.

use std::time::Duration;

use reqwest::{RequestBuilder, StatusCode};
use tandem_state::crm::{CrmAuthKind, CrmRequest};
use tokio::time::Instant;

use super::placeholders::{FillError, fill};
use super::session::{Session, Token};
use super::{Variables, display_line, json_path, request, value};
use crate::{Egress, ErrorKind, RemoteError, Response, send};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const RESPONSE_BYTES_MAX: usize = 1024 * 1024;
const MESSAGE_BYTES_MAX: usize = 200;
/// The lifetime of a token whose response gives none, and the most that is believed.
const TOKEN_S_MAX: u64 = 3_600;

impl Session {
    /// Runs steps on `variables`, to which it adds the connection's own.
    pub(super) async fn run(
        &self,
        egress: &Egress,
        steps: &[CrmRequest],
        mut variables: Variables,
    ) -> Result<Variables, RemoteError> {
        self.run_steps(egress, steps, &mut variables).await?;
        Ok(variables)
    }

    /// Returns whether any step has sent a request.
    pub(super) async fn run_steps(
        &self,
        egress: &Egress,
        steps: &[CrmRequest],
        variables: &mut Variables,
    ) -> Result<bool, RemoteError> {
        variables.extend(self.connection.variables());
        let mut has_sent = false;
        for step in steps {
            if request::is_due(step, variables) {
                let response = match step.path.is_empty() {
                    true => None,
                    false => Some(self.exchange(egress, step, variables).await?),
                };
                has_sent |= response.is_some();
                self.finish_step(step, response, variables)?;
            }
        }
        Ok(has_sent)
    }

    /// Sends a request. After a 401, it fetches a new OAuth token and tries once more.
    async fn exchange(
        &self,
        egress: &Egress,
        step: &CrmRequest,
        variables: &Variables,
    ) -> Result<Response, RemoteError> {
        let mut refused = None;
        loop {
            let token = self.token(egress, refused.as_deref()).await?;
            let request = request::build(egress, &self.connection, step, variables)?;
            let response =
                send(self.authenticate(request, &token)?, REQUEST_TIMEOUT, RESPONSE_BYTES_MAX).await?;
            if response.status != StatusCode::UNAUTHORIZED || token.is_empty() || refused.is_some() {
                return Ok(response);
            }
            refused = Some(token);
        }
    }

    fn authenticate(&self, request: RequestBuilder, token: &str) -> Result<RequestBuilder, FillError> {
        let (auth, mut variables) = (&self.connection.template.auth, self.connection.variables());
        variables.insert("access_token".to_owned(), token.to_owned());
        let header = if auth.header.is_empty() { "authorization" } else { auth.header.as_str() };
        Ok(match auth.kind {
            CrmAuthKind::None => request,
            CrmAuthKind::Basic => self.with_basic(request)?,
            CrmAuthKind::Oauth2 if auth.value.is_empty() => request.header(header, format!("Bearer {token}")),
            CrmAuthKind::Header | CrmAuthKind::Oauth2 => {
                request.header(header, fill(&auth.value, &variables)?)
            }
        })
    }

    fn with_basic(&self, request: RequestBuilder) -> Result<RequestBuilder, FillError> {
        let (auth, variables) = (&self.connection.template.auth, self.connection.variables());
        if auth.username.is_empty() {
            return Ok(request);
        }
        Ok(request.basic_auth(fill(&auth.username, &variables)?, Some(fill(&auth.password, &variables)?)))
    }

    /// The OAuth token, other than the `refused` one. It is empty for other kinds of authentication.
    async fn token(&self, egress: &Egress, refused: Option<&str>) -> Result<String, RemoteError> {
        if self.connection.template.auth.kind != CrmAuthKind::Oauth2 {
            return Ok(String::new());
        }
        // The lock makes concurrent requests share one login.
        let mut known = self.token.lock().await;
        let is_usable =
            |token: &&Token| token.expires > Instant::now() && Some(token.text.as_str()) != refused;
        if let Some(token) = known.as_ref().filter(is_usable) {
            return Ok(token.text.clone());
        }
        // Without a status, no call is suspected of the failure.
        let failed = |error: RemoteError| RemoteError::from(format!("the login failed: {error}"));
        Ok(known.insert(self.log_in(egress).await.map_err(failed)?).text.clone())
    }

    async fn log_in(&self, egress: &Egress) -> Result<Token, RemoteError> {
        let mut variables = self.connection.variables();
        for step in &self.connection.template.auth.token {
            if request::is_due(step, &variables) {
                let mut response = None;
                if !step.path.is_empty() {
                    let request =
                        self.with_basic(request::build(egress, &self.connection, step, &variables)?)?;
                    response = Some(send(request, REQUEST_TIMEOUT, RESPONSE_BYTES_MAX).await?);
                }
                self.finish_step(step, response, &mut variables)?;
            }
        }
        let lifetime_s = value(&variables, "expires_in").parse().unwrap_or(TOKEN_S_MAX).min(TOKEN_S_MAX);
        let text = variables.remove("access_token").ok_or_else(|| "the response has no token".to_owned())?;
        Ok(Token { text, expires: Instant::now() + Duration::from_secs(lifetime_s * 9 / 10) })
    }

    fn finish_step(
        &self,
        step: &CrmRequest,
        response: Option<Response>,
        variables: &mut Variables,
    ) -> Result<(), RemoteError> {
        let is_ignored = |response: &Response| step.ignore.contains(&response.status.as_u16().into());
        if let Some(response) = response.filter(|response| !is_ignored(response)) {
            if !response.status.is_success() {
                return Err(self.failure(&response, format!("the CRM responded with {}", response.status)));
            }
            if !step.read.is_empty() && response.status != StatusCode::NO_CONTENT {
                let json = response.json().map_err(|why| format!("{why}; check the CRM's URL"))?;
                request::read(step, &json, variables)?;
            }
            if let Some(name) = step.require.iter().find(|name| value(variables, name).is_empty()) {
                return Err(self.failure(&response, format!("the CRM's response lacks `{name}`")));
            }
        }
        let computed = request::filled(&step.set, variables)?;
        variables.extend(computed);
        Ok(())
    }

    /// Adds the CRM's own message, without any secret that it repeats.
    fn failure(&self, response: &Response, mut text: String) -> RemoteError {
        let json = response.json().unwrap_or_default();
        if let Some(message) = json_path::texts(&json, &self.connection.template.error).next() {
            let secrets = self.connection.crm.secrets.values().filter(|secret| !secret.0.is_empty());
            let message = secrets.fold(message, |message, secret| message.replace(&secret.0, "***"));
            text = format!("{text}: {}", display_line(&message, MESSAGE_BYTES_MAX));
        }
        let text = with_advice(text, response.status);
        let error = response.error(text);
        if response.status == StatusCode::CONFLICT { error.with_kind(ErrorKind::Rejected) } else { error }
    }
}

fn with_advice(text: String, status: StatusCode) -> String {
    let advice = match status.as_u16() {
        401 => "check the key or the password",
        403 => "check the key and its permissions in the CRM",
        _ => return text,
    };
    format!("{}; {advice}", text.trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_of_the_credentials_says_what_to_check() {
        let text = |status| with_advice("No.".to_owned(), status);
        assert_eq!(text(StatusCode::UNAUTHORIZED), "No; check the key or the password");
        assert_eq!(text(StatusCode::FORBIDDEN), "No; check the key and its permissions in the CRM");
        assert_eq!(text(StatusCode::BAD_GATEWAY), "No.");
    }
}
