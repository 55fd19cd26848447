//! Call recording: one channel for each party, continuity across a takeover, and playback in the audit log.

use crate::support::baresip::Baresip;
use crate::support::demo::{Account, Demo};
use crate::support::tone::{self, Recording};
use crate::support::{SOON, eventually, scratch};
use serde_json::{Value, json};
use std::time::Duration;

const LOW: f64 = 500.0;
const HIGH: f64 = 1_300.0;

/// Sets acme's recording limits, and makes this extension always record.
pub(crate) fn enable_recording(demo: &Demo, always: &Account, terms: &Value) {
    let tenant = json!({"tenants": [{"name": "acme", "recording": terms,
        "extensions": [{"number": always.number, "record": "always"}]}]});
    let (status, response) =
        demo.request(1, "POST", "/v1/config", &tenant.to_string()).expect("the node answers");
    assert_eq!(status, 200, "{response}");
}

/// Sets up a call with two-way audio.
pub(crate) fn talk(demo: &Demo, a: &Account, b: &Account, nodes: (u8, u8)) -> (Baresip, Baresip) {
    let at = |node: u8| (demo.host(), 5060 + 10 * u16::from(node)).into();
    let ann = Baresip::start_at(at(1), "udp", a, demo.sip(nodes.0).into(), LOW);
    let bob = Baresip::start_at(at(2), "udp", b, demo.sip(nodes.1).into(), HIGH);
    (1..=3).for_each(|node| [a, b].iter().for_each(|one| demo.await_registrations(node, one, 1)));
    ann.dial(b);
    hears(&ann, HIGH);
    hears(&bob, LOW);
    (ann, bob)
}

pub(crate) fn hears(phone: &Baresip, tone: f64) {
    eventually(Duration::from_secs(20), "the remote tone", || {
        phone.received_audio().filter(|heard| heard.last_second().energy_share(tone) > 0.8)
    });
}

/// Waits for `count` recordings, and returns each with its left and right channel.
pub(crate) fn recorded(demo: &Demo, node: u8, count: usize) -> Vec<(Value, [Recording; 2])> {
    let found = eventually(Duration::from_secs(30), "the recordings", || {
        let found = demo.items(node, "/v1/tenants/acme/recordings");
        (found.len() == count).then_some(found)
    });
    let with_audio = |one: Value| {
        let id = one.get("id").and_then(Value::as_str).expect("an id").to_owned();
        let path = format!("/v1/tenants/acme/recordings/{id}/sound");
        let file = scratch("recordings").join(format!("{id}.wav"));
        std::fs::write(&file, demo.download(node, &path)).expect("the file is written");
        (one, tone::read_channels(&file).expect("a WAV file of two channels"))
    };
    found.into_iter().map(with_audio).collect()
}

#[test]
fn a_call_is_recorded_in_two_channels_and_in_parts_where_its_node_dies() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    enable_recording(&demo, &a, &json!({}));
    let (ann, bob) = talk(&demo, &a, &b, (1, 2));
    std::thread::sleep(Duration::from_secs(3));
    let calls = demo.items(2, "/v1/calls");
    let owner = calls.first().and_then(|call| call["node"].as_str()).expect("a call").to_owned();
    let victim: u8 = owner.trim_start_matches('n').parse().expect("a node's number");
    let left = if victim == 3 { 2 } else { 3 };
    demo.kill(victim);
    eventually(SOON, "another node has the call", || {
        (demo.items(left, "/v1/calls").first()?["node"] != owner.as_str()).then_some(())
    });
    // RTP from an address that is not in the SDP is accepted after three seconds.
    std::thread::sleep(Duration::from_secs(7));
    hears(&ann, HIGH);
    hears(&bob, LOW);
    ann.hang_up();
    let parts = recorded(&demo, left, 2);
    for (part, [left, right]) in &parts {
        assert!(left.seconds_with_tone(LOW) >= 2 && right.seconds_with_tone(HIGH) >= 2, "{part}");
        assert!(
            left.energy_share(HIGH) < 0.05 && right.energy_share(LOW) < 0.05,
            "{part}: one channel per party"
        );
        assert_eq!(
            (&part["interaction"], &part["legs"][0]["number"]),
            (&parts[0].0["interaction"], &json!(a.number))
        );
    }
    let cdrs = demo.cdrs(left, &a, &b.number);
    assert_eq!(cdrs[0]["call"], parts[0].0["call"], "no recording is without its CDR");
    let audit = demo.items(left, "/v1/audit");
    let listened = audit.iter().filter(|one| one.to_string().contains("listen to recording acme/"));
    assert_eq!(listened.count(), 2, "{audit:?}");
}

#[test]
fn a_dtmf_code_starts_and_pauses_on_demand_recording() {
    let demo = Demo::start();
    let (a, b, c) = (demo.account(), demo.account(), demo.account());
    enable_recording(&demo, &c, &json!({"at_once": 1}));
    let (ann, _bob) = talk(&demo, &a, &b, (1, 3));
    let press = |prompt: &str| {
        let expected = tone::prompt(prompt);
        eventually(Duration::from_secs(25), "the confirmation prompt", || {
            "*1".chars().for_each(|key| ann.command("sndcode", &key.to_string()));
            std::thread::sleep(Duration::from_millis(2_500));
            ann.received_audio().filter(|heard| heard.similarity_to(&expected) > 0.9)
        });
    };
    press("recording-on");
    std::thread::sleep(Duration::from_secs(2));
    press("recording-off");
    hears(&ann, HIGH);
    assert!(!recorded(&demo, 2, 1).is_empty());
    ann.hang_up();
    demo.await_no_calls(&a);
}

#[test]
fn a_recording_has_its_calls_date_when_cluster_time_is_set_during_the_call() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    enable_recording(&demo, &a, &json!({}));
    let (ann, _bob) = talk(&demo, &a, &b, (1, 2));
    std::thread::sleep(Duration::from_secs(3));
    demo.set_clocks_ahead(&[1, 2, 3], Duration::from_secs(20 * 86_400));
    ann.hang_up();
    let (recording, cdr) = (recorded(&demo, 1, 1).remove(0).0, demo.cdr(&a, &b.number));
    let time = |one: &Value| {
        one["start"].as_str().expect("a time").parse::<jiff::Timestamp>().expect("a time").as_second()
    };
    assert!(time(&recording).abs_diff(time(&cdr)) < 60, "{recording} {cdr}");
}
