//! The invariants of the lease simulation.

use tandem_state::nodes::lease::Belief;
use tandem_state::{NodeEpoch, NodeId, State};

use super::{Work, World};
use crate::leases::node::Node;

impl<W: Work> World<W> {
    /// Checks that no replica has applied the end of a lease that its holder still considers valid.
    pub(super) fn no_two_brains(&self, just_applied: NodeId) -> Result<(), String> {
        for node in self.nodes.values().filter(|node| node.up) {
            let Belief::Until { epoch, until_ms } = node.belief() else { continue };
            if node.clock(self.agenda.now_ms()) >= until_ms {
                continue;
            }
            let beyond = |other: &&Node| epoch_of(&other.state, node.id) > epoch;
            if let Some(other) = self.nodes.values().find(beyond) {
                return Err(format!(
                    "at {} ms, as n{} applied, n{} holds lease epoch {epoch} for {} ms more, but n{} has ended it",
                    self.agenda.now_ms(),
                    just_applied,
                    node.id,
                    until_ms - node.clock(self.agenda.now_ms()),
                    other.id,
                ));
            }
        }
        Ok(())
    }

    pub(super) fn count_lapses(&mut self) {
        let now_ms = self.agenda.now_ms();
        for node in self.nodes.values_mut().filter(|node| node.up) {
            let holds = node.belief().holds(node.clock(now_ms));
            self.report.lapses += usize::from(node.held && !holds);
            node.held = holds;
        }
    }

    /// Checks that after the fault-free period every node holds a lease and has a valid state.
    pub(super) fn settled(&self) -> Result<(), String> {
        for node in self.nodes.values() {
            if !node.up || !node.belief().holds(node.clock(self.agenda.now_ms())) {
                return Err(format!("n{} holds no lease after the fault-free period", node.id));
            }
            node.state.check_invariants().map_err(|broken| broken.to_string())?;
        }
        Ok(())
    }
}

fn epoch_of(state: &State, node: NodeId) -> NodeEpoch {
    state.nodes.records.get(&node).map_or(NodeEpoch(0), |record| record.epoch)
}
