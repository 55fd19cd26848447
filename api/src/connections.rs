//! Limits HTTP connections and event streams, with fair eviction. Unauthenticated and authenticated connections have
//! separate pools. When a pool is full, the address or token that holds the most slots loses its oldest
//! ([`tandem_fair_slots`]), so no client can lock the others out.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use tandem_fair_slots::{Places, network};
use tokio::sync::Notify;

/// A pool of slots with fair eviction. `P` identifies the client: an IP address or a token ID.
pub(crate) struct Guests<P: Ord + Clone>(Mutex<Places<P, Arc<Notify>>>);

/// A slot in a [`ClientPool`], released on drop.
pub(crate) struct Place<P: Ord + Clone> {
    guests: Arc<Guests<P>>,
    number: u64,
    needed: Arc<Notify>,
}

impl<P: Ord + Clone> Guests<P> {
    pub(crate) fn of(places: usize) -> Arc<Guests<P>> {
        Arc::new(Guests(Mutex::new(Places::of(places))))
    }

    /// Takes a slot. `evicted` is notified if the slot is later given to another client.
    pub(crate) fn enter(self: &Arc<Self>, party: P, needed: Arc<Notify>) -> Place<P> {
        let (number, gone) = self.lock().enter(party, Arc::clone(&needed));
        if let Some(gone) = gone {
            gone.notify_one();
        }
        Place { guests: Arc::clone(self), number, needed }
    }

    pub(crate) fn len(&self) -> usize {
        self.lock().len()
    }

    fn lock(&self) -> MutexGuard<'_, Places<P, Arc<Notify>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<P: Ord + Clone> Place<P> {
    /// Completes when the slot is evicted.
    pub(crate) async fn given_up(&self) {
        self.needed.notified().await;
    }
}

impl<P: Ord + Clone> Drop for Place<P> {
    fn drop(&mut self) {
        let _ = self.guests.lock().leave(self.number);
    }
}

/// The pools for unauthenticated and authenticated connections.
#[derive(Clone)]
pub(crate) struct Doors {
    strangers: Arc<Guests<IpAddr>>,
    known: Arc<Guests<String>>,
}

/// A connection's slot. It counts against the source address until the client presents a valid token.
#[derive(Clone)]
pub(crate) struct Guest(Arc<Inside>);

struct Inside {
    doors: Doors,
    from: IpAddr,
    stranger: Mutex<Option<Place<IpAddr>>>,
    known: OnceLock<Place<String>>,
    /// Notified when the connection is evicted.
    gone: Arc<Notify>,
}

impl Doors {
    /// Reserves a quarter of `connections` for unauthenticated clients.
    pub(crate) fn of(connections: usize) -> Doors {
        let strangers = (connections / 4).max(1);
        Doors {
            strangers: Guests::of(strangers),
            known: Guests::of(connections.saturating_sub(strangers).max(1)),
        }
    }

    pub(crate) fn enter(&self, from: IpAddr) -> Guest {
        let from = network(from);
        let place = self.strangers.enter(from, Arc::default());
        let (gone, known) = (Arc::clone(&place.needed), OnceLock::new());
        Guest(Arc::new(Inside { doors: self.clone(), from, stranger: Mutex::new(Some(place)), known, gone }))
    }
}

impl Guest {
    /// The network of the client's address.
    pub(crate) fn from(&self) -> IpAddr {
        self.0.from
    }

    /// Moves the connection to the authenticated pool, after it has presented a valid token.
    pub(crate) fn shows(&self, token: &str) {
        let Inside { doors, stranger, known, gone, .. } = &*self.0;
        known.get_or_init(|| {
            stranger.lock().unwrap_or_else(PoisonError::into_inner).take();
            doors.known.enter(token.to_owned(), Arc::clone(gone))
        });
    }

    /// Completes when the connection is evicted.
    pub(crate) async fn given_up(&self) {
        self.0.gone.notified().await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn is_gone(guest: &Guest) -> bool {
        tokio::time::timeout(std::time::Duration::from_millis(5), guest.given_up()).await.is_ok()
    }

    #[tokio::test]
    async fn strangers_and_a_greedy_tenant_cost_nobody_else_a_place() {
        let doors = Doors::of(16);
        let host = |last: u8| IpAddr::from([192, 0, 2, last]);
        let operator = doors.enter(host(1));
        operator.shows("ops");
        let health = doors.enter(host(2));
        let flood: Vec<Guest> = (0..50).map(|_| doors.enter(host(3))).collect();
        assert!(is_gone(&flood[0]).await && !is_gone(&flood[49]).await);
        assert!(!is_gone(&health).await);
        let greedy: Vec<Guest> = (0..50).map(|_| doors.enter(host(3))).collect();
        greedy.iter().for_each(|guest| guest.shows("acme"));
        assert!(!is_gone(&operator).await && !is_gone(&health).await);
        drop((flood, greedy, operator, health));
        assert_eq!((doors.strangers.len(), doors.known.len()), (0, 0));
    }
}
