//! BLF and instant messages, across nodes and after the failure of the notifying node.

use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::timing;
use std::time::{Duration, Instant};

const FREE: &str = "<state>terminated</state>";
const RINGS: &str = "<state>early</state>";
const TALKS: &str = "<state>confirmed</state>";

#[test]
fn a_lamp_follows_a_colleague_and_outlives_its_node() {
    let demo = Demo::start();
    let (a, b, w) = (demo.account(), demo.account(), demo.account());
    let mut watcher = Phone::registered(&demo, &w, 1);
    let (mut ann, mut ben) = (Phone::registered(&demo, &a, 2), Phone::registered(&demo, &b, 3));
    for account in [&a, &b, &w] {
        (1..=3).for_each(|node| demo.await_registrations(node, account, 1));
    }
    // Subscribe to the caller's BLF too.
    let mut second = Phone::registered(&demo, &w, 3);
    second.watch(&a.number, "dialog");
    second.is_shown(FREE);
    let mut watching = watcher.watch(&b.number, "dialog");
    let first = watcher.is_shown(FREE);
    assert!(first.get("Subscription-State").is_some_and(|state| state.starts_with("active")), "{first:?}");

    // One call is answered, and one is rejected.
    let mut out = ann.call(&b.number);
    let mut ring = ben.rings();
    watcher.is_shown(RINGS);
    ben.answer(&mut ring, 200, "OK");
    ann.expect(&mut out, 200);
    let shown = watcher.is_shown(TALKS);
    assert!(shown.body.contains(&format!("sip:{}@{}", a.number, a.domain)), "{}", shown.body);
    second.is_shown(TALKS);
    ann.hang_up(&mut out);
    ben.ended(&ring);
    let ended = Instant::now();
    watcher.is_shown(FREE);
    assert!(ended.elapsed() < timing::limit(Duration::from_secs(3)), "{:?}", ended.elapsed());
    let mut refused = ann.call(&b.number);
    let mut ring = ben.rings();
    watcher.is_shown(RINGS);
    ben.answer(&mut ring, 486, "Busy Here");
    ann.expect(&mut refused, 486);
    watcher.is_shown(FREE);

    // After the notifying node fails, another node sends the NOTIFYs.
    demo.kill(1);
    watcher.turn_to(demo.sip(2));
    let mut out = ann.call(&b.number);
    let mut ring = ben.rings();
    watcher.is_shown(RINGS);
    ben.answer(&mut ring, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    ben.ended(&ring);
    watcher.is_shown(FREE);

    assert_eq!(watcher.watch_for(&mut watching, 0).status(), Some(200));
    let last = watcher.is_shown(FREE);
    assert!(last.get("Subscription-State").is_some_and(|state| state.starts_with("terminated")), "{last:?}");
    assert_eq!(watcher.watch_for(&mut watching, 600).status(), Some(481), "the subscription has ended");
}

#[test]
fn a_text_waits_for_a_phone_that_is_away() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let mut ann = Phone::registered(&demo, &a, 1);
    assert_eq!(ann.write_to(&b.number, "Lunch?").status(), Some(202));
    assert_eq!(ann.write_to("999", "Lunch?").status(), Some(404));
    demo.kill(1);
    let mut ben = Phone::registered(&demo, &b, 3);
    let text = ben.request("MESSAGE");
    assert_eq!(text.body, "Lunch?");
    assert!(text.get("From").is_some_and(|from| from.contains(&format!("sip:{}@", a.number))), "{text:?}");
    ben.reply(&text, 200, "OK");
    ben.register();
    assert!(!ben.hears("MESSAGE", Duration::from_secs(1)), "the message is delivered only once");
}

#[test]
fn the_lamp_of_a_code_shows_its_setting() {
    let demo = Demo::start();
    for (on, off) in
        [("*41", "*41"), ("*42101", "*42"), ("*48101", "*48101"), ("*60730", "*6"), ("*71*101", "*71*")]
    {
        let mut phone = Phone::registered(&demo, &demo.account(), 1);
        phone.watch(off, "dialog");
        phone.is_shown(FREE);
        for (code, shown) in [(on, TALKS), (off, FREE)] {
            let mut call = phone.call(code);
            phone.expect(&mut call, 200);
            assert!(phone.is_shown(shown).body.contains(&format!("sip:{off}@")));
            phone.bye(&mut call);
        }
    }
}
