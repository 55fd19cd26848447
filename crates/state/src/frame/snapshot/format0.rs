//! Writes what a backup of format 0 holds as a snapshot.

use sha2::{Digest, Sha256};

use super::{LAYOUT, MAGIC, SnapshotHead, write_tables};
use crate::archive::{Stream, StreamHead};
use crate::config::Resources;
use crate::ids::*;
use crate::nodes::CachedOutcome;
use crate::registrations::BindingRow;
use crate::tables::{FIRST_APPLY_VERSION, OrdMap, SharedRows, Table};
use crate::{Binding, Call, LeaseRecord, NodeRecord, Principal};

/// The part of a format 0 state that a restore needs.
#[derive(Debug, Default)]
pub struct Format0Tables {
    pub position: u64,
    pub time: ClusterTime,
    pub last_tenant: TenantId,
    pub cluster_key: Option<KeyId>,
    pub config: Resources,
    pub nodes: OrdMap<NodeId, NodeRecord>,
    pub bindings: SharedRows<BindingRow, Binding>,
    pub calls: SharedRows<CallId, Call>,
    pub idempotency: OrdMap<(Principal, String), CachedOutcome>,
    pub heads: OrdMap<Stream, StreamHead>,
}

impl Format0Tables {
    pub fn encode_snapshot(&self) -> Vec<u8> {
        let Format0Tables { position, time, last_tenant, cluster_key, .. } = *self;
        let apply_version = FIRST_APPLY_VERSION;
        let head = SnapshotHead {
            apply_version,
            position,
            time,
            last_tenant,
            cluster_key,
            ..SnapshotHead::default()
        };
        let leases: OrdMap<NodeId, LeaseRecord> =
            self.nodes.keys().map(|node| (*node, LeaseRecord::default())).collect();
        let tables: Vec<(u64, &dyn Table)> = vec![
            (1, &self.nodes),
            (2, &leases),
            (3, &self.bindings),
            (4, &self.calls),
            (7, &self.idempotency),
            (8, &self.heads),
        ];
        let mut body = Vec::new();
        write_tables(&mut body, &head, tables, &self.config).expect("writing to a Vec cannot fail");
        [MAGIC.as_slice(), &LAYOUT.to_be_bytes(), &Sha256::digest(&body), &body].concat()
    }
}
