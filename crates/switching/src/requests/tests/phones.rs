//! Tests the deny list and the intake of quality reports.

use tandem_state::config::DeniedPhone;

use super::*;

const OLD: &str = "User-Agent: Yealink SIP-T46S 66.84.0.125\r\n";
const REPORT: &str = "Event: vq-rtcpxr\r\nContent-Type: application/vq-rtcpxr\r\n";
const SESSION: &str = "VQSessionReport: CallTerm\r\nCallID: c1\r\nQualityEst: MOSLQ=4.1\r\n";

fn request(method: &str, to: &str, headers: &str, body: &str) -> Message {
    let text = format!(
        "{method} sip:{to}@acme.example SIP/2.0\r\nVia: SIP/2.0/UDP 192.0.2.1;branch=z9hG4bKi\r\n\
         From: <sip:101@acme.example>;tag=a\r\nTo: <sip:{to}@acme.example>\r\nCall-ID: c2\r\nCSeq: 1 {method}\r\n\
         Contact: <sip:101@192.0.2.1>\r\n{headers}Content-Length: {}\r\n\r\n{body}",
        body.len()
    );
    Message::parse(text.into()).unwrap()
}

fn send(harness: &mut Harness, (method, to): (&str, &str), headers: &str, body: &str) -> Vec<Output> {
    harness.receive_authenticated(|authorization| {
        let end = if authorization.is_empty() { "" } else { "\r\n" };
        request(method, to, &format!("{headers}{authorization}{end}"), body)
    })
}

/// A harness with a rule against the old firmware.
fn harness() -> Harness {
    let mut harness = Harness::with_a_carrier();
    harness.state.common.apply_version = 4;
    let (name, model, reason) = ("old".into(), "T46S".into(), "Update to \"66.86\"".into());
    let rule = DeniedPhone { name, model, firmware_max: "66.85".into(), reason, ..DeniedPhone::default() };
    apply(&mut harness.state, 2_000, Command::Configure { changes: vec![ConfigChange::put("", rule)] });
    harness
}

#[test]
fn a_denied_phone_cannot_register_and_learns_why() {
    let mut harness = harness();
    let outputs = send(&mut harness, ("REGISTER", "101"), OLD, "");
    let [Output::Answer(request, answer), Output::Propose(command)] = &outputs[..] else {
        panic!("{outputs:?}")
    };
    let Command::ReportAuthFailures { phones, .. } = &**command else { panic!("{command:?}") };
    assert_eq!(
        (phones[0].user.as_str(), phones[0].why),
        ("101@acme.example", tandem_state::AuthFailureReason::PhoneDenied)
    );
    let response = answer.response(&request.message, "b", "Tandem").unwrap();
    assert_eq!((response.status(), response.reason()), (Some(403), "Phone Model or Firmware Not Allowed"));
    assert_eq!(response.header(Header::Warning), Some(r#"399 acme.example "Update to \"66.86\"""#));
    let updated = send(&mut harness, ("REGISTER", "101"), &OLD.replace("66.84", "66.86"), "");
    assert!(matches!(updated[..], [Output::QueueTask(_)]), "{updated:?}");
}

#[test]
fn a_denied_phone_can_call_only_emergency_numbers() {
    let mut harness = harness();
    let refused = send(&mut harness, ("INVITE", "+442079460000"), OLD, "");
    assert_eq!(status(&refused), Some(403));
    assert!(matches!(&refused[1], Output::Refused(call) if call.cause == Cause::PhoneDenied));
    let emergency = send(&mut harness, ("INVITE", "999"), OLD, "");
    assert!(matches!(emergency[..], [Output::Begin(_)]), "{emergency:?}");
}

#[test]
fn only_an_authenticated_session_report_is_stored() {
    let (mut harness, publish) = (harness(), ("PUBLISH", "collector"));
    assert_eq!(status(&harness.receive(request("PUBLISH", "collector", REPORT, SESSION))), Some(401));
    for (headers, body, expected) in [
        (REPORT, SESSION.replace("Session", "Interval").as_str(), 200),
        (REPORT, "", 200),
        (REPORT, "VQSessionReport\r\n", 400),
        (REPORT, SESSION.repeat(200).as_str(), 413),
        ("Event: vq-rtcpxr\r\nContent-Type: text/plain\r\n", SESSION, 415),
        ("Event: presence\r\n", SESSION, 405),
    ] {
        assert_eq!(status(&send(&mut harness, publish, headers, body)), Some(expected), "{headers}{body}");
    }
    assert!(matches!(send(&mut harness, publish, REPORT, SESSION)[..], [Output::QueueTask(_)]));
}

#[test]
fn an_extension_can_publish_twenty_reports_at_once() {
    let mut harness = harness();
    let mut publish = || status(&send(&mut harness, ("PUBLISH", "collector"), REPORT, SESSION));
    assert_eq!((0..30).map(|_| publish()).position(|status| status == Some(486)), Some(20));
}
