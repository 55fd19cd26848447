//! Expands a recurrence rule (RFC 5545 section 3.3.10) in wall-clock time.
//!
//! `calcard` gets nothing but the rule and its start. Given whole events, it matches exceptions by `SEQUENCE` instead
//! of `UID`, misses exceptions that are dates, and lets an event without an end last until midnight.

use calcard::common::PartialDateTime;
use calcard::common::timezone::Tz;
use calcard::icalendar::{
    ICalendar, ICalendarComponent, ICalendarComponentType, ICalendarEntry, ICalendarProperty,
    ICalendarRecurrenceRule, ICalendarValue,
};

use super::property::value;

/// Exceeds every UTC offset.
pub(super) const DAY_S: i64 = 24 * 3_600;
/// The most occurrences of one rule.
const OCCURRENCES_MAX: usize = 100_000;

pub(super) fn of(component: &ICalendarComponent) -> Option<&ICalendarRecurrenceRule> {
    match value(component, &ICalendarProperty::Rrule)? {
        ICalendarValue::RecurrenceRule(rule) => Some(rule.as_ref()),
        _ => None,
    }
}

/// A time as it is written, in seconds since 1970, whatever its zone.
pub(super) fn local_s(written: &PartialDateTime) -> Option<i64> {
    Some(written.to_date_time()?.date_time.and_utc().timestamp())
}

/// The local start times up to a day after `until_s` or after the rule's `UNTIL`, whose exact meaning depends on the
/// zone. Every occurrence is deducted from the budget `left`.
pub(super) fn expand(
    rule: &ICalendarRecurrenceRule,
    start_s: i64,
    until_s: i64,
    left: &mut usize,
) -> Vec<i64> {
    let mut rule = rule.clone();
    let last_s = rule.until.as_ref().and_then(local_s).map_or(until_s, |own_s| own_s.min(until_s));
    rule.until = rule.count.is_none().then(|| PartialDateTime::from_utc_timestamp(last_s + DAY_S));
    let all = floating_event(rule, start_s).expand_dates(Tz::Floating, OCCURRENCES_MAX.min(*left)).events;
    *left = left.saturating_sub(all.len());
    all.iter().map(|one| one.start.naive_local().and_utc().timestamp()).collect()
}

fn floating_event(rule: ICalendarRecurrenceRule, start_s: i64) -> ICalendar {
    let entry = |name, value| ICalendarEntry { name, params: Vec::new(), values: vec![value] };
    let start = Box::new(PartialDateTime::from_naive_timestamp(start_s));
    let entries = vec![
        entry(ICalendarProperty::Dtstart, ICalendarValue::PartialDateTime(start)),
        entry(ICalendarProperty::Rrule, ICalendarValue::RecurrenceRule(Box::new(rule))),
    ];
    let component_type = ICalendarComponentType::VEvent;
    ICalendar { components: vec![ICalendarComponent { component_type, entries, component_ids: Vec::new() }] }
}
