//! A phone is reachable from every node as soon as it has the 200 to its REGISTER.

use std::time::Duration;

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

#[test]
fn pings_and_refreshes_start_no_actor() {
    let demo = Demo::start();
    let mut phone = Phone::registered(&demo, &demo.account(), 1);
    let metric = |name: &str| demo.metric(1, name).unwrap_or(0.0);
    let starts = || metric("tandem_actor_starts_total{kind=\"registration\"}");
    eventually(SOON, "the registration has had its actor", || (starts() > 0.0).then_some(()));
    assert_eq!(phone.register().status(), Some(200));
    let before = starts();
    assert_eq!(phone.register().status(), Some(200));
    eventually(Duration::from_secs(60), "a ping and its response", || {
        phone.receives("NOTIFY", Duration::from_millis(200));
        (metric("tandem_qualify_asked_total") > 0.0 && metric("tandem_qualify_open") == 0.0).then_some(())
    });
    assert_eq!((starts(), metric("tandem_qualify_unanswered_total")), (before, 0.0));
}
