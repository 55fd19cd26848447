//! Call forwarding, do not disturb (with BLF), speed dial and intercom by feature code, and the features that a plan
//! enables.

use crate::support::demo::Demo;
use crate::support::phone::Phone;

#[test]
fn feature_codes_set_do_not_disturb_and_call_forwarding() {
    let demo = Demo::start();
    let accounts = [demo.account(), demo.account(), demo.account()];
    let [a, b, c] = &accounts;
    let [mut ann, mut ben, mut carla] =
        [(a, 1), (b, 2), (c, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    for node in 1..=3 {
        accounts.iter().for_each(|account| demo.await_registrations(node, account, 1));
    }
    let dial_code = |ben: &mut Phone, code: &str| {
        let mut code_call = ben.call(code);
        ben.expect(&mut code_call, 200);
        ben.await_bye(&code_call);
        demo.await_no_calls(b);
        let path = format!("/v1/tenants/acme/reach/{}?consistent=true", b.number);
        (1..=3).for_each(|node| drop(demo.get(node, &path)));
    };
    let mut subscription = carla.subscribe(&b.number, "dialog");
    carla.await_notify("<state>terminated</state>");

    dial_code(&mut ben, "*41");
    carla.await_notify("<state>confirmed</state>");
    let mut out = ann.call(&b.number);
    ann.expect(&mut out, 486);
    dial_code(&mut ben, "*41");
    carla.await_notify("<state>terminated</state>");
    carla.send_subscribe(&mut subscription, 0);

    dial_code(&mut ben, &format!("*43{}", c.number));
    let mut out = ann.call(&b.number);
    let mut declined = ben.ring_incoming();
    ben.answer(&mut declined, 486, "Busy Here");
    let mut inc = carla.ring_incoming();
    carla.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    carla.await_bye(&inc);
    demo.await_no_calls(a);

    // The forwarding target can still reach the forwarding extension. 603 Decline counts as busy.
    let mut back = carla.call(&b.number);
    let mut declined = ben.ring_incoming();
    ben.answer(&mut declined, 603, "Decline");
    carla.expect(&mut back, 603);
    let mut out = ann.call(&b.number);
    let mut declined = ben.ring_incoming();
    ben.answer(&mut declined, 603, "Decline");
    let mut inc = carla.ring_incoming();
    carla.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);
    demo.await_no_calls(a);

    dial_code(&mut ben, &format!("*42{}", c.number));
    let mut out = ann.call(&b.number);
    let mut inc = carla.ring_incoming();
    assert!(
        !ben.receives("INVITE", std::time::Duration::from_millis(300)),
        "the forwarding phone does not ring"
    );
    carla.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    carla.hang_up(&mut inc);
    ann.await_bye(&out);
    demo.await_no_calls(a);
    for code in ["*42", "*43"] {
        dial_code(&mut ben, code);
    }
    let mut out = ann.call(&b.number);
    let mut inc = ben.ring_incoming();
    ben.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);
}

#[test]
fn speed_dial_and_intercom_work_and_respect_dialling_permissions() {
    let demo = Demo::start();
    let [a, b] = [(); 2].map(|()| demo.account());
    let (mut ann, mut ben) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    demo.await_registrations(1, &b, 1);
    let configure_ok = |path: &str, method: &str, body: &serde_json::Value| {
        let (status, response) = demo.request(1, method, path, &body.to_string()).expect("the node answers");
        assert_eq!(status, 200, "{response}");
    };
    let path = format!("/v1/tenants/acme/reach/{}", a.number);
    configure_ok(&path, "PUT", &serde_json::json!({"speed_dials": {"1": b.number, "22": "+4930123456"}}));
    let mut out = ann.call("*71");
    let mut inc = ben.ring_incoming();
    assert!(inc.invite.get("Alert-Info").is_none());
    ben.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);
    let mut unknown = ann.call("*72");
    ann.expect(&mut unknown, 404);

    let mut out = ann.call(&format!("*80{}", b.number));
    let mut inc = ben.ring_incoming();
    assert!(inc.invite.get("Call-Info").is_some_and(|info| info.contains("answer-after=0")));
    ben.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    ben.await_bye(&inc);

    let own = serde_json::json!({"number": a.number, "allow": [], "speed_dials": {"22": "+4930123456"}});
    configure_ok(
        "/v1/config",
        "POST",
        &serde_json::json!({"tenants": [{"name": "acme", "extensions": [own]}]}),
    );
    for barred in ["*722", "+4930123456"] {
        let mut out = ann.call(barred);
        ann.expect(&mut out, 403);
    }
}

#[test]
fn a_plan_feature_is_unreachable_by_code_forward_or_number_without_the_plan() {
    let demo = Demo::start();
    let [a, b] = [(); 2].map(|()| demo.account());
    let (mut ann, mut ben) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 1));
    let configure = |plans: &[&str]| {
        let config = serde_json::json!({
            "rate_decks": [{"name": "retail", "currency": "GBP"}],
            "plans": [{"name": "plus", "currency": "GBP", "features": ["mailbox", "voicemail", "room"]}],
            "tenants": [{
                "name": "acme",
                "currency": "GBP",
                "account": {"rate_deck": "retail", "plans": plans},
                "extensions": [{"number": b.number, "forward": {"always": "voicemail"}}],
                "rooms": [{"name": "board"}],
                "numbers": [{"number": "700", "to": {"room": "board"}}],
            }],
        });
        let (status, response) =
            demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
        assert_eq!(status, 200, "{response}");
    };
    configure(&[]);
    for dialled in ["*97", "700"] {
        let mut out = ann.call(dialled);
        ann.expect(&mut out, 403);
    }
    let mut out = ann.call(&b.number);
    let mut inc = ben.ring_incoming();
    ben.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);

    configure(&["plus"]);
    for dialled in ["*97", "700", &b.number] {
        let mut out = ann.call(dialled);
        ann.expect(&mut out, 200);
        ann.hang_up(&mut out);
    }
}
