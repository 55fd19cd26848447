//! The JSON types of alerts.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The condition that an alert reports. Later releases can add kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AlertKind {
    NoQuorum,
    NoNodeReady,
    NodeDown,
    NodeDisk,
    AudioAtRisk,
    NodeOverloaded,
    TrunkDown,
    TrunkUnregistered,
    TrunkDemoted,
    FraudBlock,
    SpendLimit,
    LowBalance,
    TaskFailing,
    InvoiceOverdue,
    PortActionRequired,
    IntegrationFailing,
    StirCertificateExpiring,
    BackupTooOld,
}

/// How urgent an alert is: `critical` if calls fail or money is at risk now, and otherwise `warning`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AlertSeverity {
    Critical,
    Warning,
}

/// A condition that needs attention. The alert disappears when the condition ends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AlertView {
    /// Kind. The condition. Example: `"fraud_block"`.
    pub kind: AlertKind,
    /// Severity. How urgent the alert is. Example: `"critical"`.
    pub severity: AlertSeverity,
    /// Tenant. The tenant that is affected. `null` for the cluster and its trunks. Example: `"acme"`.
    pub tenant: Option<String>,
    /// Subject. The name of the node, trunk, tenant or failing system, the number of the blocked extension or of the
    /// invoice, the port order's ID, or `cluster`. Example: `"101"`.
    pub subject: String,
    /// Message. The condition and its effect, in words. Example: `"Node n2 is down."`.
    pub message: String,
    /// Since. When the condition began. `null` if Tandem does not record it.
    #[schema(format = DateTime)]
    pub since: Option<String>,
}
