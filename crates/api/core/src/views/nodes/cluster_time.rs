//! The JSON types of cluster time.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Cluster time beside the nodes' clocks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterTimeView {
    /// Cluster time. The time of CDRs, invoices and schedules.
    #[schema(format = DateTime)]
    pub cluster_time: String,
    /// Clocks. The median of the voters' clocks. `null` if no quorum of them agrees within 2 s.
    #[schema(format = DateTime)]
    pub clocks: Option<String>,
    /// Ahead. How many seconds cluster time is ahead of `clocks`; negative if it is behind. Example: `0`.
    pub ahead_s: Option<i64>,
    /// Unconfirmed downtime. The seconds that cluster time skipped at a start, and that count for invoices, dunning
    /// and retention only after an operator has set the time. Example: `0`.
    pub unconfirmed_s: u64,
    /// Nodes. The voters that answer.
    pub nodes: Vec<NodeClockView>,
}

/// A node's system clock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeClockView {
    /// Name. The node's name. Example: `"n1"`.
    pub name: String,
    /// Clock. The time that its system clock shows.
    #[schema(format = DateTime)]
    pub clock: String,
}
