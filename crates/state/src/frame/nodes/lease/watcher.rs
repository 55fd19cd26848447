//! Failure detection: finds the other nodes whose leases were not renewed in time.

use std::collections::BTreeMap;

use crate::command::Command;
use crate::ids::{NodeEpoch, NodeId};
use crate::tables::State;

/// A lease that has expired by this node's clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ExpiredLease {
    pub node: NodeId,
    pub epoch: NodeEpoch,
    /// The log position of the renewal from which the lease was counted.
    pub last_renewal: u64,
}

impl From<ExpiredLease> for Command {
    fn from(ExpiredLease { node, epoch, last_renewal }: ExpiredLease) -> Command {
        Command::ExpireLease { node, epoch, last_renewal }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct WatchedLease {
    epoch: NodeEpoch,
    last_renewal: u64,
    lease_ms: u64,
    /// The local time at which this node received the renewal.
    since_ms: u64,
    due_ms: u64,
}

/// The delay before an expiry is proposed again.
const RETRY_MS: u64 = 300;

/// The machine that watches all other nodes' leases.
#[derive(Debug, Clone)]
pub struct LeaseWatcher {
    me: NodeId,
    margin_ms: u64,
    nodes: BTreeMap<NodeId, WatchedLease>,
    /// Whether this node's own lease is valid. A node that cannot renew its own lease does not expire others.
    has_lease: bool,
    /// When this node's own lease was last known to be valid. After a freeze, that is long before it is found invalid.
    valid_ms: Option<u64>,
}

impl LeaseWatcher {
    pub fn new(me: NodeId, margin_ms: u64) -> LeaseWatcher {
        LeaseWatcher { me, margin_ms, nodes: BTreeMap::new(), has_lease: false, valid_ms: None }
    }

    /// Updates the watched leases after this node has applied an entry that it received at or before `now_ms`.
    pub fn applied(&mut self, now_ms: u64, state: &State) {
        let has_lease = |node: &NodeId| state.nodes.leases.get(node).is_some_and(|lease| lease.is_active);
        self.nodes.retain(|node, _| has_lease(node));
        for (node, lease) in
            state.nodes.leases.iter().filter(|(node, lease)| **node != self.me && lease.is_active)
        {
            let Some(epoch) = state.nodes.records.get(node).map(|record| record.epoch) else { continue };
            let known = self.nodes.get(node).map(|watched| (watched.epoch, watched.last_renewal));
            if known == Some((epoch, lease.last_renewal)) {
                continue;
            }
            let (last_renewal, lease_ms) = (lease.last_renewal, lease.lease_ms);
            let due_ms = self.due_from(now_ms, lease_ms);
            self.nodes
                .insert(*node, WatchedLease { epoch, last_renewal, lease_ms, since_ms: now_ms, due_ms });
        }
    }

    /// Sets whether this node's own lease is valid. When it becomes valid again, every other node gets more time,
    /// because the same outage may have kept it from renewing: half a lease and margin, plus the length of the lapse,
    /// and at most a whole one. A slow election causes a short lapse, and must not delay the leader's expiry for long.
    pub fn own_lease(&mut self, now_ms: u64, has_lease: bool) {
        if has_lease && !self.has_lease {
            let lapse_ms = self.valid_ms.map_or(u64::MAX, |valid_ms| now_ms.saturating_sub(valid_ms));
            for watched in self.nodes.values_mut() {
                let span_ms = watched.lease_ms.saturating_add(self.margin_ms);
                let grace_ms = lapse_ms.saturating_add(span_ms / 2).min(span_ms);
                watched.due_ms = watched.due_ms.max(now_ms.saturating_add(grace_ms));
            }
        }
        self.valid_ms = has_lease.then_some(now_ms).or(self.valid_ms);
        self.has_lease = has_lease;
    }

    /// The time at which to call [`LeaseWatcher::handle_timeout`].
    pub fn poll_timeout(&self) -> Option<u64> {
        self.nodes.values().map(|watched| watched.due_ms).min().filter(|_| self.has_lease)
    }

    /// Returns the leases that have expired.
    pub fn handle_timeout(&mut self, now_ms: u64) -> Vec<ExpiredLease> {
        if !self.has_lease {
            return Vec::new();
        }
        let mut expired = Vec::new();
        for (node, watched) in self.nodes.iter_mut().filter(|(_, watched)| watched.due_ms <= now_ms) {
            expired.push(ExpiredLease {
                node: *node,
                epoch: watched.epoch,
                last_renewal: watched.last_renewal,
            });
            watched.due_ms = now_ms.saturating_add(RETRY_MS);
        }
        expired
    }

    /// An estimate of the time left on another node's lease, or `None` if it has none.
    pub fn remaining_ms(&self, now_ms: u64, node: NodeId) -> Option<u64> {
        let watched = self.nodes.get(&node)?;
        Some(watched.since_ms.saturating_add(watched.lease_ms).saturating_sub(now_ms))
    }

    fn due_from(&self, now_ms: u64, lease_ms: u64) -> u64 {
        now_ms.saturating_add(lease_ms).saturating_add(self.margin_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::*;

    fn expired(last_renewal: u64) -> Vec<ExpiredLease> {
        vec![ExpiredLease { node: NodeId(2), epoch: NodeEpoch(1), last_renewal }]
    }

    /// The watcher of node 1, which has a valid lease and applied both nodes' renewals at 1,000.
    fn watching() -> (State, LeaseWatcher) {
        let state = leased();
        let mut watcher = LeaseWatcher::new(NodeId(1), 200);
        watcher.own_lease(900, true);
        watcher.applied(1_000, &state);
        (state, watcher)
    }

    #[test]
    fn a_lease_expires_its_length_plus_margin_after_its_renewal_is_applied() {
        let (_, mut watcher) = watching();
        assert_eq!(watcher.poll_timeout(), Some(3_000));
        assert_eq!(watcher.handle_timeout(2_999), []);
        assert_eq!(watcher.handle_timeout(3_000), expired(4));
        assert_eq!(watcher.poll_timeout(), Some(3_300), "the expiry is proposed again if it has no effect");
    }

    #[test]
    fn only_a_renewal_restarts_the_expiry_timer() {
        let (mut state, mut watcher) = watching();
        watcher.applied(2_000, &state);
        assert_eq!(watcher.poll_timeout(), Some(3_000));
        run(&mut state, propose(2, 0, renew(1, 2)));
        watcher.applied(2_500, &state);
        assert_eq!((watcher.handle_timeout(4_499), watcher.handle_timeout(4_500)), (vec![], expired(5)));
    }

    #[test]
    fn the_lease_length_comes_from_the_holders_renewal() {
        let (mut state, mut watcher) = watching();
        let longer = Command::Renew {
            node_epoch: NodeEpoch(1),
            attempt: 2,
            lease_ms: 9_000,
            mark: crate::DiskProgress::default(),
        };
        run(&mut state, propose(2, 0, longer));
        watcher.applied(2_000, &state);
        assert_eq!(watcher.poll_timeout(), Some(11_200));
        assert_eq!(watcher.remaining_ms(3_000, NodeId(2)), Some(8_000));
    }

    #[test]
    fn a_lease_that_ended_is_watched_no_more() {
        let (mut state, mut watcher) = watching();
        run(&mut state, propose(1, 0, expire(2, 1, 4)));
        watcher.applied(3_010, &state);
        assert_eq!((watcher.poll_timeout(), watcher.remaining_ms(3_010, NodeId(2))), (None, None));
    }

    #[test]
    fn a_node_without_a_lease_expires_no_others_and_restarts_their_timers_later() {
        let (_, mut watcher) = watching();
        watcher.own_lease(2_000, false);
        assert_eq!((watcher.poll_timeout(), watcher.handle_timeout(9_000)), (None, vec![]));
        watcher.own_lease(9_500, true);
        assert_eq!((watcher.poll_timeout(), watcher.handle_timeout(9_600)), (Some(11_500), vec![]));
        assert_eq!(watcher.handle_timeout(11_500), expired(4));
    }

    #[test]
    fn a_short_lapse_of_the_own_lease_delays_an_expiry_only_a_little() {
        let (_, mut watcher) = watching();
        watcher.own_lease(2_200, true);
        watcher.own_lease(2_250, false);
        watcher.own_lease(2_300, true);
        assert_eq!(watcher.poll_timeout(), Some(3_400));
    }

    #[test]
    fn a_freeze_counts_as_a_long_lapse() {
        let (_, mut watcher) = watching();
        watcher.own_lease(9_000, false);
        watcher.own_lease(9_050, true);
        assert_eq!(watcher.poll_timeout(), Some(11_050));
    }

    #[test]
    fn without_leases_there_is_nothing_to_watch() {
        let mut watcher = LeaseWatcher::new(NodeId(1), 200);
        watcher.own_lease(0, true);
        watcher.applied(1_000, &State::default());
        assert_eq!(watcher.poll_timeout(), None);
    }
}
