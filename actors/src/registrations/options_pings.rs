//! The pending OPTIONS pings to phones, and the binding that each one checks. The table is bounded in size and age;
//! when it is full, pings are postponed.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tandem_switching::registrar::registration::BindingId;

/// The maximum number of pings within [`TIMEOUT_MS`]: about 4,000 a second, three times what 100,000 phones need.
const PINGS_MAX: usize = 32_768;
/// A response that arrives later than this is ignored.
const TIMEOUT_MS: u64 = 8_000;

/// The pending pings, by token.
#[derive(Default)]
pub(crate) struct PendingPings(Mutex<PingTable>);

#[derive(Default)]
struct PingTable {
    open: HashMap<u64, Arc<BindingId>>,
    /// The send time and token of each recent ping, oldest first, including answered ones.
    order: VecDeque<(u64, u64)>,
}

impl PendingPings {
    /// Records a ping. Returns false if the table is full.
    pub(crate) fn begin(&self, now_ms: u64, token: u64, binding: Arc<BindingId>) -> bool {
        let mut table = self.table();
        table.expire_before(now_ms.saturating_sub(TIMEOUT_MS));
        if table.order.len() >= PINGS_MAX {
            return false;
        }
        table.order.push_back((now_ms, token));
        table.open.insert(token, binding);
        true
    }

    /// Removes a pending ping and returns its binding.
    pub(crate) fn end(&self, token: u64) -> Option<Arc<BindingId>> {
        self.table().open.remove(&token)
    }

    /// The number of unanswered pings.
    pub(crate) fn len(&self) -> usize {
        self.table().open.len()
    }

    /// A poisoned lock is safe to use: each change is complete before the lock is released.
    fn table(&self) -> MutexGuard<'_, PingTable> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl PingTable {
    fn expire_before(&mut self, before_ms: u64) {
        while let Some((_, token)) = self.order.front().copied().filter(|(sent_ms, _)| *sent_ms < before_ms) {
            self.order.pop_front();
            self.open.remove(&token);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tandem_state::{BindingKey, TenantId};

    fn binding(number: &str) -> Arc<BindingId> {
        let key = BindingKey::Contact(String::new());
        Arc::new(BindingId { tenant: TenantId(1), number: number.into(), key })
    }

    #[test]
    fn a_response_matches_its_ping_once_and_not_after_the_timeout() {
        let pings = PendingPings::default();
        assert!(pings.begin(0, 7, binding("101")) && pings.begin(1, 8, binding("102")));
        assert_eq!(pings.end(7), Some(binding("101")));
        assert_eq!(pings.end(7), None);
        assert!(pings.begin(TIMEOUT_MS + 2, 9, binding("103")));
        assert_eq!((pings.end(8), pings.len()), (None, 1));
    }

    #[test]
    fn pings_above_the_rate_limit_are_refused() {
        let pings = PendingPings::default();
        let accepted_at =
            |at: u64| (0..PINGS_MAX as u64 + 5).filter(|n| pings.begin(at, *n, binding("1"))).count();
        assert_eq!(accepted_at(0), PINGS_MAX);
        assert_eq!(accepted_at(TIMEOUT_MS), 0);
        assert_eq!(accepted_at(TIMEOUT_MS + 1), PINGS_MAX);
    }
}
