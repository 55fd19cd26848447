//! Effective and end dates as sheets write them. A time without an offset is in UTC.

use jiff::civil::{Date, Time};
use jiff::tz::Offset;
use tandem_state::ClusterTime;

const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const DAY_MS: u64 = 24 * 3_600_000;

/// The order of day and month in a date such as `01/03/2027`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    DayFirst,
    MonthFirst,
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

pub(crate) fn day(text: &str, order: Order) -> Option<Date> {
    let is_weekday = |part: &&str| {
        part.get(..3).is_some_and(|start| WEEKDAYS.iter().any(|day| day.eq_ignore_ascii_case(start)))
    };
    let mut split =
        text.split(['-', '/', '.', ',', ' ']).filter(|part| !part.is_empty()).skip_while(is_weekday);
    let parts = match [split.next(), split.next(), split.next(), split.next()] {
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
    let start = word.get(..3)?;
    (1..).zip(MONTHS).find(|(_, name)| name.eq_ignore_ascii_case(start)).map(|(number, _)| number)
}

/// Parses `14:30`, `2:30:00 PM`, `14:30:00Z` or `14:30 +02:00`.
fn time_of_day(text: &str) -> Option<(Time, Offset)> {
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

fn offset(zone: &str) -> Option<Offset> {
    let zone =
        zone.trim_start_matches("UTC").trim_start_matches("GMT").trim_start_matches('Z').replace(':', "");
    if zone.is_empty() {
        return Some(Offset::UTC);
    }
    let number = i32::from(zone.parse::<i16>().ok().filter(|_| zone.starts_with(['+', '-']))?);
    let minutes = if zone.len() <= 3 { number * 60 } else { number / 100 * 60 + number % 100 };
    Offset::from_seconds(minutes * 60).ok()
}
