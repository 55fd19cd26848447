//! Survival mode: the setting, and each node's part in it.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Survival mode, in which a node without a quorum keeps connecting calls.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SurvivalView {
    /// Enabled. Whether a node may enter the mode when it has lost its quorum. Example: `true`.
    pub enabled: bool,
    /// Nodes. The full nodes, and the former ones that still hold allowances, by name.
    pub nodes: Vec<NodeSurvivalView>,
}

/// One node's part in survival mode.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NodeSurvivalView {
    /// Name. The node's name. Example: `"n3"`.
    pub name: String,
    /// ID. The node's ID. Example: `"5f0c9d1e2b3a4c77"`.
    pub id: String,
    /// State. `active` in survival mode, and otherwise `standby`. `unreachable` if the node does not answer, and
    /// `removed` if it is no member. Example: `"standby"`.
    pub state: String,
    /// Calls. The calls that began in the mode and are still up. No other node can take them over. Example: `0`.
    pub calls: u64,
    /// Waiting CDRs. The CDRs in the node's journal that are not booked yet. Like `calls`, it is 0 for a node that
    /// does not answer, whatever its journal has. Example: `0`.
    pub waiting_cdrs: u64,
    /// Allowances. The credit that is reserved for the node, by currency.
    pub allowances: Vec<AllowanceSumView>,
}

impl NodeSurvivalView {
    /// Whether the node holds allowances, and is not there to return them.
    pub fn may_be_released(&self) -> bool {
        !self.allowances.is_empty() && !self.has_answered()
    }

    /// Otherwise its calls and CDRs are not known.
    pub fn has_answered(&self) -> bool {
        !matches!(self.state.as_str(), "unreachable" | "removed")
    }
}

/// The sum of a node's allowances in one currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AllowanceSumView {
    /// Currency. An ISO 4217 code. Example: `"GBP"`.
    pub currency: String,
    /// Amount. A decimal string. Example: `"15.00"`.
    pub amount: String,
    /// Tenants. The number of tenants and resellers whose credit it is. Example: `3`.
    pub tenants: u64,
}
