//! The consequences of forced quorums and restores.

use serde::{Deserialize, Serialize};
use tandem_cluster::archive::LostRecords;
use tandem_cluster::{Hold, LostNodeStatus, Original, RecoveryStatus};
use utoipa::ToSchema;

/// The consequences of forced quorums and restores.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecoveryView {
    /// Lost nodes. The members that `force-quorum` has left behind.
    pub lost_nodes: Vec<LostNodeView>,
    /// Lost history. The records that a forced quorum or a restore has given up.
    pub lost_records: Vec<LostRecordsView>,
    /// Restore. `null` unless the cluster was restored from a backup.
    pub restore: Option<RestoreView>,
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

/// How a restored cluster stands to its original.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RestoreView {
    /// Original. The ID of the backup's cluster. Example: `"3f9a1c0b7d2e4f68"`.
    pub original_cluster_id: String,
    /// State. `drill`: the copy does nothing outside. `beside_original`: it has found the original running, and passes
    /// only emergency calls and alerts, as it does while `searching`. `in_service`: it has taken the original's place.
    /// Example: `"drill"`.
    pub state: String,
}

impl From<Original> for RestoreView {
    fn from(original: Original) -> RestoreView {
        let state = match original.hold {
            Hold::Searching => "searching",
            Hold::BesideOriginal => "beside_original",
            Hold::Drill => "drill",
            Hold::Released => "in_service",
        };
        RestoreView { original_cluster_id: original.cluster.to_string(), state: state.to_owned() }
    }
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
            restore: status.original.map(RestoreView::from),
        }
    }
}
