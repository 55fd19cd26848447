//! The TLS certificate that this node presents to phones and browsers. It comes from files, which are reloaded when
//! they change, or from the cluster's CA.

mod files;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::crypto::ring;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::{ServerConfig, version};
use tandem_actors::Certificate;
use tandem_actors::Services;
use tandem_cluster::Cluster;

use self::files::File;
use crate::config::{Config, Tls};
use crate::failure::refused;

/// The interval for checking whether the certificate has changed.
const RELOAD_INTERVAL: Duration = Duration::from_secs(5);

/// A certificate chain and its key, unparsed.
#[derive(Clone, PartialEq, Eq)]
enum RawCertificate {
    Files(File, File),
    Der(Vec<Vec<u8>>, Vec<u8>),
}

/// Loads the certificate and starts reloading it. If a new one is invalid, the node logs an error and keeps the old
/// one.
pub(super) fn reloadable(
    config: &Config,
    cluster: &Cluster,
    services: &Services,
) -> anyhow::Result<Certificate> {
    let certificate = Certificate::default();
    if config.sip_tls.is_empty() && config.tls.is_none() {
        return Ok(certificate);
    }
    let used = read(config.tls.as_ref(), cluster)?;
    install(&certificate, used.clone())
        .map_err(|error| refused(error.to_string(), "check [tls] in the configuration file"))?;
    let (config, cluster, reloadable) = (config.tls.clone(), cluster.clone(), certificate.clone());
    services.spawn("certificate", move || {
        reload(config.clone(), cluster.clone(), reloadable.clone(), used.clone())
    });
    Ok(certificate)
}

/// Puts a renewed certificate into use.
async fn reload(config: Option<Tls>, cluster: Cluster, reloadable: Certificate, mut used: RawCertificate) {
    loop {
        tokio::time::sleep(RELOAD_INTERVAL).await;
        let now = match read(config.as_ref(), &cluster) {
            Ok(now) if now != used => now,
            Ok(_) => continue,
            Err(error) => {
                tracing::warn!(error = format!("{error:#}"), "cannot reload the certificate");
                continue;
            }
        };
        used = now.clone();
        match install(&reloadable, now) {
            Ok(()) => tracing::info!("reloaded the TLS certificate"),
            Err(error) => tracing::error!(%error, "the new certificate is invalid: keeping the previous one"),
        }
    }
}

fn read(tls: Option<&Tls>, cluster: &Cluster) -> anyhow::Result<RawCertificate> {
    let Some(Tls { certificate, key }) = tls else {
        let (chain, key) = cluster.own_certificate();
        return Ok(RawCertificate::Der(chain, key));
    };
    let file = |path: &Path| {
        let hint = "tls.certificate and tls.key must be files that the node can read";
        let bytes =
            std::fs::read(path).map_err(|error| refused(format!("{}: {error}", path.display()), hint));
        bytes.map(|bytes| File { path: path.to_owned(), bytes })
    };
    Ok(RawCertificate::Files(file(certificate)?, file(key)?))
}

fn install(to: &Certificate, read: RawCertificate) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    let (chain, key) = match read {
        RawCertificate::Files(certificate, key) => files::parse(&certificate, &key)?,
        RawCertificate::Der(chain, key) => {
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
