//! The start and length of an event (RFC 5545 section 3.6.1), and of a period (section 3.3.9).

use calcard::icalendar::{
    ICalendarComponent, ICalendarDuration, ICalendarEntry, ICalendarParameterName, ICalendarPeriod,
    ICalendarProperty, ICalendarValue,
};

use super::property::{is_busy, value};
use super::rule::DAY_S;
use super::zone::{Time, Zone, Zones};

/// A start and an end as Unix times in seconds.
pub(super) type Span = (i64, i64);

/// Longer durations are cut to a century, which keeps every sum a valid date.
const LENGTH_MAX_S: i64 = 36_500 * DAY_S;

/// Whole days follow the zone's clock across a daylight saving change. Hours, minutes and seconds do not.
#[derive(Clone, Copy, Default)]
pub(super) struct Length {
    days_s: i64,
    exact_s: i64,
}

impl Length {
    fn of(duration: &ICalendarDuration) -> Length {
        if duration.neg {
            return Length::default();
        }
        let days = i64::from(duration.weeks) * 7 + i64::from(duration.days);
        let minutes = i64::from(duration.hours) * 60 + i64::from(duration.minutes);
        let exact_s = minutes * 60 + i64::from(duration.seconds);
        Length { days_s: (days * DAY_S).min(LENGTH_MAX_S), exact_s: exact_s.min(LENGTH_MAX_S) }
    }

    fn between(start: Time<'_>, end: Time<'_>) -> Length {
        if start.is_date {
            Length { days_s: (end.local_s - start.local_s).max(0), exact_s: 0 }
        } else {
            Length { days_s: 0, exact_s: (end.unix_s() - start.unix_s()).max(0) }
        }
    }

    pub(super) fn seconds(self) -> i64 {
        self.days_s + self.exact_s
    }

    pub(super) fn starting(self, start: Time<'_>) -> Span {
        (start.unix_s(), start.plus(self.days_s).unix_s() + self.exact_s)
    }
}

pub(super) struct Event<'a> {
    pub(super) component: &'a ICalendarComponent,
    pub(super) start: Time<'a>,
    pub(super) length: Length,
    pub(super) is_busy: bool,
    /// The original start of the occurrence that this event replaces (`RECURRENCE-ID`).
    pub(super) replaces: Option<Time<'a>>,
}

impl<'a> Event<'a> {
    /// `None` if the event has no start. `addresses` are the e-mail addresses of the calendar's owner.
    pub(super) fn read(
        component: &'a ICalendarComponent,
        zones: &'a Zones<'_>,
        addresses: &[&str],
    ) -> Option<Self> {
        let time = |name: ICalendarProperty, default: Zone<'a>| -> Option<Time<'a>> {
            let property = component.property(&name)?;
            zones.time(property, property.values.first()?.as_partial_date_time()?, default)
        };
        let start = time(ICalendarProperty::Dtstart, zones.floating())
            .or_else(|| time(ICalendarProperty::RecurrenceId, zones.floating()))?;
        let end = time(ICalendarProperty::Dtend, start.zone);
        let length = match (end, value(component, &ICalendarProperty::Duration)) {
            (Some(end), _) => Length::between(start, end),
            (None, Some(ICalendarValue::Duration(duration))) => Length::of(duration),
            (None, _) => Length { days_s: if start.is_date { DAY_S } else { 0 }, exact_s: 0 },
        };
        let replaces = time(ICalendarProperty::RecurrenceId, start.zone);
        Some(Event { component, start, length, is_busy: is_busy(component, addresses), replaces })
    }

    /// The original start from which this event changes all later occurrences (`RANGE=THISANDFUTURE`).
    pub(super) fn changes_from(&self) -> Option<Time<'a>> {
        let id = self.component.property(&ICalendarProperty::RecurrenceId)?;
        self.replaces.filter(|_| id.has_parameter(&ICalendarParameterName::Range))
    }

    /// How far this event moves the occurrence that it replaces.
    pub(super) fn shift_s(&self) -> i64 {
        match self.replaces {
            Some(original) if original.zone == self.start.zone => self.start.local_s - original.local_s,
            Some(original) => self.start.unix_s() - original.unix_s(),
            None => 0,
        }
    }
}

/// The times that a property such as `RDATE` or `FREEBUSY` lists. A period also has a length.
pub(super) fn listed<'a>(
    property: &ICalendarEntry,
    zones: &'a Zones<'_>,
    default: Zone<'a>,
) -> Vec<(Time<'a>, Option<Length>)> {
    let times = property.values.iter().filter_map(|one| match one {
        ICalendarValue::PartialDateTime(start) => Some((zones.time(property, start, default)?, None)),
        ICalendarValue::Period(ICalendarPeriod::Duration { start, duration }) => {
            Some((zones.time(property, start, default)?, Some(Length::of(duration))))
        }
        ICalendarValue::Period(ICalendarPeriod::Range { start, end }) => {
            let start = zones.time(property, start, default)?;
            Some((start, Some(Length::between(start, zones.time(property, end, default)?))))
        }
        _ => None,
    });
    times.collect()
}
