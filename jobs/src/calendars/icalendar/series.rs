//! Expands a recurring event with its exceptions (RFC 5545 section 3.8.5).
//!
//! `calcard` expands the recurrence rules. It gets one series at a time, because it matches exceptions by `SEQUENCE`
//! instead of `UID`, lets one endless rule use up the limit for all events, and reads a UTC `DTSTART` or `UNTIL` as
//! local time.

use std::collections::BTreeMap;

use calcard::common::PartialDateTime;
use calcard::common::timezone::Tz;
use calcard::icalendar::dates::TimeOrDelta;
use calcard::icalendar::{
    ICalendar, ICalendarComponent, ICalendarComponentType, ICalendarProperty, ICalendarStatus,
    ICalendarTransparency, ICalendarValue,
};
use tandem_state::ClusterTime;

use super::BusyInterval;
use super::zone::{CustomZones, ZONES_MAX, value};

/// The most occurrences of one series.
const OCCURRENCES_MAX: usize = 100_000;
/// Exceeds every UTC offset.
const DAY_S: i64 = 24 * 3_600;

/// The events of one `UID`, with the calendar's time zones.
pub(super) struct Series(ICalendar);

impl Series {
    pub(super) fn all(calendar: &ICalendar) -> impl Iterator<Item = Series> {
        let mut by_uid: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for event in
            calendar.components.iter().filter(|one| one.component_type == ICalendarComponentType::VEvent)
        {
            by_uid.entry(event.uid()).or_default().push(event);
        }
        let zones: Vec<_> = calendar.timezones().take(ZONES_MAX).collect();
        by_uid.into_values().map(move |events| {
            Series(ICalendar {
                components: events.into_iter().chain(zones.iter().copied()).cloned().collect(),
            })
        })
    }

    /// The busy intervals of the series, at least up to `until`. Every expanded occurrence is deducted from the budget
    /// `left`.
    pub(super) fn busy(
        mut self,
        (zone, zones): (Tz, &CustomZones<'_>),
        until: ClusterTime,
        left: &mut usize,
    ) -> Vec<BusyInterval> {
        let first = self.0.components.iter().find(|event| is_recurring(event));
        let start = first.and_then(|first| value(first, &ICalendarProperty::Dtstart)?.as_partial_date_time());
        let zone = if start.is_some_and(|start| start.tz_hour.is_some()) { Tz::UTC } else { zone };
        let last_ms = bound_recurrence_rules(&mut self.0, until).map_or(i64::MAX, |last_s| last_s * 1_000);
        for event in &mut self.0.components {
            event.entries.retain(|entry| entry.name != ICalendarProperty::Sequence);
        }
        let all = self.0.expand_dates(zone, OCCURRENCES_MAX.min(*left)).events;
        *left = left.saturating_sub(all.len());
        let time = |ms: i64| u64::try_from(ms).map(ClusterTime).unwrap_or_default();
        let spans = all.into_iter().filter_map(|one| {
            let event = self.0.component_by_id(one.comp_id).filter(|event| is_busy(event))?;
            let lasts = match one.end {
                TimeOrDelta::Time(ends) => ends - one.start,
                TimeOrDelta::Delta(lasts) => lasts,
            };
            let local_ms = one.start.naive_local().and_utc().timestamp_millis();
            let begins = zones.start_ms(event, local_ms).unwrap_or(one.start.timestamp_millis());
            (begins <= last_ms || !is_recurring(event))
                .then(|| (time(begins), time(begins.saturating_add(lasts.num_milliseconds()))))
        });
        spans.collect()
    }
}

/// Bounds each recurrence rule to a day after `until`, or a day after its own `UNTIL` if that is in UTC. Returns that
/// `UNTIL` as Unix time in seconds.
pub(super) fn bound_recurrence_rules(calendar: &mut ICalendar, until: ClusterTime) -> Option<i64> {
    let (until_s, mut found_s) = ((until.0 / 1_000).cast_signed(), None);
    let entries = calendar.components.iter_mut().flat_map(|component| &mut component.entries);
    for value in entries.flat_map(|entry| &mut entry.values) {
        let ICalendarValue::RecurrenceRule(rule) = value else { continue };
        let end = rule.until.as_ref().and_then(PartialDateTime::to_date_time);
        let is_local = end.as_ref().is_some_and(|end| end.offset.is_none());
        let end_s =
            end.map(|end| end.date_time.and_utc().timestamp()).filter(|end_s| *end_s < until_s + DAY_S);
        if rule.count.is_none() && !(is_local && end_s.is_some()) {
            rule.until = Some(PartialDateTime::from_utc_timestamp(end_s.unwrap_or(until_s) + DAY_S));
            found_s = end_s;
        }
    }
    found_s
}

fn is_recurring(event: &ICalendarComponent) -> bool {
    event.property(&ICalendarProperty::Rrule).is_some()
}

/// Whether the event is neither cancelled nor transparent.
fn is_busy(component: &ICalendarComponent) -> bool {
    let has = |name: &ICalendarProperty, value: &ICalendarValue| {
        component.property(name).is_some_and(|property| property.values.contains(value))
    };
    !has(&ICalendarProperty::Status, &ICalendarValue::Status(ICalendarStatus::Cancelled))
        && !has(&ICalendarProperty::Transp, &ICalendarValue::Transparency(ICalendarTransparency::Transparent))
}
