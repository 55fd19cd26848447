use jiff::civil::{Date, date};
use serde_json::{Value, json};

use super::public_holidays::YEARS;
use super::*;
use crate::config::{CodeTable, ConfigChange, DialRules, Resource, Tenant};
use crate::fixture::{FakeEnv, started, tenant};
use crate::tables::State;

const ACME: TenantId = TenantId(1);

fn list(fields: Value) -> HolidayList {
    HolidayList { name: "closed".into(), ..serde_json::from_value(fields).unwrap() }
}

fn own_days(first: &str, last: &str) -> HolidayList {
    list(json!({"days": [{"date": first, "until": last}]}))
}

fn time(text: &str) -> ClusterTime {
    ClusterTime(text.parse::<jiff::Timestamp>().unwrap().as_millisecond().try_into().unwrap())
}

fn look_up(state: &State, caller: &str, lookup: Lookup) -> Fact {
    Circumstances { state, tenant: ACME, now: state.time, caller }.look_up(&lookup)
}

#[test]
fn each_rule_gives_its_days() {
    for (first, last, in_2027) in [
        ("2027-03-26", "", "03-26"),
        ("2026-03-26", "", ""),
        ("02-29", "", ""),
        ("02-20", "02-29", "02-20..02-28"),
        ("2027-08-02", "2027-08-13", "08-02..08-13"),
        ("12-24", "01-02", "12-24..01-02 12-24..01-02"),
        ("fourth Thursday of November", "", "11-25"),
        ("Fourth thu of nov +1", "", "11-26"),
        ("last Monday of May", "", "05-31"),
        ("fifth Friday of every month", "", "01-29 04-30 07-30 10-29 12-31"),
        ("first Friday of January - 1", "", ""),
        ("Easter", "", "03-28"),
        ("Easter -2", "Easter +1", "03-26..03-29"),
        ("03-30", "Easter", ""),
    ] {
        let list = own_days(first, last);
        assert_eq!(list.check(), Ok(()), "{first}");
        let day = |day: Date| day.strftime("%m-%d").to_string();
        let text = |one: &HolidayDates<'_>| match one.first == one.last {
            true => day(one.first),
            false => format!("{}..{}", day(one.first), day(one.last)),
        };
        let found: Vec<String> =
            list.between(date(2027, 1, 1), date(2027, 12, 31)).iter().map(text).collect();
        assert_eq!(found.join(" "), in_2027, "{first}");
    }
}

#[test]
fn the_easter_rule_agrees_with_the_table_of_public_holidays() {
    let (own, public) = (own_days("Easter -2", ""), list(json!({"country": "DE"})));
    let days = |list: &HolidayList, name: &str| {
        let all = list.between(date(YEARS.0, 1, 1), date(YEARS.1, 12, 31));
        all.iter().filter(|one| one.name == name).map(|one| one.first).collect::<Vec<_>>()
    };
    assert_eq!(days(&own, "Easter -2"), days(&public, "Good Friday"));
    assert_eq!(days(&own, "Easter -2").len(), (YEARS.0..=YEARS.1).count());
}

#[test]
fn malformed_dates_and_backward_ranges_are_refused() {
    for (first, last) in [
        ("", ""),
        ("2027-02-29", ""),
        ("2027-03-26T10:00", ""),
        ("25.12.", ""),
        ("sixth Monday of May", ""),
        ("first Monday", ""),
        ("Easter +100", ""),
        ("Easter +", ""),
        ("2027-08-13", "2027-08-02"),
        ("2027-08-13", "2028-08-13"),
        ("08-13", "08-02"),
        ("08-02", "2027-08-13"),
        ("02-29", "03-02"),
        ("08-02", "soon"),
    ] {
        assert_eq!(own_days(first, last).check().map_err(|error| error.field), Err("days"), "{first} {last}");
    }
}

#[test]
fn a_us_states_own_days_close_an_office_only_if_it_includes_them() {
    let closed = |fields, month: i8| -> Vec<i8> {
        let all = list(fields);
        all.between(date(2027, month, 1), date(2027, month, 28)).iter().map(|one| one.first.day()).collect()
    };
    assert_eq!(closed(json!({"country": "US", "region": "TX"}), 1), [1, 18]);
    assert_eq!(closed(json!({"country": "US", "region": "AL"}), 1), [1, 18], "under the state's own name");
    assert_eq!(closed(json!({"country": "US", "region": "TX", "include": ["Good Friday"]}), 3), [26]);
    assert_eq!(closed(json!({"country": "US", "region": "VI"}), 1), [1, 6, 18]);
    let open = json!({"country": "US", "region": "TX", "except": ["Juneteenth National Independence Day"]});
    assert_eq!(closed(open, 6), [0; 0], "the state has a day of its own on that date");
}

#[test]
fn an_exception_also_covers_the_substitute_day_and_must_exist() {
    let england = list(json!({"country": "GB", "region": "ENG", "except": ["Boxing Day"]}));
    let names: Vec<&str> =
        england.between(date(2027, 12, 1), date(2027, 12, 31)).iter().map(|one| one.name).collect();
    assert_eq!(names, ["Christmas Day", "Christmas Day (observed)"]);
    let refused = |fields| list(fields).complete(None, "", &FakeEnv).err().map(|error| error.field);
    assert_eq!(refused(json!({"country": "gb", "region": "ENG", "except": ["Easter Monday"]})), None);
    assert_eq!(refused(json!({"country": "UK"})), Some("country"));
    assert_eq!(refused(json!({"country": "GB", "region": "BY"})), Some("region"));
    assert_eq!(
        refused(json!({"country": "GB", "region": "SCT", "except": ["Easter Monday"]})),
        Some("except")
    );
}

#[test]
fn a_warning_comes_in_the_last_year_of_the_public_holidays() {
    let mut state = started();
    state.common.put_resource(ACME, list(json!({"country": "GB"})));
    state.common.put_resource(ACME, HolidayList { name: "own".into(), ..own_days("12-25", "") });
    state.common.time = time(&format!("{}-12-31T23:00:00Z", YEARS.1 - 1));
    assert_eq!(warnings(&state, ACME).count(), 0);
    state.common.time = state.time.plus_ms(3_600_000);
    let found: Vec<String> = warnings(&state, ACME).map(|one| one.text).collect();
    assert!(
        matches!(&found[..], [one] if one.starts_with("holiday list acme/closed: this release")),
        "{found:?}"
    );
}

#[test]
fn a_schedule_learns_of_today_and_yesterday() {
    let mut state = started();
    state
        .common
        .put_resource(ACME, list(json!({"days": [{"name": "Break", "date": "12-24", "until": "01-02"}]})));
    let days_at = |day: Date| {
        let (lists, at) = (vec!["deleted".to_owned(), "closed".to_owned()], day.at(9, 0, 0, 0));
        let Fact::Holidays { days, .. } = look_up(&state, "", Lookup::Holidays { lists, at }) else {
            panic!()
        };
        days.iter().map(|(day, name)| format!("{day} {name}")).collect::<Vec<_>>()
    };
    assert_eq!(days_at(date(2027, 1, 1)), ["2026-12-31 Break", "2027-01-01 Break"]);
    assert_eq!(days_at(date(2027, 1, 3)), ["2027-01-02 Break"]);
    assert!(days_at(date(2027, 1, 4)).is_empty());
}

#[test]
fn the_closest_pattern_decides_in_any_notation() {
    let mut state = started();
    let (country, international, national) = ("44".into(), "00".into(), "0".into());
    let dial_rules =
        Some(DialRules { country, international, national, emergency: Vec::new(), service_numbers: None });
    state.common.put_resource(ACME, Tenant { dial_rules, ..tenant("acme") });
    let patterns = ["+442079460123", "+44207946012*", "020 7946*", "+44*", "anonymous", "1*"];
    let patterns = patterns.map(|pattern| (pattern.to_owned(), String::new()));
    for (caller, best) in [
        ("+442079460123", Some("+442079460123")),
        ("02079460123", Some("+442079460123")),
        ("+442079460124", Some("+44207946012*")),
        ("+442079460999", Some("020 7946*")),
        ("+447700900123", Some("+44*")),
        ("Restricted", Some("anonymous")),
        ("101", Some("1*")),
        ("+33123456789", None),
    ] {
        let expected = Fact::Caller(best.map(|pattern| (pattern.to_owned(), String::new())));
        assert_eq!(look_up(&state, caller, Lookup::Caller(patterns.to_vec())), expected, "{caller}");
    }
}

fn night_mode(name: &str, code: &str) -> NightMode {
    NightMode { name: name.into(), code: code.into(), ..NightMode::default() }
}

#[test]
fn a_night_mode_is_off_from_its_end_on() {
    let mut state = started();
    state.common.put_resource(ACME, night_mode("main", "").switched(true, Some(ClusterTime(2_000))));
    let ask = |state: &State, name: &str| look_up(state, "", Lookup::NightMode(name.into()));
    assert_eq!(ask(&state, "main"), Fact::NightMode { is_active: true });
    assert_eq!(ask(&state, "deleted"), Fact::NightMode { is_active: false });
    state.common.time = ClusterTime(2_000);
    assert_eq!(ask(&state, "main"), Fact::NightMode { is_active: false });
}

#[test]
fn the_automatic_end_is_the_next_such_local_time() {
    let mode = NightMode { auto_off: "07:00".into(), ..night_mode("main", "") };
    let end = |now| mode.automatic_end("Europe/London", time(now));
    assert_eq!(end("2027-03-27T06:59:00Z"), Some(time("2027-03-27T07:00:00Z")));
    assert_eq!(end("2027-03-27T07:00:00Z"), Some(time("2027-03-28T06:00:00Z")), "DST starts");
    assert_eq!(night_mode("main", "").automatic_end("UTC", ClusterTime(1)), None);
    assert!(
        mode.check().is_ok() && NightMode { auto_off: "07:00:30".into(), ..mode.clone() }.check().is_err()
    );
}

#[test]
fn a_code_is_unique_among_night_modes_and_feature_codes() {
    let mut state = started();
    state.common.apply_version = 5;
    state.common.put_resource(ACME, night_mode("main", "*281"));
    state.common.put_resource(ACME, night_mode("plain", ""));
    let is_accepted =
        |name, code| state.check_changes([ConfigChange::put("acme", night_mode(name, code))].iter()).is_ok();
    assert!(is_accepted("main", "*281") && is_accepted("lunch", "*282") && is_accepted("lunch", ""));
    for code in ["*281", "*97", "*51", "281", "*2", "*28a"] {
        assert!(!is_accepted("lunch", code), "{code}");
    }
}

#[test]
fn no_table_of_codes_takes_a_night_modes_code_and_nobody_is_transferred_to_it() {
    let mut state = started();
    state.common.apply_version = 5;
    state.common.put_resource(ACME, night_mode("main", "*281"));
    let is_accepted = |code: &str| {
        let feature_codes = serde_json::from_value(json!({"codes": {"voicemail": code}})).unwrap();
        state.check_changes([ConfigChange::tenant(Tenant { feature_codes, ..tenant("acme") })].iter()).is_ok()
    };
    assert_eq!(["*282", "*281"].map(is_accepted), [true, false]);
    assert_eq!(["*282", "*281"].map(|code| CodeTable::of(&state, ACME).is_personal(code)), [false, true]);
}

#[test]
fn a_user_needs_an_extension_to_switch_a_night_mode() {
    let mode = night_mode("main", "*281");
    assert_eq!(["101", ""].map(|extension| mode.concerns_extension(extension)), [true, false]);
}

#[test]
fn a_range_that_ends_before_it_begins_is_named_so() {
    let why = own_days("2027-08-13", "2027-08-02").check().unwrap_err().why;
    assert!(why.contains("the last day 2027-08-02 is before the first day 2027-08-13"), "{why}");
}
