use super::*;
use crate::command::IntegrationAction;
use crate::config::{ConfigChange, Number, NumberTarget};
use crate::fixture::*;

const DID: &str = "+442079460199";

fn scheduled(limits: &str) -> State {
    let mut state = started().at_version(7);
    let test = serde_json::from_str(&format!(r#"{{"did": "{DID}", "every": "1m"{limits}}}"#)).unwrap();
    let trunk = Trunk { name: "carrier".into(), proxy: "sip:192.0.2.1".into(), test, ..Trunk::default() };
    let did = Number { number: DID.into(), to: NumberTarget::Extension("102".into()), ..Number::default() };
    let changes = vec![ConfigChange::put("", trunk), ConfigChange::put("acme", did)];
    run(&mut state, propose(1, 60, configure(changes))).outcomes[0].clone().unwrap();
    state
}

fn act(state: &mut State, action: TestAction) -> Outcome {
    let command = IntegrationAction::TrunkTest("carrier".into(), Box::new(action)).into();
    run(state, propose(1, 100 + state.position, command)).outcomes.remove(0)
}

fn order(did: &str, via: &str) -> TestAction {
    TestAction::Begin(TestOrder { did: did.into(), via: via.into(), ..TestOrder::default() })
}

/// A run of 10 calls for 0.20, whose move has this result.
fn complete(state: &mut State, result: CheckResult) {
    let Ok(Reply::Placed(run)) = act(state, order(DID, "")) else { panic!("no run begins") };
    let check = TestCheck {
        name: MOVE.into(),
        result,
        detail: String::new(),
        remedy: String::new(),
        ladder: Vec::new(),
    };
    let spent = Spent { calls: 10, cost: "0.20".parse().unwrap() };
    act(state, TestAction::Report { run, checks: vec![check], spent, step: None }).unwrap();
}

fn is_due(state: &State, after_ms: u64) -> bool {
    state
        .due_trunk_test(state.find(TenantId::PROVIDER, "carrier").unwrap(), state.time.plus_ms(after_ms))
        .is_some()
}

#[test]
fn a_test_calls_only_a_did_of_the_cluster_and_one_runs_at_a_time() {
    let mut state = scheduled("");
    for (did, via) in
        [("+442079460100", ""), (DID, "999"), (DID, "+44999"), (DID, "+44116123"), (DID, "+3411811")]
    {
        assert!(act(&mut state, order(did, via)).is_err(), "{did} via {via}");
    }
    assert_eq!(act(&mut state, order(DID, "+448081570199")), Ok(Reply::Placed(1)));
    assert!(matches!(act(&mut state, order(DID, "")), Err(Refusal::Conflict(_))));
    assert!(
        !is_due(&state, SILENCE_MAX_MS - 1) && is_due(&state, SILENCE_MAX_MS),
        "a silent run blocks nothing"
    );
}

#[test]
fn a_scheduled_test_pauses_before_it_exceeds_a_daily_limit() {
    for limit in [r#", "daily_cost": "0.50""#, r#", "daily_calls": 25"#] {
        let mut state = scheduled(limit);
        complete(&mut state, CheckResult::Pass);
        assert!(!is_due(&state, 1_000) && is_due(&state, 60_000));
        complete(&mut state, CheckResult::Pass);
        assert!(!is_due(&state, 60_000) && is_due(&state, DAY_MS), "{limit}");
    }
}

fn assert_raised(state: &State, kind: AlertKind) {
    assert_eq!(state.trunk_test_alert("carrier").map(|alert| alert.kind), Some(kind));
}

fn assert_cleared(state: &State, kind: AlertKind) {
    assert_ne!(state.trunk_test_alert("carrier").map(|alert| alert.kind), Some(kind));
}

#[test]
fn a_failed_test_raises_an_alert_until_one_passes() {
    let mut state = scheduled("");
    complete(&mut state, CheckResult::Fail);
    assert_raised(&state, AlertKind::TrunkTestFailed);
    complete(&mut state, CheckResult::Skipped);
    assert_eq!(state.trunks.with_failed_move().count(), 1);
    (0..RUNS_MAX).for_each(|_| complete(&mut state, CheckResult::Pass));
    assert_cleared(&state, AlertKind::TrunkTestFailed);
    assert_eq!(state.trunks.with_failed_move().count(), 0);
    assert_eq!(state.trunks.tests.get("carrier").unwrap().runs.len(), RUNS_MAX);
}
