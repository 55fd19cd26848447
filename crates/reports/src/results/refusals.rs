//! Says where a trunk's last calls were refused, because one node's broken route demotes a trunk that works.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::{Cdr, NodeId, State};

const KEPT: usize = 10;

/// The node and SIP status of each trunk's last refusals, oldest first.
#[derive(Default)]
pub(super) struct Refusals(BTreeMap<String, VecDeque<(NodeId, u16)>>);

impl Refusals {
    pub(super) fn add(&mut self, cdr: &Cdr) {
        for carrier in &cdr.carriers {
            match carrier.refused {
                Some(status) => self.push(&carrier.trunk, cdr.node, status),
                // A node that gets through again is no suspect.
                None if carrier.pdd_ms.is_some() => {
                    self.0
                        .get_mut(&carrier.trunk)
                        .into_iter()
                        .for_each(|last| last.retain(|one| one.0 != cdr.node));
                }
                None => {}
            }
        }
    }

    fn push(&mut self, trunk: &str, node: NodeId, status: u16) {
        let last = self.0.entry(trunk.to_owned()).or_default();
        last.push_back((node, status));
        last.drain(..last.len().saturating_sub(KEPT));
    }

    pub(super) fn explain(&self, state: &State, alert: &mut Alert) {
        let last = self.0.get(&alert.subject).filter(|_| alert.kind == AlertKind::TrunkDown);
        let Some((last, (_, status))) = last.and_then(|last| Some((last, last.back()?))) else { return };
        let nodes: BTreeSet<String> = last.iter().map(|(node, _)| state.nodes.node_name(*node)).collect();
        let hint = if nodes.len() == 1 { ", so that node's route may be the cause" } else { "" };
        let nodes = Vec::from_iter(nodes).join(", ");
        alert.message +=
            &format!(" The last refusal had SIP status {status}. Calls have failed at {nodes}{hint}.");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_alert_of_a_trunk_names_the_only_node_at_which_it_fails() {
        let (mut refusals, state) = (Refusals::default(), State::default());
        let message = |refusals: &Refusals, trunk| {
            let mut alert = Alert::critical(AlertKind::TrunkDown, trunk, String::new());
            refusals.explain(&state, &mut alert);
            alert.message
        };
        (0..3).for_each(|_| refusals.push("a", NodeId(2), 408));
        let only = format!("408. Calls have failed at {}, so that node's", state.nodes.node_name(NodeId(2)));
        assert!(message(&refusals, "a").contains(&only) && message(&refusals, "b").is_empty());
        refusals.push("a", NodeId(1), 503);
        assert!(message(&refusals, "a").contains("503") && !message(&refusals, "a").contains("that node's"));
    }
}
