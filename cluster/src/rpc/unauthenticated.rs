//! Slots for connections that have not authenticated yet, with a separate pool for members' addresses.
//!
//! Any host can connect and stay silent, so a slot is held only briefly, and a new connection always gets one by
//! evicting another ([`tandem_fair_slots`]). A flood from other addresses cannot evict a member's connection, because
//! it uses the other pool.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tandem_fair_slots::{FairSlots, network};
use tandem_state::NodeId;
use tokio::sync::oneshot;

/// Slots for addresses of no known member: nodes that join or have moved, and any other host.
pub(super) const UNKNOWN_MAX: usize = 128;
/// Slots for members' addresses.
pub(super) const MEMBERS_MAX: usize = 128;

/// The two pools of handshake slots.
pub(super) struct HandshakeSlots(Mutex<Pools>);

struct Pools {
    unknown: FairSlots<IpAddr, oneshot::Sender<()>>,
    members: FairSlots<IpAddr, oneshot::Sender<()>>,
    /// The address from which each member last authenticated. The table stays small, because only members enter it.
    authenticated: BTreeMap<NodeId, IpAddr>,
}

/// The pool that a slot belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pool {
    Unknown,
    Members,
}

/// A slot, released on drop.
pub(super) struct HandshakeSlot {
    slots: Arc<HandshakeSlots>,
    pool: Pool,
    number: u64,
    evicted: oneshot::Receiver<()>,
}

impl HandshakeSlots {
    pub(super) fn new() -> Arc<HandshakeSlots> {
        Arc::new(HandshakeSlots(Mutex::new(Pools {
            unknown: FairSlots::new(UNKNOWN_MAX),
            members: FairSlots::new(MEMBERS_MAX),
            authenticated: BTreeMap::new(),
        })))
    }

    /// Takes a slot for a connection, and evicts another connection if the pool is full.
    pub(super) fn enter(self: &Arc<Self>, from: IpAddr, is_member_address: bool) -> HandshakeSlot {
        let (evict, evicted) = oneshot::channel();
        let mut pools = self.lock();
        let from = from.to_canonical();
        let is_known =
            is_member_address || pools.authenticated.values().any(|authenticated| *authenticated == from);
        let pool = if is_known { Pool::Members } else { Pool::Unknown };
        // Dropping the evicted connection's sender notifies it.
        let (number, _) = pools.pool(pool).admit(network(from), evict);
        HandshakeSlot { slots: Arc::clone(self), pool, number, evicted }
    }

    /// Records that a member authenticated from this address.
    pub(super) fn authenticated(&self, node: NodeId, from: IpAddr) {
        self.lock().authenticated.insert(node, from.to_canonical());
    }

    fn lock(&self) -> MutexGuard<'_, Pools> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Pools {
    fn pool(&mut self, pool: Pool) -> &mut FairSlots<IpAddr, oneshot::Sender<()>> {
        match pool {
            Pool::Unknown => &mut self.unknown,
            Pool::Members => &mut self.members,
        }
    }
}

impl HandshakeSlot {
    /// Resolves when another connection has evicted this one.
    pub(super) async fn evicted(&mut self) {
        let _ = (&mut self.evicted).await;
    }
}

impl Drop for HandshakeSlot {
    fn drop(&mut self) {
        let _ = self.slots.lock().pool(self.pool).release(self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(number: u8) -> IpAddr {
        IpAddr::from([10, 0, 0, number])
    }

    #[tokio::test]
    async fn unknown_hosts_never_evict_a_connection_from_a_member_address() {
        let slots = HandshakeSlots::new();
        slots.authenticated(NodeId(2), "::ffff:10.0.0.2".parse().unwrap());
        let (mut known, mut authenticated) = (slots.enter(host(1), true), slots.enter(host(2), false));
        let mut first = slots.enter(host(3), false);
        let others: Vec<HandshakeSlot> = (0..UNKNOWN_MAX).map(|_| slots.enter(host(3), false)).collect();
        first.evicted().await;
        assert_eq!((known.pool, authenticated.pool, first.pool), {
            (Pool::Members, Pool::Members, Pool::Unknown)
        });
        assert!(known.evicted.try_recv() == Err(oneshot::error::TryRecvError::Empty));
        assert!(authenticated.evicted.try_recv() == Err(oneshot::error::TryRecvError::Empty));
        drop((first, others));
        assert!(slots.lock().unknown.is_empty());
    }
}
