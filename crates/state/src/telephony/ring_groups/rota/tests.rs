use tandem_callflow::{RingCursor, TurnRequest, WantedTurn};

use super::*;
use crate::config::{HolidayList, Tenant};
use crate::fixture::leased;

const ACME: TenantId = TenantId(1);

fn rota(fields: Value) -> Rota {
    let mut all =
        json!({"name": "duty", "members": ["101", "102", "+447700900123"], "starts": "2027-03-15T09:00"});
    all.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    serde_json::from_value(all).unwrap()
}

/// acme is in London, where summer time begins on 2027-03-28.
fn state_at(rota: &Rota, local: &str) -> State {
    let mut state = leased();
    let tenant = Tenant { timezone: "Europe/London".into(), ..state.tenant(ACME).unwrap().clone() };
    let list: HolidayList =
        serde_json::from_value(json!({"name": "uk", "days": [{"date": "2027-03-26"}]})).unwrap();
    state.common.put_resource(ACME, tenant);
    state.common.put_resource(ACME, list);
    state.common.put_resource(ACME, rota.clone());
    state.common.time = LocalCalendar::of(&state, ACME).instant(local_time(local).unwrap()).unwrap();
    state
}

/// Each turn of a call that nobody answers. `!` marks answer confirmation.
fn rings(rota: &Rota, local: &str) -> String {
    let (state, mut cursor, mut rung) = (state_at(rota, local), RingCursor::default(), Vec::new());
    loop {
        let request = TurnRequest { group: "rota:duty".into(), cursor, wanted: WantedTurn::Next };
        let turn = state.ring_groups.next_turn(&state, ACME, &request);
        let Some(to) = turn.to.first() else {
            return rung.into_iter().chain(turn.overflow).collect::<Vec<_>>().join(" ");
        };
        rung.push(format!("{to}{}", if turn.confirming.is_empty() { "" } else { "!" }));
        cursor = turn.cursor;
    }
}

#[test]
fn the_handover_keeps_its_local_time_across_a_clock_change() {
    let weekly = rota(json!({}));
    for (at, on_call) in [
        ("2027-03-15T08:59", "+447700900123!"),
        ("2027-03-15T09:00", "101"),
        ("2027-03-22T08:59", "101"),
        ("2027-03-29T08:59", "102"),
        ("2027-03-29T09:00", "+447700900123!"),
        ("2027-04-05T09:00", "101"),
    ] {
        assert_eq!(rings(&weekly, at), on_call, "{at}");
    }
}

#[test]
fn a_call_escalates_to_the_backups_the_managers_and_the_overflow_and_rings_nobody_twice() {
    let escalating =
        rota(json!({"backups": 1, "escalation": ["102", "103"], "overflow": {"mailbox": "101"}}));
    assert_eq!(rings(&escalating, "2027-03-16T03:00"), "101 102 103 voicemail:101");
    assert_eq!(rings(&escalating, "2027-03-30T03:00"), "+447700900123! 101 102 103 voicemail:101");
}

#[test]
fn the_first_shift_that_applies_replaces_the_turn() {
    let swap = json!({"to": "104", "from": "2027-03-23T12:00", "until": "2027-03-24T12:00"});
    let nights = json!({"to": "103", "hours": {"open": ["Mon-Fri 22:00-06:00"], "holiday_lists": ["uk"]}});
    let shifts = rota(json!({"shifts": [swap, nights]}));
    for (at, on_call) in [
        ("2027-03-22T21:59", "102"),
        ("2027-03-23T05:59", "103"),
        ("2027-03-23T23:00", "104"),
        ("2027-03-24T12:00", "102"),
        ("2027-03-26T23:00", "102"),
    ] {
        assert_eq!(rings(&shifts, at), on_call, "{at}");
    }
    let state = state_at(&shifts, "2027-03-23T11:00");
    assert_eq!(on_call(&state, ACME, "duty"), "102");
    let next = handovers(&state, ACME, "duty");
    let expected = [("2027-03-23T12:00", "104"), ("2027-03-24T12:00", "102"), ("2027-03-24T22:00", "103")];
    assert_eq!(next.as_array().unwrap()[..3], expected.map(|(at, to)| json!({"at": at, "to": to})));
}

#[test]
fn bad_settings_name_their_field() {
    for (fields, field) in [
        (json!({"members": []}), "members"),
        (json!({"members": ["101", "07700 900123"]}), "members"),
        (json!({"starts": ""}), "starts"),
        (json!({"starts": "2027-03-15T09:00+01:00"}), "starts"),
        (json!({"turn_days": 0}), "turn_days"),
        (
            json!({"shifts": [{"to": "101", "from": "2027-03-02T09:00", "until": "2027-03-01T09:00"}]}),
            "shifts",
        ),
        (json!({"shifts": [{"to": "101", "hours": {"open": []}}]}), "shifts"),
        (json!({"ring": "11m"}), "ring"),
    ] {
        assert_eq!(rota(fields.clone()).check().unwrap_err().field, field, "{fields}");
    }
}
