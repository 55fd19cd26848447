use tandem_callflow::Span;

use crate::config::{ConfigChange, Extension, Recording, RecordingMode, RecordingQuota};
use crate::event::RecordingEventKind;
use crate::fixture::*;
use crate::*;

const ALWAYS: &str = "101";

/// Tenant acme with this recording quota, and with 101 always recorded.
fn acme(quota: RecordingQuota) -> State {
    let mut state = started();
    state.common.apply_version = 2;
    let tenant = config::Tenant { recording: Some(quota), ..tenant("acme") };
    let always = Extension { record: Some(RecordingMode::Always), ..extension(ALWAYS) };
    let changes = vec![ConfigChange::tenant(tenant), ConfigChange::put("acme", always)];
    run(&mut state, propose(1, 50, configure(changes))).outcomes[0].clone().unwrap();
    state
}

/// Connects two parties in the call.
fn connect(id: u128, numbers: [&str; 2], first: u128) -> Command {
    let [one, other] = [(numbers[0], first), (numbers[1], first + 1)]
        .map(|(number, leg_id)| LegRecord { party: party(number), ..leg(leg_id, id) });
    let bridge = Some([(one.id, BridgeRole::Talk), (other.id, BridgeRole::Talk)].into());
    let attempts = vec![Attempt { answer: Some(ClusterTime(1_500)), ..attempt(1) }];
    let (phase, legs) = (Some(CallPhase::Answered), vec![one, other]);
    checkpoint(id, CallChange { phase, legs, bridge, attempts, ..CallChange::default() })
}

fn recording_events(applied: &Applied) -> Vec<RecordingEventKind> {
    assert!(applied.outcomes.iter().all(Result::is_ok), "{applied:?}");
    let recording_events = applied.events.iter().filter_map(|event| match &event.kind {
        EventKind::Recording(news) => Some(news.kind.clone()),
        _ => None,
    });
    recording_events.collect()
}

fn recording_started(call: u128) -> RecordingEventKind {
    RecordingEventKind::Started { queue: String::new(), interaction: InteractionId(call) }
}

fn refused(why: &str) -> RecordingEventKind {
    RecordingEventKind::Refused(why.into())
}

#[test]
fn always_records_at_once_and_on_demand_records_on_request() {
    let mut state = acme(RecordingQuota::default());
    let mut seq = 60;
    let mut run = |state: &mut State, command| {
        seq += 1;
        run(state, propose(1, seq, command))
    };
    run(&mut state, create_call(1));
    assert_eq!(
        recording_events(&run(&mut state, connect(1, [ALWAYS, "102"], 2_000))),
        [recording_started(1)]
    );
    assert_eq!(
        recording_events(&run(&mut state, connect(1, [ALWAYS, "102"], 2_000))),
        [],
        "the recording continues"
    );
    assert_eq!(
        recording_events(&run(&mut state, end_call(1, CallChange::default()))),
        [RecordingEventKind::Stopped]
    );
    run(&mut state, create_call(3));
    assert_eq!(recording_events(&run(&mut state, connect(3, ["102", "+441"], 3_000))), []);
    let by =
        |by: Option<&str>| Command::SetRecording { call: CallId(3), by: by.map(str::to_owned), on: None };
    assert_eq!(recording_events(&run(&mut state, by(Some("102")))), [recording_started(3)]);
    assert_eq!(recording_events(&run(&mut state, by(Some("102")))), [RecordingEventKind::Stopped], "a pause");
    assert_eq!(recording_events(&run(&mut state, by(None))), [recording_started(3)]);
    assert!(
        run(&mut state, by(Some("+441"))).outcomes[0].is_err(),
        "an external party cannot control recording"
    );
    assert_eq!(state.recordings.active.len(), 1);
}

#[test]
fn at_a_quota_limit_the_recording_is_refused_and_the_call_continues() {
    let quota = RecordingQuota { at_once: Some(1), minutes_monthly: Some(2), keep: None };
    let mut state = acme(quota);
    for (id, seq) in [(1, 60), (3, 62)] {
        run_at(&mut state, 1_000, propose(1, seq, create_call(id)));
    }
    assert_eq!(
        recording_events(&run_at(&mut state, 2_000, propose(1, 70, connect(1, [ALWAYS, "102"], 2_000)))),
        [recording_started(1)]
    );
    let second = run_at(&mut state, 2_000, propose(1, 71, connect(3, [ALWAYS, "102"], 3_000)));
    assert_eq!(recording_events(&second), [refused("recordings at once")]);
    assert_eq!(recording_events(&run_at(&mut state, 121_000, propose(1, 76, Command::Tick))), []);
    let used_up = recording_events(&run_at(&mut state, 123_000, propose(1, 77, Command::Tick)));
    assert_eq!(
        used_up,
        [RecordingEventKind::Stopped, refused("recorded minutes")],
        "the quota stops a running recording"
    );
    run_at(&mut state, 200_000, propose(1, 78, end_call(1, CallChange::default())));
    let again = Command::SetRecording { call: CallId(3), by: None, on: Some(true) };
    assert_eq!(
        recording_events(&run_at(&mut state, 200_000, propose(1, 73, again.clone()))),
        [refused("recorded minutes")]
    );
    let days = 31 * 24 * 3_600_000;
    assert_eq!(
        recording_events(&run_at(&mut state, days, propose(1, 74, again))),
        [recording_started(3)],
        "a month later"
    );
}

#[test]
fn recordings_are_removed_after_their_retention_time() {
    let keep = Some(Span::seconds(60));
    let mut state = acme(RecordingQuota { keep, ..RecordingQuota::default() });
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
fn a_pause_and_an_on_demand_recording_survive_a_call_move() {
    for (numbers, after_the_move) in
        [(ALWAYS, vec![]), ("+441", vec![RecordingEventKind::Stopped, recording_started(1)])]
    {
        let mut state = acme(RecordingQuota::default());
        run(&mut state, propose(1, 60, create_call(1)));
        run(&mut state, propose(1, 61, connect(1, [numbers, "102"], 2_000)));
        run(
            &mut state,
            propose(1, 62, Command::SetRecording { call: CallId(1), by: Some("102".into()), on: None }),
        );
        assert_eq!(
            recording_events(&run(&mut state, propose(1, 63, connect(1, [numbers, "102"], 3_000)))),
            after_the_move
        );
    }
}
