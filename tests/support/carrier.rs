//! One carrier that takes all calls and brings some, played by a phone.

use super::demo::Demo;
use super::phone::{Call, Phone};
use serde_json::{Value, json};
use std::net::SocketAddrV4;

/// Applies this configuration, with the carrier's trunk.
pub fn carrier(demo: &Demo, mut config: Value) -> Phone {
    let at = SocketAddrV4::new(demo.host(), 5060);
    config["trunks"] =
        json!([{"name": "carrier", "proxy": format!("sip:{at}"), "from": [at.ip()], "prefixes": ["+"]}]);
    let (code, text) = demo.ask(1, "POST", "/v1/config", &config.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
    Phone::at(&demo.account(), at, demo.sip(1))
}

/// A rate deck in dollars with one price.
pub fn deck(name: &str, prefix: &str, per_minute: &str, increments: &str) -> Value {
    json!({"name": name, "currency": "USD", "rates": [{"prefix": prefix, "per_minute": per_minute, "increments": increments}]})
}

/// The next call that rings there is answered.
pub fn answered(callee: &mut Phone) -> Call {
    let mut call = callee.rings();
    callee.answer(&mut call, 200, "OK");
    call
}
