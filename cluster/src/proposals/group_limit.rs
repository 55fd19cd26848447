//! Group commit: limits how many groups of proposals are in flight.
//!
//! A small group runs exclusively. Proposals that arrive meanwhile join the next group and share its thread handoffs,
//! messages and flush, which cost far more than a proposal itself. Large groups are pipelined, so that the disk and the
//! network never wait for the CPU. In the calls' lane a small group waits only briefly, because a long link would make
//! each call wait for the round trip of the group before it.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tandem_state::Command;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

/// The two queues to the Raft log, on the proposer and on the leader. Lease commands bypass both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lane {
    Calls,
    /// Registrations, configuration and background work.
    Others,
}

impl Lane {
    pub(crate) fn of(command: &Command) -> Lane {
        if command.is_for_calls() { Lane::Calls } else { Lane::Others }
    }

    /// The most proposals of a group. A call waits while the entry before it is applied.
    pub(crate) fn group_max(self) -> usize {
        match self {
            Lane::Calls => 512,
            Lane::Others => 128,
        }
    }

    /// The most groups in flight.
    fn groups_max(self) -> u32 {
        match self {
            Lane::Calls => 32,
            Lane::Others => 4,
        }
    }
}

/// One value for each lane.
pub(crate) struct ByLane<T> {
    pub(crate) calls: T,
    pub(crate) others: T,
}

impl<T> ByLane<T> {
    pub(crate) fn of(&self, lane: Lane) -> &T {
        match lane {
            Lane::Calls => &self.calls,
            Lane::Others => &self.others,
        }
    }
}

/// Admits the groups of one lane.
pub(crate) struct GroupLimit {
    lane: Lane,
    slots: Arc<Semaphore>,
    last_admitted: Mutex<Instant>,
}

/// Dropping it admits the next group.
pub(crate) type GroupPermit = OwnedSemaphorePermit;

/// The number of proposals from which a group is large.
pub(crate) const LARGE: usize = 32;
/// How long after the start of a group the next small group of calls may start.
const OVERLAP_AFTER: Duration = Duration::from_millis(5);

impl GroupLimit {
    pub(crate) fn new(lane: Lane) -> GroupLimit {
        let slots = Arc::new(Semaphore::new(lane.groups_max() as usize));
        GroupLimit { lane, slots, last_admitted: Mutex::new(Instant::now()) }
    }

    /// For a small group: waits until no other group is in flight or, for calls, at most [`OVERLAP_AFTER`].
    pub(crate) async fn small(&self) -> Option<GroupPermit> {
        let alone = Arc::clone(&self.slots).acquire_many_owned(self.lane.groups_max());
        if self.lane == Lane::Others {
            return alone.await.ok();
        }
        let last = *self.last_admitted.lock().unwrap_or_else(PoisonError::into_inner);
        if Instant::now() < last + OVERLAP_AFTER {
            drop(tokio::time::timeout_at(last + OVERLAP_AFTER, alone).await);
        }
        self.pipelined().await
    }

    /// For a large group: waits for one free slot.
    pub(crate) async fn pipelined(&self) -> Option<GroupPermit> {
        let permit = Arc::clone(&self.slots).acquire_owned().await.ok();
        *self.last_admitted.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
        permit
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn is_open(permit: impl Future<Output = Option<GroupPermit>>) -> bool {
        tokio::select! { biased; permit = permit => permit.is_some(), () = std::future::ready(()) => false }
    }

    #[tokio::test]
    async fn small_groups_run_exclusively_and_large_groups_are_pipelined() {
        let group_limit = GroupLimit::new(Lane::Others);
        let small = group_limit.small().await;
        assert!(!is_open(group_limit.small()).await && !is_open(group_limit.pipelined()).await);
        drop(small);
        let mut large = Vec::new();
        for _ in 0..Lane::Others.groups_max() {
            large.push(group_limit.pipelined().await);
        }
        assert!(!is_open(group_limit.pipelined()).await && !is_open(group_limit.small()).await);
        large.pop();
        assert!(is_open(group_limit.pipelined()).await && !is_open(group_limit.small()).await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_group_of_calls_waits_for_a_fast_group_and_not_for_a_slow_one() {
        let (group_limit, began) = (GroupLimit::new(Lane::Calls), Instant::now());
        drop(group_limit.small().await);
        let _slow = group_limit.small().await;
        assert_eq!(began.elapsed(), Duration::ZERO);
        let _next = group_limit.small().await;
        assert_eq!(began.elapsed(), OVERLAP_AFTER);
    }
}
