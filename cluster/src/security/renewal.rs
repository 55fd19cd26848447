//! Renews this node's certificate, with a new key, when less than a third of its lifetime is left.
//!
//! A full node holds the CA's key and issues its own certificate. A witness requests one from the other nodes in turn.
//! Established connections are unaffected; new ones use the new certificate.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tandem_state::NodeId;

use crate::leadership::clock::wall_s;
use crate::node::Node;
use crate::rpc::Method;
use crate::security::secrets::{Secrets, SecretsError};
use crate::security::tls::{CertificateError, CertificateRequest};
use crate::version::read_message;

/// The longest interval between expiry checks.
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(3600);
/// The delay after a failed renewal.
const RETRY: Duration = Duration::from_secs(5);
const RPC_TIMEOUT: Duration = Duration::from_secs(5);

/// The response to a certificate request: the certificate and its expiry in Unix seconds.
pub(super) type Issued = Result<(Vec<u8>, u64), String>;

/// Whether less than a third of the certificate's lifetime is left.
fn is_due(now_s: u64, until_s: u64, lifetime: Duration) -> bool {
    until_s.saturating_sub(now_s) < lifetime.as_secs() / 3
}

/// Renews before the node connects to any peer, because the certificate may have expired during a long outage. A node
/// without the CA's key relies on [`renew_periodically`], which works only while its certificate is valid.
pub(crate) fn renew_at_start(secrets: &Secrets, lifetime: Duration) -> Result<(), SecretsError> {
    let current = secrets.current();
    if current.authority.key.is_none() || !is_due(wall_s(), current.certificate.until_s, lifetime) {
        return Ok(());
    }
    let request = secrets.request()?;
    let until_s = wall_s().saturating_add(lifetime.as_secs());
    let issued = secrets.issue(secrets.node(), &request.der, until_s)?;
    secrets.renew(request.with_certificate(issued, until_s)?)
}

/// Renews the certificate whenever it is due, until the node stops.
pub(crate) async fn renew_periodically(node: Arc<Node>) {
    let lifetime = node.timing.certificate;
    loop {
        let until_s = node.secrets.current().certificate.until_s;
        #[expect(clippy::cast_precision_loss, reason = "a gauge is a float; 90 days are far below 2^52 s")]
        metrics::gauge!("tandem_certificate_remaining_seconds").set(until_s.saturating_sub(wall_s()) as f64);
        let mut wait = (lifetime / 30).clamp(Duration::from_secs(1), CHECK_INTERVAL_MAX);
        if is_due(wall_s(), until_s, lifetime) {
            match node.renew_certificate().await {
                Ok(()) => tracing::info!("renewed this node's certificate"),
                Err(why) => {
                    tracing::warn!(why, "cannot renew this node's certificate; retrying");
                    wait = RETRY;
                }
            }
        }
        tokio::time::sleep(wait).await;
    }
}

impl Node {
    async fn renew_certificate(&self) -> Result<(), String> {
        let request = self.secrets.request().map_err(|e| e.to_string())?;
        let (issued, until_s) = match self.certify(self.id(), &request.der) {
            Err(_) if self.secrets.current().authority.key.is_none() => {
                self.request_certificate(&request).await?
            }
            issued => issued?,
        };
        let certificate = request.with_certificate(issued, until_s).map_err(|e| e.to_string())?;
        let secrets = Arc::clone(&self.secrets);
        let stored = tokio::task::spawn_blocking(move || secrets.renew(certificate)).await;
        stored.map_err(|e| e.to_string())?.map_err(|e| e.to_string())
    }

    /// Issues a certificate for an authenticated member.
    pub(crate) fn certify(&self, node: NodeId, request: &[u8]) -> Issued {
        let until_s = wall_s().saturating_add(self.timing.certificate.as_secs());
        let issued =
            self.secrets.issue(node, request, until_s).map_err(|e: CertificateError| e.to_string())?;
        Ok((issued, until_s))
    }

    async fn request_certificate(&self, request: &CertificateRequest) -> Issued {
        let mut last_error = "this node has no peers".to_owned();
        for other in self.others() {
            match self.request_certificate_from(other, request).await {
                Ok(issued) => return Ok(issued),
                Err(why) => last_error = why,
            }
        }
        Err(last_error)
    }

    pub(super) async fn request_certificate_from(
        &self,
        issuer: NodeId,
        request: &CertificateRequest,
    ) -> Issued {
        let answer =
            self.peers.call(issuer, Method::Certify, Bytes::from(request.der.clone()), RPC_TIMEOUT).await;
        read_message::<Issued>(&answer.map_err(|e| e.to_string())?).map_err(|e| e.to_string())?
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_due_when_less_than_a_third_of_its_life_is_left() {
        let lifetime = Duration::from_secs(90);
        assert!(!is_due(1_000, 1_090, lifetime) && !is_due(1_060, 1_090, lifetime));
        assert!(is_due(1_061, 1_090, lifetime) && is_due(5_000, 1_090, lifetime));
    }
}
