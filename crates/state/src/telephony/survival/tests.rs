use std::collections::BTreeSet;

use super::*;
use crate::calls::{Attempt, AttemptEnd, CallChange, Cause};
use crate::fixture::*;
use crate::ids::{CallId, ClusterTime, NodeEpoch};
use crate::privacy::PrivacyAction;
use crate::tables::NEWEST_APPLY_VERSION;

const NOW: ClusterTime = ClusterTime(2_000);

/// A log, and node 1 in survival mode.
fn alone() -> (State, Survivor) {
    alone_with(started())
}

fn alone_with(mut log: State) -> (State, Survivor) {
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
    survivor.apply(NOW, &end_call(1, CallChange::default())).outcome.unwrap();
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

/// Node 1 is alone with this allowance. Its call 1 of the log costs 0.10 a minute, and has reserved the first.
fn alone_with_paid_call(balance: &str, allowance: &str) -> (State, Survivor, Attempt) {
    let mut log = with_account(balance);
    let attempt = Attempt { answer: Some(ClusterTime(10_000)), ..paid_attempt(&log, "+49301234", 60) };
    run_at(&mut log, 10_000, propose(1, 90, create_paid(1, attempt.clone()))).outcomes.remove(0).unwrap();
    log.billing.reserve_allowance(
        &log.common,
        &log.commerce,
        (TenantId(1), NodeId(1)),
        allowance.parse().unwrap(),
    );
    let (log, survivor) = alone_with(log);
    (log, survivor, attempt)
}

fn extension(paid_s: u32) -> Command {
    checkpoint(1, CallChange { paid_s: [(1, paid_s)].into(), ..CallChange::default() })
}

#[test]
fn a_call_of_the_log_shares_the_allowance_with_lone_calls_and_the_log_reserves_its_overtime_later() {
    let (mut log, mut survivor, attempt) = alone_with_paid_call("9.00", "0.30");
    assert!(survivor.grant_overtime(&log, &extension(120)));
    assert!(survivor.grant_overtime(&log, &extension(120)), "the same seconds cost nothing more");
    survivor.apply(NOW, &create_paid(3, attempt.clone())).outcome.unwrap();
    assert!(survivor.grant_overtime(&log, &extension(180)));
    commit(&mut log, Command::Tick).unwrap();
    assert!(survivor.open(&log, NOW), "a new copy must not renew the allowance");
    assert!(!survivor.grant_overtime(&log, &extension(240)));
    assert_eq!(survivor.apply(NOW, &create_paid(4, attempt)).outcome, Err(Refusal::NoCredit));

    assert_eq!(survivor.missing_reservations(&log), [extension(180)]);
    commit(&mut log, extension(180)).unwrap();
    assert_eq!(log.calls.active()[&CallId(1)].attempts[&1].charge.as_ref().unwrap().paid_s, 180);
    assert_eq!(survivor.missing_reservations(&log), []);
}

#[test]
fn overtime_begins_before_the_mode_but_not_while_a_peer_has_a_quorum() {
    let (log, ..) = alone_with_paid_call("9.00", "0.30");
    for (peer_has_quorum, is_granted) in [(false, true), (true, false)] {
        let mut survivor = Survivor::new(NodeId(1), Incarnation(1), Journal::default());
        survivor.observe(&log, NOW, Situation { peer_has_quorum, ..Situation::default() }, BTreeSet::new());
        survivor.open(&log, NOW);
        assert_eq!((survivor.on_until_ms(), survivor.grant_overtime(&log, &extension(120))), (0, is_granted));
    }
}

#[test]
fn overtime_that_the_tenant_cannot_pay_is_free_and_the_cdr_keeps_its_end() {
    let (mut log, _, mut attempt) = alone_with_paid_call("0.20", "0.10");
    attempt.charge.as_mut().unwrap().paid_s = 120;
    attempt.end = Some(AttemptEnd { at: ClusterTime(100_000), cause: Cause::NormalClearing });
    let end = end_call(1, CallChange { attempts: vec![attempt], ..CallChange::default() });
    let [cdr] = &cdrs(&run_at(&mut log, 900_000, propose(1, 300, end)))[..] else { panic!() };
    assert_eq!((cdr.billed_s, cdr.cost), (90, Some(Money(100_000))));
}

#[test]
fn a_tenant_that_fills_its_half_of_the_journal_is_refused_and_another_is_not() {
    let (mut log, mut survivor) = alone();
    survivor.apply(NOW, &refuse_call(1, Cause::Busy)).outcome.unwrap();
    let one = survivor.journal().ended().next().unwrap();
    commit(&mut log, configure(globex())).unwrap();
    let cdrs = vec![one.cdrs[0].clone(); CDRS_MAX / 2];
    let journal = Journal::recover([JournalEntry::Ended(EndedCall { cdrs, ..one })]);
    let mut survivor = Survivor::new(NodeId(1), Incarnation(1), journal);
    survivor.open(&log, NOW);
    assert!(matches!(survivor.apply(NOW, &create_call(3)).outcome, Err(Refusal::LimitReached { .. })));
    let Command::CreateCall { node_epoch, mut call, invite } = create_call(4) else { panic!() };
    call.tenant = log.tenant_by_name("globex").unwrap().0;
    let other = Command::CreateCall { node_epoch, call, invite };
    survivor.set_disk_failing(true);
    assert!(survivor.apply(NOW, &other).outcome.is_err(), "the journal cannot be written");
    survivor.set_disk_failing(false);
    survivor.apply(NOW, &other).outcome.unwrap();
}
