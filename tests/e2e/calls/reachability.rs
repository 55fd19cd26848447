//! A phone is reachable from every node as soon as it has the 200 to its REGISTER.

use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

#[test]
fn a_node_that_lags_behind_the_leader_reaches_a_phone_that_has_just_registered() {
    let demo = Demo::start();
    let leader = eventually(SOON, "a leader", || demo.leader(1));
    let behind = leader % 3 + 1;
    let (a, b) = (demo.account(), demo.account());
    let mut caller = Phone::registered(&demo, &a, behind);
    assert_eq!(demo.fault(leader, &format!("delay n{behind} 100")), "done");

    let mut callee = Phone::new(&demo, &b, leader);
    callee.register();
    let mut out = caller.call(&b.number);
    let mut inc = callee.ring_incoming();
    callee.answer(&mut inc, 486, "Busy Here");
    caller.expect(&mut out, 486);
}
