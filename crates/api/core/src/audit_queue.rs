//! Bounds the API hang-ups whose audit records are not yet committed: one slot for each token and call.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tandem_state::CallId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Maximum number of hang-ups that are in progress or await their audit record. With a quorum, each takes one commit.
pub(crate) const SLOTS_MAX: usize = 64;

/// A token ID and the call that it hung up.
type HangupKey = (String, CallId);

/// The hang-ups whose audit records are pending.
#[derive(Debug)]
pub struct AuditQueue {
    slots: Arc<Semaphore>,
    pending: Mutex<BTreeSet<HangupKey>>,
}

/// A reserved slot for one hang-up.
#[derive(Debug)]
pub struct AuditSlot {
    audits: Arc<AuditQueue>,
    permit: OwnedSemaphorePermit,
}

/// A completed hang-up whose audit record is being written. At most one exists for each token and call.
#[derive(Debug)]
pub struct PendingAudit {
    audits: Arc<AuditQueue>,
    key: HangupKey,
    _permit: OwnedSemaphorePermit,
}

impl Default for AuditQueue {
    fn default() -> AuditQueue {
        AuditQueue { slots: Arc::new(Semaphore::new(SLOTS_MAX)), pending: Mutex::default() }
    }
}

impl AuditQueue {
    /// Reserves a slot, or returns `None` if all are taken. Call this before the action that must be audited.
    pub fn reserve(self: &Arc<Self>) -> Option<AuditSlot> {
        let Ok(permit) = Arc::clone(&self.slots).try_acquire_owned() else {
            metrics::counter!("tandem_api_audits_refused_total").increment(1);
            return None;
        };
        Some(AuditSlot { audits: Arc::clone(self), permit })
    }

    pub(crate) fn slots_in_use(&self) -> usize {
        SLOTS_MAX.saturating_sub(self.slots.available_permits())
    }

    /// Ignores poisoning, because the set is consistent between any two method calls.
    fn pending(&self) -> MutexGuard<'_, BTreeSet<HangupKey>> {
        self.pending.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl AuditSlot {
    /// Marks the hang-up as done. Returns `None` if its audit record is already being written.
    pub fn into_pending(self, token_id: &str, call: CallId) -> Option<PendingAudit> {
        let key = (token_id.to_owned(), call);
        let is_first = self.audits.pending().insert(key.clone());
        is_first.then_some(PendingAudit { audits: self.audits, key, _permit: self.permit })
    }
}

impl Drop for PendingAudit {
    fn drop(&mut self) {
        self.audits.pending().remove(&self.key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_hangup_is_audited_once_and_takes_one_slot() {
        let audits = Arc::new(AuditQueue::default());
        let done =
            |token: &str, call| audits.reserve().expect("a free slot").into_pending(token, CallId(call));
        let first = done("ann", 1);
        assert!(first.is_some() && done("ann", 1).is_none());
        assert_eq!(audits.slots_in_use(), 1);
        assert!(
            done("bob", 1).is_some() && done("ann", 2).is_some(),
            "other tokens and calls are independent"
        );
        drop(first);
        assert!(done("ann", 1).is_some(), "it can be repeated once it is audited");
        assert_eq!(audits.slots_in_use(), 0);
    }

    #[test]
    fn a_full_queue_has_no_slot_until_an_audit_record_is_committed() {
        let audits = Arc::new(AuditQueue::default());
        let slots: Vec<AuditSlot> = std::iter::from_fn(|| audits.reserve()).take(1_000).collect();
        assert_eq!((slots.len(), audits.slots_in_use()), (SLOTS_MAX, SLOTS_MAX));
        drop(slots);
        assert!(audits.reserve().is_some());
    }
}
