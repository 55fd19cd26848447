//! Where the proxies of trunks listen. It is asked beforehand and again and again, so that no call waits for the DNS.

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

/// How often trunks are looked through for proxies that nobody asked for yet.
const LOOK: Duration = Duration::from_secs(1);
/// How often each is asked for again, by the settings that the machine has then.
const AGAIN: Duration = Duration::from_secs(30);
/// A question that has no answer by then has none.
const PATIENCE: Duration = Duration::from_secs(15);
/// So long an address where nobody took a call is tried after all others.
const AVOIDED: Duration = Duration::from_secs(60);

/// What the DNS said last of each proxy, and what calls found there.
#[derive(Default)]
pub(crate) struct Hops {
    known: RwLock<BTreeMap<Wanted, Vec<Hop>>>,
    avoided: RwLock<BTreeMap<SocketAddr, Instant>>,
}

impl Hops {
    /// In the order in which they are tried.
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
            tracing::info!(host = of.host, first = ?hops.first().map(|hop| hop.address), "a trunk's proxy is found");
        }
    }

    pub(crate) fn avoid(&self, address: SocketAddr) {
        let mut avoided = self.avoided.write().unwrap_or_else(PoisonError::into_inner);
        avoided.retain(|_, since| since.elapsed() < AVOIDED);
        if avoided.insert(address, Instant::now()).is_none() {
            tracing::warn!(%address, "a carrier takes no calls there: its other addresses and other trunks come first for a minute");
        }
    }

    /// It answers again.
    pub(crate) fn forgive(&self, address: SocketAddr) {
        let mut avoided = self.avoided.write().unwrap_or_else(PoisonError::into_inner);
        if avoided.remove(&address).is_some() {
            tracing::info!(%address, "a carrier answers there again");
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

/// Keeps [`Hops`] true until the node stops. Each name is asked for by itself: one whose servers hang delays no other.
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

/// Asks for one; what was known stays true while nobody answers.
async fn ask(hops: Arc<Hops>, name: Wanted) {
    let answer = tokio::time::timeout(PATIENCE, async {
        let names = Names::of_machine()?;
        names.locate(&name, draw_below).await
    });
    match answer.await {
        Ok(Ok(places)) => hops.learn(&name, places),
        Ok(Err(error @ NameError::Nowhere)) => {
            tracing::warn!(host = name.host, %error, "a trunk's proxy is not found: look at its name, and at the DNS");
        }
        Ok(Err(NameError::Silent(error))) => {
            tracing::warn!(host = name.host, %error, "the DNS does not say where a trunk's proxy is; what it said last stays true");
        }
        Err(_) => {
            tracing::warn!(
                host = name.host,
                "the DNS does not answer for a trunk's proxy; what it said last stays true"
            );
        }
    }
}

fn draw_below(below: u32) -> u32 {
    u32::try_from(random() % u64::from(below.max(1))).unwrap_or(0)
}
