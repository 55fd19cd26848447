//! The cluster's alerts: those of the state, those that a node has raised itself, and those that follow from comparing
//! the nodes. `tandem_state::alerts` declares the kinds. Every node can list them, also without a quorum.

mod board;
mod from_state;
mod members;
pub(crate) mod memory;
pub(crate) mod own;
mod sent;

use tandem_state::alerts::{self, Alert, AlertKind, AlertSeverity};
use tandem_state::shares::Share;
use tandem_state::{State, TenantId};

pub use self::board::AlertBoard;
pub(crate) use self::board::PeerAlert;
pub(crate) use self::from_state::StateAlerts;
pub(crate) use self::own::check_own;
pub use self::sent::SentAlerts;
use crate::diagnostics::status::Status;
use crate::leadership::clock::wall_ms;
use crate::node::Node;

/// All alerts. `reported` are those that the nodes have raised themselves.
pub(crate) async fn all(node: &Node, status: &Status, reported: Vec<Alert>) -> Vec<Alert> {
    let of_state = node.shared.state_alerts.of(node.shared.view.load_full()).await;
    let view = node.shared.view.load();
    let mut all = members::of_members(&view, status, &node.record.name);
    if !status.quorum {
        let failing = status.nodes.iter().find_map(|peer| Some((&peer.name, node.peers.tls_error(peer.id)?)));
        for (alert, (peer, why)) in
            all.iter_mut().filter(|alert| alert.kind == AlertKind::NoQuorum).zip(failing)
        {
            alert.message += &format!(" TLS with {peer} fails: {why}.");
        }
        all.extend(members::clock_before_log(&node.record.name, view.time.0, wall_ms()));
    }
    all.extend(of_state);
    node.shared.results.explain(&view, &mut all);
    all.extend(node.shared.results.alerts(&view, node.shared.now()));
    all.extend(node.shared.alerts.list(node.shared.now()));
    all.extend(reported);
    all.extend(node.notes.get().lost.alerts());
    let all = alerts::sorted(all);
    let is_heard = |alert: &&Alert| view.alert_log.silence_of(alert, node.shared.now()).is_none();
    set_gauges(&all.iter().filter(is_heard).cloned().collect::<Vec<_>>());
    set_table_gauges(&view);
    all
}

/// The alerts of some tenants. This needs no other node, but visits every tenant.
pub(crate) fn of_tenants(node: &Node, is_wanted: impl Fn(TenantId) -> bool) -> Vec<Alert> {
    let is_wanted = |tenant: Option<TenantId>| tenant.is_some_and(&is_wanted);
    let mut all = alerts::of_state(&node.shared.view.load(), is_wanted);
    all.extend(
        node.shared.alerts.list(node.shared.now()).into_iter().filter(|alert| is_wanted(alert.tenant)),
    );
    alerts::sorted(all)
}

fn set_table_gauges(view: &State) {
    for share in Share::ALL {
        let Some((rows, limit)) = share.in_cluster(view) else { continue };
        metrics::gauge!("tandem_share_rows", "share" => share.name()).set(rows as f64);
        metrics::gauge!("tandem_share_rows_limit", "share" => share.name()).set(f64::from(limit));
    }
}

fn set_gauges(all: &[Alert]) {
    for kind in AlertKind::ALL {
        let (any, critical) = counts(all, *kind);
        metrics::gauge!("tandem_alerts", "kind" => kind.name()).set(any as f64);
        metrics::gauge!("tandem_alerts_critical", "kind" => kind.name()).set(critical as f64);
    }
}

/// The alerts of a kind, and the critical ones among them. A tenant's own integration must open no operator's ticket.
fn counts(all: &[Alert], kind: AlertKind) -> (usize, usize) {
    let counted = all.iter().filter(|alert| alert.kind == kind && !alert.is_tenants_own);
    (counted.clone().count(), counted.filter(|alert| alert.severity == AlertSeverity::Critical).count())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_metric_leaves_out_a_tenants_own_integration() {
        let providers = Alert::warning(AlertKind::IntegrationFailing, "main", "It fails.").of(TenantId(1));
        let tenants = Alert { is_tenants_own: true, ..providers.clone() };
        assert_eq!(counts(&[providers, tenants], AlertKind::IntegrationFailing), (1, 0));
    }
}
