//! What is left of forced quorums and restores.

use serde::{Deserialize, Serialize};
use tandem_cluster::archive::LostRecords;
use tandem_cluster::{LostNodeStatus, RecoveryStatus};
use utoipa::ToSchema;

/// What is left of forced quorums and restores.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecoveryView {
    /// Lost nodes. The members that `force-quorum` has left behind.
    pub lost_nodes: Vec<LostNodeView>,
    /// Lost history. The records that a forced quorum or a restore has given up.
    pub lost_records: Vec<LostRecordsView>,
}

/// A member that was declared lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LostNodeView {
    /// Node ID. A new member can have the same name, but never this ID. Example: `"5f0c9d1e2b3a4c77"`.
    pub id: String,
    /// Name. The node's name. Example: `"n1"`.
    pub name: String,
    /// Needs a salvage. The node has reported writes that the cluster lacks.
    pub needs_salvage: bool,
}

/// A run of records that no disk and no backup had.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LostRecordsView {
    /// Description. The records, in words. Example: `"1200 CDRs (numbers 0 to 1199)"`.
    pub description: String,
    /// Log position. The balances include everything up to this position of the Raft log. Example: `48211`.
    pub position: u64,
}

impl From<RecoveryStatus> for RecoveryView {
    fn from(status: RecoveryStatus) -> RecoveryView {
        let lost = |LostNodeStatus { id, name, needs_salvage }| LostNodeView {
            id: id.to_string(),
            name,
            needs_salvage,
        };
        let records =
            |lost: LostRecords| LostRecordsView { description: lost.to_string(), position: lost.position };
        RecoveryView {
            lost_nodes: status.lost_nodes.into_iter().map(lost).collect(),
            lost_records: status.lost_records.into_iter().map(records).collect(),
        }
    }
}
