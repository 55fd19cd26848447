//! The invariants of the lease simulation.

use tandem_state::nodes::lease::LeaseValidity;
use tandem_state::{NodeEpoch, NodeId, State};

use super::{Work, World};
use crate::leases::node::Node;

impl<W: Work> World<W> {
    /// Checks that no replica has applied the end of a lease that its holder still considers valid.
    pub(super) fn check_no_split_brain(&self, just_applied: NodeId) -> Result<(), String> {
        for node in self.nodes.values().filter(|node| node.up) {
            let LeaseValidity::Until { epoch, until_ms } = node.belief() else { continue };
            if node.clock(self.scheduler.now_ms()) >= until_ms {
                continue;
            }
            let has_newer_epoch = |other: &&Node| epoch_of(&other.state, node.id) > epoch;
            if let Some(other) = self.nodes.values().find(has_newer_epoch) {
                return Err(format!(
                    "at {} ms, as n{} applied, n{} holds lease epoch {epoch} for {} ms more, but n{} has ended it",
                    self.scheduler.now_ms(),
                    just_applied,
                    node.id,
                    until_ms - node.clock(self.scheduler.now_ms()),
                    other.id,
                ));
            }
        }
        Ok(())
    }

    pub(super) fn count_lapses(&mut self) {
        let now_ms = self.scheduler.now_ms();
        for node in self.nodes.values_mut().filter(|node| node.up) {
            let holds = node.belief().is_valid(node.clock(now_ms));
            self.report.lapses += usize::from(node.held_lease && !holds);
            node.held_lease = holds;
        }
    }

    /// Checks that after the fault-free period every node holds a lease and has a valid state.
    pub(super) fn check_settled(&self) -> Result<(), String> {
        for node in self.nodes.values() {
            if !node.up || !node.belief().is_valid(node.clock(self.scheduler.now_ms())) {
                return Err(format!("n{} holds no lease after the fault-free period", node.id));
            }
            node.state.check_invariants().map_err(|broken| broken.to_string())?;
        }
        Ok(())
    }
}

fn epoch_of(state: &State, node: NodeId) -> NodeEpoch {
    state.nodes.records().get(&node).map_or(NodeEpoch(0), |record| record.epoch)
}
