//! Keeps the derived tables (indexes and counters) of several subjects in step with the active calls, and rebuilds all
//! derived tables after a snapshot is loaded.

use crate::billing::Billing;
use crate::calls::Call;
use crate::conferences::Conferences;
use crate::ids::CallId;
use crate::queues::Queues;
use crate::recordings::Recordings;
use crate::tables::{OrdMap, State};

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
        former.iter().for_each(|former| {
            unindex_elsewhere(
                &mut self.billing,
                &mut self.conferences,
                &mut self.queues,
                &mut self.recordings,
                former,
            )
        });
        index_elsewhere(
            &mut self.billing,
            &mut self.conferences,
            &mut self.queues,
            &mut self.recordings,
            &call,
        );
        self.calls.put(&mut self.trunks, former.as_deref(), call);
    }

    /// Removes a call and its legs.
    pub(crate) fn take_call(&mut self, id: CallId) -> Option<Call> {
        let call = self.calls.take(&mut self.trunks, id)?;
        unindex_elsewhere(
            &mut self.billing,
            &mut self.conferences,
            &mut self.queues,
            &mut self.recordings,
            &call,
        );
        Some(call)
    }

    pub(crate) fn rebuild_derived(&mut self) {
        self.common.rebuild_references();
        self.bundles.reindex(&mut self.common);
        self.crms.rebuild_phone_books(&self.common);
        self.sms.rebuild_derived();
        self.outbox.rebuild_derived();
        self.trash.reindex();
        self.nodes.reindex();
        self.registrations.reindex();
        self.calls.reindex(&mut self.trunks);
        self.billing.clear_reservations();
        self.billing.reindex_sealed();
        self.billing.reindex_allowances();
        self.queues.clear_index();
        self.recordings.clear_index();
        self.conferences = Default::default();
        self.calls.active().clone().values().for_each(|call| {
            index_elsewhere(
                &mut self.billing,
                &mut self.conferences,
                &mut self.queues,
                &mut self.recordings,
                call,
            )
        });
    }
}

fn index_elsewhere(
    billing: &mut Billing,
    conferences: &mut Conferences,
    queues: &mut Queues,
    recordings: &mut Recordings,
    call: &Call,
) {
    billing.update_reservations(call, 1);
    queues.index_queued(call);
    conferences.index_call(call);
    recordings.index_call(call);
}

fn unindex_elsewhere(
    billing: &mut Billing,
    conferences: &mut Conferences,
    queues: &mut Queues,
    recordings: &mut Recordings,
    call: &Call,
) {
    billing.update_reservations(call, -1);
    queues.unindex_queued(call);
    conferences.unindex_call(call);
    recordings.unindex_call(call);
}
