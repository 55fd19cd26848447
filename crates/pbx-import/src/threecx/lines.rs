//! Reads trunks with their inbound rules, the office hours that those use, and outbound rules.

use std::collections::BTreeSet;
use std::rc::Rc;

use jiff::ToSpan;
use jiff::civil::Date;

use super::Backup;
use super::xml::Element;
use crate::asterisk::conf::{fields, is_digits};
use crate::asterisk::peers::with_port;
use crate::model::{Action, DialRule, Did, Hours, Pbx, Period, Route, Target, Trunk};
use crate::report::Item;

const WEEKDAYS: [&str; 7] = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
/// The longest number that an outbound rule can match.
const LENGTH_MAX: usize = 20;
/// A yearly holiday has no year, and can be the 29th of February.
const LEAP_YEAR: i16 = 2024;

/// The destinations of the calls that match a condition.
struct Rule<'a> {
    item: Item,
    /// `BasedOnDID`, `BasedOnCallerID`, or `ForwardAll` for the trunk's other calls.
    condition: &'a str,
    mask: &'a str,
    open: Option<Target>,
    closed: Option<Target>,
    holiday: Option<Target>,
}

pub(super) fn read(backup: &Backup<'_>, line: &Element, item: Item, pbx: &mut Pbx) {
    backup.report.describe(item, "trunk", line.text("Gateway"));
    pbx.trunks.extend(trunk(backup, line, item));
    let rules: Vec<(Rule<'_>, Target)> =
        rules(backup, line).into_iter().map(|rule| route(backup, line, rule, pbx)).collect();
    let with = |condition: &'static str| rules.iter().filter(move |(rule, _)| rule.condition == condition);
    let listed = line.text("DIDNumbers").split([',', ';', ':']).chain([line.text("ExternalNumber")]);
    let mut numbers: Vec<&str> =
        listed.chain(with("BasedOnDID").map(|(rule, _)| rule.mask)).map(str::trim).collect();
    numbers.sort_by_key(|number| std::cmp::Reverse(number.trim_start_matches('*').len()));
    let mut seen: Vec<&str> = Vec::new();
    for written in numbers.into_iter().filter(|number| !number.is_empty()) {
        let number = written.trim_start_matches('*');
        if seen.iter().any(|longer| *longer == number || fits(longer, written)) {
            continue;
        }
        seen.push(number);
        let general =
            with("BasedOnDID").find(|(rule, _)| fits(number, rule.mask)).or(with("ForwardAll").next());
        for (rule, to) in general.into_iter().chain(with("BasedOnCallerID")) {
            let caller = if rule.condition == "BasedOnCallerID" { rule.mask } else { "" }.to_owned();
            let item = backup.add("DID", format!("{written} {caller}").trim(), line);
            backup.report.part_of(rule.item, item);
            pbx.dids.push(Did { item, number: number.to_owned(), caller, to: to.clone(), ..Did::default() });
        }
        if general.is_none() {
            backup.report.reject(backup.add("DID", written, line), "No inbound rule matches it.");
        }
    }
    if pbx.main_number.is_empty() {
        line.text("OutboundCallerID").clone_into(&mut pbx.main_number);
    }
}

/// A mask that starts with `*` matches the end of a number.
fn fits(number: &str, mask: &str) -> bool {
    mask.strip_prefix('*').map_or(number == mask, |end| number.ends_with(end))
}

fn trunk(backup: &Backup<'_>, line: &Element, item: Item) -> Option<Trunk> {
    let gateway =
        backup.root.all("Gateways/*").into_iter().find(|one| one.text("Name") == line.text("Gateway"));
    let Some(gateway) = gateway.filter(|one| !one.text("Host").is_empty()) else {
        backup.report.reject(item, "It has no gateway with a host.");
        return None;
    };
    let (host, proxy) = (gateway.text("Host"), gateway.text("ProxyHost"));
    let separate = line.property("SEPARATEAUTHID");
    let mut parameters = gateway.all("ArrayOfOutboundParam/OutboundParam").into_iter();
    if gateway.is_on("EnableSRTP") || !["", "SRTPDisabled"].contains(&gateway.text("SRTPMode")) {
        backup
            .report
            .approximate(item, "It uses UDP without SRTP until you change its `proxy` and set `srtp`.");
    }
    Some(Trunk {
        item,
        id: gateway.text("Name").to_owned(),
        host: if proxy.is_empty() {
            with_port(host, gateway.text("Port"))
        } else {
            with_port(proxy, gateway.text("ProxyPort"))
        },
        domain: if proxy.is_empty() { "" } else { host }.to_owned(),
        username: if line.property("USESEPARATEAUTHID") == "1" { separate } else { line.text("AuthID") }
            .to_owned(),
        password: line.text("AuthPassword").to_owned(),
        register: !["", "Nothing"].contains(&gateway.text("RequireRegistrationFor")),
        from_username: parameters.any(|one| {
            one.attribute("ParamName") == "FromUserPart" && one.attribute("ValueName") == "$AuthID"
        }),
        channels: line.number("SimultaneousCalls"),
        ..Trunk::default()
    })
}

/// Version 14 has one rule for the office hours and one for the rest. Later versions have one with all destinations.
fn rules<'a>(backup: &Backup<'_>, line: &'a Element) -> Vec<Rule<'a>> {
    let mut rules: Vec<Rule<'a>> = Vec::new();
    for element in line.all("RoutingRules/ExternalLineRule") {
        let kind = |name: &str| element.at(&format!("*/{name}")).map_or("", |one| one.attribute("Type"));
        let (condition, mask) = (kind("Condition"), element.text("Data"));
        let item = backup.add("inbound rule", format!("{} {mask}", element.text("RuleName")).trim(), element);
        let known = rules.iter().position(|rule| (rule.condition, rule.mask) == (condition, mask));
        if known.is_none() {
            rules.push(Rule { item, condition, mask, open: None, closed: None, holiday: None });
        }
        let at = known.unwrap_or(rules.len() - 1);
        let Some(rule) = rules.get_mut(at) else { continue };
        if known.is_some() {
            backup.report.part_of(item, rule.item);
        }
        let to = |path: &str| Some(backup.destination(element.at(path)));
        let altered =
            |when: &str| element.is_on(&format!("ForwardDestinations/AlterDestinationDuring{when}"));
        let own_hours = element.at("Hours").map_or(kind("Hours"), |hours| hours.attribute("HoursType"));
        if own_hours.contains("Specific") {
            backup.report.approximate(item, "It follows the office hours, and not hours of its own.");
        }
        if element.at("ForwardDestinations").is_some() {
            rule.open = to("ForwardDestinations/OfficeHoursDestination");
            rule.closed =
                to("ForwardDestinations/OutOfOfficeHoursDestination").filter(|_| altered("OutOfOfficeHours"));
            rule.holiday = to("ForwardDestinations/HolidaysDestination").filter(|_| altered("Holidays"));
        } else if kind("Hours").starts_with("OutOf") {
            rule.closed = to("Destination");
        } else {
            rule.open = to("Destination");
        }
    }
    rules
}

/// The rule's one destination, or a time condition for its several.
fn route<'a>(backup: &Backup<'_>, line: &Element, rule: Rule<'a>, pbx: &mut Pbx) -> (Rule<'a>, Target) {
    let open = rule.open.clone().unwrap_or_default();
    let closed = rule.closed.clone().unwrap_or_else(|| open.clone());
    let holiday = rule.holiday.clone().unwrap_or_else(|| closed.clone());
    if open == closed && open == holiday {
        return (rule, open);
    }
    // Version 20 keeps hours and holidays in its departments, of which the first is the default.
    let owners = || std::iter::once(backup.tenant).chain(backup.tenant.at("Groups/Group"));
    let mut hours = owners().map(office_hours).find(|periods| !periods.is_empty()).unwrap_or_default();
    if hours.is_empty() {
        backup.report.approximate(rule.item, "The backup has no office hours, so the office is always open.");
        hours.push(Period::default());
    }
    if backup.tenant.all("Groups/Group/Hours/PeriodsOfDay").len() > WEEKDAYS.len() {
        backup.report.approximate(rule.item, "It follows the hours of the first department.");
    }
    let mut holidays = Vec::new();
    for element in owners().flat_map(|owner| owner.all("OfficeHolidays/*")) {
        match holiday_periods(element) {
            Some(periods) => holidays.extend(periods),
            None => backup
                .report
                .approximate(rule.item, format!("The holiday in line {} cannot be read.", element.line)),
        }
    }
    let id = format!("hours-{}-{}", line.text("Number"), rule.mask);
    let action = Action::Hours(Hours { cases: vec![(holidays, holiday), (hours, open)], otherwise: closed });
    let name = format!("Office hours of {} {}", line.text("Gateway"), rule.mask);
    pbx.routes.push(Route { item: rule.item, id: id.clone(), name, numbers: Vec::new(), action });
    (rule, Target::Route(id))
}

fn office_hours(owner: &Element) -> Vec<Period> {
    let minute = |time: &str| {
        let [hour, minute] = fields(time, ':').map(|part| part.parse::<u16>().ok().filter(|part| *part < 60));
        Some((hour? * 60 + minute?).min(24 * 60))
    };
    let mut periods = Vec::new();
    for (name, weekday) in WEEKDAYS.into_iter().zip(1..) {
        let days =
            owner.all("Hours/PeriodsOfDay").into_iter().filter(|day| day.attribute("DayOfWeek") == name);
        for period in days.flat_map(|day| day.all("PeriodOfDay")) {
            let end = minute(period.attribute("end")).map(|end| if end == 0 { 24 * 60 } else { end });
            if let Some(minutes) = minute(period.attribute("begin")).zip(end) {
                periods.push(Period { weekdays: vec![weekday], minutes: Some(minutes), ..Period::default() });
            }
        }
    }
    periods
}

/// One period for each day of a holiday.
fn holiday_periods(holiday: &Element) -> Option<Vec<Period>> {
    let is_yearly = holiday.is_on("IsRecurrent");
    let date = |end: &str| {
        let part = |name: &str| {
            holiday.number(&format!("{name}{end}")).filter(|one| *one > 0).or(holiday.number(name))
        };
        let year = if is_yearly { LEAP_YEAR } else { part("Year")?.try_into().ok()? };
        Date::new(year, part("Month")?.try_into().ok()?, part("Day")?.try_into().ok()?).ok()
    };
    let (first, mut last) = (date("")?, date("End")?);
    if is_yearly && last < first {
        last = last.checked_add(1.year()).ok()?;
    }
    let period = |day: Date| Period {
        days: vec![day.day().unsigned_abs()],
        months: vec![day.month().unsigned_abs()],
        years: if is_yearly { Vec::new() } else { vec![day.year()] },
        ..Period::default()
    };
    Some(first.series(1.day()).take_while(|day| *day <= last).take(366).map(period).collect())
}

pub(super) fn outbound_rules(backup: &Backup<'_>, pbx: &mut Pbx) {
    let (report, mut rules) = (backup.report, backup.tenant.all("OutboundRules/OutboundRule"));
    rules.sort_by_key(|rule| rule.number("Priority"));
    for rule in rules {
        let item = backup.add("outbound rule", rule.text("Name"), rule);
        let mut routes = rule.all("OutboundRoutes/OutboundRoute");
        routes.retain(|route| !route.text("Gateway").is_empty());
        let rewrite = |route: &Element| {
            (route.text("StripDigits").parse().unwrap_or(0), route.text("Prepend").to_owned())
        };
        let (strip, prepend) = routes.first().map(|route| rewrite(route)).unwrap_or_default();
        let bars = routes.is_empty();
        if bars {
            report.reject(item, "It bars calls, which only the extensions' `allow` does in Tandem.");
        }
        let Some(patterns) = patterns(rule.text("Prefix"), rule.text("NumberLengthRanges")) else {
            report.reject(item, "Its prefixes or lengths cannot be written as patterns.");
            continue;
        };
        if routes.iter().any(|route| rewrite(route) != (strip, prepend.clone())) {
            report.approximate(item, "All its trunks get the number as the first one does.");
        }
        let only = users_of(rule, bars, pbx).map(Rc::new);
        if only.is_some() {
            report.approximate(
                item,
                "Its rule is for all extensions, and the `allow` of the others limits them.",
            );
        }
        if !rule.all("DNGroups/*").is_empty() {
            report.approximate(
                item,
                "The members of its groups are not read, so no `allow` opens its numbers for them.",
            );
        }
        let trunks: Vec<String> = routes.iter().map(|route| route.text("Gateway").to_owned()).collect();
        let rule = |pattern| DialRule {
            item,
            pattern,
            strip,
            prepend: prepend.clone(),
            trunks: trunks.clone(),
            emergency: false,
            only: only.clone(),
            bars,
        };
        pbx.dial_rules.extend(patterns.into_iter().map(rule));
    }
}

/// The extensions to which a rule is limited. One whose groups are unknown opens nothing, and bars for all.
fn users_of(rule: &Element, bars: bool, pbx: &Pbx) -> Option<BTreeSet<String>> {
    let (listed, written) = (rule.all("DNRanges/*"), rule.text("DNRanges"));
    let has_groups = !rule.all("DNGroups/*").is_empty();
    if (has_groups && bars) || (!has_groups && listed.is_empty() && written.is_empty()) {
        return None;
    }
    let listed = listed.into_iter().map(|range| {
        ["From", "To"]
            .map(|end| Some(range.attribute(end)).filter(|one| !one.is_empty()).unwrap_or(range.text(end)))
    });
    let ranges: Vec<[&str; 2]> = listed.chain(written.split(',').map(|range| fields(range, '-'))).collect();
    let is_inside = |number: &String| {
        let inside = |[from, to]: &[&str; 2]| {
            let last = if to.is_empty() { from } else { to };
            Some((from.parse::<u64>().ok()?..=last.parse().ok()?).contains(&number.parse().ok()?))
        };
        ranges.iter().any(|range| inside(range) == Some(true))
    };
    Some(pbx.extensions.iter().map(|one| one.number.clone()).filter(is_inside).collect())
}

/// Both are lists with ranges, such as the prefixes `0,2-8` and the lengths `7,10-11`.
pub(super) fn patterns(prefixes: &str, lengths: &str) -> Option<Vec<String>> {
    let mut sizes = BTreeSet::new();
    for range in lengths.split(',').map(str::trim).filter(|range| !range.is_empty()) {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        sizes.extend(first.trim().parse().ok()?..=last.trim().parse::<usize>().ok()?.min(LENGTH_MAX));
    }
    let mut patterns = Vec::new();
    for prefix in prefixes.split(',').map(str::trim) {
        let (start, length) = match prefix.split_once('-') {
            Some((first, last)) if is_digits(first) && is_digits(last) => {
                let (common, from) = first.split_at_checked(first.len() - 1)?;
                let to = last.strip_prefix(common).filter(|to| to.len() == 1)?;
                (format!("{common}[{from}-{to}]"), first.len())
            }
            Some(_) => return None,
            None => (prefix.to_owned(), prefix.len()),
        };
        if lengths.trim().is_empty() {
            patterns.push(if start.is_empty() { "X.".to_owned() } else { format!("{start}!") });
        }
        patterns.extend(
            sizes.iter().filter_map(|size| Some(format!("{start}{}", "X".repeat(size.checked_sub(length)?)))),
        );
    }
    Some(patterns).filter(|patterns| !patterns.is_empty())
}
