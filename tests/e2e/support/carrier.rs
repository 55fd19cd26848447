//! A test phone that acts as a carrier for inbound and outbound PSTN calls.

use super::demo::Demo;
use super::phone::{Call, Phone};
use serde_json::{Value, json};
use std::net::SocketAddrV4;
use std::time::{Duration, Instant};

/// Adds the carrier's trunk to this configuration and applies it.
pub fn add_carrier(demo: &Demo, mut config: Value) -> Phone {
    let at = SocketAddrV4::new(demo.host(), 5060);
    config["trunks"] =
        json!([{"name": "carrier", "proxy": format!("sip:{at}"), "from": [at.ip()], "prefixes": ["+"]}]);
    let (code, text) = demo.request(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    Phone::at(&demo.account(), at, demo.sip(1))
}

/// A rate deck in USD with one rate.
pub fn deck(name: &str, prefix: &str, per_minute: &str, increments: &str) -> Value {
    json!({"name": name, "currency": "USD",
        "rates": [{"prefix": prefix, "per_minute": per_minute, "increments": increments}]})
}

/// Answers a ringing call, and lets the caller hang up at once. Returns the most seconds that may be billed for it: 1,
/// unless the machine has stalled.
pub fn talk_briefly(caller: &mut Phone, out: &mut Call, callee: &mut Phone, inc: &mut Call) -> u64 {
    let began = Instant::now();
    callee.answer(inc, 200, "OK");
    caller.expect(out, 200);
    caller.hang_up(out);
    callee.await_bye(inc);
    (began.elapsed() + Duration::from_millis(500)).as_secs().max(1)
}

/// Waits for the next call and answers it with 180 and 200.
pub fn answer_next_call(callee: &mut Phone) -> Call {
    let mut call = callee.ring_incoming();
    callee.answer(&mut call, 200, "OK");
    call
}
