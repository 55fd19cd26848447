//! An extension's mobile as one of its phones, and forwards that depend on the caller.

use serde_json::{Value, json};

use super::*;
use crate::calls::system::Blf;

const CALLER: Party = Party::Pstn(1);
const MOBILE: Party = Party::Mobile(102);

/// The extension 102 has these fields.
fn office(settings: &str, mut extension: Value) -> Office {
    (extension["number"], extension["mobile"]) = ("102".into(), MOBILE.number().into());
    Office::with(settings).having("extensions", json!([extension]))
}

#[test]
fn the_mobile_rings_when_the_extensions_phones_would() {
    for (settings, steps, expected) in [
        ("", "dial p1 +102", "102 m102"),
        ("", "dial 103 102", "102 m102"),
        ("", "dial p1 +111", "102 103 m102"),
        ("", "dial p1 +121", "102 m102"),
        ("forward 103 always 102", "dial p1 +103", "102 m102"),
        ("offline 102, forward 102 unreachable 103", "dial p1 +102", "m102"),
        ("forward 102 no_answer 103", "dial p1 +102, wait 0, wait 0, wait 0, wait 0, wait 0", "103"),
        ("forward 102 always 103", "dial p1 +102", "103"),
        ("dnd 102", "dial p1 +102", ""),
        ("", "dial m102 +102", "102"),
        ("", "api-originate 102 103", "102"),
        ("", "dial p1 +102, answer 102", ""),
        ("", "dial p1 +102, reject m102", "102"),
        ("mailbox m102", "dial p1 +102, wait 0", "102"),
    ] {
        let mut office = Office::with(&format!("ring-mobile 102, {settings}"));
        assert_eq!(office.ringing_after(steps), expected, "{}", office.transcript);
        assert!(!office.talk(CALLER, MOBILE), "{}", office.transcript);
    }
}

#[test]
fn the_mobile_rings_only_in_its_hours() {
    // The simulation begins on a Friday at 08:00.
    for (hours, expected) in [("Fri 08:00-09:00", "102 m102"), ("Fri 09:00-08:00", "102")] {
        let mut office = office("", json!({"ring_mobile": true, "mobile_hours": [hours]}));
        assert_eq!(office.ringing_after("dial p1 +102"), expected);
    }
}

#[test]
fn a_mobile_that_has_accepted_is_the_extension() {
    let mut wrong = Vec::new();
    for (settings, to) in [("", "+102"), ("offline 102", "+102"), ("", "+111"), ("", "+121")] {
        for fault in ["", " & kill 1 900", " & drain 1 900"] {
            let mut office = Office::with(&format!("ring-mobile 102, record 102, {settings}"));
            let mut expect = |office: &Office, holds: bool, what: &str| {
                wrong.extend((!holds).then(|| format!("# {what}\n{}", office.transcript)));
            };
            let ringing = office.ringing_after(&format!("dial p1 {to}, answer m102, press m102 1{fault}"));
            let blf = |office: &Office| office.seen.blf[&(1, "102".to_owned())];
            expect(&office, ringing.is_empty() && office.talk(CALLER, MOBILE), "audio");
            expect(&office, blf(&office) == Blf::Busy, "BLF");
            expect(
                &office,
                office.seen.recordings.iter().any(|(_, voices)| voices.contains(&MOBILE)),
                "recording",
            );
            office.ringing_after("dtmf-transfer m102 104, answer 104");
            expect(&office, office.talk(CALLER, RECEPTION) && blf(&office) == Blf::Idle, "transfer");
            office.ringing_after("wait 0, wait 0, hangup p1");
            let call = office.simulation.history(1).remove(0);
            expect(&office, call.handled_by == ["102", "104"], &format!("handled by {:?}", call.handled_by));
            // The mobile's call has lasted for three steps.
            let mobile = call.cdrs.iter().filter(|cdr| cdr.to.number == MOBILE.number());
            let seconds = Vec::from_iter(mobile.map(|cdr| cdr.billed_s));
            expect(&office, matches!(seconds[..], [12 | 13]), &format!("{seconds:?} s are billed"));
        }
    }
    assert_none(&wrong);
}

#[test]
fn forwards_follow_the_caller() {
    let friend = Party::Pstn(2).number().replace("+44", "0");
    for (except, internal, steps, expected) in [
        (friend.as_str(), "", "dial p1 +102", "103"),
        (&friend, "", "dial p2 +102", "102"),
        (&friend, "", "dial p2 +121", "102"),
        (&friend, "", "dial p2 +102 & kill 1 900", "102"),
        ("104", "", "dial 104 102", "102"),
        ("104", "", "dial 101 102", "103"),
        ("104", "", "dial p1 +104, answer 104, blind-transfer 104 102", "102"),
        ("internal", "", "dial 101 102", "102"),
        ("internal", "", "dial 201 +102", "103"),
        ("internal", "104", "dial 101 102", "104"),
        ("101", "104", "dial 101 102", "102"),
        ("101", "104", "dial p1 +102", "103"),
        ("104", "122", "dial 101 121", "102"),
    ] {
        let rules = json!({"forward": {"always": "103"}, "forward_except": [except], "forward_internal": {"always": internal}});
        let mut office = office("", rules);
        assert_eq!(office.ringing_after(steps), expected, "{}", office.transcript);
    }
}

#[test]
fn a_call_from_the_mobile_is_the_extensions_own() {
    let mut from_desk = Office::with("");
    from_desk.take("dial 102 p1");
    for fault in ["", " & kill 1 900", " & kill 2 900", " & kill 3 900", " & drain 1 900"] {
        let mut office = Office::with("dnd 102, forward 102 always 103");
        office.simulation.originate(102, CALLER.number(), true);
        assert_eq!(office.ringing_after("wait 0"), "m102");
        assert_eq!(office.ringing_after("answer m102"), "", "a mailbox may have answered");
        assert_eq!(office.ringing_after(&format!("press m102 1{fault}")), "p1", "{}", office.transcript);
        assert_eq!(office.seen.lines[&CALLER], from_desk.seen.lines[&CALLER]);
        office.ringing_after("answer p1");
        assert!(office.talk(CALLER, MOBILE) && office.seen.blf[&(1, "102".to_owned())] == Blf::Busy);
        office.ringing_after("dtmf-transfer m102 104, answer 104");
        assert!(office.talk(CALLER, RECEPTION), "{}", office.transcript);
        office.ringing_after("wait 0, wait 0, wait 0, hangup p1");
        let call = office.simulation.history(1).remove(0);
        let paid = call.cdrs.iter().filter(|cdr| cdr.cost.is_some() && cdr.billed_s > 0);
        let paid = Vec::from_iter(
            paid.map(|cdr| (cdr.from.number.as_str(), cdr.to.number.clone(), cdr.billed_s / 4)),
        );
        assert_eq!(
            paid,
            [("102", MOBILE.number(), 4), ("102", CALLER.number(), 6)],
            "in steps\n{}",
            office.transcript
        );
        assert_eq!((call.from.number.as_str(), call.dialled.number), ("102", CALLER.number()));
    }
}

#[test]
fn the_mobiles_mailbox_places_no_call() {
    let mut office = Office::with("mailbox m102");
    office.simulation.originate(102, CALLER.number(), true);
    for _ in 0..12 {
        assert_eq!(office.ringing_after("wait 0").replace("m102", ""), "");
    }
    assert!(office.seen.lines.is_empty(), "{:?}", office.seen.lines);
    let call = office.simulation.history(1).remove(0);
    assert_ne!(call.outcome, tandem_reports::history::CallOutcome::Answered);
    assert_eq!(
        (call.direction, call.dialled.number),
        (tandem_state::CallDirection::Outbound, CALLER.number())
    );
}

#[test]
fn explain_says_why_a_mobile_or_a_forward_is_skipped() {
    let mobile = MOBILE.number();
    for (settings, expected) in [
        (
            json!({"ring_mobile": true, "mobile_hours": ["Fri 09:00-10:00"]}),
            format!("{mobile} is skipped: it is outside its hours"),
        ),
        (
            json!({"ring_mobile": true, "call_barring": [format!("deny {mobile}")]}),
            format!("{mobile} is skipped: a call to it is refused"),
        ),
        (
            json!({"forward": {"always": "103"}, "forward_except": ["101"]}),
            "102 does not forward this caller to 103".to_owned(),
        ),
    ] {
        let office = office("", settings);
        for to in ["102", "111", "121"] {
            let findings = office.simulation.explained("101", to);
            assert_eq!(findings.iter().filter(|one| **one == expected).count(), 1, "{findings:#?}");
        }
    }
}
