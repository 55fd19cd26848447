//! Extracts busy times from iCalendar data (RFC 5545), and builds and parses CalDAV queries.

mod series;
mod zone;

use calcard::common::timezone::Tz;
use calcard::{Entry, Parser};
use quick_xml::Reader;
use quick_xml::events::Event;
use tandem_state::config::{ConfigChange, Extension};
use tandem_state::{ClusterTime, Command, State, TenantId};

use self::series::Series;
use self::zone::CustomZones;

/// The start and end of a busy interval.
pub(super) type BusyInterval = (ClusterTime, ClusterTime);

/// The most occurrences that are expanded for one calendar. A series is expanded from its first occurrence, however old
/// that is.
const OCCURRENCES_MAX: usize = 2_000_000;

/// The sorted busy intervals that overlap `from..until`. Floating times are interpreted in `zone`.
pub(super) fn busy(text: &str, zone: &str, (from, until): BusyInterval) -> Vec<BusyInterval> {
    let zone: Tz = zone.parse().unwrap_or_default();
    let mut parser = Parser::new(text);
    let (mut busy, mut left) = (Vec::new(), OCCURRENCES_MAX);
    loop {
        match parser.entry() {
            Entry::ICalendar(calendar) => {
                let zones = CustomZones::of(&calendar, until);
                for series in Series::all(&calendar) {
                    let all = series.busy((zone, &zones), until, &mut left).into_iter();
                    busy.extend(all.filter(|(begins, ends)| *begins < until && *ends > from));
                }
            }
            Entry::Eof => break,
            _ => {}
        }
    }
    busy.sort_unstable();
    busy
}

/// The command that updates the extension's `busy_until`, or `None` if it is up to date.
pub(super) fn update_command(
    view: &State,
    (tenant, number): (TenantId, &str),
    busy: &[BusyInterval],
    now: ClusterTime,
) -> Option<Command> {
    let (own, name) = (view.extension(tenant, number)?, view.tenant(tenant)?.name.clone());
    let until = until(busy, now);
    let has_changed = until.map_or(own.busy_until > now, |until| own.busy_until != until);
    let busy_until = until.unwrap_or_default();
    let change = has_changed.then(|| ConfigChange::put(name, Extension { busy_until, ..own.clone() }))?;
    Some(Command::Configure { changes: vec![change] })
}

/// The end of the current busy time, merging adjacent and overlapping events. `None` if there is no event at `now`.
fn until(busy: &[BusyInterval], now: ClusterTime) -> Option<ClusterTime> {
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
}
