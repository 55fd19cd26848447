//! A timetable: the weekly times at which something happens. It is a [`Schedule`] whose hours last a minute each.

use jiff::civil::{Date, DateTime};
use serde::{Deserialize, Serialize};
use tandem_encoding::Record;
use utoipa::ToSchema;

use super::{DAY_MINUTES, Holiday, OpeningHours, Schedule, clock_time, time_of_day, weekday};
use crate::{Reason, reason};

/// The weekly times at which something happens, in the tenant's time zone. Weekdays and holidays are written as in
/// opening hours.
#[derive(Debug, Clone, PartialEq, Eq, Default, Record, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Timetable {
    /// Times. 1 to 100 entries, each a weekday or a range of weekdays, and a time.
    /// Example: `["Mon-Fri 08:55", "Sat 10:00"]`.
    #[n(1)]
    #[schema(value_type = Vec<String>)]
    pub times: Vec<WeeklyTime>,
    /// Holidays. Up to 100 days on which nothing happens: a date, or a month and day for every year.
    /// Example: `["2027-03-26", "12-25"]`.
    #[n(2)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    pub holidays: Vec<Holiday>,
    /// Holiday lists. Up to 10 of the tenant's `holiday_lists`, whose days count as holidays too.
    /// Example: `["england"]`.
    #[n(3)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub holiday_lists: Vec<String>,
}

/// A time of day on a range of weekdays.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct WeeklyTime(#[n(1)] OpeningHours);

impl Timetable {
    pub fn validate(&self) -> Result<(), Reason> {
        if self.times.is_empty() {
            return Err(
                reason!(Required as expects(example = "Mon-Fri 08:55"), "has no `times`, such as \"{example}\""),
            );
        }
        let (holidays, holiday_lists) = (self.holidays.clone(), self.holiday_lists.clone());
        Schedule { open: self.times.iter().map(|time| time.0).collect(), holidays, holiday_lists }.validate()
    }

    /// The times of a day, in any order. The caller looks up the holiday lists.
    pub fn on(&self, day: Date) -> impl Iterator<Item = DateTime> {
        let is_holiday = self.holidays.iter().any(|holiday| holiday.falls_on(day));
        let due =
            self.times.iter().filter(move |time| !is_holiday && time.0.contains(weekday(day), time.0.from));
        due.filter_map(move |time| Some(day.to_datetime(clock_time(time.0.from)?)))
    }
}

impl TryFrom<String> for WeeklyTime {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let parse = || {
            let (days, time) = text.split_once(' ')?;
            let from = time_of_day(time.trim()).filter(|minute| *minute < DAY_MINUTES)?;
            Some(OpeningHours { from, to: from + 1, ..OpeningHours::parse(&format!("{days} 00:00-24:00"))? })
        };
        parse()
            .map(WeeklyTime)
            .ok_or_else(|| format!("{text:?} is not a time such as \"Mon-Fri 08:55\" or \"Sat 10:00\""))
    }
}

impl From<WeeklyTime> for String {
    fn from(time: WeeklyTime) -> String {
        let range = time.0.to_string();
        range.rsplit_once('-').map_or(range.as_str(), |(start, _)| start).to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_written_as_it_was_read() {
        for text in ["Mon-Fri 08:55", "Sat 00:00", "Sat-Mon 23:59"] {
            assert_eq!(String::from(WeeklyTime::try_from(text.to_owned()).unwrap()), text);
        }
        for text in ["08:55", "Mon 24:00", "Mon 08:55-09:00", "Monday 08:55", "Mon 8"] {
            assert!(WeeklyTime::try_from(text.to_owned()).is_err(), "{text}");
        }
    }
}
