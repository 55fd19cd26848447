//! Dates and times as files write them. A time without an offset is in UTC.

use jiff::civil::{Date, Time};
use jiff::tz::{Offset, TimeZone};
use tandem_state::names::fold;
use tandem_state::{ClusterTime, Message};

use crate::{Answer, advise};

/// The starts of the months' names in English, German, French, Spanish, Italian, Portuguese, Dutch and Swedish.
const MONTHS: [&str; 12] = [
    "jan ene gen",
    "feb fev",
    "mar mrz mrt maa",
    "apr avr abr",
    "may mai mag mei maj",
    "jun juin giu",
    "jul juil lug",
    "aug aou ago",
    "sep set",
    "oct okt ott out",
    "nov",
    "dec dez dic",
];
/// The usual abbreviations of time zones: the hours from UTC, and the zone that a header means by a standard time.
const ZONES: [(&str, i8, &str); 20] = [
    ("WET", 0, "Europe/Lisbon"),
    ("WEST", 1, ""),
    ("BST", 1, ""),
    ("CET", 1, "Europe/Paris"),
    ("CEST", 2, ""),
    ("MEZ", 1, "Europe/Berlin"),
    ("MESZ", 2, ""),
    ("EET", 2, "Europe/Helsinki"),
    ("EEST", 3, ""),
    ("EST", -5, "America/New_York"),
    ("EDT", -4, ""),
    ("CST", -6, "America/Chicago"),
    ("CDT", -5, ""),
    ("MST", -7, "America/Denver"),
    ("MDT", -6, ""),
    ("PST", -8, "America/Los_Angeles"),
    ("PDT", -7, ""),
    ("AEST", 10, "Australia/Sydney"),
    ("AEDT", 11, ""),
    ("JST", 9, ""),
];
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const DAY_MS: u64 = 24 * 3_600_000;

/// The order of day and month in a date such as `01/03/2027`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    DayFirst,
    MonthFirst,
}

impl Order {
    /// Adds both answers to a question, this one first. `option` is their name in a mapping.
    pub(crate) fn offer(self, question: Message, option: &str) -> Message {
        let [one, other] = if self == Order::DayFirst { ["dmy", "mdy"] } else { ["mdy", "dmy"] };
        advise!(question, "; use {} or {}", Answer::word(option, one), Answer::word(option, other))
    }
}

/// The start or the end of a row's validity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bound {
    Start,
    /// A date without a time includes that day.
    End,
}

/// The order that a date reveals: only one is possible, or it has dots, which follow the day.
pub(crate) fn revealed_order(cell: &str) -> Option<Order> {
    if !cell.bytes().take(3).any(|byte| b"/.-".contains(&byte)) {
        return None;
    }
    match [Order::DayFirst, Order::MonthFirst].map(|order| parse(cell, order, Bound::Start).is_some()) {
        [true, false] => Some(Order::DayFirst),
        [false, true] => Some(Order::MonthFirst),
        _ => cell.bytes().take(3).any(|byte| byte == b'.').then_some(Order::DayFirst),
    }
}

pub(crate) fn parse(cell: &str, order: Order, bound: Bound) -> Option<ClusterTime> {
    date_first(cell, order, bound).or_else(|| date_first(&with_date_first(cell)?, order, bound))
}

/// Whether a date with a time has its own offset. The name of each zone has a T or a Z.
pub(crate) fn has_offset(cell: &str) -> bool {
    let after_hour = cell.split_once(':').map_or("", |(_, rest)| rest);
    let is_date =
        |word: &&str| word.len() > 7 && word.starts_with(char::is_numeric) && !word.contains([':', '.']);
    let mut words = after_hour.split(' ').enumerate().filter(|(at, word)| *at == 0 || !is_date(word));
    words.any(|(_, word)| word.contains(['+', '-', 'Z', 'z', 'T', 't']))
}

/// The usual order of `13:00:05 PST 2026-11-22` or `Sun Nov 22 13:00:05 UTC 2026`.
fn with_date_first(cell: &str) -> Option<String> {
    let (rest, last) = cell.rsplit_once(' ')?;
    let (before, time) =
        rest.split_at_checked(rest.get(..rest.find(':')?)?.rfind(' ').map_or(0, |at| at + 1))?;
    Some(format!("{before}{last} {time}"))
}

fn date_first(cell: &str, order: Order, bound: Bound) -> Option<ClusterTime> {
    let (date, time) = match cell.find(':') {
        Some(colon) => cell.split_at_checked(cell.get(..colon)?.rfind([' ', 'T'])?)?,
        None => (cell, ""),
    };
    let (clock, offset) =
        if time.is_empty() { (Time::midnight(), Offset::UTC) } else { time_of_day(time.get(1..)?)? };
    let at =
        offset.to_timestamp(day(date, order)?.min(Date::constant(9000, 1, 1)).to_datetime(clock)).ok()?;
    let at = ClusterTime(u64::try_from(at.as_millisecond()).unwrap_or(0));
    Some(match bound {
        Bound::End if time.is_empty() => at.plus_ms(DAY_MS),
        Bound::End if clock.second() == 59 => at.plus_ms(1_000),
        _ => at,
    })
}

/// Reads `20261014130005`, `20261014T130005Z`, or the seconds or milliseconds since 1970. Also tells whether the text
/// has its own offset.
pub(crate) fn without_colons(text: &str) -> Option<(ClusterTime, bool)> {
    let compact = || {
        let (date, time) = text.split_at_checked(8)?;
        let (time, zone) = time.trim_start_matches(['T', ' ']).split_at_checked(6)?;
        let (hour, minute, second) = (time.get(..2)?, time.get(2..4)?, time.get(4..)?);
        let time =
            date_first(&format!("{date} {hour}:{minute}:{second}{zone}"), Order::DayFirst, Bound::Start)?;
        Some((time, zone.contains(|c: char| c != '.' && !c.is_ascii_digit())))
    };
    let whole = text.split('.').next()?;
    match (whole.len(), whole.parse::<u64>()) {
        (10, Ok(seconds)) => Some((ClusterTime(seconds * 1_000), true)),
        (13, Ok(ms)) => Some((ClusterTime(ms), true)),
        _ => compact(),
    }
}

/// The date in a cell, without any time that follows it.
pub(crate) fn day_of(cell: &str, order: Order) -> Option<Date> {
    if cell.bytes().take_while(u8::is_ascii_digit).count() == 14 && cell.starts_with("20") {
        return without_colons(cell.get(..14)?).and_then(|_| day(cell.get(..8)?, order));
    }
    let before_time = cell.split_once(':').and_then(|(start, _)| start.rsplit_once([' ', 'T']));
    day(before_time.map_or(cell, |(date, _)| date), order)
}

fn day(text: &str, order: Order) -> Option<Date> {
    let is_weekday = |part: &&str| {
        part.get(..3).is_some_and(|start| WEEKDAYS.iter().any(|day| day.eq_ignore_ascii_case(start)))
    };
    let mut split =
        text.split(['-', '/', '.', ',', ' ']).filter(|part| !part.is_empty()).skip_while(is_weekday);
    let parts = match [split.next(), split.next(), split.next(), split.next()] {
        [Some(all), None, ..] if all.get(2..5).and_then(month_name).is_some() => {
            [all.get(..2)?, all.get(2..5)?, all.get(5..)?]
        }
        [Some(all), None, ..] if all.len() == 8 => [all.get(..4)?, all.get(4..6)?, all.get(6..)?],
        [Some(first), Some(second), Some(third), None] => [first, second, third],
        _ => return None,
    };
    let (year, month, day) = match parts {
        [year, month, day] if year.len() == 4 && month_name(year).is_none() => (year, month, day),
        [day, month, year] if month_name(month).is_some() => (year, month, day),
        [month, day, year] if month_name(month).is_some() || order == Order::MonthFirst => (year, month, day),
        [day, month, year] => (year, month, day),
    };
    let century = [(2, 2000), (4, 0)].into_iter().find(|(digits, _)| *digits == year.len())?.1;
    Date::new(
        year.parse::<i16>().ok()? + century,
        month_name(month).or(month.parse().ok())?,
        day.parse().ok()?,
    )
    .ok()
}

fn month_name(word: &str) -> Option<i8> {
    let word = word.starts_with(char::is_alphabetic).then(|| fold(word))?;
    let mut months = (1..).zip(MONTHS);
    months
        .find(|(_, starts)| starts.split(' ').any(|start| word.starts_with(start)))
        .map(|(number, _)| number)
}

/// Parses `14:30`, `2:30:00 PM`, `14:30:00Z` or `14:30 +02:00`.
pub(crate) fn time_of_day(text: &str) -> Option<(Time, Offset)> {
    let end = text.find(|c: char| !c.is_ascii_digit() && !":.".contains(c)).unwrap_or(text.len());
    let (clock, rest) = text.split_at_checked(end)?;
    let mut numbers = clock.split('.').next()?.split(':').map(|number| number.parse::<i8>().ok());
    let (hour, minute, second) = (numbers.next()??, numbers.next()??, numbers.next().unwrap_or(Some(0))?);
    let rest = rest.trim().to_ascii_uppercase();
    let (hour, zone) = match (rest.strip_prefix("AM"), rest.strip_prefix("PM")) {
        (Some(zone), _) => (hour % 12, zone),
        (_, Some(zone)) => (hour % 12 + 12, zone),
        _ => (hour, rest.as_str()),
    };
    Some((Time::new(hour, minute, second, 0).ok()?, offset(zone.trim())?))
}

/// The zone that a text such as `UTC+1`, `CET` or `Europe/Paris` is.
pub(crate) fn zone(text: &str) -> Option<TimeZone> {
    let fixed = offset(text).filter(|_| !text.is_empty()).map(TimeZone::fixed);
    fixed.or_else(|| TimeZone::get(text).ok().filter(|_| text.contains('/')))
}

/// The zone that a header such as `Start (UTC+1)` names. There, `CET` includes its summer time.
pub(crate) fn zone_in(header: &str) -> Option<TimeZone> {
    let header = header.replace(" +", "+").replace("UTC -", "UTC-").replace("GMT -", "GMT-");
    let words =
        header.split([' ', '(', ')', '[', ']', ',']).filter(|word| word.starts_with(char::is_alphabetic));
    words.flat_map(|word| std::iter::once(word).chain(word.split(['_', '-', '.']))).find_map(|word| {
        let region =
            ZONES.iter().find(|(name, ..)| *name == word).and_then(|(.., name)| TimeZone::get(name).ok());
        region.or_else(|| {
            zone(if ["utc", "gmt"].contains(&&*word.to_ascii_lowercase()) { "UTC" } else { word })
        })
    })
}

fn offset(zone: &str) -> Option<Offset> {
    if let Some((_, hours, _)) = ZONES.iter().find(|(name, ..)| *name == zone) {
        return Offset::from_hours(*hours).ok();
    }
    let zone =
        zone.trim_start_matches("UTC").trim_start_matches("GMT").trim_start_matches('Z').replace(':', "");
    if zone.is_empty() {
        return Some(Offset::UTC);
    }
    let number = i32::from(zone.parse::<i16>().ok().filter(|_| zone.starts_with(['+', '-']))?);
    let minutes = if zone.len() <= 3 { number * 60 } else { number / 100 * 60 + number % 100 };
    Offset::from_seconds(minutes * 60).ok()
}
