//! The TLS certificates that this node presents: one to phones and browsers, and one to carriers that ask for it. They
//! come from files, which are reloaded when they change, or by ACME. Without either, phones get one from the cluster's
//! CA.

mod acme;
mod checks;
mod choice;
mod files;
mod trunks;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::crypto::ring;
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::sign::CertifiedKey;
use tandem_actors::{Certificate, ClientCertificate, Services};
use tandem_cluster::Cluster;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::nodes::clock::span;

use self::choice::Presented;
use self::files::File;
use crate::config::{Config, Tls};
use crate::failure::refused;

/// The interval for checking whether a certificate has changed.
const RELOAD_INTERVAL: Duration = Duration::from_secs(5);
/// ACME clients renew 30 days before the expiry, so a working renewal never reaches these.
const WARNING_S: u64 = 21 * 86_400;
const CRITICAL_S: u64 = 3 * 86_400;

/// The certificates that are in use.
#[derive(Clone, Default)]
pub(super) struct Certificates {
    pub(super) server: Certificate,
    pub(super) client: ClientCertificate,
}

/// A certificate chain and its key, unparsed.
#[derive(Clone, PartialEq, Eq)]
enum RawCertificate {
    Files(File, File),
    Der(Vec<Vec<u8>>, Vec<u8>),
}

/// The place where a loaded certificate is put into use.
#[derive(Clone)]
enum Slot {
    Server(Presented),
    Client(ClientCertificate),
}

/// Keeps one certificate up to date.
#[derive(Clone)]
struct Loader {
    /// Without files, the cluster's CA provides the certificate.
    files: Option<Tls>,
    cluster: Cluster,
    slot: Slot,
}

/// Loads the certificates and starts reloading them. If a new one is invalid, the node raises an alert and keeps the
/// old one.
pub(super) fn reloadable(
    config: &Config,
    cluster: &Cluster,
    services: &Services,
) -> anyhow::Result<Certificates> {
    let certificates = Certificates::default();
    let loader = |files: Option<Tls>, slot: Slot| Loader { files, cluster: cluster.clone(), slot };
    // Files remain the fallback. Without them, the node's own names precede the certificate of the cluster's CA.
    let default_names = config.acme.as_ref().filter(|_| config.tls.is_none()).map(|acme| acme.names.clone());
    let presented = (!config.sip_tls.is_empty() || config.has_https())
        .then(|| Presented::new(Arc::clone(&certificates.server), default_names.unwrap_or_default()));
    if let Some(presented) = &presented {
        loader(config.tls.clone(), Slot::Server(presented.clone())).start("certificate", services)?;
    }
    acme::start(config, cluster, services, presented, &certificates.client)?;
    if config.client_tls.is_some() {
        let slot = Slot::Client(Arc::clone(&certificates.client));
        loader(config.client_tls.clone(), slot).start("client-certificate", services)?;
    }
    Ok(certificates)
}

impl Loader {
    fn start(self, service: &'static str, services: &Services) -> anyhow::Result<()> {
        let used = self.read()?;
        self.install(used.clone())
            .map_err(|error| refused(error.to_string(), "check [tls] in the configuration file"))?;
        services.spawn(service, move || self.clone().reload(used.clone()));
        Ok(())
    }

    /// Puts a renewed certificate into use.
    async fn reload(self, mut used: RawCertificate) {
        let (setting, _) = self.settings();
        let (mut expires_s, mut failures) = (expiry_s(&used), 0);
        loop {
            self.check_expiry(expires_s);
            tokio::time::sleep(RELOAD_INTERVAL).await;
            let now = self.read();
            if now.as_ref().is_ok_and(|now| *now == used) {
                failures = 0;
                self.report_unusable(None);
                continue;
            }
            match now
                .and_then(|now| self.install(now.clone()).map(|()| now).map_err(anyhow::Error::from_boxed))
            {
                Ok(now) => {
                    (expires_s, used, failures) = (expiry_s(&now), now, 0);
                    self.report_unusable(None);
                    tracing::info!(setting, "reloaded the TLS certificate");
                }
                // A renewal writes the two files one after the other.
                Err(_) if failures == 0 => failures += 1,
                Err(error) => {
                    if failures == 1 {
                        tracing::warn!(
                            error = format!("{error:#}"),
                            "the new certificate is invalid: keeping the previous one"
                        );
                    }
                    failures = 2;
                    self.report_unusable(Some(error));
                }
            }
        }
    }

    fn report_unusable(&self, error: Option<anyhow::Error>) {
        let ((setting, key), node) = (self.settings(), self.cluster.node_name());
        let alert = error.map(|error| {
            let message = format!(
                "Node {node} cannot use the files of {setting} and {key}: {error:#}. It keeps its previous \
                 certificate, but it would not start again."
            );
            Alert::critical(AlertKind::CertificateExpiring, &format!("{node} {key}"), message)
        });
        self.cluster.alert_board().set(key, alert);
    }

    fn check_expiry(&self, expires_s: Option<u64>) {
        let ((setting, _), node) = (self.settings(), self.cluster.node_name());
        let now_s = u64::try_from(jiff::Timestamp::now().as_second()).unwrap_or(0);
        let Some(left_s) = expires_s.map(|expires_s| expires_s.saturating_sub(now_s)) else { return };
        metrics::gauge!("tandem_tls_certificate_remaining_seconds", "setting" => setting).set(left_s as f64);
        let condition = match left_s {
            0 => "has expired, so phones, browsers and carriers refuse it".to_owned(),
            _ => format!("expires in {}", span(left_s.saturating_mul(1_000))),
        };
        let message = format!("The certificate {setting} of node {node} {condition}.");
        let alert = Alert::warning(AlertKind::CertificateExpiring, &format!("{node} {setting}"), message)
            .critical_if(left_s < CRITICAL_S);
        self.cluster.alert_board().set(setting, (left_s < WARNING_S).then_some(alert));
    }

    /// The configuration keys that name the certificate and its key.
    fn settings(&self) -> (&'static str, &'static str) {
        match self.slot {
            Slot::Server(_) => ("tls.certificate", "tls.key"),
            Slot::Client(_) => ("tls.client_certificate", "tls.client_key"),
        }
    }

    fn read(&self) -> anyhow::Result<RawCertificate> {
        let Some(Tls { certificate, key }) = &self.files else {
            let (chain, key) = self.cluster.own_certificate();
            return Ok(RawCertificate::Der(chain, key));
        };
        let (certificate_setting, key_setting) = self.settings();
        Ok(RawCertificate::Files(read_file(certificate_setting, certificate)?, read_file(key_setting, key)?))
    }

    fn install(&self, read: RawCertificate) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
        let (chain, key) = match read {
            RawCertificate::Files(certificate, key) => files::parse(&certificate, &key)?,
            RawCertificate::Der(chain, key) => {
                let chain = chain.into_iter().map(CertificateDer::from).collect();
                (chain, PrivatePkcs8KeyDer::from(key).into())
            }
        };
        let key = CertifiedKey::from_der(chain, key, &ring::default_provider())?;
        match &self.slot {
            Slot::Server(presented) => presented.set_fallback(key)?,
            Slot::Client(slot) => slot.store(Some(Arc::new(key))),
        }
        Ok(())
    }
}

/// When the first certificate of the chain expires. The cluster watches its own certificate itself.
fn expiry_s(read: &RawCertificate) -> Option<u64> {
    let RawCertificate::Files(certificate, key) = read else { return None };
    let (chain, _) = files::parse(certificate, key).ok()?;
    chain.iter().filter_map(|der| tandem_integrations::stir::expiry_of_der(der)).min()
}

fn read_file(setting: &'static str, path: &Path) -> anyhow::Result<File> {
    let hint = format!("{setting} must be a file that the node can read");
    let bytes = std::fs::read(path).map_err(|error| refused(format!("{}: {error}", path.display()), hint))?;
    Ok(File { setting, path: path.to_owned(), bytes })
}
