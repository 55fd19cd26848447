//! A model of Raft leadership: the leader and its uncommitted proposals, which are lost when it is deposed.

use tandem_state::{NodeId, Proposal};

use crate::world::Random;

/// The current leader, term and pending proposals.
#[derive(Debug, Default)]
pub struct Leadership {
    term: u64,
    leader: Option<NodeId>,
    pending: Vec<Proposal>,
}

impl Leadership {
    /// The current leader.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// The current term, or the next term while there is no leader.
    pub fn term(&self) -> u64 {
        self.term
    }

    /// Queues a proposal. For the first of a batch, returns the term in which to schedule the commit.
    pub fn enqueue(&mut self, proposal: Proposal) -> Option<u64> {
        self.pending.push(proposal);
        (self.pending.len() == 1).then_some(self.term)
    }

    /// The leader, if `term` is still current.
    pub fn leader_of(&self, term: u64) -> Option<NodeId> {
        self.leader.filter(|_| term == self.term)
    }

    /// Takes the pending proposals for a commit.
    pub fn take(&mut self) -> Vec<Proposal> {
        std::mem::take(&mut self.pending)
    }

    /// Removes the leader and returns the number of proposals lost. Returns `None` if there was no leader.
    pub fn depose(&mut self) -> Option<usize> {
        self.leader.take()?;
        self.term += 1;
        Some(self.take().len())
    }

    /// Whether `term` is current and has no leader yet.
    pub fn is_vacant(&self, term: u64) -> bool {
        self.leader.is_none() && term == self.term
    }

    /// Elects one of `candidates` at random, if they are a majority of all nodes.
    pub fn elect(&mut self, candidates: &[NodeId], nodes: usize, random: &mut Random) -> Option<NodeId> {
        if candidates.len() * 2 <= nodes {
            return None;
        }
        self.leader = random.pick(candidates).copied();
        self.leader
    }
}
