//! Group commit: limits how many groups of proposals are in flight.
//!
//! A small group runs exclusively. Proposals that arrive meanwhile join the next group and share its thread handoffs,
//! messages and flush, which cost far more than a proposal itself. Large groups are pipelined, so that the disk and the
//! network never wait for the CPU.

use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Admits one small group, or up to [`GROUPS_MAX`] large ones.
pub(crate) struct GroupLimit(Arc<Semaphore>);

/// Dropping it admits the next group.
pub(crate) type GroupPermit = OwnedSemaphorePermit;

/// The limit on large groups in flight.
const GROUPS_MAX: u32 = 4;
/// The number of proposals from which a group is large.
pub(crate) const LARGE: usize = 32;

impl GroupLimit {
    pub(crate) fn new() -> GroupLimit {
        GroupLimit(Arc::new(Semaphore::new(GROUPS_MAX as usize)))
    }

    /// For a small group: waits until no other group is in flight.
    pub(crate) async fn exclusive(&self) -> Option<GroupPermit> {
        Arc::clone(&self.0).acquire_many_owned(GROUPS_MAX).await.ok()
    }

    /// For a large group: waits for one free slot.
    pub(crate) async fn pipelined(&self) -> Option<GroupPermit> {
        Arc::clone(&self.0).acquire_owned().await.ok()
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
        let group_limit = GroupLimit::new();
        let small = group_limit.exclusive().await;
        assert!(!is_open(group_limit.exclusive()).await && !is_open(group_limit.pipelined()).await);
        drop(small);
        let mut large = Vec::new();
        for _ in 0..GROUPS_MAX {
            large.push(group_limit.pipelined().await);
        }
        assert!(!is_open(group_limit.pipelined()).await && !is_open(group_limit.exclusive()).await);
        large.pop();
        assert!(is_open(group_limit.pipelined()).await && !is_open(group_limit.exclusive()).await);
    }
}
