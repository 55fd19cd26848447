//! Alerts: what needs an operator's or a tenant's attention now. They are derived; [`log`] stores their history,
//! and what operators have decided about them.
//!
//! [`kinds`] declares them. [`of_state`] finds those that the replicated state shows; `cluster` adds those of the nodes.

mod accounts;
pub mod files;
pub mod kinds;
pub mod legacy;
pub mod log;
mod systems;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub use self::kinds::{AlertKind, Urgency};
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// How urgent an alert is: `critical` if calls fail or money is at risk now, and otherwise `warning`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AlertSeverity {
    Critical,
    Warning,
}

/// One alert. Its kind, tenant, subject and resource type identify it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Alert {
    pub kind: AlertKind,
    pub severity: AlertSeverity,
    /// The tenant whose administrators see it too.
    pub tenant: Option<TenantId>,
    /// The node, trunk, extension or other thing that it is about.
    pub subject: String,
    /// The subject's type, such as `webhook`, if the kind has subjects of several types. Otherwise empty.
    pub resource: String,
    /// Whether it is about a system that the tenant has configured, and has to repair.
    pub is_tenants_own: bool,
    /// The condition and its effect, in whole sentences.
    pub message: String,
    pub since: Option<ClusterTime>,
}

/// The identity of an [`Alert`].
pub type AlertKey = (AlertKind, Option<TenantId>, String, String);

impl Alert {
    pub fn critical(kind: AlertKind, subject: &str, message: impl Into<String>) -> Alert {
        let (severity, subject) = (AlertSeverity::Critical, subject.to_owned());
        let (resource, message) = (String::new(), message.into());
        Alert { kind, severity, tenant: None, subject, resource, is_tenants_own: false, message, since: None }
    }

    pub fn warning(kind: AlertKind, subject: &str, message: impl Into<String>) -> Alert {
        Alert::critical(kind, subject, message).critical_if(false)
    }

    #[must_use]
    pub fn critical_if(self, is_critical: bool) -> Alert {
        Alert { severity: if is_critical { AlertSeverity::Critical } else { AlertSeverity::Warning }, ..self }
    }

    #[must_use]
    pub fn since(self, since: ClusterTime) -> Alert {
        Alert { since: Some(since), ..self }
    }

    #[must_use]
    pub fn of(self, tenant: TenantId) -> Alert {
        Alert { tenant: Some(tenant).filter(|tenant| *tenant != TenantId::PROVIDER), ..self }
    }

    pub fn key(&self) -> AlertKey {
        (self.kind, self.tenant, self.subject.clone(), self.resource.clone())
    }

    /// Whether the provider has to act. A tenant repairs its own integrations, and pays its own invoices.
    pub fn is_for_operators(&self) -> bool {
        self.kind.declaration().urgency != Urgency::Customer && !self.is_tenants_own
    }
}

/// The alerts that the replicated state shows: the provider's, and those of the tenants that `is_wanted` selects.
pub fn of_state(state: &State, is_wanted: impl Fn(Option<TenantId>) -> bool) -> Vec<Alert> {
    let mut alerts: Vec<Alert> =
        systems::integrations(state).filter(|alert| is_wanted(alert.tenant)).collect();
    alerts.extend(crate::outbox::skipped::alerts(state, &is_wanted));
    alerts.extend(state.certificates.alerts(state, &is_wanted));
    if is_wanted(None) {
        alerts.extend(systems::of_provider(state));
        alerts.extend(state.moves.alerts(&state.common));
        alerts.extend(crate::survival::alerts(state));
        alerts.extend(crate::shares::alerts::of_cluster(state));
    }
    alerts.extend(crate::shares::alerts::of_tenants(state, |tenant| is_wanted(Some(tenant))));
    alerts.extend(crate::registrations::networks::alerts(state, |tenant| is_wanted(Some(tenant))));
    alerts.extend(crate::commerce::bank::differences::alerts(state, &is_wanted));
    alerts.extend(crate::commerce::bulk::alerts(state).filter(|alert| is_wanted(alert.tenant)));
    let calls = state.emergency.calls().all().filter(|call| is_wanted(Some(call.tenant)));
    alerts.extend(crate::emergency::calls::alerts(state, calls, state.time));
    let is_served = |tenant: TenantId| is_wanted(Some(tenant)) && !state.is_staged(tenant);
    let tenants = state.index().by_name.values().filter(|tenant| is_served(**tenant));
    alerts.extend(tenants.filter_map(|tenant| crate::emergency::registration::alert(state, *tenant)));
    let accounts = state.billing.accounts().iter().filter(|(tenant, _)| is_served(**tenant));
    alerts.extend(accounts.flat_map(|(tenant, account)| accounts::of_account(state, *tenant, account)));
    alerts
}

/// Sorts alerts, the critical ones first, and keeps the first of those with the same identity.
pub fn sorted(mut alerts: Vec<Alert>) -> Vec<Alert> {
    alerts.sort_by_key(|alert| (alert.severity, alert.kind));
    let mut seen = std::collections::BTreeSet::new();
    alerts.retain(|alert| seen.insert(alert.key()));
    alerts
}
