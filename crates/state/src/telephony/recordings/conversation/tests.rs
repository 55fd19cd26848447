use crate::calls::links::tests::{CALLER, bridge, commit, consult, link, phone, transfer};
use crate::config::{ConfigChange, Extension, Recorder, RecordingMode, RecordingQuota, Tenant};
use crate::fixture::*;
use crate::*;

/// A tenant that may record, and always records this extension.
fn recording(number: &str) -> State {
    let mut state = started().at_version(5);
    let tenant = Tenant { recording: Some(RecordingQuota::default()), ..tenant("acme") };
    let always = Extension { record: Some(RecordingMode::Always), ..extension(number) };
    commit(&mut state, configure(vec![ConfigChange::tenant(tenant), ConfigChange::put("acme", always)]));
    state
}

fn recorders(state: &State) -> Vec<u128> {
    state.recordings.active.keys().map(|(_, call)| call.0).collect()
}

fn toggle(state: &mut State, call: u128, by: &str) {
    commit(state, Command::SetRecording { call: CallId(call), by: Some(by.to_owned()), on: None });
}

#[test]
fn linked_calls_have_one_recording_that_either_of_them_pauses() {
    let mut state = recording("102");
    consult(&mut state);
    assert_eq!(recorders(&state), [3]);
    transfer(&mut state);
    assert_eq!(recorders(&state), [1]);
    assert!(state.calls.active().values().all(|call| state.calls.is_recorded(call)));
    toggle(&mut state, 3, "102");
    assert!(recorders(&state).is_empty());
    bridge(&mut state, vec![link(LegDirection::In), phone(33, 3, "102")], "");
    assert!(recorders(&state).is_empty(), "the pause outlasts a call pull");
    toggle(&mut state, 1, "102");
    bridge(&mut state, vec![link(LegDirection::In), phone(34, 3, "102")], "");
    assert_eq!(recorders(&state), [1], "and so does its end");
}

#[test]
fn the_end_of_a_pause_resumes_what_the_pause_has_interrupted() {
    // The extension that is always recorded; whether a recorder gets the call; the requests; whether Tandem records.
    for (always, has_recorder, requests, is_recorded) in [
        ("103", true, &[false, true][..], false),
        ("103", true, &[false, false, true], false),
        ("103", true, &[false, true, true], true),
        ("103", true, &[true, false, false, true], true),
        ("102", true, &[false, true], true),
        ("103", false, &[false, true], true),
    ] {
        let mut state = recording(always).at_version(7);
        if has_recorder {
            let recorder = Recorder { name: "a".into(), uri: "sip:192.0.2.7".into(), ..Recorder::default() };
            commit(&mut state, configure(vec![ConfigChange::put("acme", recorder)]));
        }
        consult(&mut state);
        transfer(&mut state);
        for (on, call) in requests.iter().zip([1, 3, 1, 3]) {
            commit(&mut state, Command::SetRecording { call: CallId(call), by: None, on: Some(*on) });
            assert!(state.calls.active().values().all(|call| siprec::is_paused(&state, call) != *on));
        }
        assert_eq!(!recorders(&state).is_empty(), is_recorded, "{always} {has_recorder} {requests:?}");
    }
}

#[test]
fn a_pause_in_the_first_call_holds_before_the_link_is_whole() {
    let mut state = recording("102");
    consult(&mut state);
    commit(&mut state, Command::SetRecording { call: CallId(1), by: None, on: Some(false) });
    bridge(&mut state, vec![link(LegDirection::In), phone(32, 3, "102")], "");
    assert!(recorders(&state).is_empty());
    bridge(&mut state, vec![phone(10, 1, CALLER), link(LegDirection::Out)], "");
    assert!(recorders(&state).is_empty());
}

#[test]
fn a_pause_in_the_consultation_holds_after_the_phone_has_replaced_it() {
    let mut state = recording("102");
    consult(&mut state);
    toggle(&mut state, 3, "102");
    commit(&mut state, Command::JoinInteraction { call: CallId(1), leg: LegId(31) });
    commit(&mut state, end_call(3, CallChange::default()));
    bridge(&mut state, vec![phone(10, 1, CALLER), phone(12, 1, "102")], "");
    assert!(recorders(&state).is_empty());
}

#[test]
fn a_recording_by_rule_goes_on_after_a_wait_in_a_call_flow() {
    for (version, expected) in [(4, vec![]), (5, vec![1])] {
        let mut state = recording("101").at_version(version);
        commit(&mut state, create_call(1));
        bridge(&mut state, vec![phone(10, 1, CALLER), phone(11, 1, "101")], "");
        bridge(&mut state, vec![phone(10, 1, CALLER)], "(queue)");
        assert!(recorders(&state).is_empty(), "music is not recorded");
        bridge(&mut state, vec![phone(10, 1, CALLER), phone(12, 1, "102")], "");
        assert_eq!(recorders(&state), expected);
    }
}

#[test]
fn the_first_call_stops_recording_while_the_linked_one_is_in_a_call_flow() {
    let mut state = recording("101");
    consult(&mut state);
    transfer(&mut state);
    bridge(&mut state, vec![link(LegDirection::In)], "(parked)");
    assert!(recorders(&state).is_empty());
    bridge(&mut state, vec![link(LegDirection::In), phone(33, 3, "102")], "");
    assert_eq!(recorders(&state), [1]);
}

/// 101, who is always recorded, pauses the caller's recording and then calls `number` in call 3.
fn consult_in_a_pause(number: &str, direction: LegDirection) -> State {
    let mut state = recording("101");
    commit(&mut state, create_call_with(1, CallChange::default()));
    bridge(&mut state, vec![phone(10, 1, CALLER), phone(11, 1, "101")], "");
    toggle(&mut state, 1, "101");
    commit(&mut state, create_call(3));
    bridge(&mut state, vec![phone(31, 3, "101"), LegRecord { direction, ..phone(32, 3, number) }], "");
    state
}

#[test]
fn a_consultation_is_not_recorded_while_the_first_call_is_paused() {
    for number in ["102", "+441632960222"] {
        let mut state = consult_in_a_pause(number, LegDirection::Out);
        assert!(recorders(&state).is_empty());
        toggle(&mut state, 1, "101");
        assert_eq!(recorders(&state), [1, 3]);
        toggle(&mut state, 1, "101");
        assert!(recorders(&state).is_empty(), "a later pause covers it too");
        commit(&mut state, end_call(1, CallChange::default()));
        assert_eq!(recorders(&state), [3]);
    }
}

#[test]
fn a_consultation_in_a_pause_can_be_recorded_on_demand() {
    let mut state = consult_in_a_pause("102", LegDirection::Out);
    toggle(&mut state, 3, "101");
    assert_eq!(recorders(&state), [3]);
}

#[test]
fn a_pause_does_not_cover_another_outside_caller() {
    assert_eq!(recorders(&consult_in_a_pause("+441632960222", LegDirection::In)), [3]);
}

#[test]
fn a_pause_ends_for_an_extension_that_has_left_the_paused_call() {
    let mut state = consult_in_a_pause("102", LegDirection::Out);
    bridge(&mut state, vec![phone(10, 1, CALLER)], "(parked)");
    assert_eq!(recorders(&state), [3]);
}
