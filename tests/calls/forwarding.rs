//! Call forwarding, do not disturb (with BLF), speed dial and intercom by feature code, and the features that a plan
//! enables.

use crate::support::demo::Demo;
use crate::support::phone::Phone;

#[test]
fn calls_go_where_the_person_who_is_called_has_said() {
    let demo = Demo::start();
    let accounts = [demo.account(), demo.account(), demo.account()];
    let [a, b, c] = &accounts;
    let [mut ann, mut ben, mut carla] =
        [(a, 1), (b, 2), (c, 3)].map(|(account, node)| Phone::registered(&demo, account, node));
    for node in 1..=3 {
        accounts.iter().for_each(|account| demo.await_registrations(node, account, 1));
    }
    let dials = |ben: &mut Phone, code: &str| {
        let mut says = ben.call(code);
        ben.expect(&mut says, 200);
        ben.ended(&says);
        demo.await_no_calls(b);
        let path = format!("/v1/tenants/acme/reach/{}?consistent=true", b.number);
        (1..=3).for_each(|node| drop(demo.get(node, &path)));
    };
    let mut watching = carla.watch(&b.number, "dialog");
    carla.is_shown("<state>terminated</state>");

    dials(&mut ben, "*41");
    carla.is_shown("<state>confirmed</state>");
    let mut out = ann.call(&b.number);
    ann.expect(&mut out, 486);
    dials(&mut ben, "*41");
    carla.is_shown("<state>terminated</state>");
    carla.watch_for(&mut watching, 0);

    dials(&mut ben, &format!("*43{}", c.number));
    let mut out = ann.call(&b.number);
    let mut declined = ben.rings();
    ben.answer(&mut declined, 486, "Busy Here");
    let mut inc = carla.rings();
    carla.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    carla.ended(&inc);
    demo.await_no_calls(a);

    // The forwarding target can still reach the forwarding extension. 603 Decline counts as busy.
    let mut back = carla.call(&b.number);
    let mut declined = ben.rings();
    ben.answer(&mut declined, 603, "Decline");
    carla.expect(&mut back, 603);
    let mut out = ann.call(&b.number);
    let mut declined = ben.rings();
    ben.answer(&mut declined, 603, "Decline");
    let mut inc = carla.rings();
    carla.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);
    demo.await_no_calls(a);

    dials(&mut ben, &format!("*42{}", c.number));
    let mut out = ann.call(&b.number);
    let mut inc = carla.rings();
    assert!(
        !ben.hears("INVITE", std::time::Duration::from_millis(300)),
        "the forwarding phone does not ring"
    );
    carla.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    carla.hang_up(&mut inc);
    ann.ended(&out);
    demo.await_no_calls(a);
    for code in ["*42", "*43"] {
        dials(&mut ben, code);
    }
    let mut out = ann.call(&b.number);
    let mut inc = ben.rings();
    ben.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);
}

#[test]
fn a_person_has_numbers_by_two_keys_speaks_to_phones_that_answer_and_calls_what_he_may() {
    let demo = Demo::start();
    let [a, b] = [(); 2].map(|()| demo.account());
    let (mut ann, mut ben) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    demo.await_registrations(1, &b, 1);
    let settle = |path: &str, method: &str, body: &serde_json::Value| {
        let (status, said) = demo.ask(1, method, path, &body.to_string()).expect("the node answers");
        assert_eq!(status, 200, "{said}");
    };
    let path = format!("/v1/tenants/acme/reach/{}", a.number);
    settle(&path, "PUT", &serde_json::json!({"speed_dials": {"1": b.number, "22": "+4930123456"}}));
    let mut out = ann.call("*71");
    let mut inc = ben.rings();
    assert!(inc.invite.get("Alert-Info").is_none());
    ben.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);
    let mut unknown = ann.call("*72");
    ann.expect(&mut unknown, 404);

    let mut out = ann.call(&format!("*80{}", b.number));
    let mut inc = ben.rings();
    assert!(inc.invite.get("Call-Info").is_some_and(|info| info.contains("answer-after=0")));
    ben.answer(&mut inc, 200, "OK");
    ann.expect(&mut out, 200);
    ann.hang_up(&mut out);
    ben.ended(&inc);

    let own = serde_json::json!({"number": a.number, "allow": [], "speed_dials": {"22": "+4930123456"}});
    settle("/v1/config", "POST", &serde_json::json!({"tenants": [{"name": "acme", "extensions": [own]}]}));
    for barred in ["*722", "+4930123456"] {
        let mut out = ann.call(barred);
        ann.expect(&mut out, 403);
    }
}

#[test]
fn what_a_plan_sells_is_not_had_by_a_code_a_forward_or_a_number_without_that_plan() {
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
        let (status, said) =
            demo.ask(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
        assert_eq!(status, 200, "{said}");
    };
    configure(&[]);
    for sold in ["*97", "700"] {
        let mut out = ann.call(sold);
        ann.expect(&mut out, 403);
    }
    let mut out = ann.call(&b.number);
    let mut inc = ben.rings();
    ben.answer(&mut inc, 486, "Busy Here");
    ann.expect(&mut out, 486);

    configure(&["plus"]);
    for sold in ["*97", "700", &b.number] {
        let mut out = ann.call(sold);
        ann.expect(&mut out, 200);
        ann.hang_up(&mut out);
    }
}
