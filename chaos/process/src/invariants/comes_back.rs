//! After a fault ends, another node reports the affected node as up within the bound.

use super::CheckResult;
use crate::history::{FaultRecord, History, node_of};

pub(super) fn check(history: &History) -> CheckResult {
    let mut result = CheckResult::default();
    let mut slowest = 0;
    let faults = history.faults.iter().flat_map(|fault| fault.nodes.iter().map(move |node| (fault, *node)));
    for (fault, node) in faults.filter(|(fault, node)| is_last(history, fault, *node)) {
        result.checked += 1;
        let within = history.bounds.back_s * 1_000;
        match up_after(history, node, fault.until_ms) {
            Some(at) if at - fault.until_ms <= within => slowest = slowest.max(at - fault.until_ms),
            Some(at) => {
                let after = at - fault.until_ms;
                result.violations.push(format!(
                    "n{} was up {after} ms after {} ended",
                    node + 1,
                    fault.label
                ));
            }
            None => result.violations.push(format!("n{} was never up again after {}", node + 1, fault.label)),
        }
    }
    result.stats = format!("slowest recovery: {slowest} ms");
    result
}

/// Whether no later fault hits the same node before its recovery deadline.
fn is_last(history: &History, fault: &FaultRecord, node: usize) -> bool {
    let within = history.bounds.back_s * 1_000;
    !history.faults.iter().any(|other| {
        other.nodes.contains(&node)
            && other.from_ms >= fault.from_ms
            && other != fault
            && other.from_ms < fault.until_ms + within
    })
}

/// The first time from which the other nodes report this node as up for a full second.
fn up_after(history: &History, node: usize, after_ms: u64) -> Option<u64> {
    let views = history.views.iter().filter(|view| view.at_ms >= after_ms && view.polled_node != node);
    let mut since = None;
    for view in views {
        let found = view.nodes.iter().find(|(name, _, _)| node_of(name) == Some(node));
        since =
            if found.is_some_and(|(_, state, _)| state == "up") { since.or(Some(view.at_ms)) } else { None };
        if since.is_some_and(|since| view.at_ms >= since + 1_000) {
            break;
        }
    }
    since
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::fixture;

    #[test]
    fn a_node_that_recovers_late_or_never_is_found() {
        let mut history = fixture::history();
        for view in &mut history.views {
            view.nodes[0].1 = "down".into();
        }
        assert!(check(&history).violations[0].contains("never up again"));
        history = fixture::history();
        for view in history.views.iter_mut().filter(|view| view.at_ms > 5_000) {
            view.at_ms += 20_000;
        }
        assert!(check(&history).violations[0].contains("n1 was up"), "{:?}", check(&history));
    }
}
