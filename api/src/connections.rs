//! Who has a connection or an event stream here. There are places for those that have shown no token yet and for those that have; when
//! they are all taken, the oldest goes of the address, or of the token, that holds most ([`tandem_places`]). So neither a stranger nor a
//! tenant's client keeps the others out.

use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use tandem_fair_slots::{Places, network};
use tokio::sync::Notify;

/// See the module. `P` is an address or a token.
pub(crate) struct Guests<P: Ord + Clone>(Mutex<Places<P, Arc<Notify>>>);

/// A place; given back when dropped.
pub(crate) struct Place<P: Ord + Clone> {
    guests: Arc<Guests<P>>,
    number: u64,
    needed: Arc<Notify>,
}

impl<P: Ord + Clone> Guests<P> {
    pub(crate) fn of(places: usize) -> Arc<Guests<P>> {
        Arc::new(Guests(Mutex::new(Places::of(places))))
    }

    /// `needed` is told when the place goes to another one.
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
    /// Returns when the place went to another one.
    pub(crate) async fn given_up(&self) {
        self.needed.notified().await;
    }
}

impl<P: Ord + Clone> Drop for Place<P> {
    fn drop(&mut self) {
        let _ = self.guests.lock().leave(self.number);
    }
}

/// The places of connections.
#[derive(Clone)]
pub(crate) struct Doors {
    strangers: Arc<Guests<IpAddr>>,
    known: Arc<Guests<String>>,
}

/// A connection, of which nobody knows more than its address until it shows a token.
#[derive(Clone)]
pub(crate) struct Guest(Arc<Inside>);

struct Inside {
    doors: Doors,
    from: IpAddr,
    stranger: Mutex<Option<Place<IpAddr>>>,
    known: OnceLock<Place<String>>,
    /// Its place is needed.
    gone: Arc<Notify>,
}

impl Doors {
    /// A quarter of all is for strangers.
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
    /// The network that it comes from.
    pub(crate) fn from(&self) -> IpAddr {
        self.0.from
    }

    /// It has shown a token that is known.
    pub(crate) fn shows(&self, token: &str) {
        let Inside { doors, stranger, known, gone, .. } = &*self.0;
        known.get_or_init(|| {
            stranger.lock().unwrap_or_else(PoisonError::into_inner).take();
            doors.known.enter(token.to_owned(), Arc::clone(gone))
        });
    }

    /// Returns when its place went to another one.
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
