//! A non-blocking quorum check, so that a node can refuse a request at once instead of after the proposal's deadline.
//!
//! The result is a hint and grants no authority. A leader that lost its quorum keeps its role for a while, so the check
//! uses the time of the last quorum acknowledgement, not the role. A follower uses the last append that it accepted.
//! With more than three voters, a leader can lose its quorum and still reach this follower. The follower then reports a
//! quorum until the leader steps down, and proposals fail at their deadline.
//! The same can happen to a non-voting node in any cluster, so that node also requires its lease.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::RaftMetrics;
use openraft::raft::{AppendError, AppendResult};
use tokio::time::Instant;

use crate::node::Node;
use crate::raft::Types;

/// An ordinary election ends within two election timeouts (the dead leader's lease, then a candidate's timeout).
/// Requests that arrive meanwhile wait for it.
const ELECTIONS: u32 = 3;

/// Missed heartbeats after which work that cannot wait assumes that there is no quorum.
const HEARTBEATS: u32 = 4;

/// When this node last heard from its leader, or from its quorum before it transferred leadership.
#[derive(Debug)]
pub(crate) struct LastContact {
    started: Instant,
    /// Milliseconds since `started`, plus one; 0 means never.
    at_ms: AtomicU64,
}

impl LastContact {
    pub(crate) fn never() -> LastContact {
        LastContact { started: Instant::now(), at_ms: AtomicU64::new(0) }
    }

    /// Records the response to an append. `HigherVote` means that the sender is not the current leader.
    pub(crate) fn on_append(&self, response: &AppendResult<Types>) {
        if !matches!(response, Err(AppendError::HigherVote(_))) {
            self.note(Duration::ZERO);
        }
    }

    fn note(&self, age: Duration) {
        let ms =
            u64::try_from(self.started.elapsed().saturating_sub(age).as_millis()).unwrap_or(u64::MAX - 1);
        self.at_ms.fetch_max(ms + 1, Ordering::Relaxed);
    }

    fn age(&self) -> Option<Duration> {
        let at_ms = self.at_ms.load(Ordering::Relaxed).checked_sub(1)?;
        Some(self.started.elapsed().saturating_sub(Duration::from_millis(at_ms)))
    }
}

impl Node {
    /// See `Cluster::has_quorum`.
    pub(crate) fn has_quorum(&self) -> bool {
        self.had_contact_within(self.timing.election_max * ELECTIONS)
    }

    /// See `Cluster::has_recent_quorum`.
    pub(crate) fn has_recent_quorum(&self) -> bool {
        self.had_contact_within(self.timing.heartbeat * HEARTBEATS)
    }

    /// Raft forgets the quorum's last answer when a leader steps down. Without this note, the node would refuse calls
    /// until the next leader's first append.
    pub(crate) fn remember_quorum(&self) {
        if let Some(age) = acknowledged(&self.metrics()) {
            self.last_contact.note(age);
        }
    }

    fn had_contact_within(&self, max_age: Duration) -> bool {
        use openraft::async_runtime::WatchReceiver;
        let metrics = self.raft().metrics();
        let metrics = metrics.borrow_watched();
        let is_non_voting =
            self.identity.non_voting && !metrics.membership_config.voter_ids().any(|id| id == metrics.id);
        if self.has_left_raft() || (is_non_voting && !self.lease().holds()) {
            return false;
        }
        is_recent(max_age, [acknowledged(&metrics), self.last_contact.age()]) || is_alone(&metrics)
    }
}

/// A single-voter cluster needs no acknowledgements.
fn is_alone(metrics: &RaftMetrics<Types>) -> bool {
    metrics.current_leader == Some(metrics.id) && metrics.membership_config.voter_ids().eq([metrics.id])
}

/// On the leader, the time since a quorum last acknowledged.
fn acknowledged(metrics: &RaftMetrics<Types>) -> Option<Duration> {
    use openraft::Instant as _;
    let last = metrics.last_quorum_acked?;
    Some(last.elapsed())
}

fn is_recent(max_age: Duration, ages: [Option<Duration>; 2]) -> bool {
    ages.into_iter().flatten().any(|age| age <= max_age)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quorum_is_assumed_for_a_while_after_the_last_ack_or_append() {
        let (ms, max_age) = (|ms| Some(Duration::from_millis(ms)), Duration::from_millis(300));
        assert!(!is_recent(max_age, [None, None]));
        assert!(is_recent(max_age, [ms(300), None]));
        assert!(is_recent(max_age, [ms(9_000), ms(0)]));
        assert!(!is_recent(max_age, [ms(301), ms(301)]));
    }

    #[test]
    fn an_append_with_a_stale_vote_is_not_leader_contact() {
        let contact = LastContact::never();
        assert_eq!(contact.age(), None);
        contact.on_append(&Err(AppendError::HigherVote(crate::raft::Vote::new(2, 1))));
        assert_eq!(contact.age(), None);
        contact.on_append(&Ok(None));
        assert!(contact.age().is_some());
    }
}
