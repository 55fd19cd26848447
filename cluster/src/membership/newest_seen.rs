//! The newest state seen of each node, in the Raft log and on connections. A node that presents less is rejected.
//!
//! This detects a removed node, a superseded process, a data directory restored from an older copy, and a node that
//! lost entries it had acknowledged to this leader. Both sides of a connection check. The side that detects a stale
//! peer neither accepts votes and writes from it nor requests any. An older copy stays refused, whichever side restarts
//! ([`super::starts`]).

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use tandem_state::{Incarnation, NodeId, State};

use super::starts::Starts;
use crate::rpc::handshake::{ProcessStart, Refused};
use crate::shared::Shared;

/// Checks the start state that peers present in the handshake.
pub(crate) struct NewestSeen {
    shared: Arc<Shared>,
    /// Only authenticated nodes are entered, so the map stays small.
    processes: Mutex<BTreeMap<NodeId, SeenProcess>>,
    starts: Arc<Starts>,
    /// The peers whose last handshake showed an older copy.
    refused: Mutex<BTreeMap<NodeId, Refused>>,
}

/// The newest process of a node that this process has seen.
struct SeenProcess {
    start: ProcessStart,
    /// The term in which this node was leader, and the last log position that the peer acknowledged in it.
    acknowledged: Option<(u64, u64)>,
}

impl SeenProcess {
    /// The acknowledged term and position, if the peer no longer has them. In a later term, another leader may
    /// legitimately have overwritten them.
    fn lost_entries(&self, presented: ProcessStart) -> Option<(u64, u64)> {
        let (term, position) = self.acknowledged?;
        let is_there = presented.term > term || (presented.term == term && presented.position >= position);
        (!is_there).then_some((term, position))
    }
}

/// The incarnation in the window of a removed node. The state machine accepts no more proposals from it.
const REMOVED: Incarnation = Incarnation(u64::MAX);

impl NewestSeen {
    pub(crate) fn new(shared: Arc<Shared>, starts: Arc<Starts>) -> NewestSeen {
        NewestSeen { shared, processes: Mutex::default(), starts, refused: Mutex::default() }
    }

    /// Checks and records the start state that a node presents, with its earlier starts.
    pub(crate) fn check_peer(
        &self,
        node: NodeId,
        presented: ProcessStart,
        earlier: &[ProcessStart],
    ) -> Result<(), Refused> {
        let checked =
            self.check_disk(node, presented, earlier).and_then(|()| self.check_process(node, presented));
        let mut refused = self.refused.lock().unwrap_or_else(PoisonError::into_inner);
        match &checked {
            Ok(()) => drop(refused.remove(&node)),
            Err(why @ Refused::Behind { .. }) => {
                refused.insert(node, why.clone());
                drop(refused);
                self.starts.note_refused_peer(node, presented.process, why);
            }
            // The exit notice of a process can arrive after its successor has connected.
            Err(_) => {}
        }
        checked
    }

    /// Why this node refuses a peer as an older copy, if it does.
    pub(crate) fn refusal_of(&self, node: NodeId) -> Option<String> {
        self.refused.lock().unwrap_or_else(PoisonError::into_inner).get(&node).map(Refused::to_string)
    }

    fn check_disk(
        &self,
        node: NodeId,
        presented: ProcessStart,
        earlier: &[ProcessStart],
    ) -> Result<(), Refused> {
        let view = self.shared.view.load();
        check_removed(&view, node)?;
        if let Some(why) = self.starts.refusal_of(node, &[earlier, &[presented]].concat()) {
            return Err(why);
        }
        earlier.iter().try_for_each(|start| check_mark(&view, node, *start))?;
        check(&view, node, presented)
    }

    fn check_process(&self, node: NodeId, presented: ProcessStart) -> Result<(), Refused> {
        let mut processes = self.processes.lock().unwrap_or_else(PoisonError::into_inner);
        let known = processes.entry(node).or_insert(SeenProcess { start: presented, acknowledged: None });
        let seen = known.start;
        if seen.incarnation > presented.incarnation {
            return Err(Refused::Incarnation { node, shown: presented.incarnation, seen: seen.incarnation });
        }
        if seen.incarnation == presented.incarnation && seen != presented {
            return Err(behind(node, presented, (seen.term, seen.position)));
        }
        if seen.incarnation < presented.incarnation
            && let Some(lost) = known.lost_entries(presented)
        {
            return Err(behind(node, presented, lost));
        }
        known.start = presented;
        Ok(())
    }

    /// Records that a node acknowledged the log up to `position` to this node, the leader of `term`.
    pub(crate) fn record_ack(&self, node: NodeId, term: u64, position: u64) {
        let mut processes = self.processes.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = processes.get_mut(&node) {
            known.acknowledged = known.acknowledged.max(Some((term, position)));
        }
    }

    /// Rejects a node that was removed.
    pub(crate) fn may_join(&self, node: NodeId) -> Result<(), Refused> {
        check_removed(&self.shared.view.load(), node)
    }
}

fn check_removed(view: &State, node: NodeId) -> Result<(), Refused> {
    let removed = view.nodes.windows().get(&node).is_some_and(|window| window.incarnation == REMOVED);
    if removed { Err(Refused::Removed(node)) } else { Ok(()) }
}

fn check(view: &State, node: NodeId, presented: ProcessStart) -> Result<(), Refused> {
    check_removed(view, node)?;
    let seen = view.nodes.windows().get(&node).map_or(Incarnation(0), |window| window.incarnation);
    if seen > presented.incarnation {
        return Err(Refused::Incarnation { node, shown: presented.incarnation, seen });
    }
    check_mark(view, node, presented)
}

/// Compares a start with the newest log position that the node has reported as durable.
fn check_mark(view: &State, node: NodeId, presented: ProcessStart) -> Result<(), Refused> {
    let mark = view.nodes.leases().get(&node).map(|lease| lease.mark).unwrap_or_default();
    let is_current = match presented.incarnation.cmp(&mark.incarnation) {
        Ordering::Less => true,
        // Require the same process that wrote the mark: a restored directory can reach the same incarnation again.
        Ordering::Equal => presented.process == mark.process,
        Ordering::Greater => presented.term >= mark.term && presented.position >= mark.position,
    };
    if is_current { Ok(()) } else { Err(behind(node, presented, (mark.term, mark.position))) }
}

fn behind(node: NodeId, presented: ProcessStart, seen: (u64, u64)) -> Refused {
    Refused::Behind { node, shown: (presented.term, presented.position), seen }
}

#[cfg(test)]
mod tests {
    use tandem_state::nodes::DedupWindow;
    use tandem_state::{DiskProgress, LeaseRecord};

    use super::*;
    use crate::config::Timing;

    const NODE: NodeId = NodeId(2);

    fn start(incarnation: u64, term: u64, position: u64) -> ProcessStart {
        ProcessStart { incarnation: Incarnation(incarnation), process: incarnation, term, position }
    }

    fn started(data: &std::path::Path, view: State) -> NewestSeen {
        let shared = Arc::new(Shared::new(NodeId(1), Incarnation(1), Timing::test().terms()));
        shared.view.store(Arc::new(view));
        NewestSeen::new(shared, Arc::new(Starts::open(data).unwrap()))
    }

    /// Node 2 was seen in incarnation 3, with term 5 and position 100 durable.
    fn view() -> State {
        let mut state = State::default();
        state
            .nodes
            .edit()
            .windows
            .insert(NODE, DedupWindow { incarnation: Incarnation(3), ..DedupWindow::default() });
        let mark = DiskProgress { incarnation: Incarnation(3), process: 3, term: 5, position: 100 };
        state.nodes.edit().leases.insert(NODE, LeaseRecord { mark, ..LeaseRecord::default() });
        state
    }

    #[test]
    fn a_node_with_its_data_intact_is_accepted() {
        for presented in [start(3, 2, 40), start(4, 5, 100), start(9, 6, 200)] {
            assert_eq!(check(&view(), NODE, presented), Ok(()), "{presented:?}");
        }
        assert_eq!(check(&view(), NodeId(7), start(1, 0, 0)), Ok(()));
    }

    #[test]
    fn a_stale_directory_is_detected_by_its_incarnation_term_or_log_position() {
        let seen = (5, 100);
        let older = Refused::Incarnation { node: NODE, shown: Incarnation(2), seen: Incarnation(3) };
        assert_eq!(check(&view(), NODE, start(2, 5, 100)), Err(older));
        let behind = |presented| Err(Refused::Behind { node: NODE, shown: presented, seen });
        assert_eq!(check(&view(), NODE, start(4, 4, 100)), behind((4, 100)));
        assert_eq!(check(&view(), NODE, start(4, 5, 99)), behind((5, 99)));
        let another_process = ProcessStart { process: 4, ..start(3, 2, 40) };
        assert_eq!(check(&view(), NODE, another_process), behind((2, 40)));
    }

    #[test]
    fn a_removed_node_is_always_rejected() {
        let mut state = view();
        state
            .nodes
            .edit()
            .windows
            .insert(NODE, DedupWindow { incarnation: REMOVED, ..DedupWindow::default() });
        assert_eq!(check(&state, NODE, start(9, 9, 999)), Err(Refused::Removed(NODE)));
    }

    #[test]
    fn a_superseded_process_is_rejected_before_the_raft_log_knows_the_newer_one() {
        let data = tempfile::tempdir().unwrap();
        let newest_seen = started(data.path(), State::default());
        assert_eq!(newest_seen.check_peer(NODE, start(1, 0, 0), &[]), Ok(()));
        assert_eq!(newest_seen.check_peer(NODE, start(2, 0, 0), &[]), Ok(()));
        assert_eq!(newest_seen.check_peer(NODE, start(2, 0, 0), &[]), Ok(()));
        let older = Refused::Incarnation { node: NODE, shown: Incarnation(1), seen: Incarnation(2) };
        assert_eq!(newest_seen.check_peer(NODE, start(1, 0, 0), &[]), Err(older));
        let another_process = ProcessStart { process: 3, ..start(2, 0, 1) };
        let behind = Refused::Behind { node: NODE, shown: (0, 1), seen: (0, 0) };
        assert_eq!(newest_seen.check_peer(NODE, another_process, &[]), Err(behind));
        assert_eq!(newest_seen.may_join(NODE), Ok(()));
    }

    #[test]
    fn a_node_that_lost_acknowledged_entries_is_rejected_after_its_restart() {
        let data = tempfile::tempdir().unwrap();
        let newest_seen = started(data.path(), State::default());
        assert_eq!(newest_seen.check_peer(NODE, start(1, 4, 10), &[]), Ok(()));
        newest_seen.record_ack(NODE, 5, 40);
        newest_seen.record_ack(NODE, 5, 39);
        assert_eq!(
            newest_seen.check_peer(NODE, start(1, 4, 10), &[]),
            Ok(()),
            "another connection from the same process"
        );
        for (process, presented) in [(71, start(2, 5, 39)), (72, start(2, 4, 40))] {
            let presented = ProcessStart { process, ..presented };
            let behind =
                Refused::Behind { node: NODE, shown: (presented.term, presented.position), seen: (5, 40) };
            assert_eq!(newest_seen.check_peer(NODE, presented, &[]), Err(behind));
        }
        assert_eq!(newest_seen.check_peer(NODE, start(2, 5, 40), &[]), Ok(()));
        assert_eq!(
            newest_seen.check_peer(NODE, start(3, 6, 30), &[]),
            Ok(()),
            "a later leader had a shorter log"
        );
    }

    #[test]
    fn an_older_copy_is_recognised_after_its_log_has_grown() {
        let data = tempfile::tempdir().unwrap();
        let (earlier, grown) = ([start(2, 1, 5), start(3, 2, 40), start(4, 5, 60)], start(5, 7, 900));
        let behind = Refused::Behind { node: NODE, shown: (5, 60), seen: (5, 100) };
        assert_eq!(started(data.path(), view()).check_peer(NODE, grown, &earlier), Err(behind));
    }

    #[test]
    fn a_refusal_outlasts_restarts_of_both_sides_and_spares_the_original_disk() {
        let data = tempfile::tempdir().unwrap();
        let copy = ProcessStart { process: 77, ..start(4, 5, 60) };
        let refused = started(data.path(), view()).check_peer(NODE, copy, &[]);
        assert!(refused.is_err());
        // This node has not replayed its log yet.
        let restarted = started(data.path(), State::default());
        assert_eq!(restarted.check_peer(NODE, start(5, 7, 900), &[copy]), refused);
        assert!(restarted.refusal_of(NODE).is_some());
        assert_eq!(restarted.check_peer(NODE, start(4, 5, 100), &[start(3, 2, 40)]), Ok(()));
        assert_eq!(restarted.refusal_of(NODE), None);
    }
}
