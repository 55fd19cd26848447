//! The state machine version.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The cluster's state machine version, which decides the format of all stored data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterVersionView {
    /// Active version. A release that does not support it cannot open the data. Example: `5`.
    pub active: u16,
    /// Held. Whether an operator keeps the version from being raised. Example: `false`.
    pub held: bool,
    /// Nodes. All members, by name.
    pub nodes: Vec<NodeVersionView>,
}

/// One node's part in the choice of the state machine version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeVersionView {
    /// Name. The node's name. Example: `"n1"`.
    pub name: String,
    /// Supported version. The newest version of the node's release. Example: `5`.
    pub supported: u16,
    /// Holds. Whether this node holds the version. Null if it does not answer. Example: `false`.
    pub holds: Option<bool>,
}
