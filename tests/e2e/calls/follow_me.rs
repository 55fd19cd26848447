//! Follow-me with real audio: the callee hears the caller's name, and presses 1 to accept the call.

use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::{SOON, eventually, ivr, tone};
use std::time::Duration;

#[test]
fn the_callee_hears_the_callers_name_before_accepting() {
    let demo = Demo::start();
    let (a, b, c) = (demo.account(), demo.account(), demo.account());
    let flow = serde_json::json!({"tenants": [{"name": "acme", "numbers": [{"number": "600", "to": {"flow": "find"}}],
        "flows": [
        {"name": "find", "start": "find", "steps": {
            "find": {"follow": {"to": [b.number, c.number], "ring": "30s"}, "then": {"no_answer": "bye"}},
            "bye": {"play": {"prompt": "goodbye"}}}}]}]});
    assert_eq!(demo.request(1, "POST", "/v1/config", &flow.to_string()).expect("the node answers").0, 200);
    let (low, middle, high) = (500.0, 900.0, 1300.0);
    let caller = Baresip::start(&a, demo.host(), demo.sip(1), low);
    let mobile = Baresip::start(&b, demo.host(), demo.sip(2), high);
    // This phone acts as a voicemail system: it answers but sends no DTMF.
    let voicemail = Baresip::start(&c, demo.host(), demo.sip(3), middle);
    for account in [&a, &b, &c] {
        demo.await_registrations(1, account, 1);
    }
    caller.command("dial", &format!("sip:600@{}", a.domain));
    let accept = tone::prompt("accept-call");
    for phone in [&mobile, &voicemail] {
        eventually(Duration::from_secs(30), "the confirmation prompt", || {
            phone.received_audio().filter(|heard| heard.similarity_to(&accept) > 0.9)
        });
    }
    // The recorded name is the caller's tone.
    eventually(SOON, "the name", || {
        mobile.received_audio().filter(|heard| heard.seconds_with_tone(low) >= 1)
    });
    let seconds_heard =
        |phone: &Baresip, tone: f64| phone.received_audio().map_or(0, |heard| heard.seconds_with_tone(tone));
    assert_eq!(
        (seconds_heard(&caller, middle), seconds_heard(&caller, high)),
        (0, 0),
        "no callee is connected yet"
    );

    ivr::send_dtmf_until(&mobile, "1", |heard| heard.last_second().energy_share(low) > 0.8);
    eventually(SOON, "the caller hears the callee", || {
        caller.received_audio().filter(|heard| heard.last_second().energy_share(high) > 0.8)
    });
    eventually(SOON, "the other leg is dropped", || {
        (demo.items(1, "/v1/calls")[0]["legs"].as_array()?.len() == 2).then_some(())
    });
    caller.hang_up();
    demo.await_no_calls(&a);
    assert_eq!(seconds_heard(&caller, middle), 0, "a voicemail never got the call");
}
