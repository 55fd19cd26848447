//! JSON types for the certificates that the cluster orders by ACME.

use serde::{Deserialize, Serialize};
use tandem_state::certificates::{CertificateKey, ManagedCertificate};
use tandem_state::{ClusterTime, State, TenantId};
use utoipa::ToSchema;

use crate::time::rfc3339;

/// The state of a name: `not_requested` for one that a tenant could request, `pending` until its first certificate
/// arrives, `failed` while that order fails, and then `valid` or `expired`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum CertificateState {
    NotRequested,
    Pending,
    Failed,
    Valid,
    Expired,
}

impl CertificateState {
    pub fn of(row: &ManagedCertificate, now: ClusterTime) -> CertificateState {
        match (&row.issued, row.valid(now)) {
            (_, Some(_)) => CertificateState::Valid,
            (Some(_), None) => CertificateState::Expired,
            (None, None) if row.error.is_empty() => CertificateState::Pending,
            (None, None) => CertificateState::Failed,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            CertificateState::NotRequested => "not_requested",
            CertificateState::Pending => "pending",
            CertificateState::Failed => "failed",
            CertificateState::Valid => "valid",
            CertificateState::Expired => "expired",
        }
    }
}

/// A DNS name, and the TLS certificate that the nodes present for it. The private key is never shown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CertificateView {
    /// Name. The DNS name. Example: `"acme.example.com"`.
    pub name: String,
    /// Tenant. The name's owner, or `null` for the provider. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Nodes. The nodes that list the name in `acme.names`. Example: `["n1"]`.
    pub nodes: Vec<String>,
    /// State. Whether the name has a certificate. Example: `"valid"`.
    pub state: CertificateState,
    /// Key type. `ecdsa` or `rsa`, or `null` without a certificate. Example: `"ecdsa"`.
    pub key_type: Option<String>,
    /// Expires. The end of the certificate's validity, or `null`.
    #[schema(format = DateTime)]
    pub expires_at: Option<String>,
    /// Next order. When the name is renewed or tried again, or `null` if it is not requested.
    #[schema(format = DateTime)]
    pub next_order_at: Option<String>,
    /// Last error. Why the last attempt failed, or `null` if it succeeded.
    /// Example: `"acme.example.com does not lead to this cluster; check its DNS records"`.
    pub last_error: Option<String>,
}

impl CertificateView {
    /// The view of a name, which need not have a row.
    pub fn of(view: &State, key: &CertificateKey) -> CertificateView {
        let (owner, name) = key;
        let (row, is_providers) = (view.certificates.by_name().get(key), *owner == TenantId::PROVIDER);
        let issued = row.and_then(|row| row.issued.as_ref());
        let nodes = if is_providers { view.certificates.nodes_with(&view.nodes, name) } else { Vec::new() };
        let nodes = nodes.iter().filter_map(|node| view.nodes.records().get(node));
        let next_order = |row: &ManagedCertificate| {
            let is_routine = !row.is_renewal_requested && row.attempts == 0;
            let renewal = issued.filter(|_| is_routine).map(|issued| issued.renews_at());
            rfc3339(row.retry_at.max(renewal.unwrap_or(view.time)))
        };
        CertificateView {
            name: name.clone(),
            tenant: (!is_providers).then(|| view.tenant_name(*owner)),
            nodes: nodes.map(|node| node.name.clone()).collect(),
            state: row.map_or(CertificateState::NotRequested, |row| CertificateState::of(row, view.time)),
            key_type: issued.map(|issued| if issued.is_rsa { "rsa" } else { "ecdsa" }.to_owned()),
            expires_at: issued.map(|issued| rfc3339(issued.not_after)),
            next_order_at: row.map(next_order),
            last_error: row.map(|row| row.error.clone()).filter(|error| !error.is_empty()),
        }
    }
}
