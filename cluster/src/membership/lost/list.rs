//! The members that a forced quorum has left behind, and whether their disks have writes that the cluster lacks.

use serde::Serialize;
use tandem_encoding::Record;
use tandem_state::alerts::{Alert, AlertKind};
use tandem_state::{Incarnation, NodeId};

/// The most lost nodes that are kept. Those of the oldest generation make room.
const LOST_MAX: usize = 64;

/// How far a node's disk has got. A later state of one disk is greater.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
pub(crate) struct Progress {
    #[n(1)]
    pub(crate) incarnation: Incarnation,
    /// The term and the position of the last entry in its Raft log.
    #[n(2)]
    pub(crate) log: (u64, u64),
    /// It has calls of survival mode that are in no log.
    #[n(3)]
    pub(crate) has_journal: bool,
}

impl Progress {
    /// A shorter log of a later term can have entries that a longer one lacks.
    fn has_entries_beyond(self, other: Progress) -> bool {
        self.log.0 > other.log.0 || self.log.1 > other.log.1
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub(crate) struct LostNode {
    #[n(1)]
    pub(crate) node: NodeId,
    #[n(2)]
    pub(crate) name: String,
    #[n(3)]
    pub(crate) address: String,
    /// The generation in which it has stayed.
    #[n(4)]
    pub(crate) generation: u64,
    /// The node on which the quorum was forced.
    #[n(5)]
    pub(crate) survivor: NodeId,
    /// The survivor's progress at that time.
    #[n(6)]
    pub(crate) forced_at: Progress,
    /// The most that the lost node has reported since.
    #[n(7)]
    pub(crate) seen: Progress,
    /// Its directory's progress at the salvage.
    #[n(8)]
    pub(crate) salvaged: Progress,
    /// Its reported progress when an operator accepted the loss.
    #[n(9)]
    pub(crate) given_up: Progress,
    #[n(10)]
    pub(crate) is_given_up: bool,
}

/// A member that was declared lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LostNodeStatus {
    #[serde(skip)]
    pub id: NodeId,
    pub name: String,
    /// It has reported writes that the cluster lacks.
    pub needs_salvage: bool,
}

/// Sorted by generation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub(crate) struct LostNodes(Vec<LostNode>);

impl LostNodes {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &LostNode> {
        self.0.iter()
    }

    pub(crate) fn get(&self, node: NodeId) -> Option<&LostNode> {
        self.iter().find(|lost| lost.node == node)
    }

    fn change(&mut self, node: NodeId, change: impl FnOnce(&mut LostNode)) {
        self.0.iter_mut().find(|lost| lost.node == node).map(change);
    }

    /// The node on which the latest quorum was forced.
    pub(crate) fn survivor(&self) -> Option<NodeId> {
        self.0.last().map(|lost| lost.survivor)
    }

    pub(crate) fn add(&mut self, new: &LostNode) {
        if self.get(new.node).is_none() {
            self.0.push(new.clone());
            self.0.sort_by_key(|lost| (lost.generation, lost.node));
            self.0.drain(..self.0.len().saturating_sub(LOST_MAX));
        }
        self.note_seen(new.node, new.seen);
        self.note_salvaged(new.node, new.salvaged);
        self.change(new.node, |lost| {
            lost.given_up = lost.given_up.max(new.given_up);
            lost.is_given_up |= new.is_given_up;
        });
    }

    pub(crate) fn merge(&mut self, other: &LostNodes) {
        other.iter().for_each(|lost| self.add(lost));
    }

    pub(super) fn note_seen(&mut self, node: NodeId, progress: Progress) {
        self.change(node, |lost| lost.seen = lost.seen.max(progress));
    }

    /// The node runs, and cannot say how far it has got.
    pub(super) fn note_running(&mut self, node: NodeId) {
        self.change(node, |lost| {
            let incarnation = lost.seen.incarnation.max(Incarnation(lost.salvaged.incarnation.0 + 1));
            lost.seen =
                lost.seen.max(Progress { incarnation, log: (u64::MAX, u64::MAX), has_journal: false });
        });
    }

    pub(super) fn note_salvaged(&mut self, node: NodeId, progress: Progress) {
        self.change(node, |lost| lost.salvaged = lost.salvaged.max(progress));
    }

    pub(super) fn give_up(&mut self, node: NodeId) {
        self.change(node, |lost| (lost.given_up, lost.is_given_up) = (lost.seen, true));
    }

    /// The nodes of one generation share their log, so the salvage of one can cover another. A journal is a node's own.
    fn needs_salvage(&self, lost: &LostNode) -> bool {
        let salvaged =
            self.iter().filter(|other| other.generation == lost.generation).map(|other| other.salvaged);
        let has_entries =
            salvaged.chain([lost.forced_at, lost.given_up]).all(|known| lost.seen.has_entries_beyond(known));
        let has_calls =
            lost.seen.has_journal && lost.seen.incarnation > lost.salvaged.max(lost.given_up).incarnation;
        let is_salvaged_since = lost.salvaged.incarnation >= lost.seen.incarnation;
        (has_entries && !is_salvaged_since) || has_calls
    }

    pub(crate) fn statuses(&self) -> Vec<LostNodeStatus> {
        let status = |lost: &LostNode| LostNodeStatus {
            id: lost.node,
            name: lost.name.clone(),
            needs_salvage: self.needs_salvage(lost),
        };
        self.iter().map(status).collect()
    }

    pub(crate) fn alerts(&self) -> impl Iterator<Item = Alert> {
        self.iter().filter(|lost| self.needs_salvage(lost)).map(|LostNode { name, address, .. }| {
            let message = format!(
                "The former node {name} ({address}) was declared lost, but has writes that the cluster lacks, which \
                 can be payments and CDRs. Keep its data directory, and run `tandem salvage` on it."
            );
            Alert::critical(AlertKind::LostNodeServed, name, message)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const N1: NodeId = NodeId(1);
    const N2: NodeId = NodeId(2);

    fn at(incarnation: u64, term: u64, position: u64) -> Progress {
        Progress { incarnation: Incarnation(incarnation), log: (term, position), has_journal: false }
    }

    fn forced() -> LostNodes {
        let lost = |node: NodeId| LostNode {
            node,
            name: format!("n{}", node.0),
            forced_at: at(1, 3, 100),
            ..Default::default()
        };
        LostNodes([N1, N2].map(lost).to_vec())
    }

    fn alerted(list: &LostNodes) -> Vec<String> {
        list.alerts().map(|alert| alert.subject).collect()
    }

    #[test]
    fn only_entries_that_the_survivor_lacks_or_a_journal_need_a_salvage() {
        let with_journal = Progress { has_journal: true, ..at(2, 3, 90) };
        for (seen, count) in
            [(at(2, 3, 100), 0), (at(2, 2, 7), 0), (at(2, 3, 101), 1), (at(2, 4, 99), 1), (with_journal, 1)]
        {
            let mut list = forced();
            list.note_seen(N1, seen);
            assert_eq!(alerted(&list).len(), count, "{seen:?}");
        }
    }

    #[test]
    fn a_salvage_covers_a_peers_log_but_neither_its_journal_nor_later_writes() {
        let mut list = forced();
        [N1, N2].into_iter().for_each(|node| list.note_seen(node, at(2, 4, 200)));
        list.note_salvaged(N1, at(2, 4, 200));
        assert_eq!(alerted(&list), [""; 0]);
        list.note_seen(N2, Progress { has_journal: true, ..at(3, 4, 200) });
        assert_eq!(alerted(&list), ["n2"]);
        list.note_seen(N1, at(3, 5, 201));
        list.give_up(N2);
        assert_eq!(alerted(&list), ["n1"]);
    }

    #[test]
    fn a_merge_in_either_direction_keeps_what_both_know() {
        let (mut one, mut other) = (forced(), forced());
        [N1, N2].into_iter().for_each(|node| one.note_seen(node, at(2, 4, 200 + node.0)));
        other.note_salvaged(N1, at(2, 4, 201));
        let mut joined = LostNodes::default();
        joined.merge(&other);
        joined.merge(&one);
        one.merge(&other);
        assert_eq!((alerted(&joined), &joined), (vec!["n2".to_owned()], &one));
    }
}
