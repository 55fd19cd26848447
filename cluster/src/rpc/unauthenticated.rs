//! Slots for connections that have not authenticated yet, with a separate pool for members' addresses.
//!
//! Any host can connect and stay silent, so a slot is held only briefly, and a new connection always gets one by
//! evicting another ([`tandem_places`]). A flood from other addresses cannot evict a member's connection, because it
//! uses the other pool.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tandem_fair_slots::{Places, network};
use tandem_state::NodeId;
use tokio::sync::oneshot;

/// Slots for addresses of no known member: nodes that join or have moved, and any other host.
pub(super) const STRANGERS_MAX: usize = 128;
/// Slots for members' addresses.
pub(super) const NEIGHBOURS_MAX: usize = 128;

/// The two pools of handshake slots.
pub(super) struct Unproved(Mutex<Inside>);

struct Inside {
    strangers: Places<IpAddr, oneshot::Sender<()>>,
    neighbours: Places<IpAddr, oneshot::Sender<()>>,
    /// The address from which each member last authenticated. The table stays small, because only members enter it.
    proved: BTreeMap<NodeId, IpAddr>,
}

/// The pool that a slot belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Side {
    Strangers,
    Neighbours,
}

/// A slot, released on drop.
pub(super) struct Place {
    unproved: Arc<Unproved>,
    side: Side,
    number: u64,
    given_up: oneshot::Receiver<()>,
}

impl Unproved {
    pub(super) fn new() -> Arc<Unproved> {
        Arc::new(Unproved(Mutex::new(Inside {
            strangers: Places::of(STRANGERS_MAX),
            neighbours: Places::of(NEIGHBOURS_MAX),
            proved: BTreeMap::new(),
        })))
    }

    /// Takes a slot for a connection, and evicts another connection if the pool is full.
    pub(super) fn enter(self: &Arc<Self>, from: IpAddr, is_of_member: bool) -> Place {
        let (with, given_up) = oneshot::channel();
        let mut inside = self.lock();
        let from = from.to_canonical();
        let is_near = is_of_member || inside.proved.values().any(|proved| *proved == from);
        let side = if is_near { Side::Neighbours } else { Side::Strangers };
        // Dropping the evicted connection's sender notifies it.
        let (number, _) = inside.side(side).enter(network(from), with);
        Place { unproved: Arc::clone(self), side, number, given_up }
    }

    /// Records that a member authenticated from this address.
    pub(super) fn proved(&self, node: NodeId, from: IpAddr) {
        self.lock().proved.insert(node, from.to_canonical());
    }

    fn lock(&self) -> MutexGuard<'_, Inside> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Inside {
    fn side(&mut self, side: Side) -> &mut Places<IpAddr, oneshot::Sender<()>> {
        match side {
            Side::Strangers => &mut self.strangers,
            Side::Neighbours => &mut self.neighbours,
        }
    }
}

impl Place {
    /// Resolves when another connection has evicted this one.
    pub(super) async fn given_up(&mut self) {
        let _ = (&mut self.given_up).await;
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let _ = self.unproved.lock().side(self.side).leave(self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(number: u8) -> IpAddr {
        IpAddr::from([10, 0, 0, number])
    }

    #[tokio::test]
    async fn strangers_take_no_place_of_a_member_wherever_it_proved_itself() {
        let unproved = Unproved::new();
        unproved.proved(NodeId(2), "::ffff:10.0.0.2".parse().unwrap());
        let (mut known, mut proved) = (unproved.enter(host(1), true), unproved.enter(host(2), false));
        let mut first = unproved.enter(host(3), false);
        let others: Vec<Place> = (0..STRANGERS_MAX).map(|_| unproved.enter(host(3), false)).collect();
        first.given_up().await;
        assert_eq!((known.side, proved.side, first.side), {
            (Side::Neighbours, Side::Neighbours, Side::Strangers)
        });
        assert!(known.given_up.try_recv() == Err(oneshot::error::TryRecvError::Empty));
        assert!(proved.given_up.try_recv() == Err(oneshot::error::TryRecvError::Empty));
        drop((first, others));
        assert!(unproved.lock().strangers.is_empty());
    }
}
