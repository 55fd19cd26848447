//! One simulated node: its process, its clock, its replica.

use tandem_state::{Incarnation, NodeId};

use crate::world::client::Client;
use crate::world::mutant::Mutant;
use crate::world::replica::Replica;

/// A simulated node.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) id: NodeId,
    /// The incarnation of the current or last process.
    pub(super) incarnation: Incarnation,
    pub(super) up: bool,
    /// The node has a lease in this incarnation.
    pub(super) has_lease: bool,
    /// The offset of the node's wall clock from simulated time.
    pub(super) clock_offset_ms: i64,
    pub(super) slow_until_ms: u64,
    pub(super) client: Client,
    pub(super) replica: Replica,
}

impl Node {
    pub(super) fn new(number: u64, mutant: Mutant) -> Self {
        Node {
            id: NodeId(number),
            incarnation: Incarnation(0),
            up: false,
            has_lease: false,
            clock_offset_ms: 0,
            slow_until_ms: 0,
            client: Client::default(),
            replica: Replica::new(number, mutant),
        }
    }

    /// Whether the process with this incarnation is still running.
    pub(super) fn is_alive(&self, incarnation: Incarnation) -> bool {
        self.up && self.incarnation == incarnation
    }
}
