//! Keeps the derived tables (indexes and counters) of several subjects in step with the active calls, and rebuilds all
//! derived tables after a snapshot is loaded.

use imbl::OrdMap;

use crate::calls::Call;
use crate::ids::CallId;
use crate::tables::State;

/// A table of counters, which has no row for zero.
pub(crate) trait Counts<K> {
    fn count(&self, key: &K) -> u32;
    fn increment(&mut self, key: K);
    fn decrement(&mut self, key: K);
}

impl<K: Ord + Clone> Counts<K> for OrdMap<K, u32> {
    fn count(&self, key: &K) -> u32 {
        self.get(key).copied().unwrap_or(0)
    }

    fn increment(&mut self, key: K) {
        let count = self.entry(key).or_default();
        *count = count.saturating_add(1);
    }

    fn decrement(&mut self, key: K) {
        match self.get_mut(&key) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = self.remove(&key),
        }
    }
}

impl State {
    /// Inserts or replaces a call.
    pub(crate) fn put_call(&mut self, call: Call) {
        let former = self.calls.active().get_shared(&call.id);
        former.iter().for_each(|former| self.unindex_elsewhere(former));
        self.index_elsewhere(&call);
        self.calls.put(&mut self.trunks, former.as_deref(), call);
    }

    /// Removes a call and its legs.
    pub(crate) fn take_call(&mut self, id: CallId) -> Option<Call> {
        let call = self.calls.take(&mut self.trunks, id)?;
        self.unindex_elsewhere(&call);
        Some(call)
    }

    fn index_elsewhere(&mut self, call: &Call) {
        self.billing.update_reservations(call, 1);
        self.queues.index_queued(call);
        self.conferences.index_call(call);
        self.recordings.index_call(call);
    }

    fn unindex_elsewhere(&mut self, call: &Call) {
        self.billing.update_reservations(call, -1);
        self.queues.unindex_queued(call);
        self.conferences.unindex_call(call);
        self.recordings.unindex_call(call);
    }

    pub(crate) fn rebuild_derived(&mut self) {
        self.rebuild_references();
        self.rebuild_phone_books();
        self.sms.rebuild_derived();
        self.nodes.reindex();
        self.registrations.reindex();
        self.registrations.recount_bindings(&self.nodes);
        self.calls.reindex(&mut self.trunks);
        self.billing.clear_reservations();
        self.queues.clear_index();
        self.recordings.clear_index();
        self.conferences = Default::default();
        self.calls.active().clone().values().for_each(|call| self.index_elsewhere(call));
    }
}
