//! Alerts: the present conditions of nodes, trunks and accounts that need attention. They are derived, not stored.

use std::collections::BTreeMap;

use tandem_cluster::{MemberState, NodeStatus, Status};
use tandem_state::billing::money::Money;
use tandem_state::commerce::{DunningAction, PortState};
use tandem_state::config::{AccountSettings, Tenant, Trunk};
use tandem_state::integrations::{Counterpart, CounterpartError};
use tandem_state::{Account, DemotionReason, Role, State, TenantId};

use super::Shared;
use super::tasks::destination;
use crate::freshness::ReadConsistency;
use crate::page::{List, PageQuery};
use crate::problem::Problem;
use crate::query::Query;
use crate::response::JsonResponse;
use crate::session::Session;
use crate::time::rfc3339;
use crate::views::AlertSeverity::{Critical, Warning};
use crate::views::{AlertKind, AlertSeverity, AlertView};

/// List alerts
///
/// Returns the conditions that need attention now, the critical ones first. Operators get those of the cluster, the
/// trunks and all tenants. Resellers and tenant administrators get those of their tenants. Works without a quorum.
#[utoipa::path(get, path = "/v1/alerts", tag = "health", params(PageQuery, ReadConsistency),
    responses((status = 200, body = List<AlertView>)))]
pub(crate) async fn list(
    api: Shared,
    session: Session,
    Query(page): Query<PageQuery>,
) -> Result<JsonResponse<List<AlertView>>, Problem> {
    let view: &State = &session.view;
    let mut alerts: Vec<AlertView> = Vec::new();
    if session.is_operator() {
        alerts.extend(of_cluster(view, &api.cluster.status().await));
        alerts.extend(view.all_of::<Trunk>(TenantId::PROVIDER).flat_map(|trunk| of_trunk(view, &trunk.name)));
        alerts.extend(of_tasks(view));
        alerts.extend(super::stir::alerts(view));
        alerts.extend(super::object_stores::alerts(view));
    }
    for (id, account) in view.billing.accounts.iter().filter(|(id, _)| session.can_see_tenant(**id)) {
        alerts.extend(view.tenant(*id).into_iter().flat_map(|tenant| of_account(tenant, account)));
        alerts.extend(of_business(view, *id));
    }
    let failing = view.integrations.errors.iter();
    let is_visible =
        |of: TenantId| session.is_operator() || (of != TenantId::PROVIDER && session.can_see_tenant(of));
    alerts.extend(failing.filter(|(of, _)| is_visible(of.tenant)).map(|row| of_counterpart(view, row)));
    alerts.sort_by_key(|alert| (alert.severity, alert.kind));
    let after: u64 = page.after()?.unwrap_or_default();
    let following = (1_u64..).zip(alerts).filter(|(rank, _)| *rank > after);
    let (found, next_cursor) = page.paginate(following, |(rank, _)| *rank)?;
    Ok(session.respond(List { items: found.into_iter().map(|(_, alert)| alert).collect(), next_cursor }))
}

fn alert(kind: AlertKind, severity: AlertSeverity, subject: &str, message: String) -> AlertView {
    AlertView { kind, severity, tenant: None, subject: subject.to_owned(), message, since: None }
}

fn of_cluster(view: &State, status: &Status) -> Vec<AlertView> {
    let no_quorum = (!status.quorum).then(|| {
        let message = "The cluster has no quorum. It refuses changes, and new calls except emergency calls.";
        alert(AlertKind::NoQuorum, Critical, "cluster", message.to_owned())
    });
    let of_nodes =
        status.nodes.iter().flat_map(|node| [of_node(view, node), of_audio(node), of_overload(node)]);
    let is_ready = |node: &NodeStatus| node.role == Role::Full && node.state == MemberState::Up;
    let none_ready = (status.quorum && !status.nodes.iter().any(is_ready)).then(|| {
        let message = "Every full node is down or draining, so no node accepts calls or registrations.";
        alert(AlertKind::NoNodeReady, Critical, "cluster", message.to_owned())
    });
    no_quorum.into_iter().chain(none_ready).chain(of_nodes.flatten()).collect()
}

fn of_audio(node: &NodeStatus) -> Option<AlertView> {
    let message = format!("Calls on node {} may sound choppy: {}.", node.name, node.audio_alarm.as_ref()?);
    Some(alert(AlertKind::AudioAtRisk, Warning, &node.name, message))
}

fn of_overload(node: &NodeStatus) -> Option<AlertView> {
    let message = format!("Node {} is overloaded ({}).", node.name, node.overload.as_ref()?);
    Some(alert(AlertKind::NodeOverloaded, Critical, &node.name, message))
}

fn of_node(view: &State, node: &NodeStatus) -> Option<AlertView> {
    let name = &node.name;
    if matches!(node.state, MemberState::Down) {
        let since = view.nodes.leases.get(&node.id).map(|lease| rfc3339(lease.renewed));
        return Some(AlertView {
            since,
            ..alert(AlertKind::NodeDown, Critical, name, format!("Node {name} is down."))
        });
    }
    let error = node.storage_error.as_ref()?;
    Some(alert(AlertKind::NodeDisk, Warning, name, format!("Node {name} has a disk problem: {error}")))
}

fn of_trunk(view: &State, name: &str) -> Vec<AlertView> {
    let unregistered = view.registration_error(name).map(|error| {
        let message = format!("Trunk {name} is not registered, so inbound calls can fail. {error}");
        alert(AlertKind::TrunkUnregistered, Critical, name, message)
    });
    let demotion = view.trunk_health(name).demotion.filter(|demotion| !demotion.is_restored);
    let demoted = demotion.map(|demotion| {
        let is_down = demotion.why == DemotionReason::FewTaken;
        let (kind, severity) =
            if is_down { (AlertKind::TrunkDown, Critical) } else { (AlertKind::TrunkDemoted, Warning) };
        let message = format!("Trunk {name} {}, so Tandem tries it last.", demotion.why.as_text());
        AlertView { since: Some(rfc3339(demotion.since)), ..alert(kind, severity, name, message) }
    });
    unregistered.into_iter().chain(demoted).collect()
}

fn of_account(tenant: &Tenant, account: &Account) -> Vec<AlertView> {
    let Some(settings) = tenant.account.as_deref() else { return Vec::new() };
    let blocks = account.callers.iter().filter_map(|(number, caller)| {
        let block = caller.blocked?;
        let message = format!(
            "Extension {number} of {} is blocked for suspected toll fraud: {}.",
            tenant.name,
            block.why.as_text()
        );
        let since = Some(rfc3339(block.since));
        Some(AlertView { since, ..alert(AlertKind::FraudBlock, Critical, number, message) })
    });
    let all =
        blocks.chain(low_balance(tenant, settings, account)).chain(spend_limit(tenant, settings, account));
    all.map(|alert| AlertView { tenant: Some(tenant.name.clone()), ..alert }).collect()
}

/// One alert for each system at which tasks fail.
fn of_tasks(view: &State) -> impl Iterator<Item = AlertView> {
    let failing = view.commerce.work.iter().filter(|(_, status)| !status.error.is_empty());
    let by_system: BTreeMap<String, _> =
        failing.map(|(work, status)| (destination(view, work), status)).collect();
    by_system.into_iter().map(|(system, status)| {
        let message = format!("A task at {system} fails and is retried: {}", status.error);
        AlertView {
            since: Some(rfc3339(status.since)),
            ..alert(AlertKind::TaskFailing, Warning, &system, message)
        }
    })
}

fn of_counterpart(view: &State, (counterpart, error): (&Counterpart, &CounterpartError)) -> AlertView {
    let message = format!("The {} {} fails: {}", counterpart.kind.noun(), counterpart.key, error.text);
    AlertView {
        tenant: view.tenant(counterpart.tenant).map(|tenant| tenant.name.clone()),
        since: Some(rfc3339(error.since)),
        ..alert(AlertKind::IntegrationFailing, Warning, &counterpart.key, message)
    }
}

/// The tenant's oldest overdue invoice, and its port orders that need a correction.
fn of_business(view: &State, id: TenantId) -> Vec<AlertView> {
    let Some(Tenant { name, currency, .. }) = view.tenant(id) else { return Vec::new() };
    let overdue = view.receivables(id).find(|(_, unpaid)| unpaid.due < view.time).map(|(number, unpaid)| {
        let (severity, effect) = match view.customer(id).dunning.action {
            None | Some(DunningAction::Remind) => (Warning, ""),
            Some(DunningAction::Restrict) => (Critical, " Outbound calls are refused until it is paid."),
            Some(DunningAction::Suspend) => (Critical, " Calls are refused until it is paid."),
        };
        let open = unpaid.open.in_currency(currency);
        let message = format!("Invoice {number} of {name} is overdue with {open} {currency}.{effect}");
        AlertView {
            since: Some(rfc3339(unpaid.due)),
            ..alert(AlertKind::InvoiceOverdue, severity, number, message)
        }
    });
    let ports = view.port_orders(id).filter(|port| port.state() == PortState::ActionRequired).map(|port| {
        let message = format!("A port order of {name} must be corrected and submitted again.");
        let alert = alert(AlertKind::PortActionRequired, Warning, &port.id.to_string(), message);
        AlertView { since: Some(rfc3339(port.changed)), ..alert }
    });
    overdue.into_iter().chain(ports).map(|alert| AlertView { tenant: Some(name.clone()), ..alert }).collect()
}

fn low_balance(tenant: &Tenant, settings: &AccountSettings, account: &Account) -> Option<AlertView> {
    let (name, currency, balance) = (&tenant.name, &tenant.currency, account.balance);
    let shown = format!("The balance of {name} is {} {currency}", in_cents(balance));
    if balance.0.saturating_add(settings.credit_limit.0) <= 0 {
        let message = format!("{shown}. Its credit is used up, so charged calls are refused.");
        return Some(alert(AlertKind::LowBalance, Critical, name, message));
    }
    let threshold = settings.warn_below.filter(|threshold| balance < *threshold)?;
    let message = format!("{shown}, below the threshold of {threshold} {currency}.");
    Some(alert(AlertKind::LowBalance, Warning, name, message))
}

fn spend_limit(tenant: &Tenant, settings: &AccountSettings, account: &Account) -> Option<AlertView> {
    let limits = [
        ("monthly", settings.spend_limits.monthly, account.month.spent),
        ("daily", settings.spend_limits.daily, account.day.spent),
    ];
    limits.into_iter().find_map(|(period, limit, spent)| {
        let (name, limit) = (&tenant.name, limit.filter(|limit| spent >= *limit)?);
        let message =
            format!("Tenant {name} has reached its {period} spend limit of {limit} {}.", tenant.currency);
        Some(alert(AlertKind::SpendLimit, Critical, name, message))
    })
}

/// Drops the decimal places after the second.
fn in_cents(amount: Money) -> Money {
    Money(amount.0 - amount.0 % 10_000)
}
