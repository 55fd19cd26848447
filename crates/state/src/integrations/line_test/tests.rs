//! Tests of the ramp, the timeline and the limits of line tests.

use super::*;
use crate::config::{ConfigChange, Tenant};
use crate::fixture::*;
use crate::tables::State;

fn sample(calls: u32, lost: u64) -> Sample {
    let clean = Direction { packets: 500, lost: 0, jitter_us: 2_000, mos_x100: 439 };
    let down = Direction { packets: 500 - lost, lost, mos_x100: if lost > 50 { 200 } else { 439 }, ..clean };
    Sample { at: ClusterTime(0), duration_ms: 10_000, calls, up: clean, down, rtt_us: 30_000 }
}

/// A browser's run on a line that carries `capacity` calls.
fn ramp(calls_max: u32, capacity: u32) -> (Vec<u32>, u32) {
    let mut run = Run { calls_max, ..Run::default() };
    while let Some(calls) = run.next_calls() {
        run.add(sample(calls, if calls > capacity { 11 } else { 10 }), 0, false).unwrap();
    }
    (run.steps.iter().map(|step| step.calls).collect(), run.calls_fit())
}

#[test]
fn the_ramp_doubles_and_then_bisects() {
    assert_eq!(ramp(20, 99), (vec![1, 2, 4, 8, 16, 20], 20));
    assert_eq!(ramp(20, 5), (vec![1, 2, 4, 8, 6, 5], 5));
    assert_eq!(ramp(20, 0), (vec![1], 0));
    assert_eq!(ramp(100, 75), (vec![1, 2, 4, 8, 16, 32, 64, 100, 82, 73, 77], 73));
}

#[test]
fn a_long_timeline_stays_short_and_keeps_its_sums_and_its_worst_moment() {
    let mut run = Run { calls_max: 1, steady_calls: 1, ..Run::default() };
    for nth in 0..=8_640 {
        run.add(sample(1, if nth == 4_000 { 432 } else { 0 }), 0, false).unwrap();
    }
    assert!((24..=48).contains(&run.periods.len()), "{}", run.periods.len());
    let total = run.total().unwrap();
    assert_eq!((total.duration_ms, total.down.loss_ppm(), total.up.loss_ppm()), (DAY_MS, 100, 0));
    assert_eq!((total.down.mos_x100, total.down.jitter_us), (200, 2_000));
    assert!(run.add(sample(2, 0), 0, false).is_err(), "the probe has one call");
    run.add(sample(1, 0), 7_000, true).unwrap();
    assert_eq!((run.interruptions, run.interrupted_ms, run.next_calls()), (1, 7_000, None));
}

fn apply(state: &mut State, stamp: u64, command: impl Into<Command>) -> bool {
    let seq = 100 + state.position;
    run_at(state, stamp, propose(1, seq, command.into())).outcomes[0].is_ok()
}

fn create(id: &str, owner: TenantId) -> LineTestAction {
    let link = LineTest {
        owner,
        name: "Bakery".into(),
        calls: 5,
        expires: ClusterTime(9_000),
        ..LineTest::default()
    };
    LineTestAction::Create(id.into(), link)
}

fn start(run: &str) -> LineTestAction {
    LineTestAction::Start("a".into(), Run { id: run.into(), calls_max: 5, ..Run::default() })
}

#[test]
fn a_link_has_a_limit_of_runs_and_keeps_those_with_results() {
    let mut state = started().at_version(4);
    assert!(apply(&mut state, 2_000, create("a", TenantId::PROVIDER)));
    assert!(apply(&mut state, 2_000, start("first")));
    let (id, run) = ("a".to_owned(), "first".to_owned());
    let measure = LineTestAction::Measure { id, run, sample: sample(1, 0), interrupted_ms: 0, is_last: true };
    assert!(apply(&mut state, 2_000, measure));
    let started = (0..STARTS_MAX).filter(|nth| apply(&mut state, 3_000, start(&nth.to_string()))).count();
    let link = &state.line_tests.by_id["a"];
    assert_eq!((started, link.runs.len(), link.runs[0].id.as_str()), (99, RUNS_KEPT, "first"));
}

#[test]
fn a_link_expires_and_is_removed_later_or_with_its_reseller() {
    let mut state = started().at_version(4);
    assert!(apply(&mut state, 2_000, configure(vec![ConfigChange::tenant(tenant("partner"))])));
    assert!(apply(&mut state, 2_000, create("a", TenantId::PROVIDER)));
    assert!(!apply(&mut state, 9_000, start("late")));
    assert!(apply(&mut state, 9_001 + KEPT_MS, create("b", TenantId(2))));
    assert_eq!(state.line_tests.by_id.keys().collect::<Vec<_>>(), ["b"]);
    assert!(apply(
        &mut state,
        9_001 + KEPT_MS,
        configure(vec![ConfigChange::remove::<Tenant>("", "partner")])
    ));
    assert!(state.line_tests.by_id.is_empty());
}
