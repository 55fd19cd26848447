use std::time::{Duration, Instant};

use super::*;
use crate::archive::CdrQuery;
use crate::archive::fixture::{CDRS, OTHER, Replica, cdr};
use crate::archive::periods::tests::{answers, assert_answers, close_all, node_at};

/// Gives a node the state of a peer without its records, and waits for its new index.
fn skip_to(node: &mut Replica, peer: &Replica) {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    node.state = peer.state.clone();
    runtime.block_on(node.store.skip_to(&peer.state)).unwrap();
    await_index(node);
}

fn await_index(node: &Replica) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while node.archive().shared.open_index().is_err() {
        assert!(Instant::now() < deadline, "the index is not rebuilt");
        std::thread::sleep(Duration::from_millis(10));
    }
}

/// Returns false if there is no gap.
fn fill_some(node: &Replica, peer: &Replica, most: u64) -> bool {
    let Some(gap) = node.archive().next_gap() else { return false };
    let mut records = peer.archive().shared.stored_from(gap.stream, gap.from.count, 1 << 20).unwrap();
    records.truncate(most.min(gap.to.count - gap.from.count) as usize);
    node.archive().fill(gap, &records).unwrap();
    true
}

fn cdrs_since(node: &Replica, ms: u64) -> Result<usize, ArchiveError> {
    let query = CdrQuery { since: Some(ClusterTime(ms)), limit: 1_000, ..CdrQuery::default() };
    node.archive().cdrs(&query).map(|page| page.items.len())
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: Result<T, ArchiveError>) {
    assert!(matches!(result, Err(ArchiveError::Rebuilding { .. })), "{result:?}");
}

#[test]
fn a_new_node_answers_like_its_peer_once_it_has_fetched_the_history_across_restarts() {
    let (peer, mut node) = (node_at(6), Replica::empty());
    skip_to(&mut node, &peer);
    while fill_some(&node, &peer, 200) {
        node.restart();
        assert_refused(cdrs_since(&node, 0));
        assert_refused(node.archive().audit(None, 10));
        assert_refused(node.archive().events(None, None, 10));
        assert!(node.archive().shared.damage.all().is_empty());
    }
    assert!(node.archive().lacks_history());
    close_all(&node);
    assert!(!node.archive().lacks_history());
    assert_answers(&node, &answers(&peer));
    node.assert_verifies();
}

#[test]
fn a_node_with_gaps_takes_and_lists_new_records_and_refuses_what_needs_the_others() {
    let mut peer = Replica::filled();
    let mut node = peer.joined();
    peer.state.common.apply_version = 6;
    for first in [CDRS, CDRS + 10] {
        (first..first + 9).for_each(|seq| peer.add(cdr(seq, 1, OTHER), Stream::Cdrs));
        peer.state.common.time = ClusterTime(first + 9);
        skip_to(&mut node, &peer);
        node.restart();
        [&mut node, &mut peer].into_iter().for_each(|one| one.add(cdr(first + 9, 1, OTHER), Stream::Cdrs));
        assert_eq!(cdrs_since(&node, first + 10), Ok(1));
    }
    assert_eq!(node.archive().missing_records(), 18);
    assert_refused(cdrs_since(&node, CDRS));
    assert_refused(node.archive().shared.stored_from(Stream::Cdrs, CDRS, 1));
    assert_refused(node.archive().remove_erased(&node.state));
    assert_refused(node.archive().reconcile(&node.state));
    assert!(node.archive().shared.verify().is_err());
    while fill_some(&node, &peer, 4) {}
    close_all(&node);
    assert_eq!(node.callers(None), peer.callers(None));
    node.assert_verifies();
}

#[test]
fn records_that_expire_before_they_are_fetched_are_left_out() {
    for expired in [20, CDRS] {
        let (mut peer, mut node) = (Replica::filled(), Replica::empty());
        peer.state.common.apply_version = 6;
        skip_to(&mut node, &peer);
        fill_some(&node, &peer, 5);
        peer.expire(expired);
        peer.archive().remove_expired(&peer.state).unwrap();
        node.state = peer.state.clone();
        while fill_some(&node, &peer, 5) {}
        node.restart();
        close_all(&node);
        assert_eq!(node.callers(None), peer.callers(None));
        assert_eq!(node.archive().shared.reader(Stream::Cdrs).unwrap().files().unwrap()[0].start, expired);
        node.assert_verifies();
    }
}
