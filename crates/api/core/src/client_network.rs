//! The network of a request's client, by which a dual-stack node chooses the family of the addresses that it hands out.

use std::net::IpAddr;

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;

use crate::api::Api;
use crate::connections::ConnectionSlot;
use crate::problem::Problem;
use crate::proxies::is_proxied;

/// `None` behind a reverse proxy that is not trusted, whose address says nothing about the client.
#[derive(Debug, Clone, Copy)]
pub struct ClientNetwork(pub Option<IpAddr>);

impl ClientNetwork {
    /// A proxy on the node's own machine need not add a header. The /64 network of `::1` is `::`.
    pub fn of(connection: &ConnectionSlot, headers: &HeaderMap) -> ClientNetwork {
        let source = connection.source();
        let is_direct = !source.is_loopback() && !source.is_unspecified() && !is_proxied(headers);
        ClientNetwork((is_direct || connection.forwarded_for().is_some()).then_some(source))
    }
}

impl FromRequestParts<Api> for ClientNetwork {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _api: &Api) -> Result<Self, Problem> {
        let connection = parts.extensions.get::<ConnectionSlot>();
        Ok(connection.map_or(ClientNetwork(None), |connection| ClientNetwork::of(connection, &parts.headers)))
    }
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn a_proxy_is_not_taken_for_the_client() {
        let is_known = |source: &str, headers: &HeaderMap| {
            ClientNetwork::of(
                &crate::connections::ConnectionPools::new(4).admit(source.parse().unwrap()),
                headers,
            )
            .0
            .is_some()
        };
        let mut headers = HeaderMap::new();
        let sources = ["192.0.2.7", "2001:db8::7", "127.0.0.1", "::1"];
        assert_eq!(sources.map(|source| is_known(source, &headers)), [true, true, false, false]);
        headers.insert("x-forwarded-for", HeaderValue::from_static("192.0.2.8"));
        assert!(!is_known("2001:db8::7", &headers));
    }
}
