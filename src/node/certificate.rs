//! The certificate by which phones and browsers know this node: of its files, read again when they change, or of the cluster's own CA.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::{ServerConfig, version};
use tandem_actors::Certificate;
use tandem_actors::Services;
use tandem_cluster::Cluster;

use crate::config::{Config, Tls};
use crate::failure::refused;

/// How often is looked whether there is another one.
const LOOK: Duration = Duration::from_secs(5);

/// A chain and its key, as they were read.
#[derive(Clone, PartialEq, Eq)]
enum Read {
    Pem(Vec<u8>, Vec<u8>),
    Der(Vec<Vec<u8>>, Vec<u8>),
}

/// Reads it, and keeps it as it is said from now on. A change that can't be used is told, and the former one stays.
pub(super) fn kept(config: &Config, cluster: &Cluster, services: &Services) -> anyhow::Result<Certificate> {
    let certificate = Certificate::default();
    if config.sip_tls.is_empty() && config.tls.is_none() {
        return Ok(certificate);
    }
    let used = read(config.tls.as_ref(), cluster)?;
    put(&certificate, used.clone())
        .map_err(|error| refused(error.to_string(), "look at [tls] in the config"))?;
    let (config, cluster, kept) = (config.tls.clone(), cluster.clone(), certificate.clone());
    services
        .spawn("certificate", move || reload(config.clone(), cluster.clone(), kept.clone(), used.clone()));
    Ok(certificate)
}

/// Puts a renewed certificate into use.
async fn reload(config: Option<Tls>, cluster: Cluster, kept: Certificate, mut used: Read) {
    loop {
        tokio::time::sleep(LOOK).await;
        let now = match read(config.as_ref(), &cluster) {
            Ok(now) if now != used => now,
            Ok(_) => continue,
            Err(error) => {
                tracing::warn!(error = format!("{error:#}"), "the certificate stays as it was read last");
                continue;
            }
        };
        used = now.clone();
        match put(&kept, now) {
            Ok(()) => tracing::info!("phones and browsers are shown another certificate from now on"),
            Err(error) => tracing::error!(%error, "the new certificate can't be used: the former one stays"),
        }
    }
}

fn read(tls: Option<&Tls>, cluster: &Cluster) -> anyhow::Result<Read> {
    let Some(Tls { certificate, key }) = tls else {
        let (chain, key) = cluster.own_certificate();
        return Ok(Read::Der(chain, key));
    };
    let file = |path: &Path| {
        let todo = "tls.certificate and tls.key in the config name PEM files that the node may read";
        std::fs::read(path).map_err(|error| refused(format!("{}: {error}", path.display()), todo))
    };
    Ok(Read::Pem(file(certificate)?, file(key)?))
}

fn put(to: &Certificate, read: Read) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    let (chain, key) = match read {
        Read::Pem(chain, key) => {
            let chain = CertificateDer::pem_slice_iter(&chain).collect::<Result<Vec<_>, _>>();
            let chain = chain.map_err(|error| format!("tls.certificate: {error}"))?;
            (chain, PrivateKeyDer::from_pem_slice(&key).map_err(|error| format!("tls.key: {error}"))?)
        }
        Read::Der(chain, key) => {
            let chain = chain.into_iter().map(CertificateDer::from).collect();
            (chain, PrivatePkcs8KeyDer::from(key).into())
        }
    };
    let config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_protocol_versions(&[&version::TLS13, &version::TLS12])?
        .with_no_client_auth()
        .with_single_cert(chain, key)?;
    to.store(Some(Arc::new(config)));
    Ok(())
}
