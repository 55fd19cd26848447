//! The rules of earlier state machine versions for call recording.

use tandem_callflow::Span;

use crate::apply::ApplyStep;
use crate::calls::Call;
use crate::config::Common;
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;
use crate::tables::slices::slice_of;

crate::before_version! { 5:
    /// Each of several linked calls has its own recording, pause and rule.
    pub(crate) fn records_links_separately;
    /// Each tick looks for expired recordings in all tenants, and not in a slice of them.
    fn scans_all_tenants;
    /// A conference's recording does not list its participants.
    pub fn omits_participants;
}

crate::before_version! { 6:
    /// Each tick visits the recorded minutes and the add-ons of all tenants.
    pub(super) fn scans_all_recorded_days;
}

/// The retention times that a tick applies, if it visits all add-ons.
pub(super) fn retentions(common: &Common, now: ClusterTime) -> Option<Vec<(TenantId, Span)>> {
    let tenants = Some(&common.config().tenants).filter(|_| scans_all_recorded_days(common))?;
    let visited: Vec<_> = match scans_all_tenants(common) {
        false => slice_of(tenants.iter(), tenants.len(), now).collect(),
        true => tenants.iter().collect(),
    };
    let own = visited.into_iter().filter_map(|((tenant, _), of)| Some((*tenant, of.recording?.keep?)));
    let addons = common.config().addons.keys();
    Some(
        own.chain(addons.filter_map(|(tenant, _)| Some((*tenant, common.recording_quota(*tenant)?.keep?))))
            .collect(),
    )
}

/// Starts or stops the recording of a changed call before that is stored, if linked calls are recorded separately.
pub(crate) fn sync_separately(state: &mut State, step: &mut ApplyStep<'_>, call: &mut Call) {
    if records_links_separately(state) {
        let State { recordings, common, commerce, calls, conferences, .. } = state;
        recordings.sync_recording(common, commerce, calls, conferences, step, call);
    }
}
