//! The network of a request's client, by which a dual-stack node chooses the family of the addresses that it hands out.

use std::net::IpAddr;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, header};

use crate::api::Api;
use crate::connections::ConnectionSlot;
use crate::problem::Problem;

/// `None` behind a reverse proxy, whose address says nothing about the client.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ClientNetwork(pub(crate) Option<IpAddr>);

impl ClientNetwork {
    /// A proxy on the node's own machine need not add a header. The /64 network of `::1` is `::`.
    pub(crate) fn of(source: IpAddr, headers: &HeaderMap) -> ClientNetwork {
        let is_local = source.is_loopback() || source.is_unspecified();
        ClientNetwork((!is_local && !is_proxied(headers)).then_some(source))
    }
}

/// Whether a reverse proxy has marked the request.
pub(crate) fn is_proxied(headers: &HeaderMap) -> bool {
    headers.contains_key(header::FORWARDED) || headers.contains_key("x-forwarded-for")
}

impl FromRequestParts<Api> for ClientNetwork {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _api: &Api) -> Result<Self, Problem> {
        let source = parts.extensions.get::<ConnectionSlot>().map(ConnectionSlot::source);
        Ok(source.map_or(ClientNetwork(None), |source| ClientNetwork::of(source, &parts.headers)))
    }
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn a_proxy_is_not_taken_for_the_client() {
        let is_known = |source: &str, headers: &HeaderMap| {
            ClientNetwork::of(tandem_fair_slots::network(source.parse().unwrap()), headers).0.is_some()
        };
        let mut headers = HeaderMap::new();
        let sources = ["192.0.2.7", "2001:db8::7", "127.0.0.1", "::1"];
        assert_eq!(sources.map(|source| is_known(source, &headers)), [true, true, false, false]);
        headers.insert("x-forwarded-for", HeaderValue::from_static("192.0.2.8"));
        assert!(!is_known("2001:db8::7", &headers));
    }
}
