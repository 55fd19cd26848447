//! Reads the time conditions of FreeSWITCH's XML dialplan.

use jiff::civil::DateTime;

use crate::model::Period;

const WEEKDAYS: [&str; 7] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
const PERIODS_MAX: usize = 64;

/// Reads the two ends of a range as minutes since midnight.
type Minutes<'a> = dyn Fn(&str, &str) -> Option<(u16, u16)> + 'a;

/// The fields whose meaning the dump does not settle, or Tandem does not have.
pub(super) const APPROXIMATIONS: [(&str, &str); 2] = [
    ("mweek", "counts weeks from the first of the month, and not from Sundays"),
    ("date-time", "is read as local time; some versions of FusionPBX store it in UTC"),
];

/// The periods in which all conditions hold, or the field that cannot be read.
pub(super) fn periods<'a>(conditions: &[(&'a str, &str)]) -> Result<Vec<Period>, &'a str> {
    let (mut period, mut minutes, mut spans) = (Period::default(), vec![None], vec![None]);
    let mut seen = Vec::new();
    for (field, value) in conditions {
        let small = |most| {
            numbers(value, 1, most)
                .map(|all| all.into_iter().filter_map(|one| u8::try_from(one).ok()).collect::<Vec<u8>>())
        };
        let ranges = |range: &Minutes<'_>| {
            let each = value.split(',').map(|one| one.split_once('-').unwrap_or((one, one)));
            each.map(|(from, to)| {
                range(from.trim(), to.trim()).filter(|(from, to)| *from < 1_440 && *to <= 1_440).map(Some)
            })
            .collect::<Option<Vec<_>>>()
        };
        let number = |text: &str| text.parse::<u16>().ok().filter(|number| *number <= 1_440);
        let (part, read) = match *field {
            "wday" => (
                "weekdays",
                small(7).map(|all| period.weekdays = all.into_iter().map(|day| (day + 5) % 7 + 1).collect()),
            ),
            "mon" => ("months", small(12).map(|all| period.months = all)),
            "mday" => ("days", small(31).map(|all| period.days = all)),
            "mweek" => (
                "days",
                small(6).map(|all| {
                    period.days = all.into_iter().flat_map(|week| week * 7 - 6..=week * 7).collect()
                }),
            ),
            "year" => ("years", numbers(value, 2_000, 2_200).map(|all| period.years = all)),
            // The first minute of the day is 1, and the end is inclusive.
            "minute-of-day" => (
                "minutes",
                ranges(&|from, to| Some((number(from)?.saturating_sub(1), number(to)?)))
                    .map(|all| minutes = all),
            ),
            "hour" => (
                "minutes",
                ranges(&|from, to| {
                    Some((number(from)?.checked_mul(60)?, (number(to)? + 1).checked_mul(60)?))
                })
                .map(|all| minutes = all),
            ),
            "time-of-day" => {
                ("minutes", ranges(&|from, to| Some((clock(from)?, clock(to)?))).map(|all| minutes = all))
            }
            "date-time" => (
                "span",
                value.split(',').map(|one| span(one).map(Some)).collect::<Option<_>>().map(|all| spans = all),
            ),
            _ => ("", None),
        };
        if read.is_none() || seen.contains(&part) || minutes.len().saturating_mul(spans.len()) > PERIODS_MAX {
            return Err(field);
        }
        seen.push(part);
    }
    let both = minutes.iter().flat_map(|minutes| spans.iter().map(move |between| (*minutes, *between)));
    Ok(both.map(|(minutes, between)| Period { minutes, between, ..period.clone() }).collect())
}

/// A list such as `2-6,1`. A range can pass the end, as `6-2` does.
fn numbers(list: &str, least: i16, most: i16) -> Option<Vec<i16>> {
    let number = |text: &str| {
        let named =
            WEEKDAYS.iter().zip(1..).find(|(name, _)| most == 7 && text.trim().eq_ignore_ascii_case(name));
        named
            .map(|(_, day)| day)
            .or_else(|| text.trim().parse().ok())
            .filter(|number| (least..=most).contains(number))
    };
    let mut all = std::collections::BTreeSet::new();
    for range in list.split(',') {
        let (from, to) = range.split_once('-').unwrap_or((range, range));
        let (from, to) = (number(from)?, number(to)?);
        all.extend(
            (least..=most).filter(|one| {
                if from <= to { (from..=to).contains(one) } else { *one >= from || *one <= to }
            }),
        );
    }
    Some(all.into_iter().collect())
}

fn clock(text: &str) -> Option<u16> {
    let mut parts = text.split(':').map(|part| part.parse::<u8>().ok().map(u16::from));
    Some(parts.next()?? * 60 + parts.next()??)
}

fn span(text: &str) -> Option<(DateTime, DateTime)> {
    let (from, to) = text.split_once('~')?;
    from.trim().parse().ok().zip(to.trim().parse().ok())
}
