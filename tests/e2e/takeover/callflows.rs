//! A call keeps its position in a call flow across takeovers: in a menu, and while a transfer rings.

use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::standing_calls::restart_and_await_up;
use crate::support::talk::RingingCall;
use crate::support::{SOON, eventually, ivr};

/// Waits until this node lists the call in this state.
fn await_state(demo: &Demo, node: u8, state: &str) {
    eventually(SOON, state, || (demo.items(node, "/v1/calls").first()?["state"] == state).then_some(()));
}

#[test]
fn a_call_keeps_its_call_flow_position_across_takeovers() {
    let demo = Demo::start();
    let (desk, a) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &desk.number);
    let mut callee = Phone::registered(&demo, &desk, 3);
    let mut caller = Phone::registered(&demo, &a, 1);
    for node in 1..=3 {
        demo.await_registrations(node, &desk, 1);
    }
    let mut out = caller.call("600");
    caller.expect(&mut out, 200);
    await_state(&demo, 2, "answered");

    demo.kill(1);
    caller.set_server(demo.sip(2));
    let reinvite = caller.accept_takeover_reinvite(&out);
    out.leg.refresh(&reinvite);
    caller.send_dtmf(&mut out, '1');
    let inc = callee.ring_incoming();
    restart_and_await_up(&demo, 1);

    // The second node dies while the desk phone rings.
    demo.kill(2);
    caller.set_server(demo.sip(1));
    let reinvite = caller.accept_takeover_reinvite(&out);
    out.leg.refresh(&reinvite);
    let mut call = RingingCall { caller, out, callee, inc };
    call.await_new_invite();
    let RingingCall { mut caller, out, mut callee, mut inc } = call;
    callee.answer(&mut inc, 200, "OK");
    callee.hang_up(&mut inc);
    caller.await_bye(&out);
    eventually(SOON, "no call is left over", || demo.items(3, "/v1/calls").is_empty().then_some(()));
    // One CDR each for the attempt that rang during the failure, the answered retry, and the menu.
    let mut cdrs: Vec<String> = demo
        .items(3, "/v1/cdrs")
        .iter()
        .map(|cdr| format!("{} {} {}", cdr["to"], cdr["status"], cdr["cause"]).replace('"', ""))
        .collect();
    cdrs.sort();
    let desk = &desk.number;
    let wanted = [
        format!("{desk} answered normal_clearing"),
        format!("{desk} not_answered node_lost"),
        "600 answered normal_clearing".to_owned(),
    ];
    assert_eq!(cdrs, wanted);
}
