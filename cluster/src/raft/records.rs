//! openraft's types as records, so that the stored format does not change with openraft releases.
//!
//! A log entry is sent and stored as the bytes that its leader encoded ([`LogBatch`]). Every disk therefore holds the
//! same bytes, an entry is encoded only once, and a node cannot drop fields that it does not know.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use openraft::vote::RaftLeaderId;
use openraft::{BasicNode, EntryPayload, Membership};
use tandem_encoding::{DecodeError, Record, encode_with_capacity};
use tandem_state::Batch;

use super::{Entry, LogId, SnapshotMeta, StoredMembership, Vote};
use crate::leadership::clock::boot_us;
use crate::version;

/// An upper bound on the bytes that a batch, an entry or an append adds around its contents.
pub(super) const ENVELOPE_BYTES: usize = 128;

/// A log entry's payload. Clones share it.
#[derive(Debug, Clone)]
pub(crate) struct LogBatch {
    bytes: Bytes,
    /// The leader's own batch, until it is applied. It takes up to 13 times the memory of its bytes.
    unapplied: Option<Arc<Mutex<Option<Batch>>>>,
    /// When this node received or created the entry, or read it from disk, by [`boot_us`].
    pub(crate) received_us: u64,
}

impl PartialEq for LogBatch {
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes
    }
}

impl Eq for LogBatch {}

impl LogBatch {
    /// Encodes a batch whose proposals take about `proposal_bytes`.
    pub(crate) fn new(batch: Batch, proposal_bytes: usize) -> LogBatch {
        let bytes = encode_with_capacity(&batch, ENVELOPE_BYTES + proposal_bytes).into();
        LogBatch { bytes, unapplied: Some(Arc::new(Mutex::new(Some(batch)))), received_us: boot_us() }
    }

    /// If a later release wrote the bytes, the error surfaces when the entry is applied.
    pub(crate) fn of_bytes(bytes: Bytes) -> LogBatch {
        LogBatch { bytes, unapplied: None, received_us: boot_us() }
    }

    /// The decoded batch. An error must stop the node, because skipping the entry would make the state diverge.
    pub(crate) fn to_batch(&self) -> Result<Batch, DecodeError> {
        let own =
            self.unapplied.as_ref().and_then(|own| own.lock().unwrap_or_else(PoisonError::into_inner).take());
        own.map_or_else(|| version::read_stored(&self.bytes), Ok)
    }
}

impl From<Batch> for LogBatch {
    fn from(batch: Batch) -> Self {
        LogBatch::new(batch, 0)
    }
}

impl fmt::Display for LogBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a batch of {} bytes", self.bytes.len())
    }
}

/// [`LogId`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(crate) struct LogIdRecord {
    #[n(1)]
    term: u64,
    #[n(2)]
    node: u64,
    #[n(3)]
    index: u64,
}

/// [`Vote`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(crate) struct VoteRecord {
    #[n(1)]
    term: u64,
    #[n(2)]
    node: u64,
    #[n(3)]
    committed: bool,
}

/// [`Entry`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct EntryRecord {
    #[n(1)]
    pub(crate) id: LogIdRecord,
    #[n(2)]
    payload: PayloadRecord,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
enum PayloadRecord {
    #[n(1)]
    Blank,
    #[n(2)]
    Batch(#[n(1)] Bytes),
    #[n(3)]
    Membership(#[n(1)] MembershipRecord),
}

/// The voters of each configuration, and the address of every member.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
struct MembershipRecord {
    #[n(1)]
    voters: Vec<BTreeSet<u64>>,
    #[n(2)]
    addresses: BTreeMap<u64, String>,
}

/// [`SnapshotMeta`].
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct SnapshotMetaRecord {
    #[n(1)]
    last: Option<LogIdRecord>,
    /// The entry that set the membership.
    #[n(2)]
    member_since: Option<LogIdRecord>,
    #[n(3)]
    membership: MembershipRecord,
}

impl From<LogId> for LogIdRecord {
    fn from(id: LogId) -> Self {
        LogIdRecord { term: id.leader_id.term, node: id.leader_id.node_id, index: id.index }
    }
}

impl From<LogIdRecord> for LogId {
    fn from(record: LogIdRecord) -> Self {
        LogId::new(RaftLeaderId::new(record.term, record.node), record.index)
    }
}

impl From<Vote> for VoteRecord {
    fn from(vote: Vote) -> Self {
        let Vote { leader_id, committed } = vote;
        VoteRecord { term: leader_id.term, node: leader_id.node_id, committed }
    }
}

impl From<VoteRecord> for Vote {
    fn from(VoteRecord { term, node, committed }: VoteRecord) -> Self {
        Vote { leader_id: RaftLeaderId::new(term, node), committed }
    }
}

impl EntryRecord {
    /// The buffer size for encoding this entry. Only a membership may need more.
    pub(super) fn size_hint(&self) -> usize {
        match &self.payload {
            PayloadRecord::Batch(bytes) => ENVELOPE_BYTES + bytes.len(),
            PayloadRecord::Blank | PayloadRecord::Membership(_) => ENVELOPE_BYTES,
        }
    }
}

impl From<&Entry> for EntryRecord {
    fn from(entry: &Entry) -> Self {
        let payload = match &entry.payload {
            EntryPayload::Blank => PayloadRecord::Blank,
            EntryPayload::Normal(batch) => PayloadRecord::Batch(batch.bytes.clone()),
            EntryPayload::Membership(membership) => PayloadRecord::Membership(membership.into()),
        };
        EntryRecord { id: entry.log_id.into(), payload }
    }
}

impl From<EntryRecord> for Entry {
    fn from(EntryRecord { id, payload }: EntryRecord) -> Self {
        let payload = match payload {
            PayloadRecord::Blank => EntryPayload::Blank,
            PayloadRecord::Batch(bytes) => EntryPayload::Normal(LogBatch::of_bytes(bytes)),
            PayloadRecord::Membership(membership) => EntryPayload::Membership(membership.into()),
        };
        Entry { log_id: id.into(), payload }
    }
}

impl From<&Membership<u64, BasicNode>> for MembershipRecord {
    fn from(membership: &Membership<u64, BasicNode>) -> Self {
        let addresses = membership.nodes().map(|(id, node)| (*id, node.addr.clone())).collect();
        MembershipRecord { voters: membership.get_joint_config().clone(), addresses }
    }
}

impl From<MembershipRecord> for Membership<u64, BasicNode> {
    fn from(MembershipRecord { voters, addresses }: MembershipRecord) -> Self {
        let nodes: BTreeMap<u64, BasicNode> =
            addresses.into_iter().map(|(id, address)| (id, BasicNode::new(address))).collect();
        // Only memberships that openraft accepted were ever written. The default has no voters, so it elects no leader.
        Membership::new(voters, nodes).unwrap_or_default()
    }
}

impl From<&SnapshotMeta> for SnapshotMetaRecord {
    fn from(meta: &SnapshotMeta) -> Self {
        let stored = &meta.last_membership;
        SnapshotMetaRecord {
            last: meta.last_log_id.map(Into::into),
            member_since: stored.log_id().map(Into::into),
            membership: stored.membership().into(),
        }
    }
}

impl From<SnapshotMetaRecord> for SnapshotMeta {
    fn from(SnapshotMetaRecord { last, member_since, membership }: SnapshotMetaRecord) -> Self {
        let last_membership = StoredMembership::new(member_since.map(Into::into), membership.into());
        SnapshotMeta { last_log_id: last.map(Into::into), last_membership }
    }
}
