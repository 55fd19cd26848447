//! Webhooks in a call flow: a student enters a number and a PIN, the school's server is queried, and the result is read
//! out.

use crate::support::baresip::Baresip;
use crate::support::demo::Demo;
use crate::support::disk_search::files_with;
use crate::support::web::{self, ReceivedRequest};
use crate::support::{SOON, eventually, ivr, tone};
use serde_json::{Value, json};
use std::net::SocketAddr;
use std::sync::mpsc::Receiver;
use std::time::Duration;

const NUMBER: &str = "5550142";
const PIN: &str = "90817263";

/// A server that knows one student. Returns its address and the requests that it receives.
fn school() -> (SocketAddr, Receiver<ReceivedRequest>) {
    web::serve(|request| {
        let webhook: Value = serde_json::from_str(&request.body).expect("a JSON request");
        let is_known = webhook["values"] == json!({"number": NUMBER, "pin": PIN});
        let answer = if is_known {
            json!({"outcome": "passed", "values": {"mark": 87}})
        } else {
            json!({"outcome": "unknown"})
        };
        (200, answer.to_string())
    })
}

fn serve(demo: &Demo, school: SocketAddr) {
    let body = json!({"tenants": [{"name": "acme", "numbers": [{"number": "600", "to": {"flow": "results"}}], "flows": [
        {"name": "results", "start": "greet", "steps": {
            "greet": {"menu": {"prompt": "welcome", "timeout": "20s"}, "then": {"1": "number"}},
            "number": {"collect": {"prompt": "enter-number", "as": "number", "timeout": "10s"},
                "then": {"done": "pin"}},
            "pin": {"collect": {"prompt": "enter-pin", "as": "pin", "least": 4, "most": 8, "timeout": "10s"},
                "then": {"done": "ask"}},
            "ask": {"http": {"url": format!("http://{school}/result"), "sends": ["number", "pin"], "returns": ["mark"]},
                    "then": {"passed": "read", "unknown": "greet", "failed": "sorry"}},
            "read": {"say": {"text": "the-answer-is {mark:number}"}, "then": {"done": "greet"}},
            "sorry": {"play": {"prompt": "not-available"}, "then": {"done": "greet"}},
        }}
    ]}]});
    let (code, text) = demo.request(1, "POST", "/v1/config", &body.to_string()).expect("the node answers");
    assert_eq!(code, 200, "{text}");
}

/// Walks through the call flow from its menu until this prompt plays.
fn query_result(caller: &Baresip, prompt: &str) {
    let enter_number = tone::prompt("enter-number");
    ivr::send_dtmf_until(caller, "1", |heard| heard.similarity_to(&enter_number) > 0.8);
    // `*` restarts the entry, in case the menu's digit was received twice.
    for key in format!("*{NUMBER}#{PIN}").chars() {
        caller.command("sndcode", &key.to_string());
        std::thread::sleep(Duration::from_millis(150));
    }
    let answer = tone::prompt(prompt);
    eventually(Duration::from_secs(20), prompt, || {
        caller.received_audio().filter(|heard| heard.similarity_to(&answer) > 0.9)
    });
}

#[test]
fn a_webhook_result_is_read_out_and_the_pin_is_never_logged() {
    let demo = Demo::start();
    let a = demo.account();
    let (at, requests) = school();
    serve(&demo, at);
    let caller = Baresip::start(&a, demo.host(), demo.sip(1), 500.0);
    demo.await_registrations(1, &a, 1);
    caller.command("dial", &format!("sip:600@{}", a.domain));

    // Webhooks to internal addresses are blocked unless the provider allows the network.
    query_result(&caller, "not-available");
    assert!(requests.try_recv().is_err(), "the internal server was contacted");
    let inner = r#"{"inner_networks": [{"network": "127.0.0.0/8"}]}"#;
    let (code, text) = demo.request(2, "POST", "/v1/config", inner).expect("the node answers");
    assert_eq!(code, 200, "{text}");

    query_result(&caller, "say-80");
    let request = requests.recv_timeout(SOON).expect("a webhook");
    let webhook: Value = serde_json::from_str(&request.body).expect("JSON");
    assert_eq!((&webhook["from"], &webhook["to"]), (&json!(a.number), &json!("600")));
    assert_eq!(webhook["values"], json!({"number": NUMBER, "pin": PIN}));
    caller.hang_up();
    demo.await_no_calls(&a);
    assert_eq!(files_with(&demo.dir, &[PIN]), Vec::<String>::new());
    assert!(
        !files_with(&demo.dir, &["a flow's server does not answer"]).is_empty(),
        "the search covers the log files"
    );
}
