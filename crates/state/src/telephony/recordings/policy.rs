//! Call recording policy: which calls are recorded, quotas and retention.
//!
//! The state machine decides, so that a tenant's quotas hold across the cluster, and the call's node does the
//! recording. Reaching a quota refuses the recording, never the call.

use std::collections::BTreeSet;

use tandem_callflow::reason;

use crate::apply::{ApplyStep, Publication};
use crate::bounds::invalid;
use crate::calls::lifecycle::call_info;
use crate::calls::{Call, CallPhase, Calls, LegRecord};
use crate::commerce::Commerce;
use crate::conferences::Conferences;
use crate::config::{Common, Queue, Recorder, Recording, RecordingMode, RecordingQuota, Resource};
use crate::event::{EventKind, RecordingEvent, RecordingEventKind};
use crate::ids::*;
use crate::outcome::{Outcome, Reply};
use crate::recordings::{RecordingStatus, Recordings, legacy};
use crate::shares::{Share, TenantShares};
use crate::tables::State;
use crate::tables::slices::tenants_in_turn;

/// Recorded minutes are counted per day, over a window of [`DAYS`] days.
const DAY_MS: u64 = 24 * 3_600_000;
const DAYS: u64 = 30;
/// The refusal reason for the quota of recorded minutes.
const MINUTES_QUOTA: &str = "recorded minutes";
/// Maximum expired recordings that one tick removes for a tenant.
const REMOVED_MAX: usize = 100;

impl State {
    /// Starts or pauses a recording on demand. `on: None` toggles it.
    pub(crate) fn set_recording(
        &mut self,
        step: &mut ApplyStep<'_>,
        id: CallId,
        by: Option<&str>,
        on: Option<bool>,
    ) -> Outcome {
        let recorder = super::conversation::recorder_of(&self.common, &self.calls, id);
        let mut call = self.calls.active().get(&recorder).cloned().ok_or(crate::outcome::Refusal::NoCall)?;
        let Some(status) = call.recording.as_ref().filter(|status| !status.legs.is_empty()) else {
            let why = match self.recording_quota(call.tenant) {
                Some(_) => reason!(NotConnected, "is not connected", was = "does not talk"),
                None => reason!(
                    NotAllowed as feature_not_enabled,
                    "can't be recorded: its tenant has no `recording`"
                ),
            };
            return Err(invalid("call", why));
        };
        let own = by.and_then(|by| self.extension(call.tenant, by));
        if by.is_some() && own.is_none_or(|own| own.record == Some(RecordingMode::Never)) {
            emit_recording_event(step, &call, RecordingEventKind::Refused("not allowed".to_owned()));
            return Err(invalid("by", reason!(NotAllowed as feature_not_enabled, "may not record calls")));
        }
        let is_own_off = status.since.is_none() && status.rule.is_none();
        let resumes_only_siprec = on == Some(true) && status.pauses_only_siprec && is_own_off;
        let on = on.unwrap_or(status.since.is_none());
        let pauses_only_siprec = !on
            && is_own_off
            && (status.requested.is_none() || status.pauses_only_siprec)
            && self.all_of::<Recorder>(call.tenant).any(|recorder| recorder.selects(&self.calls, &call));
        let requested = (!resumes_only_siprec).then_some(on);
        if let Some(status) = &mut call.recording {
            (status.requested, status.pauses_only_siprec) = (requested, pauses_only_siprec);
            status.is_suspended = false;
        }
        if by.is_none() {
            let verb = if on { "record" } else { "stop recording" };
            step.effects.push(Publication::Audit(format!("{verb} call {id}")));
        }
        match (requested, self.recording_quota(call.tenant)) {
            (Some(true), Some(quota)) => self.recordings.start_recording(
                &self.common,
                &self.commerce,
                &self.calls,
                step,
                &mut call,
                &quota,
            ),
            _ => self.recordings.pause_recording(step, &mut call),
        }
        let tenant = call.tenant;
        self.put_call(call);
        super::conversation::share_request(self, recorder, requested, pauses_only_siprec);
        super::conversation::follow_pauses(self, step, tenant);
        Ok(Reply::Done)
    }

    /// Runs on each tick: stops the recordings of tenants that have used up their minutes.
    pub(crate) fn stop_recordings_over_quota(&mut self, step: &mut ApplyStep<'_>) {
        let tenants: BTreeSet<TenantId> = self.recordings.active.keys().map(|(tenant, _)| *tenant).collect();
        for tenant in tenants {
            let quota = self.recording_quota(tenant);
            if quota
                .is_none_or(|quota| !self.recordings.has_used_minutes(&self.calls, tenant, step.now, &quota))
            {
                continue;
            }
            let recorded =
                self.recordings.active.range((tenant, CallId(0))..).take_while(|((of, _), ())| *of == tenant);
            let recorded: Vec<Call> =
                recorded.filter_map(|((_, call), ())| self.calls.active().get(call).cloned()).collect();
            for mut call in recorded {
                self.recordings.pause_recording(step, &mut call);
                emit_recording_event(step, &call, RecordingEventKind::Refused(MINUTES_QUOTA.to_owned()));
                self.put_call(call);
            }
        }
    }
}

impl Recordings {
    /// Starts or stops one call's recording when its connected legs change. From version 5, only a conference's
    /// recording begins here; see [`super::conversation`].
    pub(crate) fn sync_recording(
        &mut self,
        common: &Common,
        commerce: &Commerce,
        calls: &Calls,
        conferences: &Conferences,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
    ) {
        let Some(quota) = common.recording_quota(call.tenant) else {
            return self.end_recording(step, call);
        };
        let is_connected = call.phase >= CallPhase::Answered && !call.is_in_flow() && call.is_bridged();
        let is_connected = is_connected || conferences.records_conference(common, calls, call);
        let legs: BTreeSet<LegId> =
            if is_connected { call.bridge.keys().copied().collect() } else { BTreeSet::new() };
        if call.recording.as_ref().map_or(legs.is_empty(), |status| status.legs == legs) {
            return;
        }
        let RecordingStatus { requested, rule, .. } = call.recording.clone().unwrap_or_default();
        self.end_recording(step, call);
        call.recording = (is_connected || requested.is_some() || rule.is_some()).then_some(RecordingStatus {
            legs,
            requested,
            rule,
            ..RecordingStatus::default()
        });
        if is_connected
            && (conferences.records_conference(common, calls, call)
                || requested.unwrap_or_else(|| is_always_recorded(common, calls, call)))
        {
            self.start_recording(common, commerce, calls, step, call, &quota);
        }
    }

    pub(super) fn start_recording(
        &self,
        common: &Common,
        commerce: &Commerce,
        calls: &Calls,
        step: &mut ApplyStep<'_>,
        call: &mut Call,
        quota: &RecordingQuota,
    ) {
        let (queue, interaction) = (call.recorded_queue().to_owned(), call.interaction);
        let Some(status) = call.recording.as_mut().filter(|status| status.since.is_none()) else { return };
        let kind = match self.recording_refusal(common, commerce, calls, call.tenant, step.now, quota) {
            Some(why) => RecordingEventKind::Refused(why.to_owned()),
            None => {
                status.since = Some(step.now);
                RecordingEventKind::Started { queue, interaction }
            }
        };
        emit_recording_event(step, call, kind);
    }

    fn recording_refusal(
        &self,
        common: &Common,
        commerce: &Commerce,
        calls: &Calls,
        tenant: TenantId,
        now: ClusterTime,
        quota: &RecordingQuota,
    ) -> Option<&'static str> {
        if let Some(at_once) = quota.at_once
            && usize::try_from(at_once)
                .is_ok_and(|at_once| self.active_recordings(calls, tenant).count() >= at_once)
        {
            return Some("recordings at once");
        }
        if self.has_used_minutes(calls, tenant, now, quota) {
            return Some(MINUTES_QUOTA);
        }
        if !TenantShares::of(common, commerce, tenant).has_room(Share::Recordings) {
            return Some(Share::Recordings.name());
        }
        (!common.has_storage(tenant, 0)).then_some("storage")
    }

    fn has_used_minutes(
        &self,
        calls: &Calls,
        tenant: TenantId,
        now: ClusterTime,
        quota: &RecordingQuota,
    ) -> bool {
        let Some(minutes) = quota.minutes_monthly else { return false };
        let active_ms: u64 = self.active_recordings(calls, tenant).map(|since| now.since_ms(since)).sum();
        let first = (tenant, (now.0 / DAY_MS).saturating_sub(DAYS - 1));
        let finished_ms: u64 =
            self.daily_ms.range(first..).take_while(|((of, _), _)| *of == tenant).map(|(_, ms)| *ms).sum();
        finished_ms.saturating_add(active_ms) >= u64::from(minutes) * 60_000
    }

    /// The start times of the tenant's running recordings.
    fn active_recordings(&self, calls: &Calls, tenant: TenantId) -> impl Iterator<Item = ClusterTime> {
        let rows = self.active.range((tenant, CallId(0))..).take_while(move |((of, _), ())| *of == tenant);
        rows.filter_map(|((_, call), ())| calls.active().get(call)?.recording.as_ref()?.since)
    }

    /// Stops the recording and clears its status, because the conversation ended or its parties changed.
    pub(crate) fn end_recording(&mut self, step: &mut ApplyStep<'_>, call: &mut Call) {
        self.pause_recording(step, call);
        call.recording = None;
    }

    fn pause_recording(&mut self, step: &mut ApplyStep<'_>, call: &mut Call) {
        let Some(since) = call.recording.as_mut().and_then(|status| status.since.take()) else { return };
        let recorded = self.daily_ms.entry((call.tenant, step.now.0 / DAY_MS)).or_default();
        *recorded = recorded.saturating_add(step.now.since_ms(since));
        emit_recording_event(step, call, RecordingEventKind::Stopped);
    }

    /// Runs on each tick: removes old daily totals, and recordings that are past their retention time.
    pub(crate) fn expire_recordings(&mut self, common: &mut Common, step: &ApplyStep<'_>) {
        if self.daily_ms.is_empty() && common.config().recordings.is_empty() {
            return;
        }
        let now = common.clock.confirmed(step.now);
        let (first, last) = match legacy::scans_all_recorded_days(common) {
            true => (TenantId(0), TenantId(u32::MAX)),
            false => tenants_in_turn(common.last_tenant, step.now),
        };
        let outdated = |(_, day): &(TenantId, u64)| day.saturating_add(DAYS + 1) < now.0 / DAY_MS;
        let days = self.daily_ms.range((first, 0)..=(last, u64::MAX)).map(|(row, _)| *row);
        for day in Vec::from_iter(days.filter(outdated)) {
            self.daily_ms.remove(&day);
        }
        let retentions = legacy::retentions(common, step.now).unwrap_or_else(|| {
            let keep = |tenant: TenantId| Some((tenant, common.recording_quota(tenant)?.keep?));
            (first.0..=last.0).map(TenantId).filter_map(keep).collect()
        });
        for (tenant, keep) in retentions {
            for _ in 0..REMOVED_MAX {
                let first = common.all_of::<Recording>(tenant).next();
                let first = first.filter(|recording| now.since_ms(recording.start) > keep.0);
                let Some(id) = first.map(|recording| recording.key().to_owned()) else { break };
                common.take_resource::<Recording>(tenant, &id);
            }
        }
    }
}

impl Common {
    /// The tenant's own quota, or else that of an add-on. Without one it cannot record calls.
    pub fn recording_quota(&self, tenant: TenantId) -> Option<RecordingQuota> {
        self.tenant(tenant)?
            .recording
            .or_else(|| self.addon_products(tenant).find_map(|addon| addon.recording))
    }
}

impl Call {
    /// The queue under which the call's recording is filed; empty if there is none.
    pub fn recorded_queue(&self) -> &str {
        queue_of(self).or_else(|| self.recording.as_ref()?.rule.as_deref()).unwrap_or_default()
    }
}

pub(super) fn is_always_recorded(common: &Common, calls: &Calls, call: &Call) -> bool {
    let queue = queue_of(call).and_then(|queue| common.find::<Queue>(call.tenant, queue));
    queue.is_some_and(|queue| queue.record)
        || recording_modes(common, calls, call).any(|mode| mode == RecordingMode::Always)
}

/// The recording modes of the extensions that are connected in the call.
fn recording_modes(common: &Common, calls: &Calls, call: &Call) -> impl Iterator<Item = RecordingMode> {
    let legs = call.bridge.keys().filter_map(|leg| calls.legs().get(leg));
    // A link may still name a party that has forwarded the call. The linked call has the present one.
    let is_link = move |leg: &LegRecord| !legacy::records_links_separately(common) && leg.is_transfer_link();
    let own = legs.filter(move |leg| leg.is_own_party() && !is_link(leg));
    own.filter_map(|leg| common.extension(call.tenant, &leg.party.number)?.record)
}

/// The queue that connected the call's parties.
pub(super) fn queue_of(call: &Call) -> Option<&str> {
    let taken = call.monitor.as_ref().map(|observer| &observer.queue);
    let queue = call.queued.as_ref().map(|queued| &queued.queue).or(taken);
    queue.map(String::as_str).filter(|queue| !queue.is_empty())
}

fn emit_recording_event(step: &mut ApplyStep<'_>, call: &Call, kind: RecordingEventKind) {
    step.event(
        Some(call.tenant),
        EventKind::Recording(Box::new(RecordingEvent { call: call_info(call), kind })),
    );
}

#[cfg(test)]
mod tests;
