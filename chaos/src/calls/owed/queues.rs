//! A queue's own destinations, and its automatic pause.

use serde_json::{Value, json};

use super::*;
use crate::calls::system::AgentState;

const CALLER: Party = Party::Pstn(1);

/// The queue 121 has the agent 102 and these fields.
fn office(settings: &str, mut queue: Value) -> Office {
    (queue["name"], queue["agents"]) = ("n121".into(), json!(["102"]));
    Office::with(settings).having("queues", json!([queue]))
}

#[test]
fn each_end_of_a_wait_has_its_destination_also_after_a_takeover() {
    let own = json!({"extension": "103"});
    let cases = [
        ("offline 102", json!({}), "dial p1 +121", "104"),
        ("offline 102", json!({"unstaffed": {"queue": "deleted"}}), "dial p1 +121", "104"),
        ("offline 102", json!({"unstaffed": own}), "dial p1 +121", "103"),
        ("", json!({"unstaffed": own}), "toggle 102 46, dial p1 +121", "103"),
        ("", json!({"announce": "10s"}), "toggle 102 45, dial p1 +121, toggle 102 46, wait 0, wait 0", "104"),
        ("dnd 102", json!({"longest_wait": "5s", "unstaffed": own}), "dial p1 +121, wait 0", "104"),
        ("dnd 102", json!({"places": 0}), "dial p1 +121", "104"),
        ("dnd 102", json!({"places": 0, "full": own}), "dial p1 +121", "103"),
        ("dnd 102", json!({"places": 0, "full": {"queue": "n122"}}), "dial p1 +121", "103"),
        (
            "dnd 102, menu-key 131 121",
            json!({"places": 0, "full": {"queue": "n122"}}),
            "dial p1 +131, press p1 1",
            "103",
        ),
        ("dnd 102", json!({"exit_key": "0"}), "dial p1 +121, press p1 5, press p1 0", "104"),
        ("dnd 102", json!({"exit_key": "0", "exit": own}), "dial p1 +121, press p1 0", "103"),
        ("", json!({"exit_key": "0"}), "dial p1 +121, press p1 0", "104"),
        ("offline 102, forward 104 always 103", json!({}), "dial p1 +121", "103"),
        ("offline 102", json!({"unstaffed": {"number": Party::Pstn(2).number()}}), "dial p1 +121", "p2"),
    ];
    let mut wrong = Vec::new();
    for (settings, mut queue, steps, taker) in cases {
        queue["overflow"] = json!({"extension": "104"});
        for fault in ["", " & kill 1 900", " & drain 1 900"] {
            let mut office = office(settings, queue.clone());
            let ringing = office.ringing_after(&format!("{steps}{fault}"));
            let (talks, stats) =
                (office.answered(CALLER).talks_with.len(), office.simulation.queue_stats(121));
            if (ringing.as_str(), talks, stats.offered, stats.left, stats.answered) != (taker, 1, 1, 1, 0) {
                wrong.push(format!("# {ringing} rang, {talks} talk, {stats:?}\n{}", office.transcript));
            }
        }
    }
    assert_none(&wrong);
}

#[test]
fn an_unstaffed_queue_takes_a_message() {
    let mut office = Office::with("offline 102, queue-overflow 121 vm190");
    office.ringing_after("dial p1 +121, wait 0, hangup p1");
    assert_eq!(office.simulation.history(1)[0].mailbox.as_deref(), Some("190"));
}

#[test]
fn a_caller_between_two_unstaffed_queues_waits_for_the_first_login() {
    let mut office = Office::with("offline 103, queue-overflow 121 122, queue-overflow 122 121");
    assert_eq!(office.ringing_after("toggle 102 46, dial p1 +121, toggle 102 46"), "102");
}

#[test]
fn an_agent_who_misses_calls_in_a_row_is_paused_until_coming_back() {
    let mut office = office("", json!({"pause_after_misses": 2}));
    assert_eq!(office.ringing_after("dial p1 +121, reject 102, wait 0, wait 0"), "102");
    office.take("reject 102");
    office.simulation.pass(20_000);
    assert_eq!(office.ringing_after("wait 0"), "");
    assert_eq!(office.seen.agents[&102], AgentState::Unavailable);
    assert_eq!(office.ringing_after("toggle 102 45"), "102");
}

#[test]
fn an_agent_leaves_one_queue_and_stays_in_the_other() {
    for (codes, to, expected) in [
        ("46121", "+121", "104"),
        ("46121", "+122", "102"),
        ("46121, toggle 102 46121", "+121", "102"),
        ("46, toggle 102 46122", "+121", "104"),
        ("46, toggle 102 46122", "+122", "102"),
        ("46121, toggle 102 46122, toggle 102 46", "+121", "102"),
    ] {
        let mut office = office("members 122 102", json!({"unstaffed": {"extension": "104"}}));
        assert_eq!(
            office.ringing_after(&format!("toggle 102 {codes}, dial p1 {to}")),
            expected,
            "{}",
            office.transcript
        );
    }
}

#[test]
fn the_survey_follows_only_the_hang_up_of_the_agent_who_answered() {
    for (settings, steps, last, score) in [
        ("", "answer 102, hangup 102", "102", Some(4.0)),
        ("", "answer 102 & kill 1 900, hangup 102", "102", Some(4.0)),
        ("", "answer 102, hangup 102 & kill 1 900", "102", Some(4.0)),
        ("record 102", "answer 102, hold 102, resume 102, hangup 102, press p1 9", "102", Some(4.0)),
        ("ring-mobile 102", "answer m102, press m102 1, hangup m102", "102", Some(4.0)),
        ("", "answer 102, hold 102, hangup 102", "102", None),
        ("", "answer 102, blind-transfer 102 104, answer 104, hangup 104", "104", None),
        ("", "answer 102, hangup 102, wait 0, wait 0, wait 0, wait 0", "102", None),
    ] {
        let mut office = office(settings, json!({"survey": "enter-number"}));
        office.ringing_after(&format!("dial p1 +121, {steps}"));
        assert_eq!(office.seen.lines.contains_key(&CALLER), score.is_some(), "{}", office.transcript);
        assert!(office.seen.recordings.is_empty(), "{}", office.transcript);
        office.ringing_after(if score.is_some() { "press p1 4" } else { "wait 0" });
        let row = office.simulation.queue_report(1, tandem_reports::queues::QueuesBy::Agent, "102");
        let by = office.simulation.history(1).remove(0).answered_by.map(|party| party.number);
        assert_eq!((row.answered, row.score, by.as_deref()), (1, score, Some(last)), "{}", office.transcript);
    }
}

#[test]
fn the_survey_follows_an_agent_who_has_pulled_the_call() {
    for fault in ["", " & kill 1 900"] {
        let queue = json!({"name": "n121", "agents": ["101"], "survey": "enter-number"});
        let mut office = Office::with("").having("queues", json!([queue]));
        office.ringing_after(&format!("dial p1 +121, answer 101, pull 101b{fault}, hangup 101b"));
        assert!(office.seen.lines.contains_key(&CALLER), "{}", office.transcript);
        office.ringing_after("press p1 4");
        let row = office.simulation.queue_report(1, tandem_reports::queues::QueuesBy::Agent, "101");
        assert_eq!((row.answered, row.score), (1, Some(4.0)), "{}", office.transcript);
    }
}

#[test]
fn a_timeline_says_why_no_agent_was_available() {
    for (settings, steps, expected) in [
        ("", "wait 0", None),
        ("offline 102", "wait 0", Some("unreachable")),
        ("dnd 102", "wait 0", Some("dnd")),
        ("", "toggle 102 46", Some("logged_out")),
        ("", "dial 102 103, answer 103", Some("busy")),
    ] {
        let mut office = office(settings, json!({}));
        office.ringing_after(&format!("{steps}, dial p1 +121, wait 0, hangup p1"));
        let calls = office.simulation.history(1);
        let all = calls.iter().flat_map(|call| &call.cdrs).flat_map(tandem_reports::history::decisions);
        let skipped = all.filter(|(_, one)| one.kind == tandem_state::calls::DecisionKind::Skipped);
        let reasons = Vec::from_iter(skipped.map(|(_, one)| one.result.as_str()));
        assert_eq!(reasons, expected.as_slice(), "{}", office.transcript);
    }
}

#[test]
fn the_exit_key_gives_the_ringing_agent_no_missed_call() {
    let mut office = office("", json!({"exit_key": "0", "exit": {"extension": "104"}}));
    assert_eq!(office.ringing_after("dial p1 +121, press p1 0"), "104");
    let row = office.simulation.queue_report(1, tandem_reports::queues::QueuesBy::Agent, "102");
    assert_eq!((row.missed, office.seen.agents[&102]), (0, AgentState::Idle));
}

#[test]
fn two_empty_desks_do_not_keep_a_caller_from_a_third_agent() {
    for (strategy, tier) in [("longest_idle", 1), ("round_robin", 1), ("ring_all", 1)] {
        let agents = json!(["102", "103", {"extension": "104", "tier": tier}]);
        let queue = json!([{"name": "n121", "agents": agents, "strategy": strategy, "ring": "15s"}]);
        let mut office = Office::with("").having("queues", queue);
        office.take("dial p1 +121");
        assert!((0..9).any(|_| office.ringing_after("wait 0") == "104"), "{}", office.transcript);
    }
}

#[test]
fn a_message_that_was_admitted_is_kept_although_its_share_has_filled() {
    let mut office = Office::with("forward 102 always vm102").having("shares", json!({"voicemail": 1}));
    office.ringing_after("dial p1 +102, dial p2 +102, hangup p1, hangup p2, dial p3 +102, wait 0, hangup p3");
    let listed = office.simulation.history(1).into_iter().filter(|call| call.mailbox.is_some()).count();
    assert_eq!((listed, office.simulation.stored_messages(1)), (2, 2));
}
