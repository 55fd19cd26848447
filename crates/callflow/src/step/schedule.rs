//! The `schedule` step: time-of-day routing by opening hours and holidays (time conditions).

pub(super) mod timetable;

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Bound;

use jiff::Timestamp;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{Action, Event, Fact, Kind, Lookup, ResourceRef};
use crate::graph::Then;
use crate::{Reason, reason};

/// Opening hours and holidays in the tenant's time zone. As a call-flow step, it routes the call by the current time.
///
/// Outcomes:
///
/// - `open`: the time is within the opening hours.
/// - `holiday`: today is a holiday. Without a next step, it uses that of `closed`.
/// - `closed`: any other time.
///
/// Example: `{"open": ["Mon-Fri 09:00-17:30", "Sat 10:00-13:00"], "holidays": ["12-25"]}`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Schedule {
    /// Opening hours. 1 to 100 entries, each a weekday or a range of weekdays, and a time range whose end is exclusive.
    /// A range can pass midnight: `Fri 20:00-02:00` ends on Saturday.
    /// Example: `["Mon-Fri 09:00-17:30", "Sat 10:00-13:00"]`.
    #[n(1)]
    #[schema(value_type = Vec<String>)]
    pub open: Vec<OpeningHours>,
    /// Holidays. Up to 100 days on which no opening hours start: a date, or a month and day for every year.
    /// Example: `["2027-03-26", "12-25"]`.
    #[n(2)]
    #[schema(value_type = Vec<String>)]
    pub holidays: Vec<Holiday>,
    /// Holiday lists. Up to 10 of the tenant's `holiday_lists`, whose days count as holidays too. Not for a trunk or
    /// a rate deck. Example: `["england"]`.
    #[n(140, since = 5)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub holiday_lists: Vec<String>,
}

/// A time range on a range of weekdays. If `to` is before `from`, the range ends on the next day.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct OpeningHours {
    /// The first weekday. Monday is 0.
    #[n(1)]
    first: u32,
    /// The last weekday, inclusive.
    #[n(2)]
    last: u32,
    /// Minutes since midnight.
    #[n(3)]
    from: u32,
    /// Minutes since midnight, exclusive.
    #[n(4)]
    to: u32,
}

/// A date, or a month and day that recur every year.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Holiday {
    #[n(1)]
    year: Option<u32>,
    #[n(2)]
    month: u32,
    #[n(3)]
    day: u32,
}

const DAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
const DAY_MINUTES: u32 = 24 * 60;

/// The most entries in `open`, and in `holidays`.
const ENTRIES_MAX: usize = 100;
const LISTS_MAX: usize = 10;

impl Kind for Schedule {
    type StepState = ();

    const OUTCOMES: &'static str = "open, closed, holiday";

    fn check(&self, _: &Then) -> Result<(), Reason> {
        if self.open.is_empty() {
            return Err(reason!(
                Required as expects(example = "Mon-Fri 09:00-17:30"),
                "`open` has no hours, such as \"{example}\""
            ));
        }
        if self.holiday_lists.len() > LISTS_MAX {
            return Err(
                reason!(BadList as at_most(most = LISTS_MAX), "has more than {LISTS_MAX} holiday lists"),
            );
        }
        let longest = self.open.len().max(self.holidays.len());
        if longest > ENTRIES_MAX {
            Err(reason!(BadList as at_most(most = ENTRIES_MAX), "has more than {ENTRIES_MAX} lines"))
        } else {
            Ok(())
        }
    }

    fn fallback_outcome(outcome: &str) -> Option<&'static str> {
        (outcome == "holiday").then_some("closed")
    }

    fn is_immediate(_outcome: &str) -> bool {
        true
    }

    fn references(&self) -> Vec<ResourceRef<'_>> {
        self.holiday_lists.iter().map(|name| ResourceRef::HolidayList(name.as_str())).collect()
    }

    fn handle_event(&self, (): &mut (), event: Event, _: &Then) -> Vec<Action> {
        match event {
            Event::Started => vec![Action::GetLocalTime],
            Event::LocalTime(at) if !self.holiday_lists.is_empty() => {
                vec![Action::LookUp(Lookup::Holidays { lists: self.holiday_lists.clone(), at })]
            }
            Event::LocalTime(now) => vec![Action::End(self.outcome_at(now, &[]).to_owned())],
            Event::Fact(Fact::Holidays { at, days }) => {
                vec![Action::End(self.outcome_at(at, &days).to_owned())]
            }
            _ => Vec::new(),
        }
    }
}

impl Schedule {
    /// Whether a local time is within the opening hours.
    pub fn is_open_at(&self, now: DateTime) -> bool {
        self.outcome_at(now, &[]) == "open"
    }

    /// Like [`Schedule::is_open_at`]. `is_listed` tells whether a day is in one of the schedule's holiday lists.
    pub fn is_open_with(&self, now: DateTime, is_listed: &dyn Fn(Date) -> bool) -> bool {
        let days = now.date().yesterday().ok().into_iter().chain([now.date()]);
        let listed: Vec<_> = days.filter(|day| is_listed(*day)).map(|day| (day, String::new())).collect();
        self.outcome_at(now, &listed) == "open"
    }

    /// The limits of a schedule, wherever it is used.
    pub fn validate(&self) -> Result<(), Reason> {
        self.check(&Then::default())
    }

    /// The times of day at which the schedule can open or close.
    pub fn edges(&self) -> impl Iterator<Item = Time> {
        let minutes = self.open.iter().flat_map(|opening| [opening.from, opening.to]).chain([0]);
        BTreeSet::from_iter(minutes.map(|minute| minute % DAY_MINUTES)).into_iter().filter_map(clock_time)
    }

    /// The instants strictly between `from` and `until` at which the schedule opens (true) or closes (false). Takes DST
    /// changes into account.
    pub fn transitions(&self, zone: &TimeZone, from: Timestamp, until: Timestamp) -> Vec<(Timestamp, bool)> {
        let times: Vec<Time> = self.edges().collect();
        let (mut day, last) = (zone.to_datetime(from).date(), zone.to_datetime(until).date());
        let mut moments: BTreeSet<Timestamp> =
            zone.following(from).map(|change| change.timestamp()).take_while(|at| *at < until).collect();
        while day <= last {
            for time in &times {
                // When DST ends, a local time can occur twice.
                let twice = zone.to_ambiguous_timestamp(day.to_datetime(*time));
                moments.extend([twice.earlier(), twice.later()].into_iter().flatten());
            }
            let Ok(next) = day.tomorrow() else { break };
            day = next;
        }
        let mut was_open = self.is_open_at(zone.to_datetime(from));
        let after = moments.range((Bound::Excluded(from), Bound::Excluded(until)));
        let transition = |at: &Timestamp| {
            let is_open = self.is_open_at(zone.to_datetime(*at));
            (std::mem::replace(&mut was_open, is_open) != is_open).then_some((*at, is_open))
        };
        after.filter_map(transition).collect()
    }

    /// `listed` has the holidays of the schedule's lists.
    fn outcome_at(&self, now: DateTime, listed: &[(Date, String)]) -> &'static str {
        let is_holiday =
            |day: Date| self.is_holiday(day) || listed.iter().any(|(holiday, _)| *holiday == day);
        let (today, minute) = (now.date(), minute_of(now));
        // Yesterday's hours can extend past midnight.
        let opened = [(Some(today), minute), (today.yesterday().ok(), minute + DAY_MINUTES)];
        let mut opened = opened.into_iter().filter_map(|(day, minute)| Some((day?, minute)));
        if opened.any(|(day, minute)| !is_holiday(day) && self.is_open(day, minute)) {
            "open"
        } else if is_holiday(today) {
            "holiday"
        } else {
            "closed"
        }
    }

    /// Whether hours that start on `day` include `minute`, counted from that day's midnight.
    fn is_open(&self, day: Date, minute: u32) -> bool {
        self.open.iter().any(|opening| opening.contains(weekday(day), minute))
    }

    fn is_holiday(&self, day: Date) -> bool {
        self.holidays.iter().any(|holiday| holiday.falls_on(day))
    }
}

fn clock_time(minute: u32) -> Option<Time> {
    Time::new(i8::try_from(minute / 60).ok()?, i8::try_from(minute % 60).ok()?, 0, 0).ok()
}

fn minute_of(now: DateTime) -> u32 {
    u32::from(now.hour().unsigned_abs()) * 60 + u32::from(now.minute().unsigned_abs())
}

fn weekday(day: Date) -> u32 {
    u32::from(day.weekday().to_monday_zero_offset().unsigned_abs())
}

impl OpeningHours {
    fn contains(&self, weekday: u32, minute: u32) -> bool {
        let after_first = |day: u32| (day + 7 - self.first) % 7;
        let end = if self.to > self.from { self.to } else { self.to + DAY_MINUTES };
        after_first(weekday) <= after_first(self.last) && (self.from..end).contains(&minute)
    }

    fn parse(text: &str) -> Option<OpeningHours> {
        let (days, hours) = text.split_once(' ')?;
        let (first, last) = days.split_once('-').unwrap_or((days, days));
        let (from, to) = hours.trim().split_once('-')?;
        let day = |name: &str| {
            let at = DAYS.iter().position(|day| day.eq_ignore_ascii_case(name))?;
            u32::try_from(at).ok()
        };
        let opening = OpeningHours {
            first: day(first)?,
            last: day(last)?,
            from: time_of_day(from)?,
            to: time_of_day(to)?,
        };
        (opening.from != opening.to && opening.from < DAY_MINUTES).then_some(opening)
    }
}

/// Parses `HH:MM` into minutes since midnight. `24:00` is the end of the day.
fn time_of_day(text: &str) -> Option<u32> {
    let (hour, minute) = text.split_once(':')?;
    let number = |text: &str| {
        let is_number = (1..=2).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit());
        text.parse::<u32>().ok().filter(|_| is_number)
    };
    let (hour, minute) = (number(hour)?, number(minute).filter(|minute| *minute < 60)?);
    Some(hour * 60 + minute).filter(|minute| *minute <= DAY_MINUTES)
}

impl TryFrom<String> for OpeningHours {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let why =
            || format!("{text:?} is not a time range such as \"Mon-Fri 09:00-17:30\" or \"Sat 10:00-13:00\"");
        OpeningHours::parse(&text).ok_or_else(why)
    }
}

impl From<OpeningHours> for String {
    fn from(opening: OpeningHours) -> String {
        opening.to_string()
    }
}

impl fmt::Display for OpeningHours {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let day = |at: u32| usize::try_from(at).ok().and_then(|at| DAYS.get(at)).copied().unwrap_or("?");
        f.write_str(day(self.first))?;
        if self.last != self.first {
            write!(f, "-{}", day(self.last))?;
        }
        let OpeningHours { from, to, .. } = self;
        write!(f, " {:02}:{:02}-{:02}:{:02}", from / 60, from % 60, to / 60, to % 60)
    }
}

impl Holiday {
    fn falls_on(&self, day: Date) -> bool {
        let (year, month, of_month) = day_of(day);
        self.year.is_none_or(|of| of == year) && (self.month, self.day) == (month, of_month)
    }
}

fn day_of(day: Date) -> (u32, u32, u32) {
    let part = |part: i8| u32::from(part.unsigned_abs());
    (u32::from(day.year().unsigned_abs()), part(day.month()), part(day.day()))
}

impl TryFrom<String> for Holiday {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        // Validate a yearly date in a leap year, so that 02-29 is accepted.
        let (is_yearly, whole) =
            if text.len() == "12-25".len() { (true, format!("2024-{text}")) } else { (false, text.clone()) };
        let is_canonical = whole.len() == "2026-12-25".len();
        let day = whole.parse::<Date>().ok().filter(|_| is_canonical);
        let day =
            day.ok_or_else(|| format!("{text:?} is not a date such as 2026-12-25, or 12-25 for every year"))?;
        let (year, month, day) = day_of(day);
        Ok(Holiday { year: (!is_yearly).then_some(year), month, day })
    }
}

impl From<Holiday> for String {
    fn from(holiday: Holiday) -> String {
        let Holiday { year, month, day } = holiday;
        year.map_or_else(|| format!("{month:02}-{day:02}"), |year| format!("{year:04}-{month:02}-{day:02}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn schedule(open: &[&str], holidays: &[&str]) -> Schedule {
        let text = serde_json::json!({ "open": open, "holidays": holidays });
        serde_json::from_value(text).unwrap()
    }

    fn at(schedule: &Schedule, now: &str) -> String {
        let then = Then::new();
        assert_eq!(schedule.handle_event(&mut (), Event::Started, &then), [Action::GetLocalTime]);
        match &schedule.handle_event(&mut (), Event::LocalTime(now.parse().unwrap()), &then)[..] {
            [Action::End(outcome)] => outcome.clone(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn the_start_is_inclusive_and_the_end_is_exclusive() {
        // 2026-12-21 is a Monday.
        let office = schedule(&["Mon-Fri 09:00-17:30", "Sat 10:00-13:00"], &[]);
        for (now, outcome) in [
            ("2026-12-21T08:59:59", "closed"),
            ("2026-12-21T09:00:00", "open"),
            ("2026-12-25T17:29:59", "open"),
            ("2026-12-25T17:30:00", "closed"),
            ("2026-12-26T09:30:00", "closed"),
            ("2026-12-26T12:59:00", "open"),
            ("2026-12-27T12:00:00", "closed"),
        ] {
            assert_eq!(at(&office, now), outcome, "{now}");
        }
    }

    #[test]
    fn hours_past_midnight_belong_to_the_day_on_which_they_start() {
        let bar = schedule(&["Sat-Mon 20:00-02:00", "Thu 00:00-24:00"], &["2026-12-27"]);
        for (now, outcome) in [
            ("2026-12-26T19:59:00", "closed"),
            ("2026-12-27T01:59:00", "open"),
            ("2026-12-27T02:00:00", "holiday"),
            ("2026-12-27T21:00:00", "holiday"),
            ("2026-12-28T01:00:00", "closed"),
            ("2026-12-28T23:00:00", "open"),
            ("2026-12-29T01:00:00", "open"),
            ("2026-12-29T23:00:00", "closed"),
            ("2026-12-31T23:59:00", "open"),
            ("2027-01-01T00:00:00", "closed"),
        ] {
            assert_eq!(at(&bar, now), outcome, "{now}");
        }
    }

    #[test]
    fn a_holiday_without_a_year_recurs_and_falls_back_to_closed() {
        let shop = schedule(&["Mon-Sun 00:00-24:00"], &["12-25", "2027-03-26", "02-29"]);
        for (now, outcome) in [
            ("2026-12-25T12:00:00", "holiday"),
            ("2031-12-25T12:00:00", "holiday"),
            ("2027-03-26T12:00:00", "holiday"),
            ("2028-03-26T12:00:00", "open"),
            ("2028-02-29T12:00:00", "holiday"),
        ] {
            assert_eq!(at(&shop, now), outcome, "{now}");
        }
        assert_eq!(Schedule::fallback_outcome("holiday"), Some("closed"));
    }

    #[test]
    fn a_day_of_a_holiday_list_counts_like_a_holiday_of_the_schedule() {
        let lists = vec!["uk".to_owned()];
        let bar = Schedule { holiday_lists: lists.clone(), ..schedule(&["Mon-Sun 20:00-02:00"], &[]) };
        let take = |event| bar.handle_event(&mut (), event, &Then::new());
        for (now, outcome) in
            [("2026-12-25T01:00", "open"), ("2026-12-25T21:00", "holiday"), ("2026-12-26T01:00", "closed")]
        {
            let at: DateTime = now.parse().unwrap();
            assert_eq!(
                take(Event::LocalTime(at)),
                [Action::LookUp(Lookup::Holidays { lists: lists.clone(), at })]
            );
            let days = vec![(jiff::civil::date(2026, 12, 25), "Christmas Day".to_owned())];
            assert_eq!(
                take(Event::Fact(Fact::Holidays { at, days })),
                [Action::End(outcome.into())],
                "{now}"
            );
        }
    }

    #[test]
    fn transitions_follow_local_time_across_dst_changes() {
        let zone = TimeZone::get("Europe/Berlin").unwrap();
        let transitions = |schedule: &Schedule, from: &str, until: &str| {
            let found = schedule.transitions(&zone, from.parse().unwrap(), until.parse().unwrap());
            found.into_iter().map(|(at, is_open)| format!("{at} {is_open}")).collect::<Vec<_>>()
        };
        let office = schedule(&["Mon-Fri 08:00-18:00"], &["12-25"]);
        assert_eq!(
            transitions(&office, "2026-12-24T10:00:00Z", "2026-12-28T10:00:00Z"),
            ["2026-12-24T17:00:00Z false", "2026-12-28T07:00:00Z true"]
        );
        // DST ends on this night, so 02:00 to 03:00 occurs twice.
        let night = schedule(&["Sun 02:30-05:00"], &[]);
        assert_eq!(
            transitions(&night, "2026-10-24T22:00:00Z", "2026-10-25T12:00:00Z"),
            [
                "2026-10-25T00:30:00Z true",
                "2026-10-25T01:00:00Z false",
                "2026-10-25T01:30:00Z true",
                "2026-10-25T04:00:00Z false"
            ]
        );
    }

    #[test]
    fn hours_and_holidays_round_trip_and_invalid_ones_are_rejected() {
        let written = schedule(&["mon-fri 9:00-17:30", "Sat 10:00-13:00"], &["12-25", "2026-12-25"]);
        let text = serde_json::to_string(&written).unwrap();
        let expected =
            r#"{"open":["Mon-Fri 09:00-17:30","Sat 10:00-13:00"],"holidays":["12-25","2026-12-25"]}"#;
        assert_eq!(text, expected);
        for invalid in [
            "",
            "Mon",
            "Mon 09:00",
            "Mon 09:00-09:00",
            "Mon 9-17",
            "Mon 09:00-24:01",
            "Mon 24:00-02:00",
            "Mon 09:60-10:00",
            "Mon 09:00-+9:30",
            "Yes 09:00-17:00",
            "09:00-17:00",
        ] {
            assert!(OpeningHours::try_from(invalid.to_owned()).is_err(), "{invalid}");
        }
        for invalid in ["", "12-32", "02-30", "2026-02-29", "25.12.", "2026-12-25T10", "20261225", "Xmas!"] {
            assert!(Holiday::try_from(invalid.to_owned()).is_err(), "{invalid}");
        }
        assert!(Schedule::default().check(&Then::new()).is_err());
    }
}
