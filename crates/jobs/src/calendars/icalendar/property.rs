//! Reads the properties of a calendar component.

use calcard::icalendar::{
    ICalendarComponent, ICalendarEntry, ICalendarParameterName, ICalendarParameterValue,
    ICalendarParticipationStatus, ICalendarProperty, ICalendarStatus, ICalendarTransparency, ICalendarValue,
};

pub(super) fn value<'a>(
    component: &'a ICalendarComponent,
    name: &ICalendarProperty,
) -> Option<&'a ICalendarValue> {
    component.property(name)?.values.first()
}

/// The text of a non-standard property, such as `X-WR-TIMEZONE`.
pub(super) fn extension_text<'a>(component: &'a ICalendarComponent, name: &str) -> Option<&'a str> {
    let found = component.entries.iter().find(
        |entry| matches!(&entry.name, ICalendarProperty::Other(other) if other.eq_ignore_ascii_case(name)),
    );
    found?.values.first()?.as_text()
}

/// Whether an event takes the time of the person with these e-mail `addresses`: it is not cancelled, marked free or
/// declined.
pub(super) fn is_busy(event: &ICalendarComponent, addresses: &[&str]) -> bool {
    let is_free = event.status() == Some(&ICalendarStatus::Cancelled)
        || event.transparency() == Some(&ICalendarTransparency::Transparent)
        || matches!(extension_text(event, "X-MICROSOFT-CDO-BUSYSTATUS"), Some("FREE" | "WORKINGELSEWHERE"))
        || event.properties(&ICalendarProperty::Attendee).any(|attendee| has_declined(attendee, addresses));
    !is_free
}

fn has_declined(attendee: &ICalendarEntry, addresses: &[&str]) -> bool {
    let is_owner = |address: &str| addresses.iter().any(|own| own.eq_ignore_ascii_case(address));
    let answer = attendee.parameter(&ICalendarParameterName::Partstat);
    matches!(answer, Some(ICalendarParameterValue::Partstat(ICalendarParticipationStatus::Declined)))
        && attendee.calendar_address().is_some_and(is_owner)
}
