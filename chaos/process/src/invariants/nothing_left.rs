//! After all phones have hung up, no call remains in the tables and no RTP port remains allocated. A run without calls
//! is inconclusive.

use super::Judgement;
use crate::history::{History, NodeEnd};
use crate::world;
use std::collections::BTreeMap;

/// Gauges that are zero when there are no calls.
const ZERO: [&str; 3] = ["tandem_calls_active", "tandem_state_calls", "tandem_rtp_sessions"];
/// The gauge that equals the configured number of port pairs when there are no calls.
const FREE: &str = "tandem_rtp_port_pairs_free";

pub(super) fn judge(history: &History) -> Judgement {
    let mut judgement = Judgement::default();
    for node in &history.end {
        judgement.looked_at += gauges().filter(|(gauge, _)| node.metrics.contains_key(*gauge)).count();
        judgement.broken.extend(left(node));
    }
    if history.calls().next().is_none() {
        judgement.looked_at = 0;
    }
    judgement.figures = format!("{} RTP port pairs free on each node", world::rtp_port_pairs());
    judgement
}

/// Each gauge with its expected value on an idle node.
fn gauges() -> impl Iterator<Item = (&'static str, f64)> {
    ZERO.into_iter().map(|gauge| (gauge, 0.0)).chain([(FREE, world::rtp_port_pairs())])
}

/// Describes the leaks that a node's metrics show.
pub(crate) fn left_by(metrics: &BTreeMap<String, f64>) -> Vec<String> {
    let mut left = Vec::new();
    for (gauge, wanted) in gauges() {
        match metrics.get(gauge) {
            None => left.push(format!("{gauge} is missing")),
            Some(shown) if *shown == wanted => {}
            Some(shown) if gauge == FREE => {
                left.push(format!("{shown} RTP port pairs are free, not {wanted}"));
            }
            Some(shown) => left.push(format!("{gauge} is {shown}")),
        }
    }
    left
}

fn left(node: &NodeEnd) -> Vec<String> {
    let mut left = left_by(&node.metrics);
    if !node.calls.is_empty() {
        left.insert(0, format!("{} calls in the table", node.calls.len()));
    }
    left.into_iter().map(|what| format!("{}: {what}", node.name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    fn broken(change: impl FnOnce(&mut NodeEnd)) -> String {
        fixture::broken(judge, |history| change(&mut history.end[1]))
    }

    #[test]
    fn a_call_a_session_or_a_port_that_is_left_is_found() {
        let found = broken(|node| node.calls.push(serde_json::json!({})));
        assert_eq!(found, "n2: 1 calls in the table");
        let set = |name: &'static str, value| {
            broken(move |node| {
                node.metrics.insert(name.into(), value);
            })
        };
        assert_eq!(set("tandem_rtp_sessions", 2.0), "n2: tandem_rtp_sessions is 2");
        assert_eq!(set("tandem_calls_active", 1.0), "n2: tandem_calls_active is 1");
        assert_eq!(set(FREE, 4_999.0), "n2: 4999 RTP port pairs are free, not 5000");
    }

    #[test]
    fn ports_that_all_nodes_lack_are_found() {
        let found = fixture::broken(judge, |history| {
            for node in &mut history.end {
                node.metrics.insert(FREE.into(), 4_998.0);
            }
        });
        assert_eq!(found.lines().count(), 3, "{found}");
    }

    #[test]
    fn where_nobody_called_there_is_nothing_to_judge() {
        let mut history = fixture::history();
        history.phones.clear();
        assert!(!judge(&history).is_of_something());
    }

    #[test]
    fn a_gauge_that_is_not_shown_is_found() {
        let found = broken(|node| {
            node.metrics.remove(FREE);
        });
        assert_eq!(found, "n2: tandem_rtp_port_pairs_free is missing");
        assert_eq!(broken(|node| node.metrics.clear()).lines().count(), 4);
    }
}
