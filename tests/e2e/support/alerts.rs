//! Waits for alerts. `tests/workspace/alert_coverage.rs` looks for the calls of these functions.

use serde_json::Value;
use tandem_state::alerts::AlertKind;

use super::demo::Demo;
use super::{SOON, eventually};

fn listed(demo: &Demo, node: u8, kind: AlertKind) -> Option<Value> {
    demo.items(node, "/v1/alerts?limit=200").into_iter().find(|alert| alert["kind"] == kind.name())
}

fn gauge(demo: &Demo, node: u8, kind: AlertKind) -> Option<f64> {
    demo.metric(node, &format!("tandem_alerts{{kind=\"{}\"}}", kind.name()))
}

/// Waits until a node lists an alert of this kind and counts it in its metric.
#[track_caller]
pub fn await_raised(demo: &Demo, node: u8, kind: AlertKind) -> Value {
    eventually(4 * SOON, &format!("the alert {} is raised", kind.name()), || {
        listed(demo, node, kind).filter(|_| gauge(demo, node, kind) >= Some(1.0))
    })
}

/// Waits until a node has no alert of this kind. Some conditions, such as an overload, end only after a quiet minute.
#[track_caller]
pub fn await_cleared(demo: &Demo, node: u8, kind: AlertKind) {
    eventually(9 * SOON, &format!("the alert {} is cleared", kind.name()), || {
        (listed(demo, node, kind).is_none() && gauge(demo, node, kind) == Some(0.0)).then_some(())
    });
}

/// Moves cluster time past the time for which any incident is held.
pub fn skip_hold_time(demo: &Demo) {
    let minutes = AlertKind::ALL.iter().map(|kind| kind.declaration().hold_minutes).max().unwrap_or(0);
    demo.set_clocks_ahead(&[1, 2, 3], std::time::Duration::from_secs(60 * (minutes + 1)));
}
