use tandem_callflow::Span;

use crate::config::{ConfigChange, Extension, Recorded, Recording, RecordingTerms};
use crate::event::TapeStep;
use crate::fixture::*;
use crate::*;

const ALWAYS: &str = "101";

/// Tenant acme with this recording quota, and with 101 always recorded.
fn acme(terms: RecordingTerms) -> State {
    let mut state = started();
    state.apply_version = 2;
    let tenant = config::Tenant { recording: Some(terms), ..tenant("acme") };
    let always = Extension { record: Some(Recorded::Always), ..extension(ALWAYS) };
    let changes = vec![ConfigChange::tenant(tenant), ConfigChange::put("acme", always)];
    run(&mut state, propose(1, 50, configure(changes))).outcomes[0].clone().unwrap();
    state
}

/// Connects two parties in the call.
fn talk(id: u128, who: [&str; 2], first: u128) -> Command {
    let [one, other] = [(who[0], first), (who[1], first + 1)]
        .map(|(number, leg_id)| LegRecord { party: party(number), ..leg(leg_id, id) });
    let bridge = Some([(one.id, BridgeRole::Talk), (other.id, BridgeRole::Talk)].into());
    let attempts = vec![Attempt { answer: Some(ClusterTime(1_500)), ..attempt(1) }];
    let (phase, legs) = (Some(CallPhase::Answered), vec![one, other]);
    checkpoint(id, CallChange { phase, legs, bridge, attempts, ..CallChange::default() })
}

fn told(applied: &Applied) -> Vec<TapeStep> {
    assert!(applied.outcomes.iter().all(Result::is_ok), "{applied:?}");
    let told = applied.events.iter().filter_map(|event| match &event.kind {
        EventKind::Tape(news) => Some(news.what.clone()),
        _ => None,
    });
    told.collect()
}

fn started_tape(call: u128) -> TapeStep {
    TapeStep::Started { queue: String::new(), interaction: InteractionId(call) }
}

fn refused(why: &str) -> TapeStep {
    TapeStep::Refused(why.into())
}

#[test]
fn who_is_always_recorded_is_and_others_are_when_one_of_them_wants_it() {
    let mut state = acme(RecordingTerms::default());
    let mut seq = 60;
    let mut run = |state: &mut State, command| {
        seq += 1;
        run(state, propose(1, seq, command))
    };
    run(&mut state, create_call(1));
    assert_eq!(told(&run(&mut state, talk(1, [ALWAYS, "102"], 2_000))), [started_tape(1)]);
    assert_eq!(told(&run(&mut state, talk(1, [ALWAYS, "102"], 2_000))), [], "the recording continues");
    assert_eq!(told(&run(&mut state, end_call(1, CallChange::default()))), [TapeStep::Stopped]);
    run(&mut state, create_call(3));
    assert_eq!(told(&run(&mut state, talk(3, ["102", "+441"], 3_000))), []);
    let by = |by: Option<&str>| Command::Tape { call: CallId(3), by: by.map(str::to_owned), on: None };
    assert_eq!(told(&run(&mut state, by(Some("102")))), [started_tape(3)]);
    assert_eq!(told(&run(&mut state, by(Some("102")))), [TapeStep::Stopped], "a pause");
    assert_eq!(told(&run(&mut state, by(None))), [started_tape(3)]);
    assert!(
        run(&mut state, by(Some("+441"))).outcomes[0].is_err(),
        "an external party cannot control recording"
    );
    assert_eq!(state.recordings.active.len(), 1);
}

#[test]
fn where_a_limit_is_reached_the_recording_is_refused_and_the_call_goes_on() {
    let terms = RecordingTerms { at_once: Some(1), minutes_monthly: Some(2), keep: None };
    let mut state = acme(terms);
    for (id, seq) in [(1, 60), (3, 62)] {
        run_at(&mut state, 1_000, propose(1, seq, create_call(id)));
    }
    assert_eq!(
        told(&run_at(&mut state, 2_000, propose(1, 70, talk(1, [ALWAYS, "102"], 2_000)))),
        [started_tape(1)]
    );
    let second = run_at(&mut state, 2_000, propose(1, 71, talk(3, [ALWAYS, "102"], 3_000)));
    assert_eq!(told(&second), [refused("recordings at once")]);
    assert_eq!(told(&run_at(&mut state, 121_000, propose(1, 76, Command::Tick))), []);
    let used_up = told(&run_at(&mut state, 123_000, propose(1, 77, Command::Tick)));
    assert_eq!(
        used_up,
        [TapeStep::Stopped, refused("recorded minutes")],
        "the quota stops a running recording"
    );
    run_at(&mut state, 200_000, propose(1, 78, end_call(1, CallChange::default())));
    let again = Command::Tape { call: CallId(3), by: None, on: Some(true) };
    assert_eq!(
        told(&run_at(&mut state, 200_000, propose(1, 73, again.clone()))),
        [refused("recorded minutes")]
    );
    let days = 31 * 24 * 3_600_000;
    assert_eq!(told(&run_at(&mut state, days, propose(1, 74, again))), [started_tape(3)], "a month later");
}

#[test]
fn what_is_kept_long_enough_is_removed() {
    let keep = Some(Span::seconds(60));
    let mut state = acme(RecordingTerms { keep, ..RecordingTerms::default() });
    let recording =
        |id: &str, start| Recording { id: id.into(), start: ClusterTime(start), ..Recording::default() };
    let changes = vec![
        ConfigChange::put("acme", recording("a", 1_000)),
        ConfigChange::put("acme", recording("b", 50_000)),
    ];
    run_at(&mut state, 51_000, propose(1, 60, configure(changes)));
    let left =
        |state: &State| state.all_of::<Recording>(TenantId(1)).map(|one| one.id.clone()).collect::<String>();
    run_at(&mut state, 61_000, propose(1, 61, Command::Tick));
    assert_eq!(left(&state), "ab");
    run_at(&mut state, 61_001, propose(1, 62, Command::Tick));
    assert_eq!(left(&state), "b");
}

#[test]
fn a_pause_and_a_recording_on_demand_both_hold_when_the_call_moves() {
    for (who, after_the_move) in [(ALWAYS, vec![]), ("+441", vec![TapeStep::Stopped, started_tape(1)])] {
        let mut state = acme(RecordingTerms::default());
        run(&mut state, propose(1, 60, create_call(1)));
        run(&mut state, propose(1, 61, talk(1, [who, "102"], 2_000)));
        run(&mut state, propose(1, 62, Command::Tape { call: CallId(1), by: Some("102".into()), on: None }));
        assert_eq!(told(&run(&mut state, propose(1, 63, talk(1, [who, "102"], 3_000)))), after_the_move);
    }
}
