//! One recording for a conversation, however many calls carry it (decision 0088).
//!
//! Each of the calls has a copy of the request and the rule, so a pause holds whichever of them ends first. The oldest
//! call records, and only while two parties are connected.

use std::collections::BTreeSet;

use super::policy::{is_always_recorded, queue_of};
use super::{RecordingStatus, legacy, pause};
use crate::apply::ApplyStep;
use crate::calls::{Call, Calls};
use crate::config::Common;
use crate::ids::{CallId, LegId, TenantId};
use crate::tables::State;

/// Starts or stops the recording of a conversation after one of its calls has been stored.
pub(crate) fn sync(state: &mut State, step: &mut ApplyStep<'_>, id: CallId) {
    sync_conversation(state, step, id);
    if let Some(tenant) =
        state.calls.active().get(&id).filter(|call| pause::is_paused(call)).map(|call| call.tenant)
    {
        follow_pauses(state, step, tenant);
    }
}

/// Stops and resumes the recordings that other calls' pauses cover, after a pause or a paused call has changed.
pub(crate) fn follow_pauses(state: &mut State, step: &mut ApplyStep<'_>, tenant: TenantId) {
    if !legacy::records_links_separately(state) {
        for id in pause::affected_calls(state, tenant) {
            sync_conversation(state, step, id);
        }
    }
}

fn sync_conversation(state: &mut State, step: &mut ApplyStep<'_>, id: CallId) {
    let Some(call) = state.calls.active().get(&id) else { return };
    let quota = state.recording_quota(call.tenant);
    if quota.is_none() && call.recording.is_none() {
        return;
    }
    for (mut call, mut wanted, is_recorder) in changes(state, call, quota.is_some()) {
        let is_same_talk = call
            .recording
            .as_ref()
            .is_some_and(|status| status.legs == wanted.legs && status.is_suspended == wanted.is_suspended);
        if is_same_talk {
            wanted.since = call.recording.as_ref().and_then(|status| status.since);
        } else {
            state.recordings.end_recording(step, &mut call);
        }
        call.recording = Some(wanted).filter(|status| *status != RecordingStatus::default());
        if let Some(quota) = quota.filter(|_| is_recorder && !is_same_talk) {
            state.recordings.start_recording(
                &state.common,
                &state.commerce,
                &state.calls,
                step,
                &mut call,
                &quota,
            );
        }
        state.put_call(call);
    }
}

/// The calls whose status is outdated, each with its new status and whether it must record.
fn changes(state: &State, call: &Call, may_record: bool) -> Vec<(Call, RecordingStatus, bool)> {
    let conversation = state.calls.conversation(call);
    let mut shared = RecordingStatus::default();
    if may_record {
        shared.legs = conversation.connected_legs();
        conversation
            .calls()
            .iter()
            .filter_map(|call| call.recording.as_ref())
            .for_each(|own| shared.adopt(own));
    }
    if shared.rule.is_none() && !shared.legs.is_empty() {
        let ruled =
            conversation.calls().iter().find(|call| is_always_recorded(&state.common, &state.calls, call));
        shared.rule = ruled.map(|call| queue_of(call).unwrap_or_default().to_owned());
    }
    let is_by_rule = !shared.legs.is_empty() && shared.requested.is_none() && shared.rule.is_some();
    shared.is_suspended = is_by_rule && pause::covers(state, call.tenant, &conversation);
    let is_wanted = !shared.legs.is_empty() && shared.requested.unwrap_or(is_by_rule && !shared.is_suspended);
    let mut changes = Vec::new();
    for (nth, call) in conversation.calls().iter().copied().enumerate() {
        let records_room =
            may_record && state.conferences.records_conference(&state.common, &state.calls, call);
        let legs: BTreeSet<LegId> =
            if records_room { call.bridge.keys().copied().collect() } else { shared.legs.clone() };
        let wanted = RecordingStatus { legs, ..shared.clone() };
        let stored = RecordingStatus { since: None, ..call.recording.clone().unwrap_or_default() };
        if wanted != stored {
            changes.push((call.clone(), wanted, records_room || (is_wanted && nth == 0)));
        }
    }
    changes
}

/// The call that records, or would record, what is said in the call `id`.
pub(super) fn recorder_of(common: &Common, calls: &Calls, id: CallId) -> CallId {
    let call = calls.active().get(&id).filter(|_| !legacy::records_links_separately(common));
    let conversation = call.map(|call| calls.conversation(call)).filter(|one| one.is_connected());
    conversation.and_then(|one| one.calls().first().map(|first| first.id)).unwrap_or(id)
}

/// Copies a request to start or pause to the calls that are linked to the call `id`.
pub(super) fn share_request(
    state: &mut State,
    id: CallId,
    requested: Option<bool>,
    pauses_only_siprec: bool,
) {
    let call = state.calls.active().get(&id).filter(|_| !legacy::records_links_separately(state));
    let linked = call.map(|call| state.calls.conversation(call).calls().to_vec()).unwrap_or_default();
    let others: Vec<Call> = linked.into_iter().filter(|call| call.id != id).cloned().collect();
    for mut call in others {
        let status = call.recording.get_or_insert_default();
        (status.requested, status.pauses_only_siprec) = (requested, pauses_only_siprec);
        state.put_call(call);
    }
}

/// Gives the call `id` the pause and the rule of the call that it is about to join. That call may end first, as when
/// the target's phone replaces the consultation.
pub(crate) fn inherit(state: &mut State, id: CallId, from: CallId) {
    let status = state.calls.active().get(&from).and_then(|call| call.recording.clone());
    let status = status.filter(|status| status.requested.is_some() || status.rule.is_some());
    let call = state.calls.active().get(&id).filter(|_| !legacy::records_links_separately(state));
    if let (Some(status), Some(mut call)) = (status, call.cloned()) {
        call.recording.get_or_insert_default().adopt(&status);
        state.put_call(call);
    }
}

#[cfg(test)]
mod tests;
