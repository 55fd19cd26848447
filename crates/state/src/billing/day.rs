//! Calendar days, and the running day of a time zone as `apply` knows it.

use std::fmt;
use std::str::FromStr;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use tandem_encoding::Record;

use crate::bounds::DAY_MS;
use crate::ids::ClusterTime;

/// A date, as the days since 1970-01-01.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Day(pub u32);

fn timestamp(time: ClusterTime) -> Timestamp {
    i64::try_from(time.0).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or(Timestamp::MAX)
}

impl Day {
    pub fn in_utc(time: ClusterTime) -> Day {
        Day(u32::try_from(time.0 / DAY_MS).unwrap_or(u32::MAX))
    }

    /// The time zone data changes between releases, so `apply` must not call this.
    pub fn in_zone(time: ClusterTime, zone: &TimeZone) -> Day {
        zone.to_datetime(timestamp(time)).date().into()
    }

    pub fn date(self) -> Date {
        TimeZone::UTC.to_datetime(timestamp(ClusterTime(u64::from(self.0) * DAY_MS))).date()
    }

    /// The first instant of the day. `apply` must not call this.
    pub fn start_in(self, zone: &TimeZone) -> ClusterTime {
        let start = self.date().to_zoned(zone.clone()).map_or(Timestamp::MAX, |start| start.timestamp());
        ClusterTime(start.as_millisecond().try_into().unwrap_or(0))
    }

    #[must_use]
    pub fn plus(self, days: i64) -> Day {
        Day(u32::try_from(i64::from(self.0).saturating_add(days).max(0)).unwrap_or(u32::MAX))
    }
}

impl From<Date> for Day {
    fn from(date: Date) -> Day {
        Day(0).plus(date.duration_since(Date::constant(1970, 1, 1)).as_hours() / 24)
    }
}

impl fmt::Display for Day {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.date().fmt(f)
    }
}

impl FromStr for Day {
    type Err = &'static str;

    /// Accepts only the form `2027-01-31`.
    fn from_str(text: &str) -> Result<Day, Self::Err> {
        let date = text.parse::<Date>().ok().filter(|date| date.to_string() == text);
        date.map(Day::from).ok_or("is not a date such as 2027-01-31")
    }
}

impl serde::Serialize for Day {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> serde::Deserialize<'de> for Day {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Day, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// A day in some time zone, and its end. From it `apply` counts other days without time zone data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct LocalDay {
    #[n(1)]
    day: Day,
    #[n(2)]
    #[calendar_date]
    ends: ClusterTime,
}

impl LocalDay {
    pub fn in_zone(time: ClusterTime, zone: &TimeZone) -> LocalDay {
        let day = Day::in_zone(time, zone);
        LocalDay { day, ends: day.plus(1).start_in(zone) }
    }

    /// Takes each other day to have 24 hours.
    pub(super) fn day_at(self, time: ClusterTime) -> Day {
        let days = (i128::from(time.0) - i128::from(self.ends.0)).div_euclid(DAY_MS.into()) + 1;
        self.day.plus(days.try_into().unwrap_or(0))
    }

    /// Takes each other day to have 24 hours.
    pub(super) fn end_of(self, day: Day) -> ClusterTime {
        let ms = (i64::from(day.0) - i64::from(self.day.0)).saturating_mul(DAY_MS.cast_signed());
        ClusterTime(self.ends.0.saturating_add_signed(ms))
    }

    /// The day of a time that is not before this day.
    pub(super) fn day_from(self, time: ClusterTime) -> Day {
        self.day_at(time).max(self.day)
    }
}

/// The running day of a tenant, and that of its issuer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct LocalDays {
    #[n(1)]
    pub tenant: LocalDay,
    #[n(2)]
    pub issuer: LocalDay,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> ClusterTime {
        ClusterTime(text.parse::<Timestamp>().unwrap().as_millisecond().try_into().unwrap())
    }

    #[test]
    fn a_day_has_one_written_form() {
        assert_eq!(
            "2028-02-29".parse::<Day>().map(|day| day.plus(1).to_string()).as_deref(),
            Ok("2028-03-01")
        );
        assert!(
            ["2027-02-29", "20270101", "2027-01-01T00:00"].iter().all(|text| text.parse::<Day>().is_err())
        );
    }

    #[test]
    fn a_day_of_25_hours_keeps_its_date_from_its_first_hour_to_its_last() {
        let zone = TimeZone::get("Europe/Berlin").unwrap();
        let long = LocalDay::in_zone(at("2027-10-30T22:00:01Z"), &zone);
        let times =
            ["2027-10-30T22:00:01Z", "2027-10-31T22:59:59Z", "2027-10-31T23:00:00Z", "2027-11-03T12:00:00Z"];
        let days = times.map(|time| long.day_from(at(time)).to_string());
        assert_eq!(days, ["2027-10-31", "2027-10-31", "2027-11-01", "2027-11-03"]);
    }
}
