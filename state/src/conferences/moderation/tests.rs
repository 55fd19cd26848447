use tandem_callflow::{RoomStand, Stand};

use crate::config::{ConfigChange, Room};
use crate::event::RoomStep;
use crate::fixture::*;
use crate::*;

fn meets(moderates: bool) -> Program {
    let kind = StepKind::Named(Stand::Meet(RoomStand::within("board", moderates)));
    Program { flow: "(room)".into(), path: vec![Step { id: "board".into(), kind }], recorded: 0, payer: None }
}

/// Creates a call on `node` that joins the conference.
fn comes(id: u64, node: u64, moderates: bool) -> Command {
    let Command::CreateCall { node_epoch, call, invite } = create_call_with(id, CallChange::default()) else {
        unreachable!()
    };
    let call = NewCall { owner: NodeId(node), program: meets(moderates), ..call };
    Command::CreateCall { node_epoch, call, invite }
}

fn acme() -> State {
    let mut state = started();
    state.apply_version = 2;
    let room = Room { name: "board".into(), ..Room::default() };
    run(&mut state, propose(1, 50, configure(vec![ConfigChange::put("acme", room)])));
    state
}

/// The conference events that were emitted, with their call IDs.
fn told(applied: &Applied) -> Vec<(u128, RoomStep)> {
    assert!(applied.outcomes.iter().all(Result::is_ok), "{applied:?}");
    let told = applied.events.iter().filter_map(|event| match &event.kind {
        EventKind::Room(news) => Some((news.call.id.0, news.what)),
        _ => None,
    });
    told.collect()
}

fn change(change: RoomChange) -> Command {
    Command::Moderate { tenant: TenantId(1), room: "board".into(), change }
}

#[test]
fn who_is_in_a_room_is_muted_and_the_room_is_locked_for_as_long_as_they_are_there() {
    let mut state = acme();
    let mut seq = 60;
    let mut run = |state: &mut State, command| {
        seq += 1;
        told(&run(state, propose(1, seq, command)))
    };
    assert_eq!(run(&mut state, comes(1, 1, true)), [(1, RoomStep::Entered)]);
    run(&mut state, comes(2, 1, false));
    run(&mut state, comes(3, 1, true));
    let others = change(RoomChange::MuteOthers(CallId(1)));
    assert_eq!(run(&mut state, others.clone()), [(2, RoomStep::Muted(true))], "moderators are not muted");
    assert_eq!(run(&mut state, others), []);
    let heard = change(RoomChange::Mute { call: CallId(2), on: false });
    assert_eq!(run(&mut state, heard), [(2, RoomStep::Muted(false))]);
    let lock = change(RoomChange::Lock { by: None, on: true });
    assert_eq!(run(&mut state, lock), [(1, RoomStep::Locked(true))]);
    run(&mut state, comes(4, 1, false));
    for id in 1..=3 {
        assert!(state.is_locked(TenantId(1), "board"));
        assert_eq!(run(&mut state, end_call(id, CallChange::default())), [(id, RoomStep::Left)]);
    }
    assert!(!state.is_locked(TenantId(1), "board"));
    assert_eq!(state.seated_in(TenantId(1), "board").count(), 1);
}

#[test]
fn nobody_changes_what_is_said_in_a_room_where_he_is_not() {
    let mut state = acme();
    run(&mut state, propose(1, 60, comes(1, 1, true)));
    let odd = change(RoomChange::Mute { call: CallId(9), on: true });
    assert!(run(&mut state, propose(1, 61, odd)).outcomes[0].is_err());
    let elsewhere = RoomChange::Lock { by: None, on: true };
    let elsewhere = Command::Moderate { tenant: TenantId(1), room: "hall".into(), change: elsewhere };
    assert!(run(&mut state, propose(1, 62, elsewhere)).outcomes[0].is_err());
}

#[test]
fn of_those_who_come_at_once_only_so_many_find_a_place() {
    let mut state = acme();
    let room = Room { name: "board".into(), members: 2, ..Room::default() };
    run(&mut state, propose(1, 59, configure(vec![ConfigChange::put("acme", room)])));
    let came: Vec<_> =
        (1..=4).map(|id| told(&run(&mut state, propose(1, 60 + id, comes(id, 1, false))))).collect();
    let expected = [(1, RoomStep::Entered), (2, RoomStep::Entered), (3, RoomStep::Full), (4, RoomStep::Full)];
    assert_eq!(came, expected.map(|one| vec![one]));
}

#[test]
fn a_stranger_who_opens_a_room_has_extensions_called_and_nobody_outside() {
    let mut state = acme();
    let calls = ["+442079460000", "777", "102"].map(String::from).into();
    let room = Room { name: "board".into(), calls, ..Room::default() };
    run(&mut state, propose(1, 51, configure(vec![ConfigChange::put("acme", room)])));
    let Command::CreateCall { node_epoch, call, invite } = comes(1, 1, false) else { unreachable!() };
    let call = NewCall { from: party("+441"), ..call };
    run(&mut state, propose(1, 52, Command::CreateCall { node_epoch, call, invite }));
    assert!(state.config.appointments.values().map(|one| one.calls.as_str()).eq(["102"]));
}
