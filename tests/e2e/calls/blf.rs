//! BLF and instant messages, across nodes and after the failure of the notifying node.

use crate::support::calendars::Radicale;
use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::{SOON, eventually, timing};
use std::time::{Duration, Instant};

const IDLE: &str = "<state>terminated</state>";
const RINGING: &str = "<state>early</state>";
const IN_CALL: &str = "<state>confirmed</state>";

#[test]
fn blf_follows_an_extension_and_survives_a_node_failure() {
    let demo = Demo::start();
    let (a, b, w) = (demo.account(), demo.account(), demo.account());
    let mut subscriber = Phone::registered(&demo, &w, 1);
    let (mut ann, mut ben) = (Phone::registered(&demo, &a, 2), Phone::registered(&demo, &b, 3));
    for account in [&a, &b, &w] {
        (1..=3).for_each(|node| demo.await_registrations(node, account, 1));
    }
    // Subscribe to the caller's BLF too.
    let mut second = Phone::registered(&demo, &w, 3);
    second.subscribe(&a.number, "dialog");
    second.await_notify(IDLE);
    let mut subscription = subscriber.subscribe(&b.number, "dialog");
    let first = subscriber.await_notify(IDLE);
    assert!(first.get("Subscription-State").is_some_and(|state| state.starts_with("active")), "{first:?}");

    // One call is answered, and one is rejected.
    let mut out = ann.call(&b.number);
    let mut ring = ben.ring_incoming();
    subscriber.await_notify(RINGING);
    ben.answer(&mut ring, 200, "OK");
    ann.expect(&mut out, 200);
    let shown = subscriber.await_notify(IN_CALL);
    assert!(shown.body.contains(&format!("sip:{}@{}", a.number, a.domain)), "{}", shown.body);
    second.await_notify(IN_CALL);
    ann.hang_up(&mut out);
    ben.await_bye(&ring);
    let ended = Instant::now();
    subscriber.await_notify(IDLE);
    assert!(ended.elapsed() < timing::limit(Duration::from_secs(3)), "{:?}", ended.elapsed());
    let mut refused = ann.call(&b.number);
    let mut ring = ben.ring_incoming();
    subscriber.await_notify(RINGING);
    ben.answer(&mut ring, 486, "Busy Here");
    ann.expect(&mut refused, 486);
    subscriber.await_notify(IDLE);

    // After the notifying node fails, another node sends the NOTIFYs.
    demo.kill(1);
    subscriber.set_server(demo.sip(2));
    // The successor repeats the state.
    subscriber.await_notify(IDLE);
    let mut out = ann.call(&b.number);
    let mut ring = ben.ring_incoming();
    subscriber.await_notify(RINGING);
    ben.answer(&mut ring, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    ben.await_bye(&ring);
    subscriber.await_notify(IDLE);

    assert_eq!(subscriber.send_subscribe(&mut subscription, 0).status(), Some(200));
    let last = subscriber.await_notify(IDLE);
    assert!(last.get("Subscription-State").is_some_and(|state| state.starts_with("terminated")), "{last:?}");
    assert_eq!(
        subscriber.send_subscribe(&mut subscription, 600).status(),
        Some(481),
        "the subscription has ended"
    );
}

#[test]
fn a_node_that_regains_its_lease_sends_the_notify_that_was_due_meanwhile() {
    let demo = Demo::start();
    let leader = demo.leader(1).expect("a leader");
    let slow = leader % 3 + 1;
    let (a, b, w) = (demo.account(), demo.account(), demo.account());
    let mut subscriber = Phone::registered(&demo, &w, slow);
    let (mut ann, mut ben) = (Phone::registered(&demo, &a, leader), Phone::registered(&demo, &b, leader));
    subscriber.subscribe(&b.number, "dialog");
    subscriber.await_notify(IDLE);

    // The node follows the Raft log, but its renewals come too late. It is not down, so no other stands in.
    assert_eq!(demo.fault(slow, &format!("delay n{leader} 2000")), "done");
    eventually(SOON, "the lease ends", || (demo.get(slow, "/readyz").ok()?.0 == 503).then_some(()));
    let mut out = ann.call(&b.number);
    let mut ring = ben.ring_incoming();
    ben.answer(&mut ring, 200, "OK");
    ann.expect(&mut out, 200);
    let position = |node| demo.metric(node, "tandem_state_position");
    let answered = position(leader);
    eventually(SOON, "the node sees the answer", || (position(slow) >= answered).then_some(()));
    assert_eq!(demo.fault(slow, "heal"), "done");
    subscriber.await_notify(IN_CALL);
}

#[test]
fn an_instant_message_is_stored_until_the_phone_registers() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let mut ann = Phone::registered(&demo, &a, 1);
    assert_eq!(ann.send_message(&b.number, "Lunch?").status(), Some(202));
    assert_eq!(ann.send_message("999", "Lunch?").status(), Some(404));
    demo.kill(1);
    let mut ben = Phone::registered(&demo, &b, 3);
    let text = ben.await_request("MESSAGE");
    assert_eq!(text.body, "Lunch?");
    assert!(text.get("From").is_some_and(|from| from.contains(&format!("sip:{}@", a.number))), "{text:?}");
    ben.reply(&text, 200, "OK");
    ben.register();
    assert!(!ben.receives("MESSAGE", Duration::from_secs(1)), "the message is delivered only once");
}

#[test]
fn blf_on_a_feature_code_shows_its_setting() {
    let demo = Demo::start();
    for (on, off) in
        [("*41", "*41"), ("*42101", "*42"), ("*48101", "*48101"), ("*60730", "*6"), ("*71*101", "*71*")]
    {
        let mut phone = Phone::registered(&demo, &demo.account(), 1);
        phone.subscribe(off, "dialog");
        phone.await_notify(IDLE);
        for (code, shown) in [(on, IN_CALL), (off, IDLE)] {
            let mut call = phone.call(code);
            phone.expect(&mut call, 200);
            assert!(phone.await_notify(shown).body.contains(&format!("sip:{off}@")));
            phone.bye(&mut call);
        }
    }
}

#[test]
fn blf_is_busy_during_a_calendar_event_and_idle_after_it() {
    let demo = Demo::start();
    let (owner, w) = (demo.account(), demo.account());
    let mut subscriber = Phone::registered(&demo, &w, 1);
    subscriber.subscribe(&owner.number, "dialog");
    subscriber.await_notify(IDLE);
    let host = demo.host();
    let server = Radicale::start(host);
    let added = Instant::now();
    server.add_daily_meeting(40, 1);
    let calendar =
        serde_json::json!({"url": server.url(), "auth": {"username": "ann", "password": "secret"}});
    demo.apply(&serde_json::json!({"inner_networks": [{"network": format!("{host}/32")}],
        "tenants": [{"name": "acme", "extensions": [{"number": owner.number, "calendar": calendar}]}]}));
    for state in [IN_CALL, IDLE] {
        let is_wanted = |message: &tandem_test_phones::message::Message| message.body.contains(state);
        let notify = subscriber.next(Duration::from_secs(40), is_wanted).expect(state);
        subscriber.reply(&notify, 200, "OK");
    }
    assert!(added.elapsed() >= Duration::from_secs(18), "BLF is busy until the event ends");
}

#[test]
fn a_refreshed_subscription_is_not_audited_and_still_ends_on_time() {
    let demo = Demo::start();
    let (a, w) = (demo.account(), demo.account());
    let mut subscriber = Phone::registered(&demo, &w, 2);
    let stored = || {
        let (_, body) = demo.get(2, "/v1/tenants/acme/shares").expect("the API answers");
        let view: serde_json::Value = serde_json::from_str(&body).expect("JSON");
        let shares = view["shares"].as_array().expect("a list");
        shares.iter().find(|one| one["name"] == "subscriptions").expect("the share")["used"].clone()
    };
    let audit = "/v1/audit?limit=500";
    let audited = demo.items(2, audit);
    let mut subscription = subscriber.subscribe(&a.number, "dialog");
    subscriber.await_notify("version=\"0\"");
    for version in 1..=3 {
        assert_eq!(subscriber.send_subscribe(&mut subscription, 600).status(), Some(200));
        let notify = subscriber.await_notify(&format!("version=\"{version}\""));
        assert_eq!(notify.get("Subscription-State"), Some("active;expires=600"));
    }
    assert!(stored() == 1 && !audited.is_empty());

    assert_eq!(subscriber.send_subscribe(&mut subscription, 60).status(), Some(200));
    subscriber.await_notify(IDLE);
    crate::support::eventually(Duration::from_secs(100), "the subscription ends", || {
        (stored() == 0).then_some(())
    });
    assert!(
        demo.items(2, audit).iter().all(|one| audited.contains(one) || !one.to_string().contains("watch"))
    );
}
