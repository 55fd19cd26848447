use super::*;
use crate::IntegrationAction;
use crate::command::Command;
use crate::config::{Conference, HolidayList, Number, Object, Page, Tenant};
use crate::fixture::{leased, propose, run};
use crate::tables::NEWEST_APPLY_VERSION;

const ACME: TenantId = TenantId(1);

fn put<T: crate::config::ResourceTable>(state: &mut State, fields: Value) {
    state.common.put_resource(ACME, serde_json::from_value::<T>(fields).unwrap());
}

/// acme is in London. Its number 803 pages 101 and 102.
fn school(times: Value) -> State {
    let mut state = leased().at_version(NEWEST_APPLY_VERSION);
    let tenant = Tenant { timezone: "Europe/London".into(), ..state.tenant(ACME).unwrap().clone() };
    state.common.put_resource(ACME, tenant);
    put::<HolidayList>(
        &mut state,
        json!({"name": "breaks", "days": [{"date": "2027-03-29", "until": "2027-04-09"}]}),
    );
    put::<Conference>(&mut state, json!({"name": "all", "pages": true, "calls": ["101", "102"]}));
    put::<Number>(&mut state, json!({"number": "803", "to": {"room": "all"}}));
    state.common.put_resource(ACME, Object { name: "bell".into(), ..Object::default() });
    let repeats = json!({"times": times, "holiday_lists": ["breaks"]});
    let bell = json!({"id": "bell", "calls": "803", "by": "101", "to": {"play": "bell"}, "repeats": repeats});
    put::<ScheduledCall>(&mut state, bell);
    state
}

fn utc(time: &str) -> ClusterTime {
    ClusterTime(time.parse::<jiff::Timestamp>().unwrap().as_millisecond().try_into().unwrap())
}

fn commit(state: &mut State, command: Command) {
    let seq = state.position + 100;
    run(state, propose(1, seq, command)).outcomes.remove(0).unwrap();
}

/// Looks once a minute, as the job does, and returns the occurrences that begin.
fn begun(mut state: State, from: &str, until: &str) -> Vec<String> {
    let mut all = Vec::new();
    for now in (utc(from).0..utc(until).0).step_by(60_000) {
        for occurrence in Vec::from_iter(due(&state, ClusterTime(now + 700))) {
            all.push(occurrence.at.rfc3339().replace(":00.000Z", ""));
            commit(&mut state, IntegrationAction::Repeat(occurrence).into());
        }
    }
    all
}

#[test]
fn a_bell_rings_once_at_each_local_time_and_not_in_the_holidays() {
    let state = school(json!(["Mon-Fri 08:55", "Fri 08:56"]));
    let all = begun(state, "2027-03-26T00:00Z", "2027-04-13T00:00Z");
    assert_eq!(all, ["2027-03-26T08:55", "2027-03-26T08:56", "2027-04-12T07:55"]);
}

#[test]
fn a_time_that_a_clock_change_skips_or_repeats_occurs_once() {
    let state = school(json!(["Sun 01:30"]));
    assert_eq!(begun(state.clone(), "2027-03-27T22:00Z", "2027-03-28T04:00Z"), ["2027-03-28T01:30"]);
    assert_eq!(begun(state, "2027-10-30T22:00Z", "2027-10-31T04:00Z"), ["2027-10-31T00:30"]);
}

#[test]
fn an_occurrence_is_caught_up_for_two_minutes_only() {
    let state = school(json!(["Mon 08:55"]));
    assert_eq!(due(&state, utc("2027-01-11T08:56:50Z")).count(), 1);
    assert_eq!(due(&state, utc("2027-01-11T08:57:10Z")).count(), 0);
}

fn pages(state: &State) -> Vec<(String, Option<Page>)> {
    let all = state.all_of::<ScheduledCall>(ACME).filter(|one| one.is_conference_dial_out);
    all.map(|one| (one.calls.trim_start_matches("*80").to_owned(), one.page)).collect()
}

#[test]
fn an_occurrence_that_two_leaders_report_pages_each_phone_once() {
    let mut state = school(json!(["Mon 08:55"]));
    let occurrence = Occurrence { tenant: ACME, id: "bell".into(), at: utc("2027-01-11T08:55Z") };
    for _ in 0..2 {
        commit(&mut state, IntegrationAction::Repeat(occurrence.clone()).into());
        commit(&mut state, Command::Tick);
    }
    assert_eq!(pages(&state), ["101", "102"].map(|number| (number.to_owned(), Some(Page::Ordinary))));
    assert_eq!(
        state.find::<ScheduledCall>(ACME, "bell").unwrap().due_at(),
        None,
        "it waits for its next time"
    );
}

#[test]
fn a_scheduled_page_needs_the_rights_of_a_page_by_phone() {
    let mut state = school(json!(["Mon 08:55"]));
    let bell = state.find::<ScheduledCall>(ACME, "bell").unwrap().clone();
    let field = |state: &State, one: &ScheduledCall| {
        crate::calls::paging::check(state, ACME, one).err().map(|why| why.field)
    };
    assert_eq!(field(&state, &bell), None);
    let dials =
        ScheduledCall { to: crate::config::ScheduledTarget::Number("+442079460000".into()), ..bell.clone() };
    assert_eq!(field(&state, &dials), Some("to"));
    put::<Conference>(
        &mut state,
        json!({"name": "all", "pages": true, "pin": "4711", "moderators": ["102"]}),
    );
    assert_eq!(field(&state, &bell), Some("by"));
    assert_eq!(field(&state, &ScheduledCall { by: "102".into(), ..bell }), None);
}

#[test]
fn a_timetable_keeps_what_it_needs_from_being_deleted() {
    let state = school(json!(["Mon 08:55"]));
    for (kind, key, is_kept) in [
        (Kind::Object, "bell", true),
        (Kind::HolidayList, "breaks", true),
        (Kind::Extension, "101", true),
        (Kind::Extension, "102", false),
        (Kind::Number, "803", true),
        (Kind::Number, "804", false),
    ] {
        assert_eq!(removal_blocker(&state, ACME, kind, key).is_some(), is_kept, "{key}");
    }
}
