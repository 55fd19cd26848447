//! Decides which clients may read `/metrics`, and which of them see the series that name tenants.

use std::sync::Arc;

use axum::http::request::Parts;
use subtle::ConstantTimeEq;
use tandem_state::State;
use tandem_state::config::UserRole;

use crate::problem::Problem;
use crate::proxies::is_proxied;
use crate::session::{TokenIdentity, bearer};
use crate::token;

/// The names of the metrics with the label `tenant` start with this text.
const TENANT_PREFIX: &str = "tandem_tenant_";

/// A node's settings for `/metrics`.
#[derive(Clone, Default)]
pub struct MetricsAccess {
    /// The bearer token that a scraper must send. Without one, anybody may scrape.
    pub token: Option<Arc<str>>,
    /// The API listens on a loopback address, so a direct client runs on the node's own machine.
    pub is_loopback: bool,
}

impl MetricsAccess {
    /// Returns whether the client sees the tenants' series, or an error if it may not scrape. Needs no quorum.
    pub fn shows_tenants(&self, view: &State, request: &Parts) -> Result<bool, Problem> {
        let is_token =
            |sent: &str| self.token.as_ref().is_some_and(|own| own.as_bytes().ct_eq(sent.as_bytes()).into());
        if bearer(request).is_ok_and(|sent| is_token(sent) || is_operator(view, sent)) {
            return Ok(true);
        }
        if self.token.is_some() {
            return Err(Problem::unauthorized(
                "send Authorization: Bearer TOKEN, with the token in this node's api.metrics_token_file",
            ));
        }
        Ok(self.is_loopback && !is_proxied(&request.headers))
    }
}

fn is_operator(view: &State, secret: &str) -> bool {
    token::find(view, secret).is_some_and(|(owner, token)| {
        !token.once
            && !token.is_for_phones()
            && TokenIdentity::of(view, owner, token).shown_role() == UserRole::Operator
    })
}

/// Removes the samples that name tenants from a page of metrics.
pub fn without_tenants(page: &str) -> String {
    page.split_inclusive('\n').filter(|line| !line.starts_with(TENANT_PREFIX)).collect()
}

#[cfg(test)]
mod tests {
    use axum::http::Request;

    use super::*;

    fn shows(token: Option<&str>, is_loopback: bool, (name, value): (&str, &str)) -> Option<bool> {
        let (request, ()) = Request::builder().header(name, value).body(()).unwrap().into_parts();
        let access = MetricsAccess { token: token.map(Arc::from), is_loopback };
        access.shows_tenants(&State::default(), &request).ok()
    }

    #[test]
    fn a_configured_token_is_required_even_on_loopback() {
        let with = |value| shows(Some("secret"), true, ("authorization", value));
        assert_eq!(
            ["Bearer secret", "Bearer secre", "Bearer ", "secret"].map(with),
            [Some(true), None, None, None]
        );
    }

    #[test]
    fn without_a_token_only_a_local_client_sees_tenants() {
        assert_eq!(shows(None, true, ("accept", "*/*")), Some(true));
        assert_eq!(shows(None, true, ("x-forwarded-for", "192.0.2.7")), Some(false));
        assert_eq!(shows(None, false, ("authorization", "Bearer wrong")), Some(false));
        let page = "tandem_tenant_calls_active{tenant=\"acme\"} 1\ntandem_tenants_restricted 0\n";
        assert_eq!(without_tenants(page), "tandem_tenants_restricted 0\n");
    }
}
