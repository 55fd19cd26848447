//! What is left of forced quorums and restores.

use serde::{Deserialize, Serialize};
use tandem_cluster::{LostNodeStatus, RecoveryStatus};
use utoipa::ToSchema;

/// What is left of forced quorums and restores.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RecoveryView {
    /// Lost nodes. The members that `force-quorum` has left behind.
    pub lost_nodes: Vec<LostNodeView>,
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

impl From<RecoveryStatus> for RecoveryView {
    fn from(status: RecoveryStatus) -> RecoveryView {
        let lost = |LostNodeStatus { id, name, needs_salvage }| LostNodeView {
            id: id.to_string(),
            name,
            needs_salvage,
        };
        RecoveryView { lost_nodes: status.lost_nodes.into_iter().map(lost).collect() }
    }
}
