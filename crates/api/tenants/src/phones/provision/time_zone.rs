//! Describes an IANA time zone as phones need it: an offset and a yearly rule for daylight saving time (DST).
//!
//! The rule comes from the current year's transitions. Phones fetch it daily, so they follow a change of the law.

use jiff::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::{Offset, TimeZone};
use serde::Serialize;

/// The value of [`Transition::week`] for the last such weekday of the month.
const LAST_WEEK: i8 = 5;

#[derive(Debug, Serialize)]
pub(super) struct ZoneRule {
    /// The offset of standard time from UTC.
    offset_s: i32,
    /// That offset as `+05:30`.
    offset: String,
    dst: Option<Dst>,
    /// All of it as a POSIX `TZ` string.
    posix: String,
}

#[derive(Debug, Serialize)]
struct Dst {
    /// How far the clocks go forward.
    save_s: i32,
    start: Transition,
    end: Transition,
}

/// A yearly change of the clocks, in the local time before it.
#[derive(Debug, Serialize)]
struct Transition {
    month: i8,
    /// 1 to 4, or [`LAST_WEEK`].
    week: i8,
    /// 1 for Monday to 7 for Sunday.
    weekday: i8,
    hour: i8,
    /// The time of day as `02:00:00`.
    time: String,
}

impl ZoneRule {
    pub(super) fn of(name: &str, now: Timestamp) -> ZoneRule {
        let zone = TimeZone::get(name).unwrap_or(TimeZone::UTC);
        let (standard, dst) = daylight_saving(&zone, now).unzip();
        let offset_s = standard.unwrap_or_else(|| zone.to_offset(now)).seconds();
        // POSIX counts offsets westwards.
        let summer = dst.as_ref().map_or_else(String::new, |dst| {
            format!("DST{},{},{}", signed(-offset_s - dst.save_s), dst.start.posix(), dst.end.posix())
        });
        ZoneRule {
            offset_s,
            offset: signed(offset_s),
            dst,
            posix: format!("STD{}{summer}", signed(-offset_s)),
        }
    }
}

/// The standard offset and the DST rule, if the clocks go forward and back once this year.
fn daylight_saving(zone: &TimeZone, now: Timestamp) -> Option<(Offset, Dst)> {
    let year_of = |at: Timestamp| Offset::UTC.to_datetime(at).year();
    let new_year = Offset::UTC.to_timestamp(Date::new(year_of(now), 1, 1).ok()?.at(0, 0, 0, 0)).ok()?;
    let changes = zone.following(new_year).map(|change| (change.timestamp(), change.offset()));
    let changes: Vec<(Timestamp, Offset)> =
        changes.take_while(|(at, _)| year_of(*at) == year_of(now)).collect();
    let &[first, second] = changes.as_slice() else { return None };
    let ((start, summer), (end, standard)) =
        if first.1 > second.1 { (first, second) } else { (second, first) };
    let dst = Dst {
        save_s: summer.seconds() - standard.seconds(),
        start: Transition::at(standard.to_datetime(start)),
        end: Transition::at(summer.to_datetime(end)),
    };
    (second.1 == zone.to_offset(new_year)).then_some((standard, dst))
}

impl Transition {
    fn at(local: DateTime) -> Transition {
        let is_last = local.day() + 7 > local.days_in_month();
        Transition {
            month: local.month(),
            week: if is_last { LAST_WEEK } else { (local.day() - 1) / 7 + 1 },
            weekday: local.weekday().to_monday_one_offset(),
            hour: local.hour(),
            time: format!("{:02}:{:02}:00", local.hour(), local.minute()),
        }
    }

    fn posix(&self) -> String {
        format!("M{}.{}.{}/{}", self.month, self.week, self.weekday % 7, self.time)
    }
}

fn signed(seconds: i32) -> String {
    let (sign, minutes) = (if seconds < 0 { '-' } else { '+' }, seconds.unsigned_abs() / 60);
    format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rule_is_the_same_in_summer_and_winter_of_both_hemispheres() {
        for (name, posix) in [
            ("UTC", "STD+00:00"),
            ("Asia/Kolkata", "STD-05:30"),
            ("Europe/Berlin", "STD-01:00DST-02:00,M3.5.0/02:00:00,M10.5.0/03:00:00"),
            ("Europe/Dublin", "STD+00:00DST-01:00,M3.5.0/01:00:00,M10.5.0/02:00:00"),
            ("America/St_Johns", "STD+03:30DST+02:30,M3.2.0/02:00:00,M11.1.0/02:00:00"),
            ("Australia/Sydney", "STD-10:00DST-11:00,M10.1.0/02:00:00,M4.1.0/03:00:00"),
        ] {
            for now in ["2025-01-15T12:00:00Z", "2025-07-15T12:00:00Z"] {
                assert_eq!(ZoneRule::of(name, now.parse().unwrap()).posix, posix, "{name} at {now}");
            }
        }
    }
}
