//! Two-way audio: baresip phones on two nodes each send their own tone and record what they receive.

use crate::support;
use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::{SOON, eventually, tone};
use std::time::Duration;

#[test]
fn two_phones_at_different_nodes_hear_each_others_tone() {
    let demo = Demo::start();
    let (a, b) = (demo.account(), demo.account());
    let (low, high) = (500.0, 1300.0);
    let caller = Baresip::start(&a, demo.host(), demo.sip(1), low);
    let callee = Baresip::start(&b, demo.host(), demo.sip(3), high);
    demo.await_registrations(1, &a, 1);
    demo.await_registrations(1, &b, 1);

    caller.dial(&b);
    eventually(SOON, "the call is answered", || {
        demo.items(2, "/v1/tenants/acme/calls").iter().any(|call| call["state"] == "answered").then_some(())
    });
    for (phone, own_tone, remote_tone) in [(&caller, low, high), (&callee, high, low)] {
        let heard = eventually(Duration::from_secs(20), "three seconds of audio", || {
            phone.received_audio().filter(|heard| heard.seconds_of_audio() > 3.0)
        });
        assert!(
            heard.energy_share(remote_tone) > 0.8,
            "the remote tone: {}\n{}",
            heard.energy_share(remote_tone),
            phone.log()
        );
        assert!(
            heard.energy_share(own_tone) < 0.05,
            "the phone hears its own tone: {}",
            heard.energy_share(own_tone)
        );
    }

    callee.hang_up();
    demo.await_no_calls(&a);
    let cdr = demo.cdr(&a, &b.number);
    assert_eq!(cdr["status"], "answered", "{cdr}");
    let quality = &cdr["quality"];
    assert_eq!(quality["loss_ppm"], 0, "{cdr}");
    assert!(quality["mos_x100"].as_u64().is_some_and(|mos| mos > 400), "{cdr}");
}

#[test]
fn the_tone_detector_finds_only_the_recorded_frequency() {
    let path = support::scratch("tone-check").join("tone.wav");
    tone::write(&path, 697.0, 2);
    let recording = tone::read(&path).expect("a WAV file");
    assert_eq!(recording.rate, 8000);
    assert!(recording.energy_share(697.0) > 0.9, "{}", recording.energy_share(697.0));
    assert!(recording.energy_share(1209.0) < 0.05);
}

#[test]
fn audio_is_transcoded_between_phones_without_a_common_codec() {
    let demo = Demo::start();
    let (low, high) = (500.0, 1300.0);
    for codec in ["G722/16000/1", "opus/48000/2"] {
        let (a, b) = (demo.account(), demo.account());
        let caller = Baresip::start(&a, demo.host(), demo.sip(1), low);
        let callee = Baresip::start_with_codec(codec, &b, demo.host(), demo.sip(2), high);
        demo.await_registrations(1, &b, 1);
        demo.await_registrations(1, &a, 1);
        caller.dial(&b);
        for (phone, tone) in [(&caller, high), (&callee, low)] {
            eventually(Duration::from_secs(20), codec, || {
                phone.received_audio().filter(|heard| heard.last_second().energy_share(tone) > 0.9)
            });
        }
        caller.hang_up();
        demo.await_no_calls(&a);
    }
}
