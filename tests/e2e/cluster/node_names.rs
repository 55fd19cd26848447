//! CDRs and events show the name of their node, even after the node is removed.

use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually};

#[test]
fn a_removed_node_keeps_its_name_on_old_and_new_nodes() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let mut callee = Phone::registered(&demo, &b, 2);
    demo.await_registrations(3, &b, 1);
    Phone::new(&demo, &a, 3).try_call(&mut callee, SOON).expect("a call");
    assert_eq!(demo.cdr(&a, &b.number)["node"], "n3");
    let process = demo.pid(3);
    demo.signal(3, "-TERM");
    demo.await_exit(process);
    eventually(SOON, "n3 is down", || (demo.member(1, 3)?["state"] == "down").then_some(()));
    let (code, _, error) = demo.cli(1, &["cluster", "remove", "n3"]);
    assert_eq!(code, 0, "{error}");
    demo.join_node(4, 1);
    demo.restart(4);
    eventually(SOON * 3, "n4 is up", || (demo.member(4, 4)?["state"] == "up").then_some(()));

    for node in [1, 4] {
        assert_eq!(demo.json(node, &["cdrs", "--tenant", "acme"])[0]["node"], "n3");
        let events = demo.all_events(node);
        let removed = eventually(SOON, "the node.removed event", || {
            events.received().into_iter().find(|event| event["event"] == "node.removed")
        });
        assert_eq!(removed["node"], "n3");
    }
}
