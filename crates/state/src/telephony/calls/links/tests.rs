use crate::config::{ConfigChange, Extension, Pbx};
use crate::fixture::*;
use crate::*;

const ACME: TenantId = TenantId(1);
/// The outside caller of call 1.
pub(crate) const CALLER: &str = "+441632960111";

/// Applies a command of node 1 that must succeed.
pub(crate) fn commit(state: &mut State, command: Command) -> Applied {
    let seq = 1_000 + state.position;
    let applied = run(state, propose(1, seq, command));
    assert!(applied.outcomes.iter().all(Result::is_ok), "{applied:?}");
    applied
}

pub(crate) fn phone(id: u128, call: u128, number: &str) -> LegRecord {
    LegRecord { party: party(number), ..leg(id, call) }
}

/// One end of the link that the leg 19 of call 1 opens to call 3.
pub(crate) fn link(direction: LegDirection) -> LegRecord {
    let (id, call, number) = if direction == LegDirection::Out { (19, 1, "102") } else { (39, 3, CALLER) };
    let mut link = LegRecord { direction, ..phone(id, call, number) };
    link.flow.remote = link.flow.local;
    let to = "<sip:102@acme.example>".to_owned();
    link.dialog = DialogRecord {
        call_id: format!("{}@acme.example", LegId(19)),
        local: to.clone(),
        remote: to,
        ..DialogRecord::default()
    };
    link
}

/// Makes these the only legs of their call, and bridges them. A single leg is in the call flow `flow`.
pub(crate) fn bridge(state: &mut State, legs: Vec<LegRecord>, flow: &str) -> Applied {
    let call = state.calls.active.get(&legs[0].call).unwrap();
    let legs_removed = call.legs.iter().copied().filter(|id| legs.iter().all(|leg| leg.id != *id)).collect();
    let program = Some(Program { flow: flow.to_owned(), ..call.program.clone() });
    let bridge = Some(legs.iter().map(|leg| (leg.id, BridgeRole::Talk)).collect());
    let (id, phase) = (call.id.0, Some(CallPhase::Answered));
    commit(
        state,
        checkpoint(id, CallChange { phase, legs, legs_removed, bridge, program, ..CallChange::default() }),
    )
}

/// In call 1 the caller talks with 101, who consults 102 in call 3.
pub(crate) fn consult(state: &mut State) {
    commit(state, create_call_with(1, CallChange::default()));
    bridge(state, vec![phone(10, 1, CALLER), phone(11, 1, "101")], "");
    commit(state, create_call(3));
    bridge(state, vec![phone(31, 3, "101"), phone(32, 3, "102")], "");
}

/// 101 completes the transfer. The consultation call commits the link before the first call does.
pub(crate) fn transfer(state: &mut State) {
    commit(state, Command::JoinInteraction { call: CallId(1), leg: LegId(31) });
    bridge(state, vec![phone(10, 1, CALLER)], "(put through)");
    bridge(state, vec![link(LegDirection::In), phone(32, 3, "102")], "");
    bridge(state, vec![phone(10, 1, CALLER), link(LegDirection::Out)], "");
}

#[test]
fn an_attended_transfer_leaves_one_slot_and_one_list_entry() {
    for (version, slots) in [(4, 2), (5, 1)] {
        let mut state = started().at_version(version);
        commit(&mut state, configure(vec![limited("acme", Some(2), None)]));
        consult(&mut state);
        assert_eq!(state.calls.slots_of(&state.common, ACME), 2);
        transfer(&mut state);
        assert_eq!(state.calls.slots_of(&state.common, ACME), slots);
        let listed = state.calls.active.values().filter(|call| state.calls.is_listed(call));
        assert_eq!(listed.map(|call| call.id).collect::<Vec<_>>(), [CallId(1)]);
        assert_eq!(run(&mut state, propose(1, 900, create_call(5))).outcomes[0].is_ok(), slots == 1);
    }
}

#[test]
fn a_transferor_has_no_call_left_against_its_own_limit() {
    let mut state = started().at_version(5);
    consult(&mut state);
    assert_eq!(state.calls.calls_placed(&state.common, ACME, "101").0, 2);
    transfer(&mut state);
    assert_eq!(state.calls.calls_placed(&state.common, ACME, "101").0, 0);
}

#[test]
fn a_transfer_to_a_pbx_needs_only_the_channel_of_the_consultation() {
    let mut state = started().at_version(5);
    let pbx = |channels| Extension {
        pbx: Some(Box::new(Pbx { channels: Some(channels), ..Pbx::default() })),
        ..extension("102")
    };
    commit(&mut state, configure(vec![ConfigChange::put("acme", pbx(1))]));
    consult(&mut state);
    transfer(&mut state);
    commit(&mut state, checkpoint(1, CallChange { attempts: vec![attempt(2)], ..CallChange::default() }));
    assert!(trunks::is_pbx_full(&state.common, &state.calls, ACME, &pbx(1), None));
    assert!(!trunks::is_pbx_full(&state.common, &state.calls, ACME, &pbx(2), None));
}

#[test]
fn a_phone_cannot_pose_as_a_link() {
    let forged = LegRecord { flow: flow(1, Transport::Udp), ..link(LegDirection::In) };
    assert!(link(LegDirection::In).is_transfer_link() && !forged.is_transfer_link());
}

#[test]
fn an_extension_is_on_a_call_while_its_forwarded_leg_is_up() {
    let mut state = started().at_version(5);
    let control = calls::LegControl { forwarders: vec!["102".into()], ..Default::default() };
    let mobile = LegRecord {
        trunk: "carrier".into(),
        control: Some(Box::new(control)),
        ..phone(11, 1, "+447700900123")
    };
    commit(&mut state, create_call(1));
    bridge(&mut state, vec![phone(10, 1, CALLER), mobile], "");
    assert_eq!(state.agent(ACME, "102").0, AgentState::Talking);
    commit(&mut state, end_call(1, CallChange::default()));
    assert!(!state.calls.is_on_call(&state.common, ACME, "102"));
}

#[test]
fn a_mailbox_that_never_confirms_does_not_answer_the_call() {
    let mut state = started().at_version(5);
    let ringing = Attempt { to: party("+447700900123"), by: Some(party("102")), ..attempt(1) };
    let change = |attempt| CallChange { attempts: vec![attempt], ..CallChange::default() };
    commit(&mut state, create_call_with(1, change(ringing.clone())));
    assert_eq!(state.calls.forwarded_out(ACME).count(), 1);
    commit(&mut state, checkpoint(1, change(Attempt { answer: Some(ClusterTime(1_000)), ..ringing })));
    assert_eq!(state.calls.forwarded_out(ACME).count(), 0);
    assert_eq!(state.calls.active.get(&CallId(1)).unwrap().answer, None);
}
