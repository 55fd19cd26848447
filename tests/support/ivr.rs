//! A callflow for tests: who calls 600 hears a menu.

use super::baresip::Baresip;
use super::demo::Demo;
use super::tone::Recording;
use std::time::{Duration, Instant};

/// 1 rings this extension, 2 leaves a message for it; who presses nothing hears goodbye.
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

/// Presses this key of the menu until its last three seconds of sound are what it leads to. Packets of baresip come from 127.0.0.1, which it did not describe: that is let in
/// after three seconds, and on a busy machine nobody knows when those are over.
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
    panic!("{key} leads nowhere: {}", phone.log());
}

fn last_seconds(heard: &Recording, seconds: usize) -> Recording {
    let from = heard.samples.len().saturating_sub(seconds * heard.rate as usize);
    Recording { rate: heard.rate, samples: heard.samples[from..].to_vec() }
}
