//! The cluster's alerts: those of the state, those that a node has raised itself, and those that follow from comparing
//! the nodes. `tandem_state::alerts` declares the kinds. Every node can list them, also without a quorum.

mod board;
mod members;
pub(crate) mod own;

use tandem_state::TenantId;
use tandem_state::alerts::{self, Alert, AlertKind, AlertSeverity};

pub use self::board::AlertBoard;
pub(crate) use self::board::PeerAlert;
pub(crate) use self::own::check_own;
use crate::node::Node;
use crate::reports::status::Status;

/// All alerts. `reported` are those that the nodes have raised themselves.
pub(crate) fn all(node: &Node, status: &Status, reported: Vec<Alert>) -> Vec<Alert> {
    let view = node.shared.view.load();
    let mut all = members::of_members(&view, status, &node.record.name);
    all.extend(alerts::of_state(&view, |_| true));
    all.extend(node.shared.alerts.list(node.shared.now()));
    all.extend(reported);
    let all = alerts::sorted(all);
    set_gauges(&all);
    all
}

/// The alerts of some tenants. This needs no other node.
pub(crate) fn of_tenants(node: &Node, is_wanted: impl Fn(TenantId) -> bool) -> Vec<Alert> {
    let is_wanted = |tenant: Option<TenantId>| tenant.is_some_and(&is_wanted);
    let mut all = alerts::of_state(&node.shared.view.load(), is_wanted);
    all.extend(
        node.shared.alerts.list(node.shared.now()).into_iter().filter(|alert| is_wanted(alert.tenant)),
    );
    alerts::sorted(all)
}

fn set_gauges(all: &[Alert]) {
    for kind in AlertKind::ALL {
        let of_kind = || all.iter().filter(|alert| alert.kind == *kind);
        let critical = of_kind().filter(|alert| alert.severity == AlertSeverity::Critical);
        metrics::gauge!("tandem_alerts", "kind" => kind.name()).set(of_kind().count() as f64);
        metrics::gauge!("tandem_alerts_critical", "kind" => kind.name()).set(critical.count() as f64);
    }
}
