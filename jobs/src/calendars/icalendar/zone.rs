//! Time zones that a calendar defines in a `VTIMEZONE` (RFC 5545 section 3.6.5), such as Outlook's "Customized Time
//! Zone". `calcard` resolves zones only by name.

use std::collections::BTreeMap;

use calcard::common::timezone::Tz;
use calcard::icalendar::{
    ICalendar, ICalendarComponent, ICalendarComponentType, ICalendarProperty, ICalendarValue,
};
use tandem_state::ClusterTime;

use super::series::bound_recurrence_rules;

/// The most time zones that are read from one calendar.
pub(super) const ZONES_MAX: usize = 16;
/// The most offset changes of one zone. Outlook's rules start in 1601.
const CHANGES_MAX: usize = 2_000;

/// For each zone with an unknown name, maps the local time of each change to the new UTC offset, both in milliseconds.
pub(super) struct CustomZones<'a>(BTreeMap<&'a str, BTreeMap<i64, i64>>);

impl<'a> CustomZones<'a> {
    pub(super) fn of(calendar: &'a ICalendar, until: ClusterTime) -> Self {
        let unknown = calendar.timezones().filter(|zone| zone.timezone().is_none()).take(ZONES_MAX);
        let named =
            |zone| Some((value(zone, &ICalendarProperty::Tzid)?.as_text()?, changes(calendar, zone, until)));
        CustomZones(unknown.filter_map(named).collect())
    }

    /// Converts an event's local start time to Unix time in milliseconds. `None` if the event uses none of these zones.
    pub(super) fn start_ms(&self, event: &ICalendarComponent, local_ms: i64) -> Option<i64> {
        let changes = self.0.get(event.property(&ICalendarProperty::Dtstart)?.tz_id()?)?;
        changes.range(..=local_ms).next_back().map(|(_, offset_ms)| local_ms - offset_ms)
    }
}

/// Expands the zone's standard and daylight observances as if they were recurring events.
fn changes(calendar: &ICalendar, zone: &ICalendarComponent, until: ClusterTime) -> BTreeMap<i64, i64> {
    let observances = zone.component_ids.iter().filter_map(|id| calendar.component_by_id(*id).cloned());
    let as_event =
        |observance| ICalendarComponent { component_type: ICalendarComponentType::VEvent, ..observance };
    let mut observances = ICalendar { components: observances.map(as_event).collect() };
    bound_recurrence_rules(&mut observances, until);
    let onsets = observances.expand_dates(Tz::UTC, CHANGES_MAX).events.into_iter();
    let changes = onsets.filter_map(|onset| {
        Some((onset.start.timestamp_millis(), offset_ms(observances.component_by_id(onset.comp_id)?)?))
    });
    changes.collect()
}

fn offset_ms(observance: &ICalendarComponent) -> Option<i64> {
    let offset = value(observance, &ICalendarProperty::Tzoffsetto)?.as_partial_date_time()?;
    let minutes = i64::from(offset.tz_hour?) * 60 + i64::from(offset.tz_minute.unwrap_or(0));
    Some(minutes * if offset.tz_minus { -60_000 } else { 60_000 })
}

pub(super) fn value<'a>(
    component: &'a ICalendarComponent,
    name: &ICalendarProperty,
) -> Option<&'a ICalendarValue> {
    component.property(name)?.values.first()
}
