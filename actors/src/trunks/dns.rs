//! The DNS cache for trunks' proxies. Names are resolved in advance and refreshed periodically, so no call waits for
//! DNS.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, PoisonError, RwLock};
use std::time::{Duration, Instant};

use tandem_state::TenantId;
use tandem_state::config::{Proxy, Trunk};
use tandem_switching::endpoint::transport::{in_log, in_sip};
use tandem_switching::routing::trunks::Hop;
use tandem_transport::dns::{NameError, Names, Place, Wanted};

use crate::node::{LocalNode, random};

/// The interval between scans for proxies that have not been resolved yet.
const LOOK: Duration = Duration::from_secs(1);
/// The interval at which each name is resolved again, with the machine's current resolver settings.
const AGAIN: Duration = Duration::from_secs(30);
/// The timeout of one lookup.
const PATIENCE: Duration = Duration::from_secs(15);
/// After a failure, an address is tried last for this long.
const AVOIDED: Duration = Duration::from_secs(60);

/// The resolved addresses of each proxy, and the addresses that recently failed.
#[derive(Default)]
pub(crate) struct Hops {
    known: RwLock<BTreeMap<Wanted, Vec<Hop>>>,
    avoided: RwLock<BTreeMap<SocketAddr, Instant>>,
}

impl Hops {
    /// The proxy's addresses, in the order to try them.
    pub(crate) fn of(&self, proxy: &Proxy<'_>) -> Vec<Hop> {
        let known = self.known.read().unwrap_or_else(PoisonError::into_inner);
        known.get(&wanted(proxy)).cloned().unwrap_or_default()
    }

    fn learn(&self, of: &Wanted, places: Vec<Place>) {
        let hops: Vec<Hop> = places
            .into_iter()
            .map(|(transport, address)| Hop { transport: in_log(transport), address })
            .collect();
        let former =
            self.known.write().unwrap_or_else(PoisonError::into_inner).insert(of.clone(), hops.clone());
        if former.is_none() {
            tracing::info!(host = of.host, first = ?hops.first().map(|hop| hop.address), "resolved a trunk's proxy");
        }
    }

    pub(crate) fn avoid(&self, address: SocketAddr) {
        let mut avoided = self.avoided.write().unwrap_or_else(PoisonError::into_inner);
        avoided.retain(|_, since| since.elapsed() < AVOIDED);
        if avoided.insert(address, Instant::now()).is_none() {
            tracing::warn!(%address, "a carrier takes no calls there: its other addresses and other trunks come first for a minute");
        }
    }

    /// Clears the failure of an address that responds again.
    pub(crate) fn forgive(&self, address: SocketAddr) {
        let mut avoided = self.avoided.write().unwrap_or_else(PoisonError::into_inner);
        if avoided.remove(&address).is_some() {
            tracing::info!(%address, "a carrier's address responds again");
        }
    }

    pub(crate) fn is_avoided(&self, address: SocketAddr) -> bool {
        let avoided = self.avoided.read().unwrap_or_else(PoisonError::into_inner);
        avoided.get(&address).is_some_and(|since| since.elapsed() < AVOIDED)
    }

    fn keep(&self, wanted: &BTreeMap<Wanted, Instant>) {
        self.known
            .write()
            .unwrap_or_else(PoisonError::into_inner)
            .retain(|known, _| wanted.contains_key(known));
    }
}

fn wanted(proxy: &Proxy<'_>) -> Wanted {
    let transport = proxy.transport.map(in_sip);
    Wanted { host: proxy.host.to_ascii_lowercase(), port: proxy.port, transport }
}

/// The service that keeps [`Hops`] up to date. Each name is resolved in its own task, so a slow name server delays no
/// other name.
pub(crate) async fn serve(node: Arc<LocalNode>, hops: Arc<Hops>) {
    let mut asked: BTreeMap<Wanted, Instant> = BTreeMap::new();
    loop {
        let view = node.cluster.view();
        let proxies = view.all_of::<Trunk>(TenantId::PROVIDER).flat_map(Trunk::proxies);
        let names: Vec<Wanted> =
            proxies.filter(|proxy| proxy.address().is_none()).map(|proxy| wanted(&proxy)).collect();
        drop(view);
        asked.retain(|known, _| names.contains(known));
        hops.keep(&asked);
        for name in names {
            if asked.get(&name).is_none_or(|at| at.elapsed() >= AGAIN) {
                asked.insert(name.clone(), Instant::now());
                tokio::spawn(ask(Arc::clone(&hops), name));
            }
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// Resolves one name. If the lookup fails, the previous result stays in use.
async fn ask(hops: Arc<Hops>, name: Wanted) {
    let answer = tokio::time::timeout(PATIENCE, async {
        let names = Names::of_machine()?;
        names.locate(&name, draw_below).await
    });
    match answer.await {
        Ok(Ok(places)) => hops.learn(&name, places),
        Ok(Err(error @ NameError::Nowhere)) => {
            tracing::warn!(host = name.host, %error, "trunk proxy not found; check its name and DNS records");
        }
        Ok(Err(NameError::Silent(error))) => {
            tracing::warn!(host = name.host, %error, "trunk DNS lookup failed; keeping the last result");
        }
        Err(_) => {
            tracing::warn!(host = name.host, "trunk DNS lookup timed out; keeping the last result");
        }
    }
}

fn draw_below(below: u32) -> u32 {
    u32::try_from(random() % u64::from(below.max(1))).unwrap_or(0)
}
