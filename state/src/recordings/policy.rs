//! Call recording policy: which calls are recorded, quotas and retention.
//!
//! The state machine decides, so that a tenant's quotas hold across the cluster, and the call's node does the
//! recording. Reaching a quota refuses the recording, never the call.

use std::collections::BTreeSet;

use crate::apply::{Effect, Step};
use crate::bounds::invalid;
use crate::calls::lifecycle::facts;
use crate::calls::{Call, CallPhase};
use crate::config::{Queue, Recorded, Recording, RecordingTerms, Resource};
use crate::event::{EventKind, TapeNews, TapeStep};
use crate::ids::*;
use crate::outcome::{Outcome, Reply};
use crate::recordings::Tape;
use crate::tables::State;

/// Recorded minutes are counted per day, over a window of [`DAYS`] days.
const DAY_MS: u64 = 24 * 3_600_000;
const DAYS: u64 = 30;
/// The refusal reason for the quota of recorded minutes.
const MINUTES: &str = "recorded minutes";
/// Maximum expired recordings that one tick removes for a tenant.
const REMOVED_MAX: usize = 100;

impl State {
    /// Starts or stops the recording when the set of connected legs changes.
    pub(crate) fn follow_tape(&mut self, step: &mut Step<'_>, call: &mut Call) {
        let Some(terms) = self.recording_terms(call.tenant) else {
            return self.end_tape(step, call);
        };
        let talks = call.phase >= CallPhase::Answered && !call.is_in_flow() && call.is_joined();
        let talks = talks || self.tapes_room(call);
        let legs: BTreeSet<LegId> =
            if talks { call.bridge.keys().copied().collect() } else { BTreeSet::new() };
        if call.tape.as_ref().map_or(legs.is_empty(), |tape| tape.legs == legs) {
            return;
        }
        let wanted = call.tape.as_ref().and_then(|tape| tape.wanted);
        self.end_tape(step, call);
        call.tape = (talks || wanted.is_some()).then_some(Tape { legs, since: None, wanted });
        if talks && (self.tapes_room(call) || wanted.unwrap_or_else(|| self.is_always_recorded(call))) {
            self.begin_tape(step, call, &terms);
        }
    }

    fn recording_terms(&self, tenant: TenantId) -> Option<RecordingTerms> {
        self.tenant(tenant).and_then(|tenant| tenant.recording)
    }

    fn is_always_recorded(&self, call: &Call) -> bool {
        let queue = queue_of(call).and_then(|queue| self.find::<Queue>(call.tenant, queue));
        queue.is_some_and(|queue| queue.record)
            || self.extensions_in(call).any(|recorded| recorded == Recorded::Always)
    }

    /// The recording modes of the extensions that are connected in the call.
    fn extensions_in(&self, call: &Call) -> impl Iterator<Item = Recorded> {
        let legs = call.bridge.keys().filter_map(|leg| self.calls.legs.get(leg));
        let own = legs.filter(|leg| leg.trunk.is_empty());
        own.filter_map(|leg| self.extension(call.tenant, &leg.party.number)?.record)
    }

    fn begin_tape(&mut self, step: &mut Step<'_>, call: &mut Call, terms: &RecordingTerms) {
        let (queue, interaction) = (queue_of(call).unwrap_or_default().to_owned(), call.interaction);
        let Some(tape) = call.tape.as_mut().filter(|tape| tape.since.is_none()) else { return };
        let what = match self.why_not_recorded(call.tenant, step.now, terms) {
            Some(why) => TapeStep::Refused(why.to_owned()),
            None => {
                tape.since = Some(step.now);
                TapeStep::Started { queue, interaction }
            }
        };
        tell_tape(step, call, what);
    }

    fn why_not_recorded(
        &self,
        tenant: TenantId,
        now: ClusterTime,
        terms: &RecordingTerms,
    ) -> Option<&'static str> {
        if let Some(at_once) = terms.at_once
            && usize::try_from(at_once).is_ok_and(|at_once| self.taped_now(tenant).count() >= at_once)
        {
            return Some("recordings at once");
        }
        if self.has_used_minutes(tenant, now, terms) {
            return Some(MINUTES);
        }
        (!self.has_storage(tenant, 0)).then_some("storage")
    }

    fn has_used_minutes(&self, tenant: TenantId, now: ClusterTime, terms: &RecordingTerms) -> bool {
        let Some(minutes) = terms.minutes_monthly else { return false };
        let going_on_ms: u64 = self.taped_now(tenant).map(|since| now.since_ms(since)).sum();
        let first = (tenant, (now.0 / DAY_MS).saturating_sub(DAYS - 1));
        let before_ms: u64 = self
            .recordings
            .daily_ms
            .range(first..)
            .take_while(|((of, _), _)| *of == tenant)
            .map(|(_, ms)| *ms)
            .sum();
        before_ms.saturating_add(going_on_ms) >= u64::from(minutes) * 60_000
    }

    /// The start times of the tenant's running recordings.
    fn taped_now(&self, tenant: TenantId) -> impl Iterator<Item = ClusterTime> {
        let rows = self
            .recordings
            .active
            .range((tenant, CallId(0))..)
            .take_while(move |((of, _), ())| *of == tenant);
        rows.filter_map(|((_, call), ())| self.calls.active.get(call)?.tape.as_ref()?.since)
    }

    /// Stops the recording and clears its status, because the conversation ended or its parties changed.
    pub(crate) fn end_tape(&mut self, step: &mut Step<'_>, call: &mut Call) {
        self.pause_tape(step, call);
        call.tape = None;
    }

    fn pause_tape(&mut self, step: &mut Step<'_>, call: &mut Call) {
        let Some(since) = call.tape.as_mut().and_then(|tape| tape.since.take()) else { return };
        let taped = self.recordings.daily_ms.entry((call.tenant, step.now.0 / DAY_MS)).or_default();
        *taped = taped.saturating_add(step.now.since_ms(since));
        tell_tape(step, call, TapeStep::Stopped);
    }

    /// Starts or pauses a recording on demand. `on: None` toggles it.
    pub(crate) fn tape(
        &mut self,
        step: &mut Step<'_>,
        id: CallId,
        by: Option<&str>,
        on: Option<bool>,
    ) -> Outcome {
        let mut call = self.calls.active.get(&id).cloned().ok_or(crate::outcome::Refusal::NoCall)?;
        let Some(tape) = call.tape.as_ref().filter(|tape| !tape.legs.is_empty()) else {
            let why = match self.recording_terms(call.tenant) {
                Some(_) => "does not talk",
                None => "can't be recorded: its tenant has no `recording`",
            };
            return Err(invalid("call", why));
        };
        let own = by.and_then(|by| self.extension(call.tenant, by));
        if by.is_some() && own.is_none_or(|own| own.record == Some(Recorded::Never)) {
            tell_tape(step, &call, TapeStep::Refused("not allowed".to_owned()));
            return Err(invalid("by", "may not record calls"));
        }
        let on = on.unwrap_or(tape.since.is_none());
        call.tape.iter_mut().for_each(|tape| tape.wanted = Some(on));
        if by.is_none() {
            let verb = if on { "record" } else { "stop recording" };
            step.effects.push(Effect::Audit(format!("{verb} call {id}")));
        }
        match (on, self.recording_terms(call.tenant)) {
            (true, Some(terms)) => self.begin_tape(step, &mut call, &terms),
            _ => self.pause_tape(step, &mut call),
        }
        self.put_call(call);
        Ok(Reply::Done)
    }

    /// Runs on each tick: stops the recordings of tenants that have used up their minutes.
    pub(crate) fn end_overlong_tapes(&mut self, step: &mut Step<'_>) {
        let tenants: BTreeSet<TenantId> = self.recordings.active.keys().map(|(tenant, _)| *tenant).collect();
        for tenant in tenants {
            let terms = self.recording_terms(tenant);
            if terms.is_none_or(|terms| !self.has_used_minutes(tenant, step.now, &terms)) {
                continue;
            }
            let taped =
                self.recordings.active.range((tenant, CallId(0))..).take_while(|((of, _), ())| *of == tenant);
            let taped: Vec<Call> =
                taped.filter_map(|((_, call), ())| self.calls.active.get(call).cloned()).collect();
            for mut call in taped {
                self.pause_tape(step, &mut call);
                tell_tape(step, &call, TapeStep::Refused(MINUTES.to_owned()));
                self.put_call(call);
            }
        }
    }

    /// Runs on each tick: removes old daily totals, and recordings that are past their retention time.
    pub(crate) fn forget_recordings(&mut self, step: &Step<'_>) {
        if self.recordings.daily_ms.is_empty() && self.config.recordings.is_empty() {
            return;
        }
        let oldest = step.now.0 / DAY_MS;
        let outdated = |((_, day), _): &(&(TenantId, u64), &u64)| day.saturating_add(DAYS + 1) < oldest;
        let days: Vec<(TenantId, u64)> =
            self.recordings.daily_ms.iter().filter(outdated).map(|(row, _)| *row).collect();
        for day in days {
            self.recordings.daily_ms.remove(&day);
        }
        let terms =
            self.config.tenants.iter().filter_map(|((tenant, _), of)| Some((*tenant, of.recording?.keep?)));
        for (tenant, keep) in terms.collect::<Vec<_>>() {
            for _ in 0..REMOVED_MAX {
                let first = self.all_of::<Recording>(tenant).next();
                let first = first.filter(|recording| step.now.since_ms(recording.start) > keep.0);
                let Some(id) = first.map(|recording| recording.key().to_owned()) else { break };
                self.take_resource::<Recording>(tenant, &id);
            }
        }
    }
}

/// The queue that connected the call's parties.
fn queue_of(call: &Call) -> Option<&str> {
    let taken = call.observes.as_ref().map(|observer| &observer.queue);
    let queue = call.queued.as_ref().map(|queued| &queued.queue).or(taken);
    queue.map(String::as_str).filter(|queue| !queue.is_empty())
}

fn tell_tape(step: &mut Step<'_>, call: &Call, what: TapeStep) {
    step.event(Some(call.tenant), EventKind::Tape(Box::new(TapeNews { call: facts(call), what })));
}

#[cfg(test)]
mod tests;
