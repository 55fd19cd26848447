//! A node's part in ACME: it announces its `[acme]` section, answers challenges, and presents the certificates of the
//! replicated state. The leader's job orders them.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tandem_actors::{ClientCertificate, Services};
use tandem_cluster::Cluster;
use tandem_integrations::acme::{check_ca, check_rsa_key};
use tandem_state::certificates::{AcmeSettings, CertificateAction, legacy};
use tandem_state::config::Secret;
use tandem_state::{Principal, State, TenantId};
use tokio::net::TcpListener;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::choice::{Issued, Presented};
use super::{checks, read_file, trunks};
use crate::config::{Acme, Config};
use crate::failure::refused;

/// How soon a new certificate is in use.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(250);
/// How soon an expired certificate goes out of use, and `tandem doctor` sees a change.
const REVIEW_INTERVAL: Duration = Duration::from_secs(5);
const ANNOUNCE_RETRY: Duration = Duration::from_secs(1);

/// Keeps the listeners' certificates in step with the replicated state.
#[derive(Clone)]
struct Follower {
    cluster: Cluster,
    settings: Option<Arc<AcmeSettings>>,
    /// `None` on a node without a TLS listener.
    presented: Option<Presented>,
    /// The certificates for carriers.
    client: ClientCertificate,
    /// No files give the node's certificate for carriers.
    is_client_by_acme: bool,
}

/// Starts the services. A node without `[acme]` runs them too, to present the tenants' certificates.
pub(super) fn start(
    config: &Config,
    cluster: &Cluster,
    services: &Services,
    presented: Option<Presented>,
    client: &ClientCertificate,
) -> anyhow::Result<()> {
    let settings = config.acme.as_ref().map(settings_of).transpose()?.map(Arc::new);
    let (client, is_client_by_acme) = (Arc::clone(client), config.tls.is_none() && settings.is_some());
    let follower = Follower {
        cluster: cluster.clone(),
        settings: settings.clone(),
        presented,
        client,
        is_client_by_acme,
    };
    follower.present(&cluster.view());
    trunks::follow(&cluster.view(), &follower.client);
    services.spawn("acme-certificates", move || follower.clone().follow());
    let listen = config.acme.as_ref().map(|acme| acme.listen.clone()).unwrap_or_default();
    let node = cluster.clone();
    services.spawn("acme-challenges", move || answer_challenges(node.clone(), listen.clone()));
    let node = cluster.clone();
    services.spawn("acme-names", move || announce(node.clone(), settings.clone()));
    Ok(())
}

fn settings_of(acme: &Acme) -> anyhow::Result<AcmeSettings> {
    let ca = acme.ca_file.as_deref().map(|path| read_pem("acme.ca_file", path, check_ca)).transpose()?;
    let rsa_key =
        acme.rsa_key.as_deref().map(|path| read_pem("acme.rsa_key", path, check_rsa_key)).transpose()?;
    Ok(AcmeSettings {
        directory: acme.directory.clone(),
        email: acme.email.clone(),
        directory_ca: ca.unwrap_or_default(),
        names: acme.names.clone(),
        rsa_key: rsa_key.map(Secret),
        wants_rsa: acme.wants_rsa,
    })
}

fn read_pem(
    setting: &'static str,
    path: &Path,
    check: fn(&str) -> Result<(), &'static str>,
) -> anyhow::Result<String> {
    let text = String::from_utf8_lossy(&read_file(setting, path)?.bytes).into_owned();
    check(&text)
        .map_err(|why| refused(format!("{setting}: {} {why}", path.display()), hint(setting, path, &text)))?;
    Ok(text)
}

/// The advice for a PEM file that was refused.
fn hint(setting: &str, path: &Path, pem: &str) -> String {
    let is_convertible =
        ["BEGIN RSA PRIVATE KEY", "BEGIN ENCRYPTED PRIVATE KEY"].iter().any(|label| pem.contains(*label));
    if setting == "acme.rsa_key" && is_convertible {
        let file = path.display();
        return format!(
            "convert it, and set the new file: openssl pkcs8 -topk8 -nocrypt -in {file} -out {file}.pk8"
        );
    }
    "see docs/operations/certificates.md".to_owned()
}

/// Commits this node's section if the state has another one.
async fn announce(cluster: Cluster, settings: Option<Arc<AcmeSettings>>) {
    const CHECK: &str = "ACME";
    const ADVICE: &str =
        "finish the upgrade of the cluster, or correct [acme]: docs/operations/certificates.md";
    while !cluster.announced(REVIEW_INTERVAL).await {
        sleep(ANNOUNCE_RETRY).await;
    }
    let principal = || Principal::Node(cluster.node_id());
    let is_current = |view: &State, wanted: Option<&AcmeSettings>| {
        view.certificates.announced().get(&cluster.node_id()).map(|(_, known)| &**known) == wanted
    };
    // These orders may have failed only because this node was down.
    for name in failing_names(&cluster.view(), settings.as_deref()) {
        let _ = cluster
            .propose(principal(), None, CertificateAction::Renew(TenantId::PROVIDER, name).into())
            .await;
    }
    while !is_current(&cluster.view(), settings.as_deref()) {
        let has_rsa = !legacy::predates_rsa(&cluster.view());
        let storable = settings
            .as_deref()
            .map(|own| AcmeSettings { wants_rsa: own.wants_rsa && has_rsa, ..own.clone() });
        let is_stored = is_current(&cluster.view(), storable.as_ref());
        let action = CertificateAction::Announce(cluster.node_id(), storable);
        if is_stored {
            let fault = "acme.rsa needs state machine version 6".to_owned();
            cluster.warn(CHECK, std::iter::once(fault), ADVICE);
        } else if let Ok(committed) = cluster.propose(principal(), None, action.into()).await {
            let fault =
                committed.outcome.err().map(|refusal| format!("the cluster refuses [acme]: {refusal}"));
            cluster.warn(CHECK, fault.into_iter(), ADVICE);
        }
        sleep(ANNOUNCE_RETRY).await;
    }
    std::future::pending().await
}

fn failing_names(view: &State, settings: Option<&AcmeSettings>) -> Vec<String> {
    let own = view.certificates.of_owner(TenantId::PROVIDER).filter(|((_, name), row)| {
        !row.error.is_empty() && settings.is_some_and(|settings| settings.names.contains(name))
    });
    own.map(|((_, name), _)| name.clone()).collect()
}

/// A port that is taken does not stop the node: a proxy there can forward the challenges to the API's port.
async fn answer_challenges(cluster: Cluster, mut unbound: Vec<SocketAddr>) {
    let mut serving = JoinSet::new();
    while !unbound.is_empty() {
        let mut faults = Vec::new();
        let mut todo = "free the port, or change acme.listen: docs/operations/certificates.md";
        for address in std::mem::take(&mut unbound) {
            match TcpListener::bind(address).await {
                Ok(listener) => drop(serving.spawn(tandem_api::serve_challenges(&cluster, listener))),
                Err(error) => {
                    faults.push(format!("cannot listen on {address}: {error}"));
                    if error.kind() == std::io::ErrorKind::PermissionDenied {
                        todo = "give the node CAP_NET_BIND_SERVICE, as its systemd unit does, or change acme.listen";
                    }
                    unbound.push(address);
                }
            }
        }
        cluster.warn("ACME challenges", faults.into_iter(), todo);
        sleep(REVIEW_INTERVAL).await;
    }
    // A listener ends only with a panic, which this passes on to the supervisor.
    serving.join_all().await;
    std::future::pending().await
}

impl Follower {
    async fn follow(self) {
        loop {
            let (view, since) = (self.cluster.view(), Instant::now());
            self.present(&view);
            checks::report(&self.cluster, &view, self.settings.as_deref(), self.presented.as_ref());
            let faults = trunks::follow(&view, &self.client);
            self.cluster.warn("client certificates", faults.into_iter(), trunks::ADVICE);
            let known = view.certificates.by_name().clone();
            drop(view);
            self.cluster.polls().pause(FOLLOW_INTERVAL).await;
            while since.elapsed() < REVIEW_INTERVAL
                && known.ptr_eq(self.cluster.view().certificates.by_name())
            {
                self.cluster.polls().pause(FOLLOW_INTERVAL).await;
            }
        }
    }

    fn present(&self, view: &State) {
        let Some(presented) = &self.presented else { return };
        let is_own = |name: &String| self.settings.as_ref().is_some_and(|own| own.names.contains(name));
        let mut all = Issued::new();
        for (key, row) in view.certificates.by_name() {
            if let Some(issued) = row.valid(view.time)
                && (is_own(&key.1) || view.certificates.is_wanted(&view.nodes, key))
            {
                all.entry(key.1.clone()).or_insert_with(|| Arc::clone(issued));
            }
        }
        if let Err(error) = presented.set_issued(all) {
            tracing::warn!(%error, "cannot put the certificates into use");
        }
        if self.is_client_by_acme {
            self.client.store(presented.default_by_acme());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_in_pkcs_1_gets_the_command_that_converts_it() {
        let of = |pem: &str| hint("acme.rsa_key", Path::new("rsa.pem"), pem);
        assert!(
            of("BEGIN RSA PRIVATE KEY")
                .ends_with("openssl pkcs8 -topk8 -nocrypt -in rsa.pem -out rsa.pem.pk8")
        );
        assert!(of("BEGIN CERTIFICATE").starts_with("see docs/"));
    }
}
