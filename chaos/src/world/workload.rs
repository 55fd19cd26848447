//! A workload proposes commands for each node and receives their outcomes.
//!
//! The simulator injects the faults. A workload holds the in-memory state of each node's process and drops it when the
//! process dies, so the real call and registration machines can run behind this trait.

mod calls;
mod machines;
mod mixed;
mod phones;

use tandem_state::{Applied, ClusterTime, Command, Incarnation, NodeEpoch, NodeId, Outcome, State};

use super::history::History;
use super::random::Random;
pub use machines::Machines;
pub use mixed::Mixed;

/// A node's view when it runs its workload.
#[derive(Debug, Clone, Copy)]
pub struct View<'a> {
    /// The node.
    pub node: NodeId,
    /// The incarnation of the node's process.
    pub incarnation: Incarnation,
    /// Simulated milliseconds since the start, which is every node's monotonic clock.
    pub steady_ms: u64,
    /// The node's estimate of cluster time. It may be slightly off in either direction.
    pub now: ClusterTime,
    /// The node's replica, which may lag.
    pub state: &'a State,
}

impl View<'_> {
    /// The epoch of the node's lease.
    pub fn epoch(&self) -> NodeEpoch {
        self.state.nodes.records().get(&self.node).map_or(NodeEpoch(1), |record| record.epoch)
    }
}

/// The source of the commands that nodes propose.
pub trait Workload {
    /// The initial configuration, which the first leader proposes.
    fn genesis(&mut self) -> Vec<Command>;

    /// The commands that a node proposes now. Called every few simulated milliseconds once the node has a lease.
    fn turn(&mut self, view: View<'_>, random: &mut Random) -> Vec<Command>;

    /// Whether [`Workload::settle`] is called in the fault-free period.
    fn needs_settling(&self) -> bool {
        false
    }

    /// The commands that a node proposes in the fault-free period to finish its work.
    fn settle(&mut self, view: View<'_>, random: &mut Random) -> Vec<Command> {
        let _ = (view, random);
        Vec::new()
    }

    /// Called after a node's replica applied an entry.
    fn applied(&mut self, view: View<'_>, applied: &Applied, random: &mut Random) -> Vec<Command> {
        let _ = (view, applied, random);
        Vec::new()
    }

    /// Called when a node receives a proposal's outcome.
    fn answered(&mut self, node: NodeId, command: &Command, outcome: &Outcome) {
        let _ = (node, command, outcome);
    }

    /// Called when a node's process dies and loses its in-memory state.
    fn died(&mut self, node: NodeId) {
        let _ = node;
    }

    /// The workload's own final checks.
    fn check(&self, history: &History) -> Result<(), String> {
        let _ = history;
        Ok(())
    }
}
