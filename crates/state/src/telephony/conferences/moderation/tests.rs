use tandem_callflow::{ConferenceStepState, StepState};

use crate::config::{Conference, ConfigChange};
use crate::event::ConferenceEventKind;
use crate::fixture::*;
use crate::*;

fn conference_program(moderates: bool) -> Program {
    let kind = StepKind::Named(StepState::ConferenceStep(ConferenceStepState::joined("board", moderates)));
    Program {
        flow: "(room)".into(),
        path: vec![ProgramStep { id: "board".into(), kind }],
        recordings_done: 0,
        payer: None,
    }
}

/// Creates a call on `node` that joins the conference.
fn join(id: u64, node: u64, moderates: bool) -> Command {
    let Command::CreateCall { node_epoch, call, invite } = create_call_with(id, CallChange::default()) else {
        unreachable!()
    };
    let call = NewCall { owner: NodeId(node), program: conference_program(moderates), ..call };
    Command::CreateCall { node_epoch, call, invite }
}

fn acme() -> State {
    let mut state = started();
    state.common.apply_version = 2;
    let room = Conference { name: "board".into(), ..Conference::default() };
    run(&mut state, propose(1, 50, configure(vec![ConfigChange::put("acme", room)])));
    state
}

/// The conference events that were emitted, with their call IDs.
fn conference_events(applied: &Applied) -> Vec<(u128, ConferenceEventKind)> {
    assert!(applied.outcomes.iter().all(Result::is_ok), "{applied:?}");
    let conference_events = applied.events.iter().filter_map(|event| match &event.kind {
        EventKind::Conference(news) => Some((news.call.id.0, news.kind)),
        _ => None,
    });
    conference_events.collect()
}

fn change(change: ConferenceChange) -> Command {
    Command::Moderate { tenant: TenantId(1), room: "board".into(), change }
}

#[test]
fn mute_and_lock_last_while_the_participants_are_present() {
    let mut state = acme();
    let mut seq = 60;
    let mut run = |state: &mut State, command| {
        seq += 1;
        conference_events(&run(state, propose(1, seq, command)))
    };
    assert_eq!(run(&mut state, join(1, 1, true)), [(1, ConferenceEventKind::Entered)]);
    run(&mut state, join(2, 1, false));
    run(&mut state, join(3, 1, true));
    let others = change(ConferenceChange::MuteOthers(CallId(1)));
    assert_eq!(
        run(&mut state, others.clone()),
        [(2, ConferenceEventKind::Muted(true))],
        "moderators are not muted"
    );
    assert_eq!(run(&mut state, others), []);
    let unmute = change(ConferenceChange::Mute { call: CallId(2), on: false });
    assert_eq!(run(&mut state, unmute), [(2, ConferenceEventKind::Muted(false))]);
    let lock = change(ConferenceChange::Lock { by: None, on: true });
    assert_eq!(run(&mut state, lock), [(1, ConferenceEventKind::Locked(true))]);
    run(&mut state, join(4, 1, false));
    for id in 1..=3 {
        assert!(state.conferences.is_locked(&state.calls, TenantId(1), "board"));
        assert_eq!(run(&mut state, end_call(id, CallChange::default())), [(id, ConferenceEventKind::Left)]);
    }
    assert!(!state.conferences.is_locked(&state.calls, TenantId(1), "board"));
    assert_eq!(state.conferences.participants_of(&state.calls, TenantId(1), "board").count(), 1);
}

#[test]
fn only_a_participant_can_moderate_a_conference() {
    let mut state = acme();
    run(&mut state, propose(1, 60, join(1, 1, true)));
    let odd = change(ConferenceChange::Mute { call: CallId(9), on: true });
    assert!(run(&mut state, propose(1, 61, odd)).outcomes[0].is_err());
    let elsewhere = ConferenceChange::Lock { by: None, on: true };
    let elsewhere = Command::Moderate { tenant: TenantId(1), room: "hall".into(), change: elsewhere };
    assert!(run(&mut state, propose(1, 62, elsewhere)).outcomes[0].is_err());
}

#[test]
fn concurrent_joins_do_not_exceed_the_participant_limit() {
    let mut state = acme();
    let room = Conference { name: "board".into(), members: 2, ..Conference::default() };
    run(&mut state, propose(1, 59, configure(vec![ConfigChange::put("acme", room)])));
    let joined: Vec<_> = (1..=4)
        .map(|id| conference_events(&run(&mut state, propose(1, 60 + id, join(id, 1, false)))))
        .collect();
    let expected = [
        (1, ConferenceEventKind::Entered),
        (2, ConferenceEventKind::Entered),
        (3, ConferenceEventKind::Full),
        (4, ConferenceEventKind::Full),
    ];
    assert_eq!(joined, expected.map(|one| vec![one]));
}

#[test]
fn an_external_caller_triggers_dial_out_to_extensions_only() {
    let mut state = acme();
    let calls = ["+442079460000", "777", "102"].map(String::from).into();
    let room = Conference { name: "board".into(), calls, ..Conference::default() };
    run(&mut state, propose(1, 51, configure(vec![ConfigChange::put("acme", room)])));
    let Command::CreateCall { node_epoch, call, invite } = join(1, 1, false) else { unreachable!() };
    let call = NewCall { from: party("+441"), ..call };
    run(&mut state, propose(1, 52, Command::CreateCall { node_epoch, call, invite }));
    assert!(state.config().appointments.values().map(|one| one.calls.as_str()).eq(["102"]));
}

#[test]
fn a_room_with_participants_cannot_be_deleted_from_version_5() {
    let delete = |seq| propose(1, seq, configure(vec![ConfigChange::remove::<Conference>("acme", "board")]));
    let mut state = acme().at_version(5);
    run(&mut state, propose(1, 60, join(1, 1, true)));
    assert!(run(&mut state.clone().at_version(4), delete(61)).outcomes[0].is_ok());
    let refusal = run(&mut state, delete(61)).outcomes.remove(0).unwrap_err();
    assert!(refusal.to_string().contains("has participants"), "{refusal}");
    run(&mut state, propose(1, 62, end_call(1, CallChange::default())));
    assert!(run(&mut state, delete(63)).outcomes[0].is_ok());
}

#[test]
fn the_other_party_of_a_click_to_call_stays_when_the_last_extension_leaves() {
    const OUTSIDE: &str = "+442079460000";
    for (version, [calls, to], stays) in
        [(5, ["101", OUTSIDE], false), (6, ["101", OUTSIDE], true), (6, [OUTSIDE, "800"], false)]
    {
        let mut state = acme();
        state.common.apply_version = version;
        run(&mut state, propose(1, 61, join(1, 1, false)));
        run(&mut state, propose(1, 62, join(2, 1, false)));
        let click = serde_json::json!({"id": "crm", "by": "101", "calls": calls, "to": {"number": to}});
        state
            .common
            .put_resource(TenantId(1), serde_json::from_value::<config::ScheduledCall>(click).unwrap());
        let call = state.calls.active().get(&CallId(2)).cloned().unwrap();
        let from = Party { number: OUTSIDE.into(), name: String::new() };
        state.put_call(Call { from, scheduled_call: "crm".into(), ..call });
        let events = conference_events(&run(&mut state, propose(1, 63, end_call(1, CallChange::default()))));
        assert_eq!(events.contains(&(2, ConferenceEventKind::Over)), !stays, "{version} {calls}");
    }
}
