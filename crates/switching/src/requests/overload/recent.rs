//! The transactions that were answered without state, so that their retransmissions get the same answer.

use std::collections::{BTreeSet, VecDeque};

/// The number of transactions that are remembered. A phone's first retransmissions follow within a few seconds.
const REMEMBERED_MAX: usize = 16_384;

/// The hashes of the latest transactions.
#[derive(Debug, Default)]
pub(super) struct RecentTransactions {
    keys: BTreeSet<u64>,
    /// The same keys with their times, oldest first.
    in_order: VecDeque<(u64, u64)>,
}

impl RecentTransactions {
    pub(super) fn contains(&self, key: u64) -> bool {
        self.keys.contains(&key)
    }

    /// A key that is known already keeps its time.
    pub(super) fn remember(&mut self, key: u64, now_ms: u64) {
        if self.keys.insert(key) {
            self.in_order.push_back((key, now_ms));
        }
        if self.in_order.len() > REMEMBERED_MAX {
            self.forget_oldest();
        }
    }

    pub(super) fn forget_before(&mut self, since_ms: u64) {
        while self.in_order.front().is_some_and(|(_, at_ms)| *at_ms < since_ms) {
            self.forget_oldest();
        }
    }

    fn forget_oldest(&mut self) {
        if let Some((key, _)) = self.in_order.pop_front() {
            self.keys.remove(&key);
        }
    }
}
