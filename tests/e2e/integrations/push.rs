//! Push notifications (RFC 8599) with a real Web Push service.

use serde_json::json;

use crate::support::demo::Demo;
use crate::support::phone::Phone;
use crate::support::web_push::{WebPush, fall_asleep, push_contact, service, wake_up};
use crate::support::{SOON, eventually};

#[test]
fn a_call_wakes_a_sleeping_phone_and_waits_for_its_register() {
    let demo = Demo::start();
    let push = WebPush::start(&demo);
    let (a, b, subscription) = (demo.account(), demo.account(), push.subscribe());
    let mut ann = Phone::registered(&demo, &a, 1);
    let mut mobile = Phone::over_tcp(&demo, &b, 2);
    let unknown = mobile.register_as(&push_contact(&mobile, ";pn-provider=fcm;pn-prid=a;pn-param=b"), 600);
    assert_eq!(unknown.status(), Some(555));
    let accepted = mobile.register_as(&push_contact(&mobile, &subscription.parameters), 600);
    let capabilities = format!("*;+sip.pns=\"webpush\";+sip.vapid=\"{}\"", push.public_key);
    assert_eq!(accepted.get("Feature-Caps"), Some(capabilities.as_str()));
    let listed = fall_asleep(&demo, mobile);
    assert!(listed["push"] == "webpush" && !listed.to_string().contains("pn-"), "{listed}");

    // The subscription's URL is private, and so refused until the provider lists its network.
    let mut refused = ann.call(&b.number);
    ann.expect(&mut refused, 480);
    eventually(SOON, "the error is shown", || service(&demo, "web")["last_error"].as_str().map(drop));
    assert!(push.messages(&subscription).is_empty());
    push.allow(&demo);

    let mut desk = Phone::new(&demo, &b, 1);
    assert!(!format!("{:?}", desk.register()).contains("pn-"));
    let mut call = ann.call(&b.number);
    let at_desk = desk.ring_incoming();
    let message = push.await_message(&subscription, 1);
    assert_eq!([&message["caller"], &message["extension"]], [&json!(a.number), &json!(b.number)]);
    let mut mobile = wake_up(&demo, &b, 3, &subscription.parameters);
    let mut woken = mobile.ring_incoming();
    assert_eq!(woken.invite.get("Call-ID"), message["sip_call_id"].as_str());
    mobile.answer(&mut woken, 200, "OK");
    ann.expect(&mut call, 200);
    desk.await_cancel(&at_desk);
    ann.hang_up(&mut call);
    mobile.await_bye(&woken);

    assert_eq!(desk.register_as(&desk.contact(), 0).status(), Some(200));
    fall_asleep(&demo, mobile);
    push.expire(&subscription);
    let mut dead = ann.call(&b.number);
    ann.expect(&mut dead, 480);
    demo.await_registrations(2, &b, 0);
}
