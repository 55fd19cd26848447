//! An IVR call flow for tests: callers of 600 hear a menu.

use super::baresip::Baresip;
use super::demo::Demo;
use super::tone::Recording;
use std::time::{Duration, Instant};

/// Applies the menu: DTMF 1 rings the extension, 2 goes to its voicemail, and a timeout plays a goodbye prompt.
pub fn serve(demo: &Demo, desk: &str) {
    let body = serde_json::json!({"tenants": [{"name": "acme", "numbers": [{"number": "600", "to": {"flow": "reception"}}], "flows": [
        {"name": "reception", "start": "greet", "steps": {
            "greet": {"menu": {"prompt": "welcome", "tries": 1, "timeout": "12s"}, "then": {"1": "desk", "2": "box", "timeout": "bye"}},
            "desk": {"dial": {"to": [desk], "ring": "30s"}, "then": {"busy": "bye", "no_answer": "bye"}},
            "box": {"voicemail": {"of": desk}, "then": {"done": "bye"}},
            "bye": {"play": {"prompt": "goodbye"}},
        }}
    ]}]});
    let (code, text) = demo.ask(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
}

/// Sends the DTMF key until the last three seconds of received audio satisfy the predicate.
///
/// baresip sends RTP from 127.0.0.1, which is not in its SDP. Tandem accepts that source only after three seconds, and
/// on a busy machine the test cannot tell when they are over.
pub fn press(phone: &Baresip, key: &str, is_there: impl Fn(&Recording) -> bool) {
    for _ in 0..5 {
        phone.command("sndcode", key);
        let until = Instant::now() + Duration::from_secs(5);
        while Instant::now() < until {
            if phone.heard().is_some_and(|heard| is_there(&last_seconds(&heard, 3))) {
                return;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
    }
    panic!("DTMF {key} had no effect: {}", phone.log());
}

fn last_seconds(heard: &Recording, seconds: usize) -> Recording {
    let from = heard.samples.len().saturating_sub(seconds * heard.rate as usize);
    Recording { rate: heard.rate, samples: heard.samples[from..].to_vec() }
}
