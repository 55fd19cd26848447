//! Expands the events of one `UID`: a recurring event with its exceptions (RFC 5545 section 3.8.5).

use std::collections::{BTreeMap, BTreeSet};

use calcard::common::PartialDateTime;
use calcard::icalendar::ICalendarProperty;

use super::event::{Event, Length, Span, listed};
use super::rule::{self, DAY_S};
use super::zone::{Time, Zones};

/// The busy spans of the events of one `UID`, at least those in `window`. Every expanded occurrence is deducted from
/// the budget `left`.
pub(super) fn busy(events: Vec<Event<'_>>, zones: &Zones<'_>, window: Span, left: &mut usize) -> Vec<Span> {
    let (changes, mut originals): (Vec<_>, Vec<_>) =
        events.into_iter().partition(|one| one.replaces.is_some());
    let mut spans: Vec<Span> =
        changes.iter().filter(|one| one.is_busy).map(|one| one.length.starting(one.start)).collect();
    // Some calendars give unrelated events one UID, or none. The changes then belong to the first recurring event.
    originals.sort_by_key(|one| rule::of(one.component).is_none());
    let mut changes = changes.as_slice();
    for event in &originals {
        spans.extend(Series { event, changes: std::mem::take(&mut changes), zones }.busy(window, left));
    }
    spans
}

struct Series<'a> {
    event: &'a Event<'a>,
    /// The events that replace occurrences of `event`.
    changes: &'a [Event<'a>],
    zones: &'a Zones<'a>,
}

impl<'a> Series<'a> {
    /// The busy spans of the occurrences that are neither excluded nor replaced.
    fn busy(&self, window: Span, left: &mut usize) -> Vec<Span> {
        let removed = self.removed();
        let onward: BTreeMap<i64, &Event<'a>> =
            self.changes.iter().filter_map(|one| Some((one.changes_from()?.unix_s(), one))).collect();
        let kept = self.starts(window, left).into_iter().filter(|(start, _)| !removed.contains(*start));
        let spans = kept.filter_map(|(start, length)| {
            let event = onward.range(..=start.unix_s()).next_back().map_or(self.event, |(_, change)| *change);
            event.is_busy.then(|| length.unwrap_or(event.length).starting(start.plus(event.shift_s())))
        });
        spans.collect()
    }

    /// The original starts from `DTSTART`, `RRULE` and `RDATE`.
    fn starts(&self, (from_s, until_s): Span, left: &mut usize) -> Vec<(Time<'a>, Option<Length>)> {
        let (first, recurrence, reach_s) = (self.event.start, rule::of(self.event.component), self.reach_s());
        let mut local = BTreeSet::from([first.local_s]);
        if let Some(recurrence) = recurrence {
            local.extend(rule::expand(recurrence, first.local_s, until_s + reach_s, left));
        }
        let last = recurrence.and_then(|recurrence| recurrence.until.as_ref());
        let near =
            local.range(from_s - reach_s..=until_s + reach_s).map(|at_s| Time { local_s: *at_s, ..first });
        let ruled = near.filter(|start| last.is_none_or(|last| is_until(*start, last)));
        ruled.map(|start| (start, None)).chain(self.listed(&ICalendarProperty::Rdate)).collect()
    }

    /// How far outside a window an occurrence can originally start and still overlap the window.
    fn reach_s(&self) -> i64 {
        let onward = self.changes.iter().filter(|one| one.changes_from().is_some());
        let reaches = onward.chain([self.event]).map(|one| one.length.seconds() + one.shift_s().abs());
        reaches.max().unwrap_or(0) + DAY_S
    }

    fn listed(&self, name: &ICalendarProperty) -> Vec<(Time<'a>, Option<Length>)> {
        let properties = self.event.component.properties(name);
        properties.flat_map(|property| listed(property, self.zones, self.event.start.zone)).collect()
    }

    fn removed(&self) -> Removed {
        let excluded = self.listed(&ICalendarProperty::Exdate).into_iter().map(|(time, _)| time);
        let mut removed = Removed::default();
        for time in excluded.chain(self.changes.iter().filter_map(|one| one.replaces)) {
            // Outlook names an occurrence of an all-day series by its midnight.
            if time.is_date || (self.event.start.is_date && time.local_s % DAY_S == 0) {
                removed.days.insert(time.local_s.div_euclid(DAY_S));
            } else {
                removed.unix_s.insert(time.unix_s());
            }
        }
        removed
    }
}

/// The occurrences that `EXDATE` excludes or that other events replace.
#[derive(Default)]
struct Removed {
    unix_s: BTreeSet<i64>,
    /// Local dates, as days since 1970.
    days: BTreeSet<i64>,
}

impl Removed {
    fn contains(&self, start: Time<'_>) -> bool {
        self.days.contains(&start.local_s.div_euclid(DAY_S)) || self.unix_s.contains(&start.unix_s())
    }
}

/// Whether an occurrence is within a rule's `UNTIL`. A date includes its whole day.
fn is_until(start: Time<'_>, until: &PartialDateTime) -> bool {
    rule::local_s(until).is_none_or(|until_s| match (until.has_time(), until.has_zone()) {
        (false, _) => start.local_s < until_s + DAY_S,
        (true, false) => start.local_s <= until_s,
        (true, true) => start.unix_s() <= until_s,
    })
}
