//! Turns a time condition into a chain of `schedule` steps. A period with dates tests a holiday list first.

use jiff::ToSpan;
use jiff::civil::{Date, date};
use serde_json::{Value, json};

use super::Writer;
use super::draft::List;
use super::flows::Flow;
use crate::model::{Hours, Period};
use crate::report::Item;

const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
const DAY: u16 = 1_440;
const ALWAYS: &str = "Mon-Sun 00:00-24:00";
/// A yearly range of a holiday list can have 300 days.
const RANGE_MAX: usize = 300;
const DAYS_MAX: usize = 20 * 366;

/// Opening hours, which apply on all days or on the listed ones.
struct Test {
    open: Vec<String>,
    days: Option<Vec<Value>>,
}

impl Writer<'_> {
    /// Returns the first step.
    pub(super) fn build_hours(&mut self, item: Item, hours: &Hours, flow: &mut Flow) -> String {
        let mut next = flow.step_for(&self.resolve(item, &hours.otherwise));
        for (case, (periods, target)) in hours.cases.iter().enumerate().rev() {
            let matched = flow.step_for(&self.resolve(item, target));
            let (tests, is_cut) = tests(periods);
            if is_cut {
                self.note(item, "A range of dates is cut to 20 years.");
            }
            for (nth, Test { open, days }) in tests.into_iter().enumerate().rev() {
                let (step, mut first) = (format!("{}-{}", case + 1, nth + 1), matched.clone());
                if open != [ALWAYS] || days.is_none() {
                    first = format!("hours-{step}");
                    let then = [("open", matched.clone()), ("closed", next.clone())];
                    flow.link(&first, json!({"schedule": {"open": open}}), &then);
                }
                if let Some(days) = days {
                    let name = format!("{}-{step}", flow.name());
                    let list = self.names.new_name(List::HolidayLists, &name, &name);
                    if let Err(why) = self.try_create(
                        item,
                        List::HolidayLists,
                        json!({"name": list, "days": days}),
                        json!({}),
                    ) {
                        self.note(item, format!("A rule with dates is left out: {why}."));
                        continue;
                    }
                    let then = [("holiday", first), ("open", next)];
                    first = format!("dates-{step}");
                    flow.link(
                        &first,
                        json!({"schedule": {"open": [ALWAYS], "holiday_lists": [list]}}),
                        &then,
                    );
                }
                next = first;
            }
        }
        next
    }
}

/// The periods that can match at all. Those with the same dates, or the same hours, share a test.
fn tests(periods: &[Period]) -> (Vec<Test>, bool) {
    let (mut tests, mut is_cut) = (Vec::<Test>::new(), false);
    for period in periods {
        for (span, minutes) in parts(period) {
            let (open, days) = (open(period, minutes), days(period, span, &mut is_cut));
            if open.is_empty() || days.as_ref().is_some_and(Vec::is_empty) {
                continue;
            }
            let has_room = |known: &Test| {
                known.open.len() < 80 && known.days.iter().chain(&days).map(Vec::len).sum::<usize>() <= 200
            };
            let fits = |known: &&mut Test| {
                known.days == days || (known.open == open && known.days.is_some() && days.is_some())
            };
            match tests.iter_mut().filter(|known| has_room(known)).find(fits) {
                Some(known) if known.days == days => known.open.extend(open),
                Some(known) => known.days.get_or_insert_default().extend(days.unwrap_or_default()),
                None => tests.push(Test { open, days }),
            }
        }
    }
    (tests, is_cut)
}

type Part = (Option<(Date, Date)>, (u16, u16));

/// Cuts `between` into its first day, its whole days and its last day, each with its minutes.
fn parts(period: &Period) -> Vec<Part> {
    let Some((start, end)) = period.between else { return vec![(None, (0, DAY))] };
    let [from, to] = [start, end]
        .map(|at| u16::from(at.hour().unsigned_abs()) * 60 + u16::from(at.minute().unsigned_abs()));
    let (first, last) = (start.date(), end.date());
    if first >= last {
        return vec![(Some((first, last)), (from, to))];
    }
    let whole = (first.saturating_add(i64::from(from > 0).days()), last.saturating_sub(1.day()));
    let mut parts = vec![(Some(whole), (0, DAY)), (Some((last, last)), (0, to))];
    parts.extend((from > 0).then_some((Some((first, first)), (from, DAY))));
    parts
}

/// In the sources, both parts of a range that passes midnight are on the listed weekdays.
fn open(period: &Period, (earliest, latest): (u16, u16)) -> Vec<String> {
    let ranges = match period.minutes.unwrap_or((0, DAY)) {
        (from, to) if to < from => vec![(0, to), (from, DAY)],
        range => vec![range],
    };
    let mut runs: Vec<(&str, &str, u8)> = Vec::new();
    for (name, day) in WEEKDAYS.into_iter().zip(1..).filter(|(_, day)| allows(&period.weekdays, day)) {
        match runs.last_mut() {
            Some(run) if run.2 + 1 == day => *run = (run.0, name, day),
            _ => runs.push((name, name, day)),
        }
    }
    let clock = |minute: u16| format!("{:02}:{:02}", minute / 60, minute % 60);
    let ranges = ranges
        .into_iter()
        .map(|(from, to)| (from.max(earliest), to.min(latest)))
        .filter(|(from, to)| from < to);
    let entries =
        ranges.flat_map(|(from, to)| runs.iter().map(move |(first, last, _)| (first, last, from, to)));
    let days =
        |first: &str, last: &str| if first == last { first.to_owned() } else { format!("{first}-{last}") };
    entries
        .map(|(first, last, from, to)| format!("{} {}-{}", days(first, last), clock(from), clock(to)))
        .collect()
}

/// The entries of a holiday list. `None` if the period has no dates.
fn days(period: &Period, span: Option<(Date, Date)>, is_cut: &mut bool) -> Option<Vec<Value>> {
    let years = period.years.iter().min().zip(period.years.iter().max());
    let span = span.or_else(|| {
        years.and_then(|(from, to)| Date::new(*from, 1, 1).ok().zip(Date::new(*to, 12, 31).ok()))
    });
    if span.is_none() && years.is_none() && period.months.is_empty() && period.days.is_empty() {
        return None;
    }
    // A leap year has all days that can recur.
    let (first, last) = span.unwrap_or((date(2024, 1, 1), date(2024, 12, 31)));
    let mut all = first.series(1.day()).take_while(|day| *day <= last);
    let mut runs: Vec<(Date, Date, usize)> = Vec::new();
    for day in all.by_ref().take(DAYS_MAX) {
        let is_listed = allows(&period.months, &day.month().unsigned_abs())
            && allows(&period.days, &day.day().unsigned_abs());
        match runs.last_mut() {
            _ if !is_listed || !allows(&period.years, &day.year()) => {}
            Some(run) if run.1.tomorrow().ok() == Some(day) && run.2 < RANGE_MAX => {
                *run = (run.0, day, run.2 + 1)
            }
            _ => runs.push((day, day, 1)),
        }
    }
    *is_cut |= all.next().is_some();
    let text = |day: Date| if span.is_some() { day.to_string() } else { day.strftime("%m-%d").to_string() };
    let entry = |(first, last, _): (Date, Date, usize)| match first == last {
        true => json!({"name": text(first), "date": text(first)}),
        false => {
            json!({"name": format!("{} to {}", text(first), text(last)), "date": text(first), "until": text(last)})
        }
    };
    Some(runs.into_iter().map(entry).collect())
}

fn allows<T: PartialEq>(listed: &[T], value: &T) -> bool {
    listed.is_empty() || listed.contains(value)
}
