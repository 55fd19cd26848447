//! An IVR call flow for tests: callers of 600 hear a menu.

use super::baresip::Baresip;
use super::demo::Demo;
use super::tone::Recording;
use std::time::{Duration, Instant};

/// Applies the menu: DTMF 1 rings the extension, 2 goes to its voicemail, and a timeout plays a goodbye prompt.
pub fn apply_menu(demo: &Demo, extension: &str) {
    let body = serde_json::json!({"tenants": [{"name": "acme",
        "numbers": [{"number": "600", "to": {"flow": "reception"}}], "flows": [
        {"name": "reception", "start": "greet", "steps": {
            "greet": {"menu": {"prompt": "welcome", "tries": 1, "timeout": "12s"},
                "then": {"1": "desk", "2": "box", "timeout": "bye"}},
            "desk": {"dial": {"to": [extension], "ring": "30s"}, "then": {"busy": "bye", "no_answer": "bye"}},
            "box": {"voicemail": {"of": extension}, "then": {"done": "bye"}},
            "bye": {"play": {"prompt": "goodbye"}},
        }}
    ]}]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
}

/// Sends the DTMF key until the last three seconds of received audio satisfy the predicate.
///
/// baresip sends RTP from 127.0.0.1, which is not in its SDP. Tandem accepts that source only after three seconds, and
/// on a busy machine the test cannot tell when they are over.
pub fn send_dtmf_until(phone: &Baresip, key: &str, predicate: impl Fn(&Recording) -> bool) {
    for _ in 0..5 {
        phone.command("sndcode", key);
        let until = Instant::now() + Duration::from_secs(5);
        while Instant::now() < until {
            if phone.received_audio().is_some_and(|audio| predicate(&last_seconds(&audio, 3))) {
                return;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
    }
    panic!("DTMF {key} had no effect: {}", phone.log());
}

fn last_seconds(audio: &Recording, seconds: usize) -> Recording {
    let from = audio.samples.len().saturating_sub(seconds * audio.rate as usize);
    Recording { rate: audio.rate, samples: audio.samples[from..].to_vec() }
}
