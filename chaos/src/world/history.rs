//! The history of a run: the committed entries, their results on the first replica, and the outcomes that clients
//! received.

use std::collections::BTreeMap;

use tandem_state::archive::{ArchivePayload, ArchiveRecord};
use tandem_state::{Applied, Batch, Cdr, Event, Incarnation, NodeId, Outcome, Proposal};

/// A request: node, incarnation, sequence number.
pub type Request = (NodeId, Incarnation, u64);

/// The request of a proposal.
pub fn request(proposal: &Proposal) -> Request {
    (proposal.origin.node, proposal.origin.incarnation, proposal.origin.seq)
}

/// The input of all checks.
#[derive(Debug, Default)]
pub struct History {
    /// The log; position 1 is the first.
    pub log: Vec<Batch>,
    /// The result of each entry on the first replica that applied it.
    pub applied: Vec<Applied>,
    /// State hashes by position, from the first replica that reached it.
    pub hashes: BTreeMap<u64, [u8; 32]>,
    /// The outcomes that clients received.
    pub acknowledged: BTreeMap<Request, Outcome>,
}

impl History {
    /// The entry at a position.
    pub fn entry(&self, position: u64) -> Option<&Batch> {
        self.log.get(usize::try_from(position.checked_sub(1)?).ok()?)
    }

    /// Every proposal of the log with its outcome and position, in order.
    pub fn outcomes(&self) -> impl Iterator<Item = (u64, &Proposal, &Outcome)> {
        let entries = self.log.iter().zip(&self.applied).zip(1..);
        entries.flat_map(|((entry, applied), position)| {
            let both = entry.proposals.iter().zip(&applied.outcomes);
            both.map(move |(proposal, outcome)| (position, proposal, outcome))
        })
    }

    /// The first occurrence of each request in the log.
    pub fn first_outcomes(&self) -> BTreeMap<Request, (u64, &Proposal, &Outcome)> {
        let mut first = BTreeMap::new();
        for (position, proposal, outcome) in self.outcomes() {
            first.entry(request(proposal)).or_insert((position, proposal, outcome));
        }
        first
    }

    /// All events, in order.
    pub fn events(&self) -> impl Iterator<Item = &Event> {
        self.applied.iter().flat_map(|applied| &applied.events)
    }

    /// All records of the archive, in order.
    pub fn archive(&self) -> impl Iterator<Item = &ArchiveRecord> {
        self.applied.iter().flat_map(|applied| &applied.archive).map(|archived| &archived.record)
    }

    /// All CDRs, in order.
    pub fn cdrs(&self) -> impl Iterator<Item = &Cdr> {
        self.archive().filter_map(|record| match &record.payload {
            ArchivePayload::Cdr(cdr) => Some(&**cdr),
            ArchivePayload::Event(_)
            | ArchivePayload::Audit(_)
            | ArchivePayload::Entry(_)
            | ArchivePayload::Chat(_)
            | ArchivePayload::Queue(_)
            | ArchivePayload::Lost => None,
        })
    }
}
