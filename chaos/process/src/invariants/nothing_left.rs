//! After all phones have hung up, no call remains in the tables and no RTP port remains allocated. A run without calls
//! is inconclusive.

use super::CheckResult;
use crate::history::{FinalNodeState, History};
use std::collections::BTreeMap;

/// Gauges that are zero when there are no calls.
const ZERO_WHEN_IDLE: [&str; 3] = ["tandem_calls_active", "tandem_state_calls", "tandem_rtp_sessions"];
/// The gauge that equals the configured number of port pairs when there are no calls.
const FREE_PORTS: &str = "tandem_rtp_port_pairs_free";

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    for node in &history.final_states {
        result.checked +=
            gauges(history.rtp_pairs).filter(|(gauge, _)| node.metrics.contains_key(*gauge)).count();
        result.violations.extend(leaks(node, history.rtp_pairs));
    }
    if history.calls().next().is_none() {
        result.checked = 0;
    }
    result.stats = format!("{} RTP port pairs free on each node", history.rtp_pairs);
    result
}

/// Each gauge with its expected value on an idle node.
fn gauges(rtp_pairs: u16) -> impl Iterator<Item = (&'static str, f64)> {
    ZERO_WHEN_IDLE.into_iter().map(|gauge| (gauge, 0.0)).chain([(FREE_PORTS, rtp_pairs.into())])
}

/// Describes the leaks that a node's metrics show.
pub(crate) fn leaks_in_metrics(metrics: &BTreeMap<String, f64>, rtp_pairs: u16) -> Vec<String> {
    let mut leaks = Vec::new();
    for (gauge, wanted) in gauges(rtp_pairs) {
        match metrics.get(gauge) {
            None => leaks.push(format!("{gauge} is missing")),
            Some(shown) if *shown == wanted => {}
            Some(shown) if gauge == FREE_PORTS => {
                leaks.push(format!("{shown} RTP port pairs are free, not {wanted}"));
            }
            Some(shown) => leaks.push(format!("{gauge} is {shown}")),
        }
    }
    leaks
}

fn leaks(node: &FinalNodeState, rtp_pairs: u16) -> Vec<String> {
    let mut leaks = if node.is_witness { Vec::new() } else { leaks_in_metrics(&node.metrics, rtp_pairs) };
    if !node.calls.is_empty() {
        leaks.insert(0, format!("{} calls in the table", node.calls.len()));
    }
    leaks.into_iter().map(|what| format!("{}: {what}", node.name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    fn violations(change: impl FnOnce(&mut FinalNodeState)) -> String {
        fixture::violations(check, |history| change(&mut history.final_states[1]))
    }

    #[test]
    fn a_leaked_call_session_or_port_is_found() {
        let found = violations(|node| node.calls.push(serde_json::json!({})));
        assert_eq!(found, "n2: 1 calls in the table");
        let set = |name: &'static str, value| {
            violations(move |node| {
                node.metrics.insert(name.into(), value);
            })
        };
        assert_eq!(set("tandem_rtp_sessions", 2.0), "n2: tandem_rtp_sessions is 2");
        assert_eq!(set("tandem_calls_active", 1.0), "n2: tandem_calls_active is 1");
        assert_eq!(set(FREE_PORTS, 4_999.0), "n2: 4999 RTP port pairs are free, not 5000");
    }

    #[test]
    fn ports_leaked_on_all_nodes_are_found() {
        let found = fixture::violations(check, |history| {
            for node in &mut history.final_states {
                node.metrics.insert(FREE_PORTS.into(), 4_998.0);
            }
        });
        assert_eq!(found.lines().count(), 3, "{found}");
    }

    #[test]
    fn a_run_without_calls_is_inconclusive() {
        let mut history = fixture::history();
        history.phones.clear();
        assert!(!check(&history).is_conclusive());
    }

    #[test]
    fn a_missing_gauge_is_found() {
        let found = violations(|node| {
            node.metrics.remove(FREE_PORTS);
        });
        assert_eq!(found, "n2: tandem_rtp_port_pairs_free is missing");
        assert_eq!(violations(|node| node.metrics.clear()).lines().count(), 4);
    }
}
