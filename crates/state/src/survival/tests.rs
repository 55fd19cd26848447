use std::collections::BTreeSet;

use super::*;
use crate::fixture::*;
use crate::ids::{ClusterTime, NodeEpoch};
use crate::privacy::PrivacyAction;
use crate::tables::NEWEST_APPLY_VERSION;

const NOW: ClusterTime = ClusterTime(2_000);

/// A log, and node 1 in survival mode.
fn alone() -> (State, Survivor) {
    let mut log = started();
    log.common.apply_version = NEWEST_APPLY_VERSION;
    commit(&mut log, SurvivalAction::Allow(true).into()).unwrap();
    commit(&mut log, bind("101", 1)).unwrap();
    let mut survivor = Survivor::new(NodeId(1), Incarnation(1), Journal::default());
    for now_ms in (0..=WAIT_MS).step_by(1_000) {
        survivor.observe(&log, NOW, Situation { now_ms, ..Situation::default() }, BTreeSet::new());
    }
    (log, survivor)
}

fn commit(log: &mut State, command: Command) -> Outcome {
    run(log, propose(1, 100 + log.position, command)).outcomes.remove(0)
}

fn remove_binding(log: &mut State) {
    let row = log.registrations.bindings().keys().next().unwrap().clone();
    log.registrations.take_binding(&row);
}

#[test]
fn a_binding_of_the_copy_is_proposed_until_the_log_has_had_it() {
    let (mut log, mut survivor) = alone();
    let Command::Bind { node_epoch, binding, .. } = bind("101", 2) else { panic!() };
    let replaces = log.registrations.bindings().values().next().map(|old| old.revision);
    survivor.apply(NOW, &Command::Bind { node_epoch, binding, replaces }).outcome.unwrap();
    let mut missing = |log: &State| survivor.missing_bindings(log, NodeEpoch(1)).pop();

    let overtaken = missing(&log).unwrap();
    remove_binding(&mut log);
    assert!(commit(&mut log, overtaken).is_err(), "the former binding has expired first");
    let again = missing(&log).unwrap();
    commit(&mut log, again).unwrap();
    assert_eq!(missing(&log), None);
    remove_binding(&mut log);
    assert_eq!(missing(&log), None, "the phone has left");
}

#[test]
fn a_person_who_was_erased_meanwhile_is_in_no_cdr_of_the_journal() {
    let (mut log, mut survivor) = alone();
    survivor.apply(NOW, &create_call(1)).outcome.unwrap();
    survivor.apply(NOW, &end_call(1, crate::CallChange::default())).outcome.unwrap();
    let erase = PrivacyAction::Erase(TenantId(1), "101".into());
    run_at(&mut log, 3_000, propose(1, 200, erase.into())).outcomes.remove(0).unwrap();
    let report = survivor.next_proposal(&log).unwrap();
    let [cdr] = &cdrs(&run(&mut log, propose(1, 201, report.into())))[..] else { panic!() };
    assert!(cdr.from.number != "101" && cdr.to.number == "102", "{cdr:?}");
}

#[test]
fn the_copy_refuses_a_change_and_a_day_old_state_serves_no_call() {
    let (log, mut survivor) = alone();
    assert!(survivor.apply(NOW, &configure(globex())).outcome.is_err());
    assert!(survivor.on_until_ms() > WAIT_MS);
    let later = Situation { now_ms: WAIT_MS + 1, ..Situation::default() };
    survivor.observe(&log, NOW.plus_ms(crate::bounds::DAY_MS), later, BTreeSet::new());
    assert_eq!(survivor.on_until_ms(), 0);
}
