//! IVR with real audio: baresip hears the prompt, sends DTMF, and is transferred to an extension.

use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::{SOON, eventually, ivr, scratch, tone};
use std::time::Duration;

#[test]
fn a_caller_hears_the_menu_and_is_transferred_by_dtmf() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &b.number);
    let (low, high) = (500.0, 1300.0);
    let caller = Baresip::start(&a, demo.host(), demo.sip(1), low);
    let callee = Baresip::start(&b, demo.host(), demo.sip(3), high);
    demo.await_registrations(1, &a, 1);
    demo.await_registrations(1, &b, 1);

    caller.command("dial", &format!("sip:600@{}", a.domain));
    let welcome = tone::prompt("welcome");
    eventually(Duration::from_secs(20), "the prompt is heard", || {
        caller.received_audio().filter(|heard| heard.similarity_to(&welcome) > 0.9)
    });

    ivr::send_dtmf_until(&caller, "1", |heard| heard.last_second().energy_share(high) > 0.8);
    for (phone, remote_tone) in [(&caller, high), (&callee, low)] {
        eventually(Duration::from_secs(20), "the remote tone", || {
            phone.received_audio().filter(|heard| heard.last_second().energy_share(remote_tone) > 0.8)
        });
    }
    caller.hang_up();
    demo.await_no_calls(&a);
    let cdrs = demo.items(1, "/v1/cdrs");
    let summary: Vec<_> = cdrs.iter().map(|cdr| (&cdr["to"], &cdr["status"], &cdr["cause"])).collect();
    assert_eq!(summary.len(), 2, "{cdrs:?}");
    assert!(
        cdrs.iter().all(|cdr| cdr["status"] == "answered" && cdr["cause"] == "normal_clearing"),
        "{summary:?}"
    );
}

#[test]
fn a_menu_without_input_plays_goodbye_and_hangs_up() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    ivr::apply_menu(&demo, &b.number);
    let caller = Baresip::start(&a, demo.host(), demo.sip(2), 500.0);
    demo.await_registrations(2, &a, 1);
    caller.command("dial", &format!("sip:600@{}", a.domain));
    eventually(SOON, "the call is up", || (!demo.items(1, "/v1/calls").is_empty()).then_some(()));
    eventually(Duration::from_secs(30), "the call ends by itself", || {
        demo.items(1, "/v1/calls").is_empty().then_some(())
    });
    let heard = caller.received_audio().expect("a recording");
    assert!(heard.similarity_to(&tone::prompt("goodbye")) > 0.9, "{}", caller.log());
}

#[test]
fn an_uploaded_prompt_plays_after_the_node_that_received_it_dies() {
    let demo = Demo::start();
    let a = demo.account();
    let flow = r#"{"tenants": [{"name": "acme", "numbers": [{"number": "600", "to": {"flow": "hello"}}], "flows": [
        {"name": "hello", "start": "hours", "steps": {
            "hours": {"schedule": {"open": ["Mon-Sun 00:00-24:00"]}, "then": {"open": "say"}},
            "say": {"play": {"prompt": "our-hello"}}}}]}]}"#;
    let apply = || demo.request(1, "POST", "/v1/config", flow).expect("the node answers");
    let (code, text) = apply();
    assert!(code == 404 && text.contains("no prompt acme/our-hello"), "{code} {text}");

    let file = scratch("our-hello").join("hello.wav");
    tone::write(&file, 700.0, 5);
    let put = ["objects", "put", "--tenant", "acme", "our-hello", file.to_str().expect("a path")];
    let (code, out, errors) = demo.cli(1, &put);
    assert_eq!((code, out.as_str()), (0, "our-hello: 80044 bytes\n"), "{errors}");
    assert_eq!(apply().0, 200);
    let (code, _, errors) = demo.cli(2, &["objects", "remove", "--tenant", "acme", "our-hello"]);
    assert!(code == 1 && errors.contains("is referred to by flow hello"), "{errors}");

    demo.kill(1);
    let caller = Baresip::start(&a, demo.host(), demo.sip(3), 500.0);
    demo.await_registrations(3, &a, 1);
    caller.command("dial", &format!("sip:600@{}", a.domain));
    eventually(Duration::from_secs(20), "the tone is heard", || {
        caller.received_audio().filter(|heard| heard.last_second().energy_share(700.0) > 0.8)
    });
    eventually(SOON, "the call ends by itself", || demo.items(3, "/v1/calls").is_empty().then_some(()));
}
