//! The DNS cache for trunks' proxies. Names are resolved in advance and refreshed periodically, so no call waits for
//! DNS. Until a name is resolved, also after a restart, its last known addresses are used.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};

use tandem_state::TenantId;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::config::{Proxy, Trunk};
use tandem_switching::endpoint::transport::{to_sip, to_state};
use tandem_switching::routing::trunks::Hop;
use tandem_transport::dns::{DnsError, SipHostQuery, SipResolver, SipServerAddress, last_known};

use crate::node::{LocalNode, random};

/// The interval between scans for proxies that have not been resolved yet.
const SCAN_INTERVAL: Duration = Duration::from_secs(1);
/// The interval at which each name is resolved again, with the machine's current resolver settings.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);
/// The timeout of one lookup.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(15);
/// After a failure, an address is tried last for this long.
const AVOID_TIME: Duration = Duration::from_secs(60);

/// The resolved addresses of each proxy, and the addresses that recently failed.
#[derive(Default)]
pub(crate) struct Hops {
    resolved: RwLock<BTreeMap<SipHostQuery, Vec<Hop>>>,
    avoided: RwLock<BTreeMap<SocketAddr, Failure>>,
    silent_lookups: RwLock<BTreeMap<SocketAddr, Instant>>,
}

#[derive(Clone, Copy)]
struct Failure {
    last: Instant,
    /// The address has missed a ping. Only then does a later response show that it has recovered.
    has_missed_ping: bool,
}

impl Hops {
    /// The proxy's addresses, in the order to try them.
    pub(crate) fn of(&self, proxy: &Proxy<'_>) -> Vec<Hop> {
        let resolved = self.resolved.read().unwrap_or_else(PoisonError::into_inner);
        resolved.get(&query(proxy)).cloned().unwrap_or_default()
    }

    fn store(&self, of: &SipHostQuery, targets: Vec<SipServerAddress>) {
        let hops: Vec<Hop> = targets
            .into_iter()
            .map(|(transport, address)| Hop { transport: to_state(transport), address })
            .collect();
        let former =
            self.resolved.write().unwrap_or_else(PoisonError::into_inner).insert(of.clone(), hops.clone());
        if former.is_none_or(|former| former.is_empty()) {
            tracing::info!(host = of.host, first = ?hops.first().map(|hop| hop.address), "resolved a trunk's proxy");
        }
    }

    fn begin_with(&self, of: &SipHostQuery, known: Vec<SipServerAddress>) {
        if !known.is_empty() {
            self.store(of, known);
        }
    }

    /// Notes that a lookup has ended, which tells a name without addresses from one that is not looked up yet.
    fn note_lookup(&self, of: SipHostQuery) {
        self.resolved.write().unwrap_or_else(PoisonError::into_inner).entry(of).or_default();
    }

    /// Whether the first lookup of one of the trunk's proxies has yet to end.
    pub(crate) fn is_looking_up(&self, trunk: &Trunk) -> bool {
        let resolved = self.resolved.read().unwrap_or_else(PoisonError::into_inner);
        trunk.proxies().any(|proxy| proxy.address().is_none() && !resolved.contains_key(&query(&proxy)))
    }

    /// The alert for an outbound trunk whose proxies have all been looked up without a result.
    fn unresolved(&self, trunk: &Trunk) -> Option<Alert> {
        let resolved = self.resolved.read().unwrap_or_else(PoisonError::into_inner);
        let has_failed = |proxy: Proxy<'_>| resolved.get(&query(&proxy)).is_some_and(Vec::is_empty);
        let is_outbound = !trunk.prefixes.is_empty() && trunk.proxies().next().is_some();
        (is_outbound && trunk.proxies().all(has_failed)).then(|| {
            let message =
                format!("Trunk {} cannot be resolved in DNS, so it carries no outbound calls.", trunk.name);
            Alert::critical(AlertKind::TrunkDown, &trunk.name, message)
        })
    }

    /// Notes that a call has failed at an address.
    pub(crate) fn avoid(&self, address: SocketAddr) {
        self.note_failure(address, false);
    }

    pub(crate) fn note_missed_ping(&self, address: SocketAddr) {
        self.note_failure(address, true);
    }

    /// Notes that a lookup server has not responded. Carriers' addresses are ranked apart from it.
    pub(crate) fn note_silent_lookup(&self, address: SocketAddr) {
        let mut silent = self.silent_lookups.write().unwrap_or_else(PoisonError::into_inner);
        silent.retain(|_, since| since.elapsed() < AVOID_TIME);
        silent.insert(address, Instant::now());
    }

    pub(crate) fn is_silent_lookup(&self, address: SocketAddr) -> bool {
        let silent = self.silent_lookups.read().unwrap_or_else(PoisonError::into_inner);
        silent.get(&address).is_some_and(|since| since.elapsed() < AVOID_TIME)
    }

    fn note_failure(&self, address: SocketAddr, is_ping: bool) {
        let mut avoided = self.avoided.write().unwrap_or_else(PoisonError::into_inner);
        avoided.retain(|_, failure| failure.last.elapsed() < AVOID_TIME);
        let has_missed_ping = is_ping || avoided.get(&address).is_some_and(|failure| failure.has_missed_ping);
        if avoided.insert(address, Failure { last: Instant::now(), has_missed_ping }).is_none() {
            tracing::warn!(%address, "a carrier takes no calls there: its other addresses and other trunks come first \
                for a minute");
        }
    }

    /// Notes a response to a ping. A carrier can respond to pings and still take no calls.
    pub(crate) fn mark_reachable(&self, address: SocketAddr) {
        let mut avoided = self.avoided.write().unwrap_or_else(PoisonError::into_inner);
        if avoided.get(&address).is_some_and(|failure| failure.has_missed_ping) {
            avoided.remove(&address);
            tracing::info!(%address, "a carrier's address responds again");
        }
    }

    pub(crate) fn is_avoided(&self, address: SocketAddr) -> bool {
        let avoided = self.avoided.read().unwrap_or_else(PoisonError::into_inner);
        avoided.get(&address).is_some_and(|failure| failure.last.elapsed() < AVOID_TIME)
    }

    fn retain(&self, in_use: &BTreeMap<SipHostQuery, Instant>) {
        self.resolved
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .retain(|host_query, _| in_use.contains_key(host_query));
    }
}

pub(crate) fn query(proxy: &Proxy<'_>) -> SipHostQuery {
    let transport = proxy.transport.map(to_sip);
    SipHostQuery { host: proxy.host.to_ascii_lowercase(), port: proxy.port, transport }
}

/// The service that keeps [`Hops`] up to date. Each name is resolved in its own task, so a slow name server delays no
/// other name.
pub(crate) async fn serve(node: Arc<LocalNode>, hops: Arc<Hops>) {
    let mut last_lookup: BTreeMap<SipHostQuery, Instant> = BTreeMap::new();
    loop {
        let view = node.cluster.view();
        let proxies = view.all_of::<Trunk>(TenantId::PROVIDER).flat_map(|trunk| {
            trunk
                .proxies()
                .chain([true, false].into_iter().filter_map(|is_inbound| trunk.lookup_server(is_inbound)))
        });
        let names: BTreeSet<SipHostQuery> =
            proxies.filter(|proxy| proxy.address().is_none()).map(|proxy| query(&proxy)).collect();
        let unresolved = view.all_of::<Trunk>(TenantId::PROVIDER).filter_map(|trunk| hops.unresolved(trunk));
        node.cluster.alert_board().set("trunk DNS", unresolved);
        drop(view);
        last_lookup.retain(|host_query, _| names.contains(host_query));
        hops.retain(&last_lookup);
        for name in names {
            if !last_lookup.contains_key(&name) {
                hops.begin_with(&name, last_known::servers(&name));
            }
            if last_lookup.get(&name).is_none_or(|at| at.elapsed() >= REFRESH_INTERVAL) {
                last_lookup.insert(name.clone(), Instant::now());
                tokio::spawn(resolve(Arc::clone(&hops), name));
            }
        }
        tokio::time::sleep(SCAN_INTERVAL).await;
    }
}

/// Resolves one name. If the lookup fails, the previous result stays in use.
async fn resolve(hops: Arc<Hops>, name: SipHostQuery) {
    let answer = tokio::time::timeout(LOOKUP_TIMEOUT, async {
        let names = SipResolver::from_system_config()?;
        names.locate(&name, random_below).await
    });
    match answer.await {
        Ok(Ok(targets)) => {
            last_known::remember_servers(&name, &targets);
            hops.store(&name, targets);
        }
        Ok(Err(error @ DnsError::NoAddress)) => {
            tracing::warn!(host = name.host, %error, "trunk proxy not found; check its name and DNS records");
        }
        Ok(Err(DnsError::LookupFailed(error))) => {
            tracing::warn!(host = name.host, %error, "trunk DNS lookup failed; keeping the last result");
        }
        Err(_) => {
            tracing::warn!(host = name.host, "trunk DNS lookup timed out; keeping the last result");
        }
    }
    hops.note_lookup(name);
}

pub(crate) fn random_below(below: u32) -> u32 {
    u32::try_from(random() % u64::from(below.max(1))).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_response_to_a_ping_undoes_a_missed_ping_but_no_failed_call() {
        let (hops, address) = (Hops::default(), SocketAddr::from(([192, 0, 2, 1], 5060)));
        hops.avoid(address);
        hops.mark_reachable(address);
        assert!(hops.is_avoided(address));
        hops.note_missed_ping(address);
        hops.avoid(address);
        hops.mark_reachable(address);
        assert!(!hops.is_avoided(address));
    }
}
