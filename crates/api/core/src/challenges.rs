//! Answers the HTTP-01 challenges of an ACME server (RFC 8555 section 8.3), on any node and also without a quorum.

use std::time::Duration;

use axum::Router;
use axum::http::{StatusCode, Uri};
use axum::routing::get;
use futures_util::future::BoxFuture;
use tandem_cluster::Cluster;
use tandem_integrations::acme::CHALLENGE_PATH;
use tokio::net::TcpListener;

use crate::side_port::serve_side_port;
use crate::tls::Certificate;

const CLIENT_TIMEOUT: Duration = Duration::from_secs(10);

pub fn routes<S: Clone + Send + Sync + 'static>(cluster: &Cluster) -> Router<S> {
    let cluster = cluster.clone();
    let answer = move |uri: Uri| {
        let token = uri.path().strip_prefix(CHALLENGE_PATH).unwrap_or_default();
        std::future::ready(cluster.view().certificates.key_authorization(token).ok_or(StatusCode::NOT_FOUND))
    };
    Router::new().route(&format!("{CHALLENGE_PATH}{{token}}"), get(answer))
}

/// Serves the challenges, and nothing else, in plain HTTP.
pub fn serve_challenges(cluster: &Cluster, listener: TcpListener) -> BoxFuture<'static, ()> {
    Box::pin(serve_side_port(routes(cluster), listener, Certificate::default(), CLIENT_TIMEOUT))
}
