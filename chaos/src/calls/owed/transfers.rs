//! A transfer leaves the same records whichever way it is made, and never drops its caller.

use serde_json::json;

use super::*;

const CALLER: Party = Party::Pstn(1);
const KINDS: [Transfer; 3] = [Transfer::Blind, Transfer::SemiAttended, Transfer::Attended];

#[test]
fn the_transferor_gets_a_caller_back_whom_a_group_or_a_queue_would_drop() {
    let mut wrong = Vec::new();
    let empty = "offline 102, offline 103";
    for (settings, to) in
        [("", "111"), (empty, "111"), ("greeting 111", "111"), ("ring-group 111", "111"), ("", "121")]
    {
        for fault in ["", " & kill 1 900"] {
            let queue = json!([{"name": "n121", "agents": ["102"], "longest_wait": "10s"}]);
            let mut office = Office::with(settings).having("queues", queue);
            office.answers = false;
            transfer(&mut office, CALLER, to, Transfer::Blind, fault);
            for _ in 0..30 {
                if !office.has(RECEPTION, LineState::Ringing) {
                    office.take("wait 0");
                }
            }
            office.take("answer 104");
            wrong.extend((!office.talk(CALLER, RECEPTION)).then(|| office.transcript.clone()));
        }
    }
    assert_none(&wrong);
}

#[test]
fn a_caller_whom_nobody_takes_back_is_told_so() {
    let mut office = Office::with("offline 102, offline 103");
    office.simulation = office.simulation.with_trace();
    office.ringing_after("dial p1 +104, answer 104, blind-transfer 104 111, reject 104");
    assert!(office.simulation.trace().contains("not-available") && office.seen.lines.is_empty());
}

#[test]
fn a_queue_records_and_surveys_the_transferee() {
    for kind in KINDS {
        let queue = json!([{"name": "n121", "agents": ["102"], "survey": "enter-number"}]);
        let mut office = Office::with("").having("queues", queue);
        transfer(&mut office, CALLER, "121", kind, "");
        office.ringing_after("hangup 102, press p1 4");
        let row = office.simulation.queue_report(1, tandem_reports::queues::QueuesBy::Agent, "102");
        let dialled = office.simulation.history(1).remove(0).dialled.number;
        let seen = (office.simulation.served_callers(121), row.score);
        assert_eq!(seen, (vec![(CALLER.number(), dialled)], Some(4.0)), "{}", office.transcript);
    }
}

/// The tenant's `*2` is attended.
fn with_attended_keys(settings: &str) -> Office {
    Office::with(settings).having("feature_codes", json!({"codes": {"attended_transfer": "*2"}}))
}

#[test]
fn an_attended_transfer_by_keys_ends_like_a_blind_one_or_with_the_transferor() {
    let mut wrong = Vec::new();
    for (settings, to) in TARGETS.iter().filter(|(_, to)| !to.starts_with("vm")) {
        let blind = transfer(&mut Office::with(settings), CALLER, to, Transfer::Blind, "").unwrap();
        let mut office = with_attended_keys(settings);
        office.ringing_after(&format!("dial p1 +104, answer 104, dtmf-transfer 104 {to}"));
        let (is_back, rung) = (office.talk(CALLER, RECEPTION), office.answer());
        if office.has(RECEPTION, LineState::Connected) && !is_back {
            let is_private =
                blind.talks_with.iter().all(|one| office.talk(RECEPTION, *one) && !office.talk(CALLER, *one));
            let hears_music = office.seen.hear_music.contains(&CALLER);
            wrong.extend(
                (!is_private || !hears_music).then(|| format!("# no consultation\n{}", office.transcript)),
            );
            office.take("hangup 104");
        }
        let ending = office.ending(CALLER, rung);
        let is_right =
            if is_back { blind.talks_with.iter().all(|one| *one == RECEPTION) } else { ending == blind };
        wrong.extend(
            (!is_right).then(|| format!("# {ending:?}\n# instead of {blind:?}\n{}", office.transcript)),
        );
    }
    assert_none(&wrong);
}

#[test]
fn a_consultation_by_keys_that_comes_to_nothing_returns_to_the_caller() {
    for (settings, steps) in [
        ("", "dtmf-transfer 104 102, reject 102"),
        ("forward 102 no_answer vm102", "dtmf-transfer 104 102, answer 102, hangup 102"),
        ("forward 102 no_answer vm102", "dtmf-transfer 104 102, wait 0, wait 0, wait 0, wait 0, wait 0"),
        ("ring-group 111, overflow 111 vm190", "dtmf-transfer 104 111, reject 102, reject 103"),
        ("", "dtmf-transfer 104 p2, answer p2, hangup p2"),
    ] {
        let mut office = with_attended_keys(settings);
        let ringing = office.ringing_after(&format!("dial p1 +104, answer 104, {steps}"));
        assert!(ringing.is_empty() && office.talk(CALLER, RECEPTION), "{}", office.transcript);
    }
}

#[test]
fn a_consultation_by_keys_that_loses_its_node_keeps_the_caller() {
    for node in 1..=3 {
        let mut office = with_attended_keys("");
        office.ringing_after(&format!(
            "dial p1 +104, answer 104, dtmf-transfer 104 102, answer 102 & kill {node} 900"
        ));
        office.take(if office.has(RECEPTION, LineState::Connected) { "hangup 104" } else { "answer 102" });
        assert!(office.talk(CALLER, Party::Phone(102)), "{}", office.transcript);
    }
}

#[test]
fn a_consultation_by_keys_is_recorded_like_the_call() {
    let mut office = with_attended_keys("record 104");
    office.ringing_after("dial p1 +104, answer 104, dtmf-transfer 104 p2, answer p2");
    assert_eq!(office.seen.recordings, [(1, [RECEPTION, Party::Pstn(2)].into())]);
}
