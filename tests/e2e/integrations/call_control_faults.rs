//! Call control and the fixed-mobile handover with baresip as desk phone, other party and mobile, while nodes die.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::integrations::call_control::{Controlled, MOBILE, config, leg};
use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::tone::{self, Recording};
use crate::support::{SOON, eventually, scratch};

const ANN: f64 = 500.0;
const DESK: f64 = 1_300.0;
const AT_MOBILE: f64 = 900.0;
const HEARING_WAIT: Duration = Duration::from_secs(20);

#[track_caller]
fn hears(phone: &Baresip, what: &str, fits: impl Fn(&Recording) -> bool) {
    eventually(HEARING_WAIT, what, || phone.received_audio().filter(|heard| fits(&heard.last_second())));
}

#[track_caller]
fn hears_tone(phone: &Baresip, hertz: f64) {
    hears(phone, &format!("{hertz} Hz"), |second| second.energy_share(hertz) > 0.8);
}

#[track_caller]
fn hears_music(phone: &Baresip) {
    hears(phone, "music", |second| second.seconds_of_audio() > 0.1 && second.energy_share(DESK) < 0.1);
}

#[track_caller]
fn hears_silence(phone: &Baresip) {
    hears(phone, "silence", |second| second.seconds_of_audio() < 0.01);
}

/// Ann calls Ben's desk phone. Her node owns the call, and Ben is registered at node 2.
fn talk(demo: &Demo) -> (Baresip, Baresip, Controlled<'_>) {
    let [a, b] = ["101", "102"].map(|number| demo.account_of("acme", number));
    let ann = Baresip::start_at((demo.host(), 5070).into(), "udp", &a, demo.sip(1).into(), ANN);
    let desk = Baresip::start_at((demo.host(), 5080).into(), "udp", &b, demo.sip(2).into(), DESK);
    (1..=3).for_each(|node| [&a, &b].iter().for_each(|one| demo.await_registrations(node, one, 1)));
    ann.dial(&b);
    hears_tone(&ann, DESK);
    hears_tone(&desk, ANN);
    let id =
        eventually(SOON, "the call", || Some(demo.items(2, "/v1/calls").first()?["id"].as_str()?.to_owned()));
    (ann, desk, Controlled { demo, id })
}

fn kill_owner(demo: &Demo) {
    assert_eq!(demo.items(2, "/v1/calls")[0]["node"], "n1");
    demo.kill(1);
    eventually(SOON, "the takeover", || (demo.items(2, "/v1/calls").first()?["node"] != "n1").then_some(()));
}

#[test]
fn real_phones_hear_hold_mute_and_dtmf_also_after_a_takeover() {
    let demo = Demo::start();
    demo.apply(&config());
    let (ann, desk, call) = talk(&demo);
    call.act(3, "dtmf", &json!({"party": "101", "digits": "47#"}));
    eventually(SOON, "the digits", || ann.log().contains("'#'").then_some(()));

    call.act(2, "hold", &json!({"party": "101"}));
    call.act(3, "mute", &json!({"party": "102"}));
    hears_music(&ann);
    hears_silence(&desk);
    kill_owner(&demo);

    let resumed = call.act(2, "resume", &Value::Null);
    assert_eq!(leg(&resumed, "102")["muted"], true, "{resumed}");
    hears_tone(&desk, ANN);
    hears_silence(&ann);
    call.act(3, "unmute", &Value::Null);
    hears_tone(&ann, DESK);
}

/// Starts a mobile behind a trunk. It has only A-law, so that Tandem transcodes for it.
fn start_mobile(demo: &Demo) -> Baresip {
    let (host, mut config) = (demo.host(), config());
    config["trunks"] =
        json!([{"name": "carrier", "proxy": format!("sip:{host}:5090"), "from": [host], "prefixes": ["+"]}]);
    demo.apply(&config);
    Baresip::start_pstn((host, 5090).into(), (MOBILE, "PCMA"), None, AT_MOBILE)
}

/// Moves Ben to the mobile. Tandem accepts baresip's RTP only after some seconds, so the mobile repeats its digit.
fn move_to_mobile(call: &Controlled<'_>, mobile: &Baresip) {
    call.act(3, "handover", &json!({"party": "102"}));
    hears(mobile, "the confirmation prompt", |second| second.seconds_of_audio() > 0.1);
    let mut pressed: Option<Instant> = None;
    eventually(HEARING_WAIT, "the mobile to take the call", || {
        // baresip queues its digits, and sends no audio until the queue is empty.
        if pressed.is_none_or(|at| at.elapsed() > Duration::from_secs(1)) {
            mobile.command("sndcode", "1");
            pressed = Some(Instant::now());
        }
        (leg(call.demo.items(3, "/v1/calls").first()?, "102")["at_mobile"] == true).then_some(())
    });
}

#[test]
fn a_handover_to_a_real_mobile_and_back_is_one_recording() {
    let demo = Demo::start();
    let mobile = start_mobile(&demo);
    let (ann, desk, call) = talk(&demo);
    move_to_mobile(&call, &mobile);
    hears_tone(&ann, AT_MOBILE);
    hears_tone(&mobile, ANN);

    for key in ["*", "4", "0"] {
        mobile.command("sndcode", key);
    }
    call.await_leg(2, "102", |leg| leg["at_mobile"] == false);
    hears_tone(&ann, DESK);
    hears_tone(&desk, ANN);
    ann.hang_up();

    let recordings = eventually(HEARING_WAIT, "the recording", || {
        Some(demo.items(2, "/v1/tenants/acme/recordings")).filter(|found| !found.is_empty())
    });
    let file = scratch("handover").join("recording.wav");
    let id = recordings[0]["id"].as_str().expect("an ID");
    std::fs::write(&file, demo.download(2, &format!("/v1/tenants/acme/recordings/{id}/sound")))
        .expect("a file");
    let [_, ben] = tone::read_channels(&file).expect("a WAV file of two channels");
    let has = |hertz| {
        ben.samples
            .chunks(2_000)
            .any(|part| Recording { rate: ben.rate, samples: part.to_vec() }.energy_share(hertz) > 0.8)
    };
    assert!(recordings.len() == 1 && has(DESK) && has(AT_MOBILE), "{recordings:?}");
}

#[test]
fn a_call_at_the_mobile_survives_its_node_and_is_pulled_back() {
    let demo = Demo::start();
    let mobile = start_mobile(&demo);
    let (ann, desk, call) = talk(&demo);
    move_to_mobile(&call, &mobile);
    hears_tone(&ann, AT_MOBILE);
    kill_owner(&demo);

    call.act(2, "mute", &json!({"party": "102"}));
    hears_silence(&ann);
    call.act(2, "unmute", &Value::Null);
    hears_tone(&ann, AT_MOBILE);
    desk.command("dial", "sip:*40@acme.example");
    hears_tone(&ann, DESK);
    desk.hang_up();
    let paid = eventually(SOON, "the mobile's CDR", || {
        demo.items(2, "/v1/cdrs").into_iter().find(|cdr| cdr["to"] == MOBILE)
    });
    assert_eq!([&paid["from"], &paid["cost"], &paid["cause"]], ["102", "0.10", "normal_clearing"]);
}
