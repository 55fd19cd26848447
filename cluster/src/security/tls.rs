//! Mutual TLS 1.3 between nodes, with the cluster's own CA and one certificate for each node.
//!
//! A certificate names the cluster and the node, so the peer is authenticated before any message is exchanged. It does
//! not imply membership: each handshake checks in the state that the node was not removed (`rpc::handshake`). Public
//! CAs, revocation lists and session resumption are not used, so every connection does a full handshake.

mod authority;
mod ends;
mod pinned;

pub(crate) use authority::{Authority, CertificateError, CertificateRequest, NodeCertificate};
pub(crate) use ends::{PeerCertificate, TlsContext, explain};
pub(crate) use pinned::connect_pinned;

use rustls::pki_types::{DnsName, ServerName};
use tandem_state::{ClusterId, NodeId};

/// SHA-256 of a CA's public key (its SubjectPublicKeyInfo).
pub(crate) type Pin = [u8; 32];

/// The name that all nodes of a cluster share. A joining node verifies it, because it knows no node ids.
fn cluster_name(cluster: ClusterId) -> String {
    format!("{cluster}.tandem.internal")
}

/// The name of one node.
fn node_name(cluster: ClusterId, node: NodeId) -> String {
    format!("{node}.{}", cluster_name(cluster))
}

fn server_name(name: &str) -> ServerName<'static> {
    let name = DnsName::try_from(name.to_owned()).expect("hexadecimal digits and letters form a DNS name");
    ServerName::DnsName(name)
}

#[cfg(test)]
mod tests;
