//! A phone's change is in the history of every node, and can be undone after a failover.

use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

#[test]
fn a_forward_that_a_phone_has_set_is_undone_after_the_leader_is_lost() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let leader = demo.leader(1).expect("a leader");
    let other = leader % 3 + 1;
    let [mut ann, mut ben] = [&a, &b].map(|account| Phone::registered(&demo, account, other));
    let mut call = ben.call("*42101");
    ben.expect(&mut call, 200);
    ben.bye(&mut call);

    demo.kill(leader);
    eventually(SOON * 3, "a new leader", || demo.leader(other).filter(|new| *new != leader));
    let change = demo.json(other, &["changes", "extension", &b.number, "--tenant", "acme"])[0].clone();
    assert_eq!(change["principal"], format!("extension:{}", b.number));
    let (code, printed, errors) = demo.cli(other, &["undo", &change["id"].to_string()]);
    assert_eq!(code, 0, "{errors}");
    assert!(printed.contains(r#"forward.always: (none) -> "101""#), "{printed}");

    let mut call = ann.call(&b.number);
    let mut incoming = ben.ring_incoming();
    ben.answer(&mut incoming, 200, "OK");
    ann.expect(&mut call, 200);
}
