//! Panics in a call's actor and in background services. Calls continue, with no audible gap.
#![allow(
    clippy::indexing_slicing,
    clippy::panic,
    clippy::print_stdout,
    reason = "a test may panic, and prints what it measured"
)]

use crate::support::alerts::{await_cleared, await_raised, skip_hold_time};
use crate::support::demo::Demo;
use crate::support::phone::{Call, Phone};
use crate::support::rtp::{ReceiveStats, RtpEndpoint, exchange_rtp};
use crate::support::talk::ConnectedCall;
use crate::support::timing;
use crate::support::{SOON, eventually};
use std::time::Duration;
use tandem_state::alerts::AlertKind;

/// The largest allowed gap between two packets that were sent 20 ms apart.
const GAP_MAX: Duration = Duration::from_millis(40);
/// The number of attempts at a control run, without panics and without a long gap. On a busy machine a gap says nothing
/// about panics.
const CONTROLS_MAX: u32 = 8;
/// An actor may be restarted five times within ten seconds.
const PANICS: u32 = 2;
const TALK: Duration = Duration::from_secs(3);

/// The media ends of a call.
fn ends(call: &ConnectedCall) -> [RtpEndpoint; 2] {
    let caller = RtpEndpoint::new(call.caller.rtp_address(), Call::rtp_address_of(&call.answer));
    [caller, RtpEndpoint::new(call.callee.rtp_address(), Call::rtp_address_of(&call.inc.invite))]
}

fn id_of(demo: &Demo, caller: &Phone) -> String {
    eventually(SOON, "the call in the list", || {
        let calls = demo.items(1, "/v1/tenants/acme/calls");
        let call = calls.into_iter().find(|call| call["from"] == caller.account.number.as_str())?;
        Some(call["id"].as_str()?.to_owned())
    })
}

fn restarts(demo: &Demo) -> u32 {
    let (_, metrics) = demo.get(1, "/metrics").expect("metrics");
    let line = metrics.lines().find(|line| line.starts_with("tandem_actor_restarts_total{kind=\"call\"}"));
    line.and_then(|line| line.rsplit(' ').next()?.parse().ok()).unwrap_or(0)
}

/// Sends RTP in both calls while one call's actor panics.
fn talk_over_panics(demo: &Demo, calls: &[[RtpEndpoint; 2]], run: u32, id: &str) -> Vec<ReceiveStats> {
    std::thread::scope(|scope| {
        let audio = scope.spawn(|| exchange_rtp(calls, run, TALK));
        for _ in 0..PANICS {
            std::thread::sleep(TALK / (PANICS + 1));
            assert_eq!(demo.fault(1, &format!("panic {id}")), "done");
        }
        audio.join().expect("the phones talk")
    })
}

/// Asserts that no packet was lost, and returns the largest gap.
#[track_caller]
fn longest_gap(heard: &[ReceiveStats], when: &str) -> Duration {
    assert!(heard.iter().all(|heard| heard.lost == 0), "packets were lost {when}: {heard:?}");
    heard.iter().map(|heard| heard.longest_gap).max().expect("a call")
}

/// Repeats control runs until one has no long gap, and returns its number.
fn control_run(calls: &[[RtpEndpoint; 2]]) -> u32 {
    let mut seen = Vec::new();
    for run in 1..=CONTROLS_MAX {
        let gap = longest_gap(&exchange_rtp(calls, run, TALK), "without a panic");
        println!("longest gap {gap:?} without a panic");
        if gap <= timing::limit(GAP_MAX) {
            return run;
        }
        seen.push(gap);
    }
    panic!("the machine is too busy to tell: longest gaps without a panic {seen:?}");
}

/// Asserts that panics cause no gap, directly after a good control run.
fn assert_panics_are_inaudible(demo: &Demo, calls: &[[RtpEndpoint; 2]], id: &str) {
    let run = control_run(calls);
    let heard = talk_over_panics(demo, calls, run + 1, id);
    let gap = longest_gap(&heard, "over panics");
    println!("longest gap {gap:?} over {PANICS} panics: {heard:?}");
    assert!(
        gap <= timing::limit(GAP_MAX),
        "the panics are heard: {gap:?}, and no more than {GAP_MAX:?} without them"
    );
}

fn hold_resume_and_end(demo: &Demo, mut call: ConnectedCall) {
    call.renegotiate("sendonly");
    call.renegotiate("sendrecv");
    call.hang_up();
    demo.await_no_calls(&call.caller.account);
    let cdr = demo.cdr(&call.caller.account, &call.callee.account.number);
    let outcome = (cdr["status"].as_str(), cdr["cause"].as_str());
    assert_eq!(outcome, (Some("answered"), Some("normal_clearing")), "{cdr}");
    assert_eq!(cdr["quality"]["loss_ppm"], 0, "{cdr}");
}

#[test]
fn panics_in_a_calls_actor_are_inaudible_and_the_call_can_still_be_held_and_ended() {
    let demo = Demo::start();
    let (panicking, other) = (ConnectedCall::begin(&demo, (1, 2)), ConnectedCall::begin(&demo, (1, 2)));
    let id = id_of(&demo, &panicking.caller);
    let before = restarts(&demo);
    let media = [ends(&panicking), ends(&other)];
    assert_panics_are_inaudible(&demo, &media, &id);
    eventually(SOON, "every restart is counted", || (restarts(&demo) >= before + PANICS).then_some(()));
    assert_eq!(restarts(&demo), before + PANICS, "no other actor restarted");
    hold_resume_and_end(&demo, panicking);
    hold_resume_and_end(&demo, other);
}

#[test]
fn a_panic_raises_an_alert_and_a_call_that_keeps_panicking_raises_another() {
    let demo = Demo::start();
    let call = ConnectedCall::begin(&demo, (1, 2));
    let panic = format!("panic {}", id_of(&demo, &call.caller));
    assert_eq!(demo.fault(1, &panic), "done");
    await_raised(&demo, 2, AlertKind::InternalError);
    eventually(SOON, "the node gives up on the call", || {
        demo.fault(1, &panic);
        demo.metric(1, "tandem_actor_given_up_total").filter(|count| *count >= 1.0)
    });
    assert_eq!(await_raised(&demo, 2, AlertKind::CallsLost)["subject"], "n1");
    demo.await_no_calls(&call.caller.account);
    skip_hold_time(&demo);
    await_cleared(&demo, 2, AlertKind::InternalError);
    await_cleared(&demo, 2, AlertKind::CallsLost);
}

#[test]
fn each_background_service_is_restarted_after_a_panic_and_works_again() {
    const SERVICES: &[&str] = &[
        "sip-receive",
        "media-events",
        "freeze-detection",
        "service-addresses",
        "trunk-dns",
        "trunk-pings",
        "trunk-registrations",
        "recordings",
        "hep",
        "audio-alarm",
        "overload-alarm",
        "mail",
        "invoices",
        "billing-periods",
        "account-reviews",
        "night-modes",
        "mobile-hours",
        "agent-presence",
        "certificates",
        "acme-certificates",
        "acme-challenges",
        "acme-names",
        "number-suppliers",
        "payments",
        "port-outs",
        "emergency-addresses",
        "sms",
        "redirect-services",
        "notices",
        "rate-decks",
        "subscriptions",
        "instant-messages",
        "calendars",
        "calendar-status",
        "transcripts",
        "object-stores",
        "backups",
        "crm-logging",
        "webhooks",
        "redeliveries",
        "invitations",
        "guard",
        "log-names",
        "cdr-feeds",
        "cdr-files",
        "erasure-retention",
        "metrics",
    ];
    let demo = Demo::start();
    let mut before = ConnectedCall::begin(&demo, (1, 2));
    for (node, service) in (1..=3).flat_map(|node| SERVICES.iter().map(move |service| (node, service))) {
        let restarts = format!("tandem_service_restarts_total{{service=\"{service}\"}}");
        assert_eq!(demo.metric(node, &restarts), Some(0.0), "{service}");
        assert_eq!(demo.fault(node, &format!("panic service {service}")), "done");
        eventually(SOON, &restarts, || demo.metric(node, &restarts).filter(|count| *count == 1.0));
    }
    let (at, posted) = crate::support::web::serve(|_| (200, "{}".to_owned()));
    demo.apply(&serde_json::json!({"cdr_feeds": [{"name": "billing", "url": format!("http://{at}/"),
        "secret": "a-secret-of-the-provider"}]}));
    before.hang_up();
    ConnectedCall::begin(&demo, (3, 1)).hang_up();
    assert!(posted.recv_timeout(SOON).expect("the feed posts").body.contains(&before.caller.account.number));
}
