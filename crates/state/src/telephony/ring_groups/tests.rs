use serde_json::{Value, json};
use tandem_callflow::{RingCursor, WantedTurn};

use super::*;
use crate::Command;
use crate::config::{ConfigChange, Resource};
use crate::fixture::*;

const ACME: TenantId = TenantId(1);

fn group(mut settings: Value) -> RingGroup {
    settings["name"] = "front".into();
    serde_json::from_value(settings).unwrap()
}

fn commit(state: &mut State, command: Command) -> Outcome {
    let seq = state.position + 100;
    run(state, propose(1, seq, command)).outcomes.remove(0)
}

fn put(state: &mut State, settings: Value) {
    commit(state, configure(vec![ConfigChange::put("acme", group(settings))])).unwrap();
}

fn with_group(settings: Value) -> State {
    let mut state = started().at_version(5);
    put(&mut state, settings);
    state
}

fn log_out(state: &mut State, member: &str) -> Outcome {
    let (groups, member) = (vec!["front".to_owned()], member.to_owned());
    commit(state, Command::RingGroup(ACME, RingGroupAction::SetLogin { groups, member, is_logged_in: false }))
}

fn turn(state: &State, cursor: RingCursor, wanted: WantedTurn) -> RingTurn {
    state.ring_groups.next_turn(state, ACME, &TurnRequest { group: "front".into(), cursor, wanted })
}

/// The turns of a call that nobody answers, such as `101,102 for 20s`.
fn turns(state: &State) -> Vec<String> {
    let next = |cursor| Some(turn(state, cursor, WantedTurn::Next)).filter(|turn| !turn.to.is_empty());
    let all = std::iter::successors(next(RingCursor::default()), |last| next(last.cursor));
    all.map(|turn| format!("{} for {}", turn.to.join(","), turn.ring)).collect()
}

#[test]
fn members_that_ring_at_once_all_stop_at_the_same_time() {
    let members = json!([{"to": "101"}, {"to": "+441", "delay": "10s", "confirm": true}, {"to": "102"}]);
    let mut state = with_group(json!({"members": members}));
    assert_eq!(turns(&state), ["101,102 for 30s", "+441 for 20s"]);
    let first = turn(&state, RingCursor::default(), WantedTurn::Next);
    assert_eq!(first.next_after.unwrap().to_string(), "10s");
    let again = turn(&state, turn(&state, first.cursor, WantedTurn::Next).cursor, WantedTurn::Again);
    assert_eq!([again.to.join(","), again.confirming.join(",")], ["101,+441,102", "+441"]);
    put(&mut state, json!({"members": members, "timeout": "15s"}));
    assert_eq!(turns(&state), ["101,102 for 15s", "+441 for 5s"]);
    log_out(&mut state, "+441").unwrap();
    assert_eq!(turns(&state), ["101,102 for 15s"]);
}

#[test]
fn a_rotating_group_starts_after_the_member_that_rang_last() {
    let members = json!([{"to": "101"}, {"to": "102"}, {"to": "+441", "ring": "30s"}]);
    let mut state = with_group(json!({"strategy": "rotating", "members": members}));
    log_out(&mut state, "102").unwrap();
    let mut firsts = Vec::new();
    for _ in 0..3 {
        let first = turn(&state, RingCursor::default(), WantedTurn::Next);
        let rotate = RingGroupAction::after_turn(&state, ACME, "front", &first).unwrap();
        commit(&mut state, Command::RingGroup(ACME, rotate)).unwrap();
        assert_eq!(turn(&state, first.cursor, WantedTurn::Again).to, first.to);
        firsts.extend(first.to);
    }
    assert_eq!(firsts, ["101", "+441", "101"]);
    assert_eq!(turns(&state), ["+441 for 30s", "101 for 20s"]);
    put(&mut state, json!({"strategy": "in_turn", "members": members}));
    assert_eq!(turns(&state), ["101 for 20s", "+441 for 30s"]);
}

#[test]
fn only_a_member_is_logged_out() {
    let mut state = with_group(json!({"members": [{"to": "101"}], "overflow": {"extension": "102"}}));
    assert!(log_out(&mut state, "102").is_err() && groups_of(&state, ACME, "102").is_empty());
    log_out(&mut state, "101").unwrap();
    let empty = turn(&state, RingCursor::default(), WantedTurn::Next);
    assert_eq!((empty.to.len(), empty.logged_out.len(), empty.overflow.as_deref()), (0, 1, Some("102")));
    put(&mut state, json!({"members": [{"to": "102"}]}));
    assert!(state.ring_groups.logouts().is_empty());
}

#[test]
fn invalid_settings_are_refused() {
    let many = |count: u32| (0..count).map(|n| json!({"to": format!("+44{n}")})).collect::<Vec<_>>();
    assert_eq!(group(json!({"members": many(100)})).check(), Ok(()));
    for invalid in [
        json!({"members": many(101)}),
        json!({"members": [{"to": "101"}, {"to": "101"}]}),
        json!({"members": [{"to": "*97"}]}),
        json!({"members": [{"to": "101", "ring": "5s"}]}),
        json!({"members": [{"to": "101", "delay": "5s"}], "strategy": "in_turn"}),
        json!({"members": [{"to": "101", "delay": "5s"}], "timeout": "5s"}),
        json!({"ring": "0s"}),
        json!({"overflow": {"number": "999"}}),
    ] {
        assert!(group(invalid.clone()).check().is_err(), "{invalid}");
    }
}

#[test]
fn a_loop_and_a_group_without_members_get_a_warning() {
    let mut state = with_group(json!({"members": [{"to": "101"}], "overflow": {"ring_group": "back"}}));
    let warnings = |state: &State| {
        crate::Message::texts(&state.find::<RingGroup>(ACME, "front").unwrap().warnings(state, ACME))
            .join("; ")
    };
    for (next, is_loop) in [("back", false), ("front", true)] {
        let back = RingGroup { name: "back".into(), ..group(json!({"overflow": {"ring_group": next}})) };
        commit(&mut state, configure(vec![ConfigChange::put("acme", back)])).unwrap();
        assert_eq!(warnings(&state).contains("leads back"), is_loop, "{next}");
    }
    put(&mut state, json!({}));
    assert_eq!(warnings(&state), "ring group acme/front: has no members, so nobody rings");
}

#[test]
fn a_refusal_says_what_is_wrong() {
    let mut state = started().at_version(5);
    for (settings, text) in [
        (json!({"members": [{"to": "07700900123"}]}), "write a PSTN number with '+'"),
        (json!({"overflow": {"mailbox": "555"}}), "no mailbox acme/555"),
        (json!({"members": [{"to": "101"}, {"to": "101"}]}), "must not contain 101 twice"),
    ] {
        let change = ConfigChange::put("acme", group(settings));
        let refusal = commit(&mut state, configure(vec![change])).unwrap_err().to_string();
        assert!(refusal.contains(text), "{refusal}");
    }
}
