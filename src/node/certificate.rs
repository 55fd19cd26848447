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
    /// Unusable files must not keep the node from carrying calls without TLS, or from voting.
    fn start(self, service: &'static str, services: &Services) -> anyhow::Result<()> {
        let used = match self.read().and_then(|read| self.install(read)) {
            Err(error) if self.files.is_some() => {
                tracing::error!(
                    error = format!("{error:#}"),
                    "the certificate is invalid: starting without it"
                );
                self.report_unusable(Some(error), None);
                if matches!(self.slot, Slot::Server(_)) {
                    self.install(self.of_cluster())?;
                }
                None
            }
            used => Some(used?),
        };
        services.spawn(service, move || self.clone().reload(used.clone()));
        Ok(())
    }

    /// Puts a renewed certificate into use.
    async fn reload(self, mut used: Option<RawCertificate>) {
        let (setting, _) = self.settings();
        let (mut expires_s, mut failures) = (used.as_ref().and_then(expiry_s), 0);
        loop {
            self.check_expiry(expires_s);
            tokio::time::sleep(RELOAD_INTERVAL).await;
            let now = self.read();
            if now.as_ref().is_ok_and(|now| Some(now) == used.as_ref()) {
                failures = 0;
                self.report_unusable(None, None);
                continue;
            }
            match now.and_then(|now| self.install(now)) {
                Ok(now) => {
                    (expires_s, used, failures) = (expiry_s(&now), Some(now), 0);
                    self.report_unusable(None, None);
                    tracing::info!(setting, "reloaded the TLS certificate");
                }
                // A renewal writes the two files one after the other.
                Err(_) if failures == 0 => failures += 1,
                Err(error) => {
                    if failures == 1 {
                        tracing::warn!(error = format!("{error:#}"), "the new certificate is invalid");
                    }
                    failures = 2;
                    self.report_unusable(Some(error), used.as_ref());
                }
            }
        }
    }

    fn report_unusable(&self, error: Option<anyhow::Error>, used: Option<&RawCertificate>) {
        let ((setting, key), node) = (self.settings(), self.cluster.node_name());
        let effect = match (used, &self.slot) {
            (Some(_), _) => "It keeps its previous certificate, but only until its next start",
            (None, Slot::Server(_)) => {
                "It presents one of the cluster's CA, which phones and browsers refuse"
            }
            (None, Slot::Client(_)) => "It presents none to carriers",
        };
        let alert = error.map(|error| {
            let message =
                format!("Node {node} cannot use the files of {setting} and {key}: {error:#}. {effect}.");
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

    fn of_cluster(&self) -> RawCertificate {
        let (chain, key) = self.cluster.own_certificate();
        RawCertificate::Der(chain, key)
    }

    fn read(&self) -> anyhow::Result<RawCertificate> {
        let Some(Tls { certificate, key }) = &self.files else { return Ok(self.of_cluster()) };
        let (certificate_setting, key_setting) = self.settings();
        Ok(RawCertificate::Files(read_file(certificate_setting, certificate)?, read_file(key_setting, key)?))
    }

    fn install(&self, read: RawCertificate) -> anyhow::Result<RawCertificate> {
        let (chain, key) = match read.clone() {
            RawCertificate::Files(certificate, key) => {
                files::parse(&certificate, &key).map_err(anyhow::Error::msg)?
            }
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
        Ok(read)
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
