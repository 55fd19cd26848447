//! The rules that give the dates of a holiday, such as `12-25` or `fourth Thursday of November`.

use jiff::ToSpan;
use jiff::civil::{Date, Weekday};

const ORDINALS: [(&str, i8); 6] =
    [("first", 1), ("second", 2), ("third", 3), ("fourth", 4), ("fifth", 5), ("last", -1)];
const WEEKDAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const MONTHS: [&str; 12] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
];
/// The most days by which a rule moves its date.
const OFFSET_MAX: i8 = 99;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DateRule {
    Once(Date),
    Yearly {
        month: i8,
        day: i8,
    },
    /// `nth` is -1 for the last such weekday. Without a month, the rule applies to each.
    Weekday {
        nth: i8,
        weekday: Weekday,
        month: Option<i8>,
        offset: i8,
    },
    Easter {
        offset: i8,
    },
}

/// As the end of a range, it is the last day of February in every year.
const LEAP_DAY: DateRule = DateRule::Yearly { month: 2, day: 29 };

impl DateRule {
    pub(super) fn parse(text: &str) -> Option<DateRule> {
        if text.starts_with(|c: char| c.is_ascii_digit()) {
            return DateRule::parse_date(text);
        }
        let text = text.to_ascii_lowercase();
        let (rule, offset) = text.split_at_checked(text.find(['+', '-']).unwrap_or(text.len()))?;
        let offset = if offset.is_empty() { 0 } else { offset.replace(' ', "").parse::<i8>().ok()? };
        if !(-OFFSET_MAX..=OFFSET_MAX).contains(&offset) {
            return None;
        }
        let words: Vec<&str> = rule.split_whitespace().collect();
        let (nth, weekday, month) = match words.as_slice() {
            ["easter"] => return Some(DateRule::Easter { offset }),
            [nth, weekday, "of", "every", "month"] => (*nth, *weekday, None),
            [nth, weekday, "of", month] => (*nth, *weekday, Some(number_in(&MONTHS, month)?)),
            _ => return None,
        };
        let (_, nth) = ORDINALS.into_iter().find(|(word, _)| *word == nth)?;
        let weekday = Weekday::from_monday_one_offset(number_in(&WEEKDAYS, weekday)?).ok()?;
        Some(DateRule::Weekday { nth, weekday, month, offset })
    }

    fn parse_date(text: &str) -> Option<DateRule> {
        if text.len() == "12-25".len() {
            // A leap year, so that 02-29 is accepted.
            let date: Date = format!("2024-{text}").parse().ok()?;
            return Some(DateRule::Yearly { month: date.month(), day: date.day() });
        }
        text.parse::<Date>().ok().filter(|date| date.to_string() == text).map(DateRule::Once)
    }

    /// The dates that the rule gives for a year, in order. An offset can move them into a neighbouring year.
    pub(super) fn dates_of(self, year: i16) -> Vec<Date> {
        let moved = |date: Date, offset: i8| date.checked_add(i32::from(offset).days()).ok();
        match self {
            DateRule::Once(date) => Vec::from_iter((date.year() == year).then_some(date)),
            DateRule::Yearly { month, day } => Vec::from_iter(Date::new(year, month, day).ok()),
            DateRule::Easter { offset } => Vec::from_iter(easter(year).and_then(|date| moved(date, offset))),
            DateRule::Weekday { nth, weekday, month, offset } => {
                let in_month =
                    |month: i8| Date::new(year, month, 1).ok()?.nth_weekday_of_month(nth, weekday).ok();
                let months = month.map_or(1..=12, |month| month..=month);
                months.filter_map(|month| moved(in_month(month)?, offset)).collect()
            }
        }
    }

    /// Whether a range can reach from this rule's date to that of `last`, and then lasts less than a year.
    pub(super) fn reaches(self, last: DateRule) -> bool {
        match (self, last) {
            (DateRule::Once(first), DateRule::Once(last)) => {
                first <= last && last < first.saturating_add(1.year())
            }
            (first, LEAP_DAY) => first.period() == Some(12),
            (first, last) => first.period().is_some() && first.period() == last.period(),
        }
    }

    /// The months after which the rule always gives another date.
    fn period(self) -> Option<u8> {
        match self {
            DateRule::Once(_) | LEAP_DAY | DateRule::Weekday { nth: 5, .. } => None,
            DateRule::Weekday { month: None, .. } => Some(1),
            DateRule::Yearly { .. } | DateRule::Weekday { .. } | DateRule::Easter { .. } => Some(12),
        }
    }

    /// The last day of the range that starts at `first`, if this rule gives its end.
    pub(super) fn end_of_range(self, first: Date) -> Option<Date> {
        let years = first.year() - 1..=first.year() + 1;
        let in_year = |year| match self {
            LEAP_DAY => Vec::from_iter(Date::new(year, 2, 1).ok().map(Date::last_of_month)),
            rule => rule.dates_of(year),
        };
        let last = years.flat_map(in_year).find(|last| *last >= first)?;
        // Two rules can swap their order in some years, as Easter and 1 April do. That range is empty, not nearly a year.
        let longest: i32 = if self.period() == Some(1) { 21 } else { 300 };
        (matches!(self, DateRule::Once(_)) || last <= first.saturating_add(longest.days())).then_some(last)
    }
}

/// The position, from 1, of a name or of its first three letters.
fn number_in(names: &[&str], word: &str) -> Option<i8> {
    let at = names.iter().position(|name| *name == word || name.get(..3) == Some(word))?;
    i8::try_from(at + 1).ok()
}

/// Easter Sunday of the Western churches, by the anonymous Gregorian algorithm.
fn easter(year: i16) -> Option<Date> {
    let (golden, century, rest) = (year % 19, year / 100, year % 100);
    let full_moon = (19 * golden + century - century / 4 - (century - (century + 8) / 25 + 1) / 3 + 15) % 30;
    let to_sunday = (32 + 2 * (century % 4) + 2 * (rest / 4) - full_moon - rest % 4) % 7;
    let days = full_moon + to_sunday - 7 * ((golden + 11 * full_moon + 22 * to_sunday) / 451) + 114;
    Date::new(year, i8::try_from(days / 31).ok()?, i8::try_from(days % 31 + 1).ok()?).ok()
}
