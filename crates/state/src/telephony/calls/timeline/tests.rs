use super::*;
use crate::archive::ArchivePayload;
use crate::calls::{BridgeRole, CallChange, LegRecord};
use crate::command::Command;
use crate::fixture::*;
use crate::ids::{LegId, TenantId};
use crate::outcome::Applied;

const DID: &str = "+442079460100";
const MOBILE: &str = "+447700900123";

fn forwarded() -> Timeline {
    let mut timeline = Timeline::of_dialled(DID);
    timeline.note(5, Decision::by(DecisionKind::Forward, "102").with_target(MOBILE).with_result("busy"));
    timeline
}

/// Bridges the caller with this party.
fn connect(number: &str, id: u128) -> Command {
    let legs = vec![LegRecord { party: party(number), ..leg(id, 1) }];
    let bridge = Some([LegId(1001), LegId(id)].map(|id| (id, BridgeRole::Talk)).into());
    checkpoint(1, CallChange { legs, bridge, timeline: forwarded().for_change(), ..CallChange::default() })
}

/// A call from 101 that is forwarded, answered, and transferred to 103.
fn ended(apply_version: u16) -> Applied {
    let mut state = started().at_version(apply_version);
    run_at(&mut state, 10_000, propose(1, 90, create_call(1)));
    run_at(&mut state, 11_000, propose(1, 91, connect(MOBILE, 1)));
    run_at(&mut state, 12_000, propose(1, 92, connect(MOBILE, 1)));
    run_at(&mut state, 13_000, propose(1, 93, connect("103", 2)));
    let last = CallChange { attempts: vec![attempt(2)], ..CallChange::default() };
    run_at(&mut state, 14_000, propose(1, 94, end_call(1, last)))
}

#[test]
fn the_first_cdr_has_the_owners_decisions_once_and_each_connected_party() {
    let written = cdrs(&ended(5));
    let timeline = &written[0].summary.as_ref().unwrap().timeline;
    let seen = |entry: &TimelineEntry| (entry.after_ms, entry.decision.kind, entry.decision.party.clone());
    let expected = [
        (5, DecisionKind::Forward, "102".to_owned()),
        (1_000, DecisionKind::Connected, MOBILE.to_owned()),
        (3_000, DecisionKind::Connected, "103".to_owned()),
    ];
    assert_eq!(timeline.entries().iter().map(seen).collect::<Vec<_>>(), expected);
    assert_eq!(timeline.dialled(), DID);
    assert_eq!(written[1].summary, None);
}

#[test]
fn version_4_stores_no_timeline() {
    let written = cdrs(&ended(4));
    assert!(written.len() == 2 && written.iter().all(|cdr| cdr.summary.is_none()));
}

#[test]
fn a_long_timeline_keeps_its_beginning_and_its_end_and_merges_without_growing() {
    let mut timeline = Timeline::default();
    for after_ms in 0..100 {
        timeline.note(after_ms, Decision::at(DecisionKind::Menu, &"x".repeat(500)));
    }
    let times: Vec<u64> = timeline.entries().iter().map(|entry| entry.after_ms).collect();
    assert_eq!(times, (0..20).chain(80..100).collect::<Vec<u64>>());
    assert!(timeline.is_truncated() && timeline.entries()[0].decision.name.len() == NAME_MAX);
    let copy = timeline.clone();
    timeline.merge(&copy);
    assert_eq!(timeline, copy);
}

#[test]
fn an_erasure_removes_a_number_that_only_the_timeline_has() {
    let person = started().at_version(5).person(TenantId(1), MOBILE).unwrap();
    let mut records = ended(5).archive.into_iter().map(|archived| archived.record);
    let mut record = records.find(|record| matches!(record.payload, ArchivePayload::Cdr(_))).unwrap();
    assert!(person.blank(&mut record));
    assert!(!format!("{record:?}").contains(MOBILE));
    assert!(!person.blank(&mut record));
}

#[test]
fn the_dialled_form_of_a_number_is_kept_without_its_digits() {
    let to = "+442079460123";
    for digits in ["02079460123", "902079460123", "00442079460123", "79460123", "*6702079460123", to] {
        let mut timeline = Timeline::default();
        timeline.note_digits(digits, to);
        assert_eq!(timeline.digits_for(to), digits);
        assert!(!format!("{timeline:?}").contains("0123"), "{timeline:?}");
    }
    let mut speed_dial = Timeline::default();
    speed_dial.note_digits("*013", to);
    assert_eq!(speed_dial, Timeline::default());
}
