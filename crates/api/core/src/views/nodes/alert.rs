//! The JSON types of alerts.

use serde::{Deserialize, Serialize};
use tandem_state::State;
use tandem_state::alerts::Alert;
use tandem_state::alerts::log::AlertRecord;
pub use tandem_state::alerts::{AlertKind, AlertSeverity};
use utoipa::ToSchema;

use crate::time::rfc3339;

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
    /// Resource type. The type of the failing system, for `integration_failing`. Example: `"webhook"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// Message. The condition and its effect, in words. Example: `"Node n2 is down."`.
    pub message: String,
    /// Since. When the condition began. `null` if Tandem does not record it.
    #[schema(format = DateTime)]
    pub since: Option<String>,
    /// Hold time. For an alert about something that has happened: the minutes for which it stays after the last time.
    /// Example: `15`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_minutes: Option<u64>,
    /// Runbook. The argument of `tandem runbook`. Example: `"node-lost"`.
    #[serde(default)]
    pub runbook: String,
    /// History entry. Its ID in the history of alerts, once it has lasted about ten seconds. Only for operators,
    /// and not for what a tenant has to settle itself.
    /// Example: `17`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// Acknowledged by. The operator who handles it. Only for operators. Example: `"user:ops@provider.example"`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acknowledged_by: Option<String>,
    /// Silenced until. The end of the silence that keeps it from being sent. Only for operators.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub silenced_until: Option<String>,
}

impl AlertView {
    pub fn of(view: &State, alert: &Alert) -> AlertView {
        AlertView {
            kind: alert.kind,
            severity: alert.severity,
            tenant: alert.tenant.map(|tenant| view.tenant_name(tenant)),
            subject: alert.subject.clone(),
            resource: Some(alert.resource.clone()).filter(|noun| !noun.is_empty()),
            message: alert.message.clone(),
            since: alert.since.map(rfc3339),
            hold_minutes: Some(alert.kind.declaration().hold_minutes).filter(|minutes| *minutes > 0),
            runbook: alert.kind.declaration().runbook.to_owned(),
            id: None,
            acknowledged_by: None,
            silenced_until: None,
        }
    }

    /// With what operators have decided about the alert.
    pub fn for_operator(view: &State, alert: &Alert) -> AlertView {
        let is_its = |record: &AlertRecord| record.alert().is_some_and(|stored| stored.key() == alert.key());
        let record =
            view.alert_log.open().find(|(_, record)| record.subject == alert.subject && is_its(record));
        let by = record.and_then(|(_, record)| record.acknowledged_by.as_ref());
        AlertView {
            id: record.map(|(id, _)| id),
            acknowledged_by: by.map(|by| crate::views::principal(view, by)),
            silenced_until: view.alert_log.silence_of(alert, view.time).map(|silence| rfc3339(silence.until)),
            ..AlertView::of(view, alert)
        }
    }
}

/// An alert as the API shows it, for a webhook.
pub fn render_alert(view: &State, alert: &Alert) -> serde_json::Value {
    serde_json::to_value(AlertView::of(view, alert)).unwrap_or_default()
}
