//! The emergency calls that this node has yet to report: to the Raft log, and by e-mail. The switch adds them, and a job
//! works them off, so that neither delays a call or needs a quorum.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tandem_state::CallId;
use tandem_state::emergency::EmergencyCall;
use tandem_state::emergency::calls::PER_TENANT_MAX;

/// The emergency calls that this node has yet to report.
#[derive(Debug, Default)]
pub struct EmergencyOutbox(Mutex<BTreeMap<CallId, EmergencyCall>>);

impl EmergencyOutbox {
    fn calls(&self) -> MutexGuard<'_, BTreeMap<CallId, EmergencyCall>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a call, or what has become of it. A tenant's oldest call makes room.
    pub fn report(&self, call: EmergencyCall) {
        let mut calls = self.calls();
        if let Some(known) = calls.get_mut(&call.id) {
            known.merge(&call);
            return;
        }
        let of_tenant = calls.values().filter(|other| other.tenant == call.tenant);
        if of_tenant.clone().count() >= PER_TENANT_MAX
            && let Some(oldest) = of_tenant.min_by_key(|other| other.at).map(|other| other.id)
        {
            calls.remove(&oldest);
        }
        calls.insert(call.id, call);
    }

    pub fn get(&self, id: CallId) -> Option<EmergencyCall> {
        self.calls().get(&id).cloned()
    }

    /// Keeps the calls that `has_work` selects, and returns them. It may update a call.
    pub fn pending(&self, mut has_work: impl FnMut(&mut EmergencyCall) -> bool) -> Vec<EmergencyCall> {
        let mut calls = self.calls();
        calls.retain(|_, call| has_work(call));
        calls.values().cloned().collect()
    }
}
