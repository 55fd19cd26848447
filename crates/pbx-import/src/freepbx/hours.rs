//! Reads time conditions and night modes (Call Flow Control).

use std::collections::BTreeSet;

use super::database::Database;
use super::routes::target;

use crate::asterisk::conf::fields;
use crate::model::{Action, Hours, NightMode, Pbx, Period, Route, Target};
use crate::table::Row;

const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const DAY_MINUTES: u16 = 24 * 60;

pub(super) fn read(database: &Database<'_>, pbx: &mut Pbx) {
    let zones: BTreeSet<&str> =
        database.rows("timeconditions").iter().map(|row| row.get("timezone")).collect();
    // A hosted system often stays in UTC, and has the office's zone in each time condition.
    if let [zone] = Vec::from_iter(zones).as_slice()
        && zone.contains('/')
    {
        (*zone).clone_into(&mut pbx.timezone);
    }
    for row in database.rows("timeconditions") {
        let zone = row.get("timezone");
        if !["", "default", pbx.timezone.as_str()].contains(&zone) {
            database.report.approximate(row.item, format!("It uses the tenant's time zone, and not {zone}."));
        }
        pbx.routes.push(time_condition(database, row));
    }
    let switches: BTreeSet<&str> = database.rows("daynight").iter().map(|row| row.get("ext")).collect();
    pbx.routes.extend(switches.into_iter().filter_map(|key| night_mode(database, key)));
}

fn time_condition(database: &Database<'_>, row: &Row) -> Route {
    let (report, key, name) = (database.report, row.get("timeconditions_id"), row.text("displayname"));
    report.describe(row.item, "time condition", &format!("{key} {name}"));
    let mut all = Vec::new();
    if row.get("mode").starts_with("calendar") {
        report.approximate(row.item, "Its calendar is not taken, so it never matches.");
    } else {
        for group in database.parts("timegroups_groups", row.get("time"), row.item) {
            report.describe(group.item, "time group", group.get("description"));
        }
        for time in database.parts("timegroups_details", row.get("time"), row.item) {
            match periods(time.get("time")) {
                Some(periods) => all.extend(periods),
                None => {
                    report.reject(time.item, "It is no range of times, weekdays, days and months.");
                    report.approximate(row.item, "One of its times cannot be read.");
                }
            }
        }
    }
    if !["", "false", "true"].contains(&database.key(&format!("TC/{key}"), row.item)) {
        report.approximate(row.item, "Its permanent override is not taken: it follows its times.");
    }
    let hours = Hours {
        cases: vec![(all, target(database, row.get("truegoto")))],
        otherwise: target(database, row.get("falsegoto")),
    };
    Route {
        item: row.item,
        id: format!("hours-{key}"),
        name,
        numbers: Vec::new(),
        action: Action::Hours(hours),
    }
}

/// Reads `08:30-17:59|mon-fri|1-31|jan-dec`. Asterisk matches the whole last minute, and each field on its own, so
/// `22:00-05:59|fri` is Friday's morning and Friday's night.
pub(crate) fn periods(text: &str) -> Option<Vec<Period>> {
    let [times, weekdays, days, months] = fields(text, '|');
    let days = Period {
        weekdays: set(weekdays, &WEEKDAYS, 7)?,
        days: set(days, &[], 31)?,
        months: set(months, &MONTHS, 12)?,
        ..Period::default()
    };
    if ["", "*"].contains(&times) {
        return Some(vec![days]);
    }
    let (first, last) = times.split_once('-').unwrap_or((times, times));
    let (start, end) = (minute(first)?, (minute(last)? + 1).min(DAY_MINUTES));
    let ranges = if start < end { vec![(start, end)] } else { vec![(0, end), (start, DAY_MINUTES)] };
    Some(ranges.into_iter().map(|range| Period { minutes: Some(range), ..days.clone() }).collect())
}

fn minute(time: &str) -> Option<u16> {
    let [hour, minute] = fields(time, ':').map(|part| part.parse::<u16>().ok());
    Some(hour.filter(|hour| *hour <= 24)? * 60 + minute.filter(|minute| *minute < 60)?)
}

/// The values from 1 to `most` in ranges such as `sun-thu&sat`. Empty if these are all.
fn set(text: &str, names: &[&str], most: u8) -> Option<Vec<u8>> {
    let value = |word: &str| {
        let named =
            names.iter().zip(1..).find(|(name, _)| word.trim().eq_ignore_ascii_case(name)).map(|(_, at)| at);
        named.or_else(|| word.trim().parse().ok()).filter(|value: &u8| (1..=most).contains(value))
    };
    let mut values = BTreeSet::new();
    for range in text.split('&').filter(|range| !["", "*"].contains(range)) {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        let (first, last) = (value(first)?, value(last)?);
        let is_inside = |one: &u8| {
            if first <= last { (first..=last).contains(one) } else { *one >= first || *one <= last }
        };
        values.extend((1..=most).filter(is_inside));
    }
    Some(if values.len() == usize::from(most) { Vec::new() } else { values.into_iter().collect() })
}

/// A night mode has one row for each of its settings.
fn night_mode(database: &Database<'_>, key: &str) -> Option<Route> {
    let (report, rows) = (database.report, database.rows_of("daynight", key));
    let find = |mode: &str| rows.iter().find(|row| row.get("dmode") == mode);
    let (item, name) =
        (find("day").or(find("night"))?.item, find("fc_description").map_or("", |row| row.get("dest")));
    report.describe(item, "night mode", format!("{key} {name}").trim());
    for row in rows.iter().filter(|row| row.item != item) {
        report.describe(row.item, "night mode setting", &format!("{} of {key}", row.get("dmode")));
        match (row.get("dmode"), row.get("dest")) {
            ("day" | "night" | "fc_description", _) | (_, "" | "0") => report.part_of(row.item, item),
            (setting, _) => report.approximate(item, format!("Its setting {setting} is not taken.")),
        }
    }
    let code = database.code("daynight", &format!("toggle-mode-{key}"), item);
    let to = |mode: &str| find(mode).map_or(Target::None, |row| target(database, row.get("dest")));
    let mode = NightMode {
        code: code.unwrap_or_else(|| format!("*28{key}")),
        active: database.key(&format!("DAYNIGHT/C{key}"), item) == "NIGHT",
        day: to("day"),
        night: to("night"),
    };
    let (id, name) = (format!("night-mode-{key}"), name.to_owned());
    Some(Route { item, id, name, numbers: Vec::new(), action: Action::NightMode(mode) })
}
