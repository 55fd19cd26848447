use crate::command::Command;
use crate::event::CallMove;
use crate::fixture::*;
use crate::*;

/// Nodes 1 (east), 2 (east) and 3 (west) with leases.
fn three_nodes() -> State {
    let mut state = leased();
    let west = NodeRecord { site: "west".into(), ..node(3) };
    run(&mut state, propose(3, 85, Command::NodeStarted { node: west }));
    for id in [1, 2, 3] {
        run(&mut state, propose(id, 0, renew(1, 9)));
    }
    state
}

/// Creates an answered call with two legs. Node 2 owns call 2, and node 1 owns all others.
fn connect_call(state: &mut State, id: u64) {
    let node = if id == 2 { 2 } else { 1 };
    run(state, propose(node, 100 + 2 * id, create_call(id)));
    let (one, other) =
        (leg(u128::from(id) + 1000, u128::from(id)), leg(u128::from(id) + 2000, u128::from(id)));
    let bridge = [(one.id, BridgeRole::Talk), (other.id, BridgeRole::Talk)].into();
    let change = CallChange {
        phase: Some(CallPhase::Answered),
        legs: vec![one, other],
        attempts: vec![Attempt { answer: Some(ClusterTime(1500)), ..attempt(1) }],
        bridge: Some(bridge),
        ..CallChange::default()
    };
    let applied = run(state, propose(node, 101 + 2 * id, checkpoint(u128::from(id), change)));
    assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
}

fn died(state: &mut State, node: u64) -> Applied {
    let by = if node == 3 { 2 } else { 3 };
    run(state, propose(by, 0, end_lease(node, 1, 1)))
}

fn moves(applied: &Applied) -> Vec<(u64, u64, CallMove)> {
    let of = |event: &Event| match &event.kind {
        EventKind::CallMoved(facts, moved) => {
            Some((u64::try_from(facts.id.0).unwrap(), facts.node.0, *moved))
        }
        _ => None,
    };
    applied.events.iter().filter_map(of).collect()
}

fn moved(epoch: u64, exit_confirmed: bool) -> CallMove {
    CallMove { from: NodeId(1), epoch: CallEpoch(epoch), exit_confirmed }
}

#[test]
fn an_answered_call_fails_over_within_its_site_and_a_ringing_call_ends() {
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    run(&mut state, propose(1, 90, create_call(4)));
    let applied = died(&mut state, 1);
    assert_eq!(moves(&applied), [(1, 2, moved(2, true))]);
    let ended: Vec<_> = cdrs(&applied).into_iter().map(|cdr| (cdr.call, cdr.cause)).collect();
    assert_eq!(ended, [(CallId(4), Cause::NodeLost)]);
    let call = &state.calls.active[&CallId(1)];
    assert_eq!((call.owner, call.epoch, call.legs.len()), (NodeId(2), CallEpoch(2), 2));
    assert_eq!(state.calls.count_of(TenantId(1)), 1);
}

#[test]
fn calls_are_spread_by_load_and_leave_their_site_only_if_it_has_no_node() {
    let mut state = three_nodes();
    for id in [1, 3, 4] {
        connect_call(&mut state, id);
    }
    died(&mut state, 2);
    assert_eq!(moves(&died(&mut state, 1)).into_iter().map(|(_, to, _)| to).collect::<Vec<_>>(), [3, 3, 3]);
    let mut state = three_nodes();
    for id in [1, 3, 4] {
        connect_call(&mut state, id);
    }
    state.nodes.edit().records.get_mut(&NodeId(1)).unwrap().site = "north".into();
    assert_eq!(moves(&died(&mut state, 1)).into_iter().map(|(_, to, _)| to).collect::<Vec<_>>(), [2, 3, 2]);
}

#[test]
fn the_former_owner_is_fenced_and_the_successor_ends_the_call() {
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    died(&mut state, 1);
    let stale = Refusal::StaleCallEpoch { owner: NodeId(2), epoch: CallEpoch(2) };
    for command in [checkpoint(1, CallChange::default()), end_call(1, CallChange::default())] {
        let seq = 300 + state.position;
        assert_eq!(run(&mut state, propose(1, seq, command)).outcomes, [Err(stale.clone())]);
    }
    let end = Command::EndCall { call: CallId(1), epoch: CallEpoch(2), change: CallChange::default() };
    let cdr = cdrs(&run_at(&mut state, 9_500, propose(2, 300, end))).remove(0);
    assert_eq!((cdr.node, cdr.epoch, cdr.billed_s), (NodeId(2), CallEpoch(2), 8));
}

#[test]
fn a_lost_nodes_calls_count_until_its_last_renewal_from_version_5() {
    for (version, expected) in [(4, 6_800), (5, 5_000)] {
        let mut state = three_nodes().at_version(version);
        connect_call(&mut state, 1);
        run(&mut state, propose(1, 200, create_call(4)));
        run_at(&mut state, 5_000, propose(1, 0, renew(1, 10)));
        let applied = run_at(&mut state, 9_000, propose(3, 0, end_lease(1, 1, 1)));
        assert_eq!(cdrs(&applied)[0].end, ClusterTime(expected));
        assert_eq!(state.calls.active[&CallId(1)].owner_lost_at, Some(ClusterTime(expected)));
    }
}

#[test]
fn lease_expiry_does_not_confirm_process_exit() {
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    let last_renewal = state.nodes.leases()[&NodeId(1)].last_renewal;
    let applied = run(&mut state, propose(2, 0, expire(1, 1, last_renewal)));
    assert_eq!(moves(&applied), [(1, 2, moved(2, false))]);
}

#[test]
fn a_witness_and_a_node_without_a_lease_take_no_call() {
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    state.nodes.edit().records.get_mut(&NodeId(2)).unwrap().role = Role::Witness;
    died(&mut state, 3);
    // The call waits for an eligible node.
    let applied = run(&mut state, propose(2, 0, end_lease(1, 1, 1)));
    assert_eq!((moves(&applied), cdrs(&applied).len()), (vec![], 0));
}

#[test]
fn a_call_survives_consecutive_node_failures() {
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    died(&mut state, 1);
    let twice = CallMove { from: NodeId(2), epoch: CallEpoch(3), exit_confirmed: true };
    assert_eq!(moves(&died(&mut state, 2)), [(1, 3, twice)]);
}

fn drain(node: u64, on: bool) -> Command {
    Command::Drain { node: NodeId(node), on, reason: "kernel".into(), is_repeat: false }
}

fn hand_over(call: u128, to: u64) -> Command {
    Command::MoveCall {
        call: CallId(call),
        epoch: CallEpoch(1),
        to: NodeId(to),
        change: CallChange::default(),
    }
}

#[test]
fn an_owner_hands_a_connected_call_only_to_a_node_that_takes_calls() {
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    run(&mut state, propose(1, 190, create_call(4)));
    let refused =
        |state: &mut State, seq, command| run(state, propose(1, seq, command)).outcomes.remove(0).is_err();
    assert!(refused(&mut state, 191, hand_over(1, 1)) && refused(&mut state, 192, hand_over(1, 9)));
    assert!(refused(&mut state, 193, hand_over(4, 2)), "the call is still ringing");
    run(&mut state, propose(1, 194, drain(2, true)));
    assert!(refused(&mut state, 195, hand_over(1, 2)), "the target node is draining");
    assert!(
        run(&mut state, propose(2, 190, hand_over(1, 3))).outcomes[0].is_err(),
        "the proposer is not the owner"
    );
    state.common.apply_version = crate::tables::NEWEST_APPLY_VERSION;
    state.calls.active.get_mut(&CallId(1)).unwrap().invite = Some(Invite::from(&b"INVITE"[..]));
    let applied = run(&mut state, propose(1, 196, hand_over(1, 3)));
    assert_eq!(moves(&applied), [(1, 3, moved(2, true))]);
    assert_eq!(
        state.calls.active[&CallId(1)].invite,
        None,
        "the caller has the answer, so the INVITE is dropped"
    );
}

#[test]
fn a_draining_node_gets_no_calls_until_it_restarts_or_is_undrained() {
    let mut state = three_nodes();
    let drain = |on| drain(2, on);
    let names = |applied: Applied| applied.events.iter().map(|event| event.kind.name()).collect::<Vec<_>>();
    assert_eq!(names(run(&mut state, propose(1, 190, drain(true)))), ["node.draining"]);
    assert_eq!(names(run(&mut state, propose(1, 191, drain(true)))), [""; 0]);
    assert_eq!(state.calls.successor(&state.nodes, NodeId(1)), Some(NodeId(3)));
    assert_eq!(names(run(&mut state, propose(1, 192, drain(false)))), ["node.undrained"]);
    assert_eq!(state.calls.successor(&state.nodes, NodeId(1)), Some(NodeId(2)));
    run(&mut state, propose(1, 193, drain(true)));
    let record = NodeRecord { incarnation: Incarnation(2), ..node(2) };
    let mut restarted = propose(2, 1, Command::NodeStarted { node: record });
    restarted.origin.incarnation = Incarnation(2);
    run(&mut state, restarted);
    assert!(!state.nodes.records()[&NodeId(2)].draining);
}

#[test]
fn the_stored_invite_lets_a_ringing_call_fail_over() {
    let mut state = three_nodes();
    let Command::CreateCall { node_epoch, call, .. } = create_call(4) else { panic!("expected CreateCall") };
    let invite = Invite::from(&b"INVITE"[..]);
    let long = Invite::from(&[b'x'; bounds::INVITE_MAX + 1][..]);
    let refused = Command::CreateCall { node_epoch, call: call.clone(), invite: Some(long) };
    assert!(run(&mut state, propose(1, 190, refused)).outcomes[0].is_err());
    let kept = Command::CreateCall { node_epoch, call, invite: Some(invite.clone()) };
    run(&mut state, propose(1, 191, kept));
    assert_eq!(state.calls.active[&CallId(4)].invite, Some(invite));
    assert_eq!(moves(&died(&mut state, 1)), [(4, 2, moved(2, true))]);
    let end = Command::EndCall { call: CallId(4), epoch: CallEpoch(2), change: CallChange::default() };
    run(&mut state, propose(2, 190, end));
    assert!(state.calls.active.is_empty());
}

/// Nodes 1 and 2 own calls 1 and 2, and all leases have ended. Node 2's lease ends last, by expiry, at the returned
/// time.
fn all_lost() -> (State, ClusterTime) {
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    connect_call(&mut state, 2);
    died(&mut state, 3);
    run(&mut state, propose(3, 0, end_lease(1, 1, 1)));
    let lease = state.nodes.leases()[&NodeId(2)];
    let applied = run(&mut state, propose(3, 0, expire(2, 1, lease.last_renewal)));
    assert_eq!((applied.outcomes.as_slice(), moves(&applied)), (&[Ok(Reply::Done)][..], vec![]));
    assert_eq!(cdrs(&applied), []);
    (state, lease.end())
}

#[test]
fn calls_of_the_last_node_wait_for_the_first_node_that_regains_a_lease() {
    for (returns, from) in [(2, 2), (3, 2)] {
        let (mut state, lost) = all_lost();
        let applied = run_at(&mut state, lost.0 + 60_000, propose(returns, 0, renew(2, 10)));
        let names: Vec<_> = applied.events.iter().map(|event| event.kind.name()).collect();
        assert_eq!(names, ["node.up", "node.returned", "call.moved", "call.moved"]);
        let moved = |epoch| CallMove { from: NodeId(from), epoch: CallEpoch(epoch), exit_confirmed: false };
        assert_eq!(moves(&applied), [(1, returns, moved(3)), (2, returns, moved(2))]);
        assert_eq!(state.calls.active[&CallId(1)].owner, NodeId(returns));
    }
}

#[test]
fn a_restart_confirms_the_exit_of_the_former_process() {
    let (mut state, lost) = all_lost();
    let record = NodeRecord { incarnation: Incarnation(2), ..node(2) };
    for (seq, command) in [(1, Command::NodeStarted { node: record }), (0, renew(2, 1))] {
        let mut proposal = propose(2, seq, command);
        proposal.origin.incarnation = Incarnation(2);
        let applied = run_at(&mut state, lost.0 + 1_000, proposal);
        let confirmations: Vec<bool> =
            moves(&applied).into_iter().map(|(_, _, moved)| moved.exit_confirmed).collect();
        assert_eq!(confirmations, if seq == 0 { vec![true, true] } else { vec![] });
    }
}

#[test]
fn a_call_past_the_takeover_window_ends_as_of_its_owners_loss() {
    let (mut state, lost) = all_lost();
    state.nodes.edit().records.get_mut(&NodeId(3)).unwrap().role = Role::Witness;
    assert!(moves(&run(&mut state, propose(3, 0, renew(2, 10)))).is_empty());
    let ended = cdrs(&run_at(&mut state, lost.0 + 60_001, propose(1, 0, renew(2, 10))));
    let summary: Vec<_> = ended.iter().map(|cdr| (cdr.call, cdr.cause, cdr.end)).collect();
    assert_eq!(summary, [(CallId(1), Cause::NodeLost, lost), (CallId(2), Cause::NodeLost, lost)]);
}

#[test]
fn waiting_calls_end_when_their_node_is_removed() {
    let (mut state, _) = all_lost();
    assert_eq!(cdrs(&run(&mut state, propose(3, 200, Command::NodeRemoved { node: NodeId(2) }))).len(), 2);
}

#[test]
fn a_draining_node_takes_over_a_call_as_a_last_resort() {
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    died(&mut state, 2);
    run(&mut state, propose(3, 200, drain(3, true)));
    assert_eq!(moves(&died(&mut state, 1)), [(1, 3, moved(2, true))]);
}

/// Restarts node `id` as a new incarnation, which renews its lease at once.
fn restart(state: &mut State, now: u64, id: u64) -> Vec<Applied> {
    let record = NodeRecord { incarnation: Incarnation(2), ..node(id) };
    let commands = [(1, Command::NodeStarted { node: record }), (0, renew(2, 1))];
    let proposed = commands.map(|(seq, command)| {
        let mut proposal = propose(id, seq, command);
        proposal.origin.incarnation = Incarnation(2);
        run_at(state, now, proposal)
    });
    proposed.into()
}

#[test]
fn after_a_long_power_cut_calls_end_as_of_their_nodes_loss() {
    for late in [true, false] {
        let mut state = three_nodes();
        connect_call(&mut state, 1);
        connect_call(&mut state, 2);
        let lost = |node| state.nodes.leases()[&NodeId(node)].end();
        let (first, second) = (lost(1), lost(2));
        let now = first.max(second).0 + if late { 60_001 } else { 30_000 };
        let applied: Vec<Applied> = [1, 2].into_iter().flat_map(|id| restart(&mut state, now, id)).collect();
        let ended: Vec<_> = applied.iter().flat_map(cdrs).map(|cdr| (cdr.call, cdr.end)).collect();
        let expected = if late { vec![(CallId(1), first), (CallId(2), second)] } else { vec![] };
        assert_eq!(ended, expected);
    }
    // A node that only failed to renew its lease may have carried its calls the whole time.
    let mut state = three_nodes();
    connect_call(&mut state, 1);
    let lease = state.nodes.leases()[&NodeId(1)];
    let applied = run_at(&mut state, 3_600_000, propose(2, 0, expire(1, 1, lease.last_renewal)));
    assert_eq!((moves(&applied).len(), cdrs(&applied).len()), (1, 0));
}

#[test]
fn conference_participants_fail_over_to_the_same_node() {
    let mut state = three_nodes();
    state.common.apply_version = 2;
    for id in [1, 3, 4, 5] {
        let Command::CreateCall { node_epoch, call, invite } = create_call_with(id, CallChange::default())
        else {
            unreachable!()
        };
        let step_state = tandem_callflow::StepState::ConferenceStep(
            tandem_callflow::ConferenceStepState::joined("board", false),
        );
        let path = vec![ProgramStep { id: "board".into(), kind: StepKind::Named(step_state) }];
        let call = NewCall {
            program: Program { flow: "(room)".into(), path, recordings_done: 0, payer: None },
            ..call
        };
        run(&mut state, propose(1, 200 + 2 * id, Command::CreateCall { node_epoch, call, invite }));
        let own = leg(u128::from(id) + 1000, u128::from(id));
        let change = CallChange {
            phase: Some(CallPhase::Answered),
            bridge: Some([(own.id, BridgeRole::Talk)].into()),
            legs: vec![own],
            attempts: vec![Attempt { answer: Some(ClusterTime(1500)), ..attempt(1) }],
            ..CallChange::default()
        };
        run(&mut state, propose(1, 201 + 2 * id, checkpoint(u128::from(id), change)));
    }
    assert_eq!(
        state.calls.successor_for(&state.conferences, &state.nodes, CallId(4), NodeId(1)),
        state.calls.successor(&state.nodes, NodeId(1))
    );
    let nodes: Vec<u64> = moves(&died(&mut state, 1)).iter().map(|(_, node, _)| *node).collect();
    assert_eq!(nodes, [2; 4]);
    assert_eq!(
        state.calls.successor_for(&state.conferences, &state.nodes, CallId(4), NodeId(3)),
        Some(NodeId(2))
    );
}

#[test]
fn a_call_leaves_its_site_for_a_node_that_has_its_address_family() {
    let mut state = three_nodes();
    let apply_version = crate::tables::NEWEST_APPLY_VERSION;
    state.common.apply_version = apply_version;
    for (id, addresses) in [(NodeId(2), "192.0.2.2"), (NodeId(3), "192.0.2.3 2001:db8::3")] {
        let access = PhoneAccess {
            transport: Transport::Udp,
            sip_port: 5060,
            other_ports: Default::default(),
            provisioning_url: None,
            second_sip_address: None,
            rtp_addresses: addresses.split(' ').map(|address| address.parse().unwrap()).collect(),
            nat: None,
        };
        let node =
            NodeRecord { phone_access: Some(access), apply_version, ..state.nodes.records()[&id].clone() };
        let applied = run(&mut state, propose(id.0, 95, Command::NodeStarted { node }));
        assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
    }
    connect_call(&mut state, 1);
    connect_call(&mut state, 4);
    for (id, connection) in [(1_u64, "IP6 2001:db8::1"), (4, "IP4 192.0.2.1")] {
        let mut callee = leg(u128::from(id) + 2000, u128::from(id));
        callee.media.local_sdp = format!("v=0\r\nc=IN {connection}\r\n");
        let change = CallChange { legs: vec![callee], ..CallChange::default() };
        let applied = run(&mut state, propose(1, 200 + id, checkpoint(u128::from(id), change)));
        assert_eq!(applied.outcomes, [Ok(Reply::Done)]);
    }
    let on_drain = |id| state.calls.successor_for(&state.conferences, &state.nodes, CallId(id), NodeId(1));
    assert_eq!([1, 4].map(on_drain), [Some(NodeId(3)), Some(NodeId(2))]);
    let moved_to: Vec<_> = moves(&died(&mut state, 1)).into_iter().map(|(call, to, _)| (call, to)).collect();
    assert_eq!(moved_to, [(1, 3), (4, 2)]);
}
