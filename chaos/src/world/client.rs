//! A node's proposal client. It numbers proposals and keeps them for retries until they are answered or the process
//! dies.

use std::collections::BTreeMap;

use tandem_state::{Command, Incarnation, NodeId, Origin, Principal, Proposal};

/// The in-flight proposals of one incarnation.
#[derive(Debug, Default)]
pub struct Client {
    last_seq: u64,
    in_flight: BTreeMap<u64, Proposal>,
}

impl Client {
    /// Registers a new proposal and returns its sequence number.
    pub fn propose(&mut self, node: NodeId, incarnation: Incarnation, command: Command) -> u64 {
        self.last_seq += 1;
        let origin = Origin { node, incarnation, seq: self.last_seq, low_water: 0 };
        let proposal =
            Proposal { origin, principal: Principal::Node(node), idempotency: None, command, client: None };
        self.in_flight.insert(self.last_seq, proposal);
        self.last_seq
    }

    /// The proposal to send, with the current low-water mark.
    pub fn to_send(&self, seq: u64) -> Option<Proposal> {
        let mut proposal = self.in_flight.get(&seq)?.clone();
        proposal.origin.low_water = *self.in_flight.keys().next()?;
        Some(proposal)
    }

    /// Completes a proposal. Returns `None` if it is no longer in flight.
    pub fn complete(&mut self, seq: u64) -> Option<Proposal> {
        self.in_flight.remove(&seq)
    }

    /// The number of proposals in flight.
    pub fn waiting(&self) -> usize {
        self.in_flight.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_low_water_mark_is_the_oldest_proposal_in_flight() {
        let mut client = Client::default();
        let mut ask = || client.propose(NodeId(1), Incarnation(1), Command::Tick);
        assert_eq!((ask(), ask(), ask()), (1, 2, 3));
        assert!(client.complete(1).is_some() && client.complete(1).is_none());
        assert_eq!(client.to_send(3).unwrap().origin.low_water, 2);
        assert_eq!(client.to_send(1), None);
        assert_eq!(client.waiting(), 2);
    }
}
