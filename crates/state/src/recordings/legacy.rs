//! The rules of earlier state machine versions for call recording.

use crate::apply::ApplyStep;
use crate::calls::Call;
use crate::tables::State;

crate::before_version! { 5:
    /// Each of several linked calls has its own recording, pause and rule.
    pub(crate) fn records_links_separately;
    /// Each tick looks for expired recordings in all tenants, and not in a slice of them.
    pub(super) fn scans_all_tenants;
    /// A conference's recording does not list its participants.
    pub fn omits_participants;
}

/// Starts or stops the recording of a changed call before that is stored, if linked calls are recorded separately.
pub(crate) fn sync_separately(state: &mut State, step: &mut ApplyStep<'_>, call: &mut Call) {
    if records_links_separately(state) {
        let State { recordings, common, commerce, calls, conferences, .. } = state;
        recordings.sync_recording(common, commerce, calls, conferences, step, call);
    }
}
