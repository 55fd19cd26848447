//! The history of alerts, silences and thresholds.

use serde::Serialize;
use tandem_state::State;
use tandem_state::alerts::log::{AlertRecord, Silence, Threshold};
use tandem_state::alerts::{AlertKind, AlertSeverity};
use utoipa::ToSchema;

use crate::time::rfc3339;
use crate::views::principal;

/// An alert, from its start to its end.
#[derive(Debug, Serialize, ToSchema)]
pub struct AlertRecordView {
    /// ID. Later alerts have higher IDs. Example: `17`.
    id: u64,
    /// Kind. The condition. Example: `"node_down"`.
    kind: String,
    /// Severity. The highest that the alert has had. Example: `"critical"`.
    severity: AlertSeverity,
    /// Tenant. The tenant that was affected. `null` for the cluster and its trunks. Example: `"acme"`.
    tenant: Option<String>,
    /// Subject. The node, trunk or other thing that it was about. Example: `"n2"`.
    subject: String,
    /// Message. The message when it began, or became critical. Example: `"Node n2 is down."`.
    message: String,
    /// Raised. When it began.
    #[schema(format = DateTime)]
    raised: String,
    /// Cleared. When it ended. `null` while it is up.
    #[schema(format = DateTime)]
    cleared: Option<String>,
    /// Acknowledged by. The operator who handles it. Example: `"user:ops@provider.example"`.
    acknowledged_by: Option<String>,
}

impl AlertRecordView {
    pub fn of(view: &State, id: u64, record: &AlertRecord) -> AlertRecordView {
        AlertRecordView {
            id,
            kind: record.kind.clone(),
            severity: if record.is_critical { AlertSeverity::Critical } else { AlertSeverity::Warning },
            tenant: record.tenant.map(|tenant| view.tenant_name(tenant)),
            subject: record.subject.clone(),
            message: record.message.clone(),
            raised: rfc3339(record.raised),
            cleared: record.cleared.map(rfc3339),
            acknowledged_by: record.acknowledged_by.as_ref().map(|by| principal(view, by)),
        }
    }
}

/// A time in which alerts of one kind are listed, but not sent.
#[derive(Debug, Serialize, ToSchema)]
pub struct AlertSilenceView {
    /// ID. Identifies the silence. Example: `120`.
    id: u64,
    /// Kind. The alerts that it covers. Example: `"node_down"`.
    kind: String,
    /// Subject. The one subject that it covers. `null` for all. Example: `"n2"`.
    subject: Option<String>,
    /// Tenant. The one tenant that it covers. Example: `"acme"`.
    tenant: Option<String>,
    /// Reason. Why the alerts are expected. Example: `"A new disk"`.
    reason: String,
    /// Until. When it ends.
    #[schema(format = DateTime)]
    until: String,
    /// Created by. The operator who added it. Example: `"user:ops@provider.example"`.
    created_by: Option<String>,
}

impl AlertSilenceView {
    pub fn of(view: &State, id: u64, silence: &Silence) -> AlertSilenceView {
        AlertSilenceView {
            id,
            kind: silence.kind.clone(),
            subject: Some(silence.subject.clone()).filter(|subject| !subject.is_empty()),
            tenant: silence.tenant.map(|tenant| view.tenant_name(tenant)),
            reason: silence.reason.clone(),
            until: rfc3339(silence.until),
            created_by: silence.by.as_ref().map(|by| principal(view, by)),
        }
    }
}

/// How much harm raises an alert. Both figures must be reached.
#[derive(Debug, Serialize, ToSchema)]
pub struct AlertThresholdView {
    /// Kind. The alert. Example: `"calls_failing"`.
    kind: AlertKind,
    /// Count. The least number of harmed calls, or of lost extensions. Example: `5`.
    count: u32,
    /// Share. Their least share of all, in percent. Example: `25`.
    percent: u32,
}

impl AlertThresholdView {
    pub fn of(kind: AlertKind, Threshold { count, percent }: Threshold) -> AlertThresholdView {
        AlertThresholdView { kind, count, percent }
    }
}
