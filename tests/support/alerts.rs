//! Waits for alerts. `tests/alert_coverage.rs` looks for the calls of these functions.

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

#[track_caller]
pub fn await_cleared(demo: &Demo, node: u8, kind: AlertKind) {
    eventually(4 * SOON, &format!("the alert {} is cleared", kind.name()), || {
        (listed(demo, node, kind).is_none() && gauge(demo, node, kind) == Some(0.0)).then_some(())
    });
}
