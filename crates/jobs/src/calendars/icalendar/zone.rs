//! Local times and their zones. A calendar names a zone, or defines its own in a `VTIMEZONE` (RFC 5545 section 3.6.5),
//! as Outlook does with its "Customized Time Zone". `calcard` resolves zones only by name.

use std::collections::BTreeMap;

use calcard::common::PartialDateTime;
use calcard::common::timezone::Tz;
use calcard::icalendar::{ICalendar, ICalendarComponent, ICalendarEntry, ICalendarProperty};
use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::property::{extension_text, value};
use super::rule;

/// The most time zones of its own that are read from one calendar.
const CUSTOM_ZONES_MAX: usize = 16;
/// The most observances of one zone.
const OBSERVANCES_MAX: usize = 500;
/// The most offset changes that the rules of one zone produce. Outlook's rules start in 1601.
const CHANGES_MAX: usize = 4_000;

/// Maps the local time of each change to the new UTC offset, both in seconds.
type Changes = BTreeMap<i64, i64>;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Zone<'a> {
    Named(Tz),
    Custom(&'a Changes),
}

/// A wall-clock time in a zone.
#[derive(Clone, Copy)]
pub(super) struct Time<'a> {
    /// Seconds since 1970 on the zone's clock.
    pub(super) local_s: i64,
    pub(super) zone: Zone<'a>,
    /// The calendar gave a date without a time of day.
    pub(super) is_date: bool,
}

impl Time<'_> {
    /// The Unix time. A local time that a clock change skips or repeats has the offset from before the change (RFC 5545
    /// section 3.3.5).
    pub(super) fn unix_s(self) -> i64 {
        let offset_s = match self.zone {
            Zone::Named(zone) => named_offset_s(zone, self.local_s),
            Zone::Custom(changes) => {
                let latest = changes.range(..=self.local_s).next_back();
                latest.or(changes.first_key_value()).map(|(_, offset_s)| *offset_s)
            }
        };
        self.local_s - offset_s.unwrap_or(0)
    }

    /// Moves the time on the zone's clock.
    pub(super) fn plus(self, seconds: i64) -> Self {
        Time { local_s: self.local_s + seconds, ..self }
    }
}

/// `calcard` only finds a zone's IANA name. The rules are those that opening hours and invoices use, because the copy
/// in `calcard` is not kept current.
fn named_offset_s(zone: Tz, local_s: i64) -> Option<i64> {
    let name = zone.name().filter(|_| matches!(zone, Tz::Tz(_)));
    if let Some(rules) = name.and_then(|name| TimeZone::get(&name).ok()) {
        let local = TimeZone::UTC.to_datetime(Timestamp::from_second(local_s).ok()?);
        return Some(local_s - rules.to_timestamp(local).ok()?.as_second());
    }
    Some(local_s - PartialDateTime::from_naive_timestamp(local_s).to_date_time_with_tz(zone)?.timestamp())
}

/// The zones of one calendar.
pub(super) struct Zones<'a> {
    named: BTreeMap<&'a str, Tz>,
    custom: BTreeMap<&'a str, Changes>,
    floating: Tz,
}

impl<'a> Zones<'a> {
    /// Times without a zone are in the calendar's `X-WR-TIMEZONE`, or else in `tenant_zone`.
    pub(super) fn of(calendar: &'a ICalendar, tenant_zone: Tz, until_s: i64) -> Self {
        let unknown = calendar.timezones().filter(|zone| zone.timezone().is_none()).take(CUSTOM_ZONES_MAX);
        let custom = unknown.filter_map(|zone| {
            Some((value(zone, &ICalendarProperty::Tzid)?.as_text()?, changes(calendar, zone, until_s)))
        });
        let own = calendar.components.first().and_then(|root| extension_text(root, "X-WR-TIMEZONE"));
        Zones {
            named: calendar.timezones().filter_map(ICalendarComponent::timezone).collect(),
            custom: custom.filter(|(_, changes)| !changes.is_empty()).collect(),
            floating: own.and_then(|name| name.parse().ok()).unwrap_or(tenant_zone),
        }
    }

    /// The zone of times that name none.
    pub(super) fn floating(&self) -> Zone<'_> {
        Zone::Named(self.floating)
    }

    /// Reads one value of a property. A value that names no known zone is in `default`.
    pub(super) fn time<'z>(
        &'z self,
        property: &ICalendarEntry,
        written: &PartialDateTime,
        default: Zone<'z>,
    ) -> Option<Time<'z>> {
        let own = written.to_date_time()?.tz().map(Zone::Named);
        let zone = own.or_else(|| self.find(property.tz_id()?)).unwrap_or(default);
        Some(Time { local_s: rule::local_s(written)?, zone, is_date: !written.has_time() })
    }

    fn find(&self, name: &str) -> Option<Zone<'_>> {
        let named = || self.named.get(name).copied().or_else(|| name.parse().ok()).map(Zone::Named);
        self.custom.get(name).map(Zone::Custom).or_else(named)
    }
}

/// Expands the zone's standard and daylight observances.
fn changes(calendar: &ICalendar, zone: &ICalendarComponent, until_s: i64) -> Changes {
    let (mut changes, mut left) = (Changes::new(), CHANGES_MAX);
    let observances = zone.component_ids.iter().filter_map(|id| calendar.component_by_id(*id));
    for observance in observances.take(OBSERVANCES_MAX) {
        let Some(offset_s) = offset_s(observance) else { continue };
        changes.extend(onsets(observance, until_s, &mut left).into_iter().map(|at_s| (at_s, offset_s)));
    }
    changes
}

fn onsets(observance: &ICalendarComponent, until_s: i64, left: &mut usize) -> Vec<i64> {
    let dates = |name: ICalendarProperty| -> Vec<i64> {
        let values = observance.properties(&name).flat_map(|property| &property.values);
        values.filter_map(|date| rule::local_s(date.as_partial_date_time()?)).collect()
    };
    let mut onsets = dates(ICalendarProperty::Dtstart);
    if let (Some(start_s), Some(recurrence)) = (onsets.first().copied(), rule::of(observance)) {
        onsets.extend(rule::expand(recurrence, start_s, until_s, left));
    }
    onsets.extend(dates(ICalendarProperty::Rdate));
    onsets
}

fn offset_s(observance: &ICalendarComponent) -> Option<i64> {
    let offset = value(observance, &ICalendarProperty::Tzoffsetto)?.as_partial_date_time()?;
    let minutes = i64::from(offset.tz_hour?) * 60 + i64::from(offset.tz_minute.unwrap_or(0));
    Some(minutes * if offset.tz_minus { -60 } else { 60 })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_named_zone_has_the_offsets_that_opening_hours_use() {
        for name in jiff::tz::db().available().map(|name| name.as_str().to_owned()) {
            let Ok(zone @ Tz::Tz(_)) = name.parse::<Tz>() else { continue };
            let rules = TimeZone::get(&zone.name().unwrap()).unwrap();
            for local in ["2027-01-15T12:00", "2027-07-15T12:00"] {
                let local: jiff::civil::DateTime = local.parse().unwrap();
                let local_s = TimeZone::UTC.to_timestamp(local).unwrap().as_second();
                let time = Time { local_s, zone: Zone::Named(zone), is_date: false };
                assert_eq!(
                    time.unix_s(),
                    rules.to_timestamp(local).unwrap().as_second(),
                    "{name} at {local}"
                );
            }
        }
    }
}
