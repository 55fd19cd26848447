//! Limits HTTP connections and event streams, with fair eviction. Unauthenticated and authenticated connections have
//! separate pools. When a pool is full, the address or token that holds the most slots loses its oldest
//! ([`tandem_fair_slots`]), so no client can lock the others out.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use axum::http::HeaderMap;
use tandem_fair_slots::{FairSlots, network};
use tokio::sync::Notify;

use crate::proxies::TrustedProxies;

/// A pool of slots with fair eviction. `P` identifies the client: an IP address or a token ID.
pub struct ClientPool<P: Ord + Clone>(Mutex<FairSlots<P, Arc<Notify>>>);

/// A slot in a [`ClientPool`], released on drop.
pub struct ClientSlot<P: Ord + Clone> {
    pool: Arc<ClientPool<P>>,
    id: u64,
    evicted: Arc<Notify>,
}

impl<P: Ord + Clone> ClientPool<P> {
    pub(crate) fn new(capacity: usize) -> Arc<ClientPool<P>> {
        Arc::new(ClientPool(Mutex::new(FairSlots::new(capacity))))
    }

    /// Takes a slot. `evicted` is notified if the slot is later given to another client.
    pub fn acquire(self: &Arc<Self>, client: P, evicted: Arc<Notify>) -> ClientSlot<P> {
        let (id, gone) = self.lock().admit(client, Arc::clone(&evicted));
        if let Some(gone) = gone {
            gone.notify_one();
        }
        ClientSlot { pool: Arc::clone(self), id, evicted }
    }

    pub(crate) fn len(&self) -> usize {
        self.lock().len()
    }

    fn lock(&self) -> MutexGuard<'_, FairSlots<P, Arc<Notify>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<P: Ord + Clone> ClientSlot<P> {
    /// Completes when the slot is evicted.
    pub async fn evicted(&self) {
        self.evicted.notified().await;
    }
}

impl<P: Ord + Clone> Drop for ClientSlot<P> {
    fn drop(&mut self) {
        let _ = self.pool.lock().release(self.id);
    }
}

/// The pools for unauthenticated and authenticated connections.
#[derive(Clone)]
pub(crate) struct ConnectionPools {
    unauthenticated: Arc<ClientPool<IpAddr>>,
    authenticated: Arc<ClientPool<String>>,
}

/// A connection's slot. It counts against the source address until the client presents a valid token.
#[derive(Clone)]
pub struct ConnectionSlot {
    state: Arc<ConnectionState>,
    /// The client of the current request, if a trusted proxy has named it.
    forwarded_for: Option<IpAddr>,
}

struct ConnectionState {
    pools: ConnectionPools,
    peer: IpAddr,
    unauthenticated_slot: Mutex<Option<ClientSlot<IpAddr>>>,
    authenticated_slot: OnceLock<ClientSlot<String>>,
    /// Notified when the connection is evicted.
    evicted: Arc<Notify>,
}

impl ConnectionPools {
    /// Reserves a quarter of `connections` for unauthenticated clients.
    pub(crate) fn new(connections: usize) -> ConnectionPools {
        let unauthenticated = (connections / 4).max(1);
        ConnectionPools {
            unauthenticated: ClientPool::new(unauthenticated),
            authenticated: ClientPool::new(connections.saturating_sub(unauthenticated).max(1)),
        }
    }

    pub(crate) fn admit(&self, from: IpAddr) -> ConnectionSlot {
        let slot = self.unauthenticated.acquire(network(from), Arc::default());
        let state = Arc::new(ConnectionState {
            pools: self.clone(),
            peer: from.to_canonical(),
            evicted: Arc::clone(&slot.evicted),
            unauthenticated_slot: Mutex::new(Some(slot)),
            authenticated_slot: OnceLock::new(),
        });
        ConnectionSlot { state, forwarded_for: None }
    }
}

impl ConnectionSlot {
    /// The slot for one request. A proxy's connection then counts against that request's client.
    pub(crate) fn for_request(&self, proxies: &TrustedProxies, headers: &HeaderMap) -> ConnectionSlot {
        let ConnectionState { pools, peer, unauthenticated_slot, evicted, .. } = &*self.state;
        let forwarded_for = proxies.client(*peer, headers);
        if let Some(client) = forwarded_for {
            let mut slot = unauthenticated_slot.lock().unwrap_or_else(PoisonError::into_inner);
            if slot.take().is_some() {
                *slot = Some(pools.unauthenticated.acquire(network(client), Arc::clone(evicted)));
            }
        }
        ConnectionSlot { state: Arc::clone(&self.state), forwarded_for }
    }

    pub fn forwarded_for(&self) -> Option<IpAddr> {
        self.forwarded_for
    }

    /// The client's address.
    pub fn address(&self) -> IpAddr {
        self.forwarded_for.unwrap_or(self.state.peer)
    }

    /// The network of the client's address.
    pub fn source(&self) -> IpAddr {
        network(self.address())
    }

    /// Moves the connection to the authenticated pool, after it has presented a valid token.
    pub fn authenticate(&self, token: &str) {
        let ConnectionState { pools, unauthenticated_slot, authenticated_slot, evicted, .. } = &*self.state;
        authenticated_slot.get_or_init(|| {
            unauthenticated_slot.lock().unwrap_or_else(PoisonError::into_inner).take();
            pools.authenticated.acquire(token.to_owned(), Arc::clone(evicted))
        });
    }

    /// Completes when the connection is evicted.
    pub async fn evicted(&self) {
        self.state.evicted.notified().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn is_evicted(connection: &ConnectionSlot) -> bool {
        tokio::time::timeout(std::time::Duration::from_millis(5), connection.evicted()).await.is_ok()
    }

    #[tokio::test]
    async fn an_unauthenticated_flood_or_a_greedy_tenant_evicts_no_other_client() {
        let pools = ConnectionPools::new(16);
        let host = |last: u8| IpAddr::from([192, 0, 2, last]);
        let operator = pools.admit(host(1));
        operator.authenticate("ops");
        let health = pools.admit(host(2));
        let flood: Vec<ConnectionSlot> = (0..50).map(|_| pools.admit(host(3))).collect();
        assert!(is_evicted(&flood[0]).await && !is_evicted(&flood[49]).await);
        assert!(!is_evicted(&health).await);
        let greedy: Vec<ConnectionSlot> = (0..50).map(|_| pools.admit(host(3))).collect();
        greedy.iter().for_each(|connection| connection.authenticate("acme"));
        assert!(!is_evicted(&operator).await && !is_evicted(&health).await);
        drop((flood, greedy, operator, health));
        assert_eq!((pools.unauthenticated.len(), pools.authenticated.len()), (0, 0));
    }
}
