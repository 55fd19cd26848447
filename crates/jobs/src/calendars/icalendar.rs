//! Extracts busy times from iCalendar data (RFC 5545), and builds and parses CalDAV queries.

mod event;
mod property;
mod rule;
mod series;
mod zone;

use std::collections::BTreeMap;

use calcard::icalendar::{
    ICalendar, ICalendarComponentType, ICalendarFreeBusyType, ICalendarParameterName,
    ICalendarParameterValue, ICalendarProperty,
};
use calcard::{Entry, Parser};
use quick_xml::Reader;
use quick_xml::events::Event;
use tandem_state::ClusterTime;

use self::event::Span;
use self::zone::Zones;

/// The start and end of a busy interval.
pub(super) type BusyInterval = (ClusterTime, ClusterTime);

/// The most occurrences that are expanded for one calendar. A series is expanded from its first occurrence, however old
/// that is.
const OCCURRENCES_MAX: usize = 2_000_000;

/// Why an iCalendar file cannot be read.
#[derive(Debug, thiserror::Error)]
pub(super) enum CalendarError {
    #[error("the calendar file is incomplete")]
    Incomplete,
    #[error("the calendar has too many events")]
    TooManyEvents,
    #[error("the calendar file is malformed")]
    Malformed,
}

/// The person whose calendar is read.
pub(super) struct Owner {
    /// The time zone of times for which the calendar names none.
    pub(super) zone: String,
    /// The e-mail addresses under which the person may have declined invitations.
    pub(super) addresses: Vec<String>,
}

/// The sorted busy intervals that overlap `from..until`, or the reason why the calendar cannot be read.
pub(super) fn busy_times(
    text: &str,
    owner: &Owner,
    (from, until): BusyInterval,
) -> Result<Vec<BusyInterval>, CalendarError> {
    if text.rfind("BEGIN:VCALENDAR") > text.rfind("END:VCALENDAR") {
        return Err(CalendarError::Incomplete);
    }
    let window = ((from.0 / 1_000).cast_signed(), (until.0 / 1_000).cast_signed());
    let (mut parser, mut spans, mut left) = (Parser::new(text), Vec::new(), OCCURRENCES_MAX);
    loop {
        match parser.entry() {
            Entry::ICalendar(calendar) => spans.extend(busy_spans(&calendar, owner, window, &mut left)),
            Entry::TooManyComponents => return Err(CalendarError::TooManyEvents),
            Entry::Eof => break,
            _ => {}
        }
    }
    spans.retain(|(begins, ends)| begins < ends && *begins < window.1 && *ends > window.0);
    spans.sort_unstable();
    let time = |unix_s: i64| ClusterTime(u64::try_from(unix_s).unwrap_or(0).saturating_mul(1_000));
    Ok(spans.into_iter().map(|(begins, ends)| (time(begins), time(ends))).collect())
}

fn busy_spans(calendar: &ICalendar, owner: &Owner, window: Span, left: &mut usize) -> Vec<Span> {
    let zones = Zones::of(calendar, owner.zone.parse().unwrap_or_default(), window.1);
    // Google Calendar names a person's main calendar after their address.
    let name = calendar.components.first().and_then(|root| property::extension_text(root, "X-WR-CALNAME"));
    let addresses: Vec<&str> = owner.addresses.iter().map(String::as_str).chain(name).collect();
    let mut by_uid: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for one in calendar.components.iter().filter(|one| one.component_type == ICalendarComponentType::VEvent) {
        by_uid.entry(one.uid()).or_default().extend(event::Event::read(one, &zones, &addresses));
    }
    let mut spans = published_spans(calendar, &zones);
    for events in by_uid.into_values() {
        spans.extend(series::busy(events, &zones, window, left));
    }
    spans
}

/// The busy periods of a calendar that publishes no events, only free/busy times (RFC 5545 section 3.6.4).
fn published_spans(calendar: &ICalendar, zones: &Zones<'_>) -> Vec<Span> {
    let properties = calendar.components.iter().flat_map(|component| &component.entries);
    let busy = properties.filter(|one| one.name == ICalendarProperty::Freebusy).filter(|one| {
        let kind = one.parameter(&ICalendarParameterName::Fbtype);
        !matches!(kind, Some(ICalendarParameterValue::Fbtype(ICalendarFreeBusyType::Free)))
    });
    let periods = busy.flat_map(|one| event::listed(one, zones, zones.floating()));
    periods.filter_map(|(start, length)| Some(length?.starting(start))).collect()
}

/// The end of the current busy time, merging adjacent and overlapping events. `None` if there is no event at `now`.
pub(super) fn until(busy: &[BusyInterval], now: ClusterTime) -> Option<ClusterTime> {
    let mut until = None;
    for (begins, ends) in busy {
        if *begins <= until.unwrap_or(now) && *ends > until.unwrap_or(now) {
            until = Some(*ends);
        }
    }
    until
}

/// The body of a CalDAV `calendar-query` for the events in this interval.
pub(super) fn query((from, until): BusyInterval) -> String {
    let written = |at: ClusterTime| {
        let text = at.rfc3339().replace(['-', ':'], "");
        format!("{}Z", text.split('.').next().unwrap_or_default())
    };
    format!(
        "<?xml version=\"1.0\" encoding=\"utf-8\"?>\
         <c:calendar-query xmlns:d=\"DAV:\" xmlns:c=\"urn:ietf:params:xml:ns:caldav\"><d:prop><c:calendar-data/>\
         </d:prop>\
         <c:filter><c:comp-filter name=\"VCALENDAR\"><c:comp-filter name=\"VEVENT\"><c:time-range start=\"{}\" \
         end=\"{}\"/>\
         </c:comp-filter></c:comp-filter></c:filter></c:calendar-query>",
        written(from),
        written(until)
    )
}

/// Concatenates the calendars in a CalDAV response. `None` if the XML is not a `multistatus` response.
pub(super) fn calendars_in_response(xml: &str) -> Option<String> {
    let (mut reader, mut found, mut is_data, mut is_multistatus) =
        (Reader::from_str(xml), String::new(), false, false);
    loop {
        match reader.read_event().ok()? {
            Event::Start(tag) => {
                is_multistatus |= tag.local_name().as_ref() == "multistatus";
                is_data = tag.local_name().as_ref() == "calendar-data";
            }
            Event::End(_) if is_data => {
                found.push_str("\r\n");
                is_data = false;
            }
            Event::Text(text) if is_data => found.push_str(&text),
            Event::CData(text) if is_data => found.push_str(&text),
            Event::GeneralRef(name) if is_data => match name.resolve_char_ref().ok()? {
                Some(character) => found.push(character),
                None => found.push_str(quick_xml::escape::resolve_predefined_entity(&name)?),
            },
            Event::Eof => return is_multistatus.then_some(found),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> ClusterTime {
        ClusterTime(text.parse::<jiff::Timestamp>().unwrap().as_millisecond().try_into().unwrap())
    }

    fn calendar(events: &[&str]) -> String {
        let events: Vec<String> = events
            .iter()
            .zip(1..)
            .map(|(event, id)| {
                format!("BEGIN:VEVENT\r\nUID:{id}\r\n{}\r\nEND:VEVENT", event.replace(' ', "\r\n"))
            })
            .collect();
        format!("BEGIN:VCALENDAR\r\nVERSION:2.0\r\n{}\r\nEND:VCALENDAR\r\n", events.join("\r\n"))
    }

    fn owner(zone: &str) -> Owner {
        Owner { zone: zone.to_owned(), addresses: vec!["ann@acme.example".to_owned()] }
    }

    fn busy(text: &str, zone: &str, window: BusyInterval) -> Vec<BusyInterval> {
        busy_times(text, &owner(zone), window).unwrap()
    }

    /// The busy hours of [`day`] in UTC, for a tenant in Berlin.
    fn hours(text: &str) -> Vec<(u64, u64)> {
        let hour = |time: ClusterTime| time.0 / 3_600_000 % 24;
        busy(text, "Europe/Berlin", day())
            .into_iter()
            .map(|(begins, ends)| (hour(begins), hour(ends)))
            .collect()
    }

    /// Inserts lines before the first event.
    fn with_head(lines: &str, text: &str) -> String {
        text.replace("VERSION:2.0", &format!("VERSION:2.0 {lines}").replace(' ', "\r\n"))
    }

    const DAILY: &str = "DTSTART;TZID=Europe/Berlin:20260105T100000 DURATION:PT1H RRULE:FREQ=DAILY";

    fn day() -> BusyInterval {
        (at("2026-12-24T00:00:00Z"), at("2026-12-25T00:00:00Z"))
    }

    #[test]
    fn each_occurrence_is_busy_in_the_tenants_time_zone() {
        let text = calendar(&[
            "DTSTART;TZID=Europe/Berlin:20150105T090000 DTEND;TZID=Europe/Berlin:20150105T093000 RRULE:FREQ=DAILY",
            "DTSTART:20261224T120000 DURATION:PT1H",
        ]);
        let expected = [
            (at("2026-12-24T08:00:00Z"), at("2026-12-24T08:30:00Z")),
            (at("2026-12-24T11:00:00Z"), at("2026-12-24T12:00:00Z")),
        ];
        assert_eq!(busy(&text, "Europe/Berlin", day()), expected);
    }

    #[test]
    fn cancelled_and_transparent_events_are_not_busy() {
        let when = "DTSTART:20261224T120000Z DTEND:20261224T130000Z";
        let text = calendar(&[&format!("{when} STATUS:CANCELLED"), &format!("{when} TRANSP:TRANSPARENT")]);
        assert_eq!(busy(&text, "UTC", day()), []);
        assert_eq!(busy("no calendar", "UTC", day()), []);
    }

    #[test]
    fn adjacent_events_are_merged() {
        let busy = [
            (ClusterTime(10), ClusterTime(20)),
            (ClusterTime(20), ClusterTime(30)),
            (ClusterTime(40), ClusterTime(50)),
        ];
        assert_eq!(until(&busy, ClusterTime(15)), Some(ClusterTime(30)));
        assert_eq!([until(&busy, ClusterTime(5)), until(&busy, ClusterTime(35))], [None, None]);
    }

    #[test]
    fn calendars_are_extracted_from_a_caldav_response() {
        assert!(query(day()).contains("start=\"20261224T000000Z\" end=\"20261225T000000Z\""));
        let xml = "<?xml version=\"1.0\"?><D:multistatus xmlns:D=\"DAV:\"><D:response><C:calendar-data \
            xmlns:C=\"x\">A&amp;B&#13;\n\
                   </C:calendar-data></D:response></D:multistatus>";
        assert_eq!(calendars_in_response(xml).as_deref(), Some("A&B\r\n\r\n"));
        assert_eq!(calendars_in_response("<html></html>"), None);
    }

    #[test]
    fn an_endless_series_hides_no_other_and_an_ended_series_is_not_extended() {
        let daily =
            |hour: u8, rest| format!("DTSTART:20260105T{hour}0000Z DURATION:PT1H RRULE:FREQ=DAILY{rest}");
        let ends = ["", "", "", ";UNTIL=20260601", ";UNTIL=20260601T000000Z", ";COUNT=3"];
        let events: Vec<String> = (10..).zip(ends).map(|(hour, rest)| daily(hour, rest)).collect();
        let text = calendar(&events.iter().map(String::as_str).collect::<Vec<_>>());
        assert_eq!(busy(&text, "UTC", day()).len(), 3);
    }

    #[test]
    fn a_custom_vtimezone_applies_in_summer_and_winter() {
        let zone = "BEGIN:VTIMEZONE TZID:Customized \
            BEGIN:STANDARD DTSTART:16010101T020000 TZOFFSETFROM:-0230 TZOFFSETTO:-0330 \
            RRULE:FREQ=YEARLY;BYDAY=1SU;BYMONTH=11 END:STANDARD \
            BEGIN:DAYLIGHT DTSTART:16010101T020000 TZOFFSETFROM:-0330 TZOFFSETTO:-0230 \
            RRULE:FREQ=YEARLY;BYDAY=2SU;BYMONTH=3 END:DAYLIGHT \
            END:VTIMEZONE BEGIN:VEVENT";
        let text = calendar(&["DTSTART;TZID=Customized:20260105T090000 DURATION:PT1H RRULE:FREQ=DAILY"]);
        let text = text.replace("BEGIN:VEVENT", &zone.replace(' ', "\r\n"));
        assert_eq!(
            busy(&text, "Europe/Berlin", day()),
            [(at("2026-12-24T12:30:00Z"), at("2026-12-24T13:30:00Z"))]
        );
        let summer = (at("2026-07-01T00:00:00Z"), at("2026-07-02T00:00:00Z"));
        assert_eq!(busy(&text, "Europe/Berlin", summer)[0].0, at("2026-07-01T11:30:00Z"));
    }

    #[test]
    fn utc_applies_to_both_dtstart_and_until() {
        let begins = |event| busy(&calendar(&[event]), "America/New_York", day()).first().map(|busy| busy.0);
        assert_eq!(
            begins("DTSTART:20260105T090000Z DURATION:PT1H RRULE:FREQ=DAILY"),
            Some(at("2026-12-24T09:00:00Z"))
        );
        let last = "DTSTART;TZID=Europe/Berlin:20260105T090000 DURATION:PT1H RRULE:FREQ=DAILY;UNTIL=20261224T080000Z";
        assert_eq!(begins(last), Some(at("2026-12-24T08:00:00Z")));
        assert_eq!(
            begins("DTSTART:20260105T090000 DURATION:PT1H RRULE:FREQ=DAILY;UNTIL=20261224T135959Z"),
            None
        );
    }

    #[test]
    fn a_moved_occurrence_frees_its_old_time_in_its_own_series_alone() {
        let daily = "DTSTART:20260105T090000Z DURATION:PT1H RRULE:FREQ=DAILY SEQUENCE:0";
        let moved = "RECURRENCE-ID:20261224T090000Z DTSTART:20261224T150000Z DURATION:PT1H SEQUENCE:1";
        let text = calendar(&[daily, daily, moved]).replace("UID:3", "UID:2");
        let begins: Vec<_> = busy(&text, "UTC", day()).into_iter().map(|busy| busy.0).collect();
        assert_eq!(begins, [at("2026-12-24T09:00:00Z"), at("2026-12-24T15:00:00Z")]);
    }

    #[test]
    fn an_event_without_an_end_takes_no_time_unless_it_is_a_date() {
        assert_eq!(hours(&calendar(&["DTSTART:20261224T090000Z"])), []);
        assert_eq!(hours(&calendar(&["DTSTART:20260105T090000Z RRULE:FREQ=DAILY"])), []);
        let all_day = busy(&calendar(&["DTSTART;VALUE=DATE:20261224"]), "Europe/Berlin", day());
        assert_eq!(all_day, [(at("2026-12-23T23:00:00Z"), at("2026-12-24T23:00:00Z"))]);
    }

    #[test]
    fn an_exception_may_be_a_date_a_local_time_or_utc() {
        assert_eq!(hours(&calendar(&[&format!("{DAILY} EXDATE;VALUE=DATE:20261223")])), [(9, 10)]);
        for exception in [";VALUE=DATE:20261223,20261224", ":20261224T100000", ":20261224T090000Z"] {
            assert_eq!(hours(&calendar(&[&format!("{DAILY} EXDATE{exception}")])), [], "{exception}");
        }
    }

    #[test]
    fn a_utc_exception_applies_to_a_series_in_a_custom_zone() {
        let zone = "BEGIN:VTIMEZONE TZID:Customized BEGIN:STANDARD DTSTART:16010101T000000 \
            TZOFFSETFROM:+0200 TZOFFSETTO:+0200 END:STANDARD END:VTIMEZONE";
        let daily = DAILY.replace("Europe/Berlin", "Customized");
        assert_eq!(hours(&with_head(zone, &calendar(&[&daily]))), [(8, 9)]);
        assert_eq!(hours(&with_head(zone, &calendar(&[&format!("{daily} EXDATE:20261224T080000Z")]))), []);
    }

    #[test]
    fn a_date_as_until_includes_its_day() {
        assert_eq!(hours(&calendar(&[&format!("{DAILY};UNTIL=20261224")])), [(9, 10)]);
        assert_eq!(hours(&calendar(&[&format!("{DAILY};UNTIL=20261223")])), []);
    }

    #[test]
    fn a_change_of_this_and_future_occurrences_moves_and_lengthens_them() {
        let change = "RECURRENCE-ID;RANGE=THISANDFUTURE;TZID=Europe/Berlin:20260701T100000 \
            DTSTART;TZID=Europe/Berlin:20260701T120000 DTEND;TZID=Europe/Berlin:20260701T150000";
        assert_eq!(hours(&calendar(&[DAILY, change]).replace("UID:2", "UID:1")), [(11, 14)]);
    }

    #[test]
    fn added_dates_and_published_periods_are_busy() {
        let added = "DTSTART:20260105T090000Z DURATION:PT1H RDATE:20261224T120000Z";
        assert_eq!(hours(&calendar(&[added])), [(12, 13)]);
        let published = "BEGIN:VFREEBUSY FREEBUSY:20261224T090000Z/20261224T100000Z,20261224T140000Z/PT2H \
            FREEBUSY;FBTYPE=FREE:20261224T110000Z/PT1H END:VFREEBUSY";
        assert_eq!(hours(&with_head(published, &calendar(&[]))), [(9, 10), (14, 16)]);
    }

    #[test]
    fn the_calendars_own_zone_overrides_the_tenants() {
        let text = calendar(&["DTSTART:20261224T110000 DURATION:PT1H"]);
        assert_eq!(hours(&with_head("X-WR-TIMEZONE:Europe/Athens", &text)), [(9, 10)]);
    }

    #[test]
    fn a_time_that_a_clock_change_repeats_is_its_first_occurrence() {
        let text = calendar(&["DTSTART;TZID=Europe/Berlin:20261025T023000 DURATION:PT1H"]);
        let window = (at("2026-10-25T00:00:00Z"), at("2026-10-26T00:00:00Z"));
        assert_eq!(busy(&text, "UTC", window), [(at("2026-10-25T00:30:00Z"), at("2026-10-25T01:30:00Z"))]);
    }

    #[test]
    fn events_that_the_owner_declined_or_marked_free_in_outlook_are_not_busy() {
        let with = |line: &str| hours(&calendar(&[&format!("{DAILY} {line}")]));
        assert_eq!(with("TRANSP:OPAQUE X-MICROSOFT-CDO-BUSYSTATUS:FREE"), []);
        assert_eq!(with("ATTENDEE;PARTSTAT=DECLINED:mailto:Ann@acme.example"), []);
        assert_eq!(with("ATTENDEE;PARTSTAT=DECLINED:mailto:ben@acme.example"), [(9, 10)]);
    }

    #[test]
    fn a_truncated_calendar_is_an_error() {
        let text = calendar(&[DAILY]).replace("END:VCALENDAR", "");
        assert!(busy_times(&text, &owner("UTC"), day()).unwrap_err().to_string().contains("incomplete"));
    }
}
