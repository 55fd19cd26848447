//! Nodes of the cluster: leases, service addresses, cluster time, the cluster key, and exactly-once commands.

mod advertised;
pub mod clock;
pub(crate) mod cluster_key;
pub(crate) mod dedup;
pub(crate) mod idempotency;
mod key_owners;
pub mod lease;
pub mod legacy;
pub(crate) mod lifecycle;
mod liveness;
pub mod nat;
pub(crate) mod record;
pub(crate) mod service_address;
pub(crate) mod time;

use std::net::IpAddr;

use tandem_encoding::Record;

use crate::command::Principal;
use crate::config::{Common, Kind};
use crate::ids::{ClusterTime, Incarnation, KeyId, NodeEpoch, NodeId, TenantId};
use crate::outcome::Outcome;
use crate::privacy::Person;
use crate::tables::{OrdMap, Owner, ResourceChange, State, Subject, subject_tables};

pub use key_owners::KeyOwners;
pub use record::{
    DiskProgress, LeaseEnd, LeaseRecord, NodeRecord, PhoneAccess, Role, ServiceAddress, is_node_name,
};

subject_tables! {
    /// The replicated tables of nodes.
    pub struct Nodes {
        stored {
            /// Members and former members that still have calls or bindings.
            1 records: OrdMap<NodeId, NodeRecord> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
            /// One record for each node.
            2 leases: OrdMap<NodeId, LeaseRecord> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
            /// Floating SIP addresses, which move to another node when their holder fails.
            9 service_addresses: OrdMap<IpAddr, ServiceAddress> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
            /// Recent outcomes per node, so that a retried command applies only once.
            6 windows: OrdMap<NodeId, DedupWindow> =>
                Owner::Provider, Bound::Provider, Travel::Stays("it is about this cluster");
            /// Idempotency keys, kept for 24 h for API clients and for ten minutes for nodes.
            7 idempotency: OrdMap<(Principal, String), CachedOutcome> =>
                Owner::Provider,
                Bound::Share(Share::IdempotencyKeys),
                Travel::Stays("it is about this cluster");
        }
        derived {
            /// Idempotency keys by expiry, for `Tick`.
            key_expiries: OrdMap<(ClusterTime, Principal, String), ()>,
            /// The number of idempotency keys that belong to nodes.
            node_keys: usize,
            /// The idempotency keys of each owner.
            key_owners: KeyOwners,
            /// Not replicated, and never read by `apply`: the names of present and former nodes. Only the views that the
            /// cluster publishes have them. Use [`crate::nodes::Nodes::node_name`].
            names: OrdMap<NodeId, String>,
        }
        head {
            /// The active cluster key; `None` means the one that `init` generated. Keys themselves are never in the state.
            cluster_key: Option<KeyId>,
        }
    }
}

impl Subject for Nodes {
    fn follow_resource(&mut self, _: &Common, _: ResourceChange<'_>) {}

    fn removal_blocker(&self, _: &State, _: TenantId, _: Kind, _: &str) -> Option<String> {
        None
    }

    fn erase(&mut self, _: &Common, _: &Person) {}

    fn shift_times(&mut self, _: &Common, by_ms: i64) {
        self.leases.shift_times(by_ms);
        self.idempotency.shift_times(by_ms);
    }
}

/// The deduplication window of one node: the outcomes that it may still ask for by retrying.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record)]
pub struct DedupWindow {
    /// The latest incarnation seen.
    #[n(1)]
    pub incarnation: Incarnation,
    /// No outcome below this sequence number is kept.
    #[n(2)]
    pub low_water: u64,
    /// By sequence number.
    #[n(3)]
    pub outcomes: OrdMap<u64, Outcome>,
}

/// An outcome cached under an idempotency key.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CachedOutcome {
    /// SHA-256 of the request.
    #[n(1)]
    pub body_hash: [u8; 32],
    #[n(2)]
    pub outcome: Outcome,
    #[n(3)]
    pub expires: ClusterTime,
    /// The tenant, or the provider, towards whose share the key counts. `None` for a node's key.
    #[n(40, since = 5)]
    pub owner: Option<TenantId>,
    /// The API's response to the request whose command had this outcome.
    #[n(41, since = 5)]
    pub response: Option<crate::outcome::StoredResponse>,
}

pub(crate) fn is_node(principal: &Principal) -> bool {
    match principal {
        Principal::Node(_) => true,
        Principal::Token(_) => false,
    }
}

impl Nodes {
    /// The name of a present or former node, or its id if the name is unknown.
    pub fn node_name(&self, id: NodeId) -> String {
        let name = self.records.get(&id).map(|node| &node.name).or_else(|| self.names.get(&id));
        let unknown =
            || if id == crate::tenant_archive::IMPORTED { "imported".to_owned() } else { id.to_string() };
        name.map_or_else(unknown, String::clone)
    }

    /// Whether a node's lease has ended.
    pub fn is_down(&self, node: NodeId) -> bool {
        !self.leases.get(&node).is_some_and(|lease| lease.is_active)
    }

    pub(crate) fn put_idempotency_key(&mut self, row: (Principal, String), kept: CachedOutcome) {
        self.key_expiries.insert((kept.expires, row.0.clone(), row.1.clone()), ());
        self.key_owners.add(&row, &kept);
        let of_node = usize::from(is_node(&row.0));
        if self.idempotency.insert(row, kept).is_none() {
            self.node_keys += of_node;
        }
    }

    /// The number of idempotency keys that belong to API clients.
    pub(crate) fn client_keys(&self) -> usize {
        self.idempotency.len().saturating_sub(self.node_keys)
    }

    pub(crate) fn keys_of(&self, owner: TenantId) -> usize {
        self.key_owners.count_of(owner)
    }

    /// Removes an idempotency key that has expired or makes way.
    pub(crate) fn remove_idempotency_key(
        &mut self,
        (expires, principal, key): (ClusterTime, Principal, String),
    ) {
        let of_node = usize::from(is_node(&principal));
        self.key_expiries.remove(&(expires, principal.clone(), key.clone()));
        let row = (principal, key);
        if let Some(kept) = self.idempotency.remove(&row) {
            self.key_owners.remove(row, &kept);
            self.node_keys = self.node_keys.saturating_sub(of_node);
        }
    }

    /// Only for a node's private copy of the state: makes it the one node with a lease. No service address moves.
    pub(crate) fn isolate(&mut self, node: NodeId, incarnation: Incarnation, epoch: NodeEpoch) {
        let own = self.records.remove(&node);
        self.records.extend(own.map(|own| (node, NodeRecord { incarnation, epoch, draining: false, ..own })));
        self.leases =
            [(node, LeaseRecord { is_active: true, ..LeaseRecord::default() })].into_iter().collect();
    }

    /// Only for a view that the cluster publishes.
    pub fn set_names(&mut self, names: OrdMap<NodeId, String>) {
        self.names = names;
    }
}

impl Nodes {
    pub(crate) fn reindex(&mut self) {
        let keys = self.idempotency.iter();
        self.key_expiries =
            keys.map(|((by, key), kept)| ((kept.expires, by.clone(), key.clone()), ())).collect();
        self.key_owners = KeyOwners::default();
        self.idempotency.iter().for_each(|(row, kept)| self.key_owners.add(row, kept));
        self.node_keys = self.idempotency.keys().filter(|(principal, _)| is_node(principal)).count();
    }
}
