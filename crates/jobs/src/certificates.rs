//! Orders and renews the certificates of `state::certificates`. All progress is in the replicated state, so the next
//! leader continues, and keeps the back-off.

mod advice;

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use futures_util::future::join_all;
use tandem_integrations::acme::{CHALLENGE_PATH, Session, generate_rsa_key};
use tandem_integrations::{Egress, Method, RemoteError};
use tandem_state::certificates::{AcmeSettings, CertificateAction, CertificateKey};
use tandem_state::{State, TenantId};
use tokio::sync::Mutex;
use tokio::time::timeout;

pub(crate) use self::advice::Advice;
use crate::commit;
use crate::runner::{Failure, Job};

const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);
/// The token with which the cluster asks itself for an answer.
const PROBE: &str = "probe";

pub(crate) struct Orders {
    egress: Egress,
    /// Concurrent orders must not each create an account.
    opening: Mutex<()>,
}

impl Job for Orders {
    type Key = CertificateKey;
    const NAME: &'static str = "certificates";
    const INTERVAL: Duration = Duration::from_secs(1);
    /// Applies only if a failure could not be committed.
    const RETRY: Duration = Duration::from_secs(2);
    const CONCURRENCY: usize = 8;
    const PER_TENANT: usize = 1;
    const HAS_OWN_ALERT: bool = true;

    fn keys(&self) -> Vec<CertificateKey> {
        let view = self.egress.cluster().view();
        let all = view.certificates.by_name().keys();
        all.filter(|key| view.certificates.is_due(&view.common, &view.nodes, key)).cloned().collect()
    }

    fn tenant((owner, _): &CertificateKey) -> Option<TenantId> {
        Some(*owner).filter(|owner| *owner != TenantId::PROVIDER)
    }

    async fn run(&self, key: &CertificateKey, _: u32) -> Result<(), RemoteError> {
        let Err(error) = self.order(key).await else { return Ok(()) };
        let wait_s = u32::try_from(error.retry_after.as_secs()).unwrap_or(u32::MAX);
        let failed = CertificateAction::Fail(key.0, key.1.clone(), error.text.clone(), wait_s);
        commit(self.egress.cluster(), failed.into()).await?;
        Err(error)
    }

    fn log_failure(&self, (_, name): &CertificateKey, failure: &Failure, is_repeat: bool) {
        if !is_repeat {
            tracing::warn!(%name, why = failure.error, "cannot get a certificate; will retry");
        }
    }
}

impl Orders {
    pub(crate) fn new(egress: &Egress) -> Orders {
        Orders { egress: egress.clone(), opening: Mutex::new(()) }
    }

    async fn order(&self, key: &CertificateKey) -> Result<(), RemoteError> {
        let ((owner, name), cluster) = (key, self.egress.cluster());
        let view = cluster.view();
        let Some(settings) = view.certificates.settings(&view.nodes) else { return Ok(()) };
        if !view.certificates.is_due(&view.common, &view.nodes, key) {
            return Ok(());
        }
        view.certificates.check_budget(&view.common, key)?;
        if *owner != TenantId::PROVIDER && !self.leads_here(&view, *owner, name).await {
            return Err(format!("{name} does not lead to this cluster; check its DNS records").into());
        }
        let rsa_key = match view.certificates.rsa_key(&view.nodes, name) {
            // A tenant's archive has its key, so no two names share a new one.
            None if view.certificates.wants_rsa(&view.nodes) => Some(generate_rsa_key().await?),
            given => given.cloned(),
        };
        let session = self.open(settings).await?;
        commit(cluster, CertificateAction::Begin(*owner, name.clone()).into()).await?;
        let old = view.certificates.by_name().get(key).and_then(|row| row.issued.as_deref());
        let issued = session.order(name, rsa_key.as_ref(), old).await?;
        let expires = issued.not_after.rfc3339();
        commit(cluster, CertificateAction::Store(*owner, name.clone(), issued).into()).await?;
        tracing::info!(%name, %expires, "got a certificate");
        Ok(())
    }

    async fn open(&self, settings: &AcmeSettings) -> Result<Session, RemoteError> {
        let _alone = self.opening.lock().await;
        let cluster = self.egress.cluster();
        let known = cluster.view().certificates.accounts().get(&settings.directory).cloned();
        let session = Session::open(&self.egress, settings, known.as_ref()).await?;
        if known.as_ref() != Some(session.account()) {
            let action = CertificateAction::SetAccount(settings.directory.clone(), session.account().clone());
            commit(cluster, action.into()).await?;
        }
        Ok(session)
    }

    /// Whether a tenant's name has an address of the cluster, or reaches its challenges. Either check can fail alone:
    /// `/etc/hosts` can hide a node's public address, and a NAT can keep a node from reaching it.
    async fn leads_here(&self, view: &State, owner: TenantId, name: &str) -> bool {
        let found = addresses(name.to_owned()).await;
        let of_cluster = join_all(own_hosts(view).into_iter().map(addresses)).await;
        if of_cluster.concat().iter().any(|address| found.contains(address)) {
            return true;
        }
        let url = format!("http://{name}{CHALLENGE_PATH}{PROBE}");
        let Ok(request) = self.egress.request(owner, Method::GET, &url) else { return false };
        let answer = tandem_integrations::send(request, LOOKUP_TIMEOUT, 1_024).await;
        let expected = view.certificates.key_authorization(PROBE);
        answer.is_ok_and(|answer| expected.is_some_and(|expected| expected.as_bytes() == answer.body))
    }
}

/// The provider's names, and the hosts by which phones reach the nodes.
fn own_hosts(view: &State) -> BTreeSet<String> {
    let names = view.certificates.of_owner(TenantId::PROVIDER).map(|(key, _)| key);
    let names = names.filter(|key| view.certificates.is_wanted(&view.nodes, key)).map(|(_, name)| name);
    names.chain(view.nodes.records().values().map(|node| &node.sip_advertise)).cloned().collect()
}

async fn addresses(host: String) -> Vec<IpAddr> {
    match timeout(LOOKUP_TIMEOUT, tokio::net::lookup_host((host, 0))).await {
        Ok(Ok(found)) => found.map(|address| address.ip()).collect(),
        _ => Vec::new(),
    }
}
