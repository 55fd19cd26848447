//! The credentials that this node had under earlier CAs. A lost node knows only such a CA, and believes nothing else.
//!
//! They serve for [probes](crate::membership::lost) alone. No connection that they open carries a message, and this
//! node accepts no certificate of those CAs from a client.

use std::path::Path;

use tandem_encoding::Record;
use tandem_storage::checked_file;
use tandem_storage::segment::SegmentError;

use super::secrets::NodeSecrets;
use super::tls::{Authority, NodeCertificate, TlsContext};

/// Not a part of `secrets.json`, in which release 1.0 refuses any further field.
const FILE: &str = "former-credentials";
const KEPT_MAX: usize = 4;

#[derive(Record)]
struct Credentials {
    #[n(1)]
    ca_certificate: Vec<u8>,
    #[n(2)]
    certificate: Vec<u8>,
    #[n(3)]
    key: Vec<u8>,
    #[n(4)]
    until_s: u64,
}

/// Without the file, a lost node that runs is still alerted.
fn load(data: &Path) -> Vec<Credentials> {
    checked_file::read(&data.join(FILE)).ok().flatten().unwrap_or_default()
}

/// Keeps this node's certificate and its key, but not the CA's key.
pub(super) fn keep(
    data: &Path,
    NodeSecrets { authority, certificate, .. }: NodeSecrets,
) -> Result<(), SegmentError> {
    let NodeCertificate { certificate, key, until_s } = certificate;
    let mut all = load(data);
    all.retain(|one| one.ca_certificate != authority.certificate);
    all.insert(0, Credentials { ca_certificate: authority.certificate, certificate, key, until_s });
    all.truncate(KEPT_MAX);
    checked_file::write(&data.join(FILE), &all)
}

/// Newest first.
pub(crate) fn tls(data: &Path) -> Vec<TlsContext> {
    let context = |Credentials { ca_certificate, certificate, key, until_s }| {
        let authority = Authority { certificate: ca_certificate, key: None };
        TlsContext::new(&authority, &NodeCertificate { certificate, key, until_s }).ok()
    };
    load(data).into_iter().filter_map(context).collect()
}
