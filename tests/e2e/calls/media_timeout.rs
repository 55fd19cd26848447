//! Media timeout: Tandem ends a call that has no RTP.

use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::rtp::RtpEndpoint;
use crate::support::talk::ConnectedCall;
use crate::support::timing;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// A cluster that ends calls after three seconds without media.
fn demo_with_short_timeout() -> Demo {
    Demo::start().reconfigured(|_, config| config.replace("[rtp]\n", "[rtp]\nno_media_s = 3\n"))
}

#[test]
fn an_answered_call_without_media_ends_on_both_legs_with_no_media() {
    let demo = demo_with_short_timeout();
    let (a, b) = (demo.account(), demo.account());
    let mut caller = Phone::registered(&demo, &a, 1);
    let mut callee = Phone::registered(&demo, &b, 2);
    demo.await_registrations(1, &b, 1);
    let mut out = caller.call(&b.number);
    let mut inc = callee.incoming();
    callee.answer(&mut inc, 200, "OK");
    caller.expect(&mut out, 200);
    let answered = Instant::now();
    let bye = caller.await_bye(&out);
    assert!(answered.elapsed() >= Duration::from_secs(2), "ended after {:?}", answered.elapsed());
    assert!(bye.get("Reason").is_some_and(|why| why.contains("No media")), "{:?}", bye.get("Reason"));
    callee.await_bye(&inc);
    demo.await_no_calls(&a);
    let cdr = demo.cdr(&a, &b.number);
    assert_eq!(
        (cdr["status"].as_str(), cdr["cause"].as_str()),
        (Some("answered"), Some("no_media")),
        "{cdr}"
    );
}

#[test]
fn a_call_with_a_dead_phone_ends_and_is_billed_up_to_its_last_packet() {
    let demo = demo_with_short_timeout();
    let (a, b) = (demo.account(), demo.account());
    let (caller, callee) = (Phone::registered(&demo, &a, 1), Phone::registered(&demo, &b, 2));
    demo.await_registrations(1, &b, 1);
    let ConnectedCall { mut caller, out, mut callee, inc, answer } = ConnectedCall::between(caller, callee);
    callee.await_ack(&inc);
    let alice = RtpEndpoint::new(caller.rtp_address(), Call::rtp_address_of(&answer));
    let bob = RtpEndpoint::new(callee.rtp_address(), Call::rtp_address_of(&inc.invite));
    std::thread::scope(|scope| {
        scope.spawn(|| alice.send_for(Duration::from_secs(42)));
        bob.send_for(Duration::from_secs(4));
        drop((bob, callee));
        // The silent phone has 32 seconds to respond (RFC 3261, timer F).
        sleep(Duration::from_secs(28));
        let bye = caller.await_bye(&out);
        assert!(bye.get("Reason").is_some_and(|why| why.contains("No media")), "{:?}", bye.get("Reason"));
    });
    let cdr = demo.cdr(&a, &b.number);
    let billed = cdr["billed_s"].as_u64().expect("a number");
    assert!((4..=timing::seconds(8)).contains(&billed) && cdr["cause"] == "no_media", "{cdr}");
}
