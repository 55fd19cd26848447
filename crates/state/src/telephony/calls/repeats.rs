//! Scheduled calls with a timetable. A job on the leader finds each occurrence, because `apply` must not use time zone
//! rules or public holidays. `apply` only keeps one from beginning twice.

use jiff::ToSpan;
use serde_json::{Value, json};
use tandem_encoding::Record;

use crate::apply::ApplyStep;
use crate::config::{Common, Kind, Reference, ScheduledCall};
use crate::event::EventKind;
use crate::hours::LocalCalendar;
use crate::ids::{ClusterTime, TenantId};
use crate::tables::State;

/// An occurrence is skipped once it is later than this, as after a loss of the quorum. A late bell would mislead.
const LATE_MS_MAX: u64 = 120_000;
const AHEAD_DAYS_MAX: usize = 367;

/// One time of a scheduled call's timetable.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Occurrence {
    #[n(1)]
    pub tenant: TenantId,
    #[n(2)]
    pub id: String,
    #[n(3)]
    pub at: ClusterTime,
}

impl ScheduledCall {
    /// The first occurrence from `from` on that has not begun, within `days` local days.
    fn occurrence_from(
        &self,
        calendar: &LocalCalendar<'_>,
        from: ClusterTime,
        days: usize,
    ) -> Option<ClusterTime> {
        let timetable = self.repeats.as_deref()?;
        let from =
            from.max(self.at).max(self.last_occurrence.map(|last| last.plus_ms(1)).unwrap_or_default());
        calendar.local(from).date().series(1.day()).take(days).find_map(|day| {
            let first =
                timetable.on(day).filter_map(|time| calendar.instant(time)).filter(|at| *at >= from).min()?;
            (!calendar.is_holiday(&timetable.holiday_lists, day)).then_some(first)
        })
    }
}

/// The occurrences whose time has come.
pub fn due(common: &Common, now: ClusterTime) -> impl Iterator<Item = Occurrence> {
    let since = ClusterTime(now.0.saturating_sub(LATE_MS_MAX));
    let repeating = common.config().appointments.iter().filter(|(_, one)| one.repeats.is_some());
    repeating.filter(|((tenant, _), _)| !common.is_staged(*tenant)).filter_map(move |((tenant, id), one)| {
        let at =
            one.occurrence_from(&LocalCalendar::of(common, *tenant), since, 2).filter(|at| *at <= now)?;
        Some(Occurrence { tenant: *tenant, id: id.clone(), at })
    })
}

impl Occurrence {
    /// Makes the call due. An occurrence is missed if the call of the one before it is still up.
    pub(crate) fn begin(&self, common: &mut Common, step: &mut ApplyStep<'_>) {
        let (is_new, last_occurrence) =
            (|one: &&ScheduledCall| one.last_occurrence < Some(self.at), Some(self.at));
        let known = common.find::<ScheduledCall>(self.tenant, &self.id).filter(|one| one.repeats.is_some());
        let Some(one) = known.filter(is_new).cloned() else { return };
        // A call that has come with a tenant from another cluster does not exist here.
        let is_up =
            one.call.is_some() && step.now.since_ms(one.due.unwrap_or_default()) < crate::bounds::DAY_MS;
        let begun = if is_up {
            step.event(Some(self.tenant), EventKind::ScheduledCallMissed(one.id.clone()));
            ScheduledCall { last_occurrence, ..one }
        } else {
            ScheduledCall { due: Some(step.now), last_occurrence, ..one.between_occurrences() }
        };
        common.put_resource(self.tenant, begun);
    }
}

impl ScheduledCall {
    pub(crate) fn between_occurrences(self) -> ScheduledCall {
        ScheduledCall { due: None, tries: 0, dispatched_at: None, call: None, ..self }
    }
}

/// A timetable must not vanish with its prompt or its holiday list, or lose its paging group. Only an extension's own
/// calls go with it.
pub(super) fn removal_blocker(state: &State, tenant: TenantId, kind: Kind, key: &str) -> Option<String> {
    let own = Reference { kind, key: key.to_owned() };
    let calls = state.referring_to(tenant, &own).filter(|by| by.kind == Kind::ScheduledCall);
    let pages = state.all_of::<ScheduledCall>(tenant).take_while(|_| kind == Kind::Number);
    let pages = pages.filter(|one| one.calls == key && super::paging::group_of(state, tenant, one).is_some());
    let mut calls = calls.filter_map(|by| state.find::<ScheduledCall>(tenant, &by.key)).chain(pages);
    let lasting = calls.find(|one| one.repeats.is_some() && (kind != Kind::Extension || one.calls != key))?;
    Some(format!("is used by the repeating call {}", lasting.id))
}

pub(super) fn next(state: &State, tenant: TenantId, id: &str) -> Value {
    let one = state.find::<ScheduledCall>(tenant, id).filter(|one| one.repeats.is_some());
    let next = one
        .and_then(|one| one.occurrence_from(&LocalCalendar::of(state, tenant), state.time, AHEAD_DAYS_MAX));
    json!(next.map(ClusterTime::rfc3339))
}

#[cfg(test)]
mod tests;
