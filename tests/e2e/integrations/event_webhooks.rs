//! Webhooks, with the `standardwebhooks` library as the receiver.

use serde_json::{Value, json};

use crate::support::demo::Demo;
use crate::support::eventually;
use crate::support::talk::ConnectedCall;
use crate::support::webhook_receiver::{PATIENCE, WebhookReceiver};

pub(crate) const SECRET: &str = "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3";

/// Changes a tenant, which emits one `tenant.changed`.
pub(crate) fn touch(demo: &Demo, node: u8, tenant: &str, room: usize) {
    let path = format!("/v1/tenants/{tenant}/rooms/room-{room}");
    let (status, text) = demo.request(node, "PUT", &path, "{}").expect("the node answers");
    assert_eq!(status, 200, "{text}");
}

/// Drops repeats by their `webhook-id`, as a receiver does. A change of leader can cause them at any time.
fn first_arrivals(mut requests: Vec<Value>) -> Vec<Value> {
    let mut seen = std::collections::BTreeSet::new();
    requests.retain(|request| seen.insert(request["id"].to_string()));
    requests
}

/// The webhook `crm` of the tenant `hooked`, which subscribes to `tenant.changed`.
struct Hooked<'a> {
    demo: &'a Demo,
    receiver: &'a WebhookReceiver,
}

impl Hooked<'_> {
    #[track_caller]
    fn send(&self, method: &str, path: &str, body: &Value, expected: u16) -> Value {
        let path = format!("/v1/tenants/hooked/webhooks/crm{path}");
        let body = if body.is_null() { String::new() } else { body.to_string() };
        let (status, text) = self.demo.request(1, method, &path, &body).expect("the node answers");
        assert_eq!(status, expected, "{method} {path}: {text}");
        serde_json::from_str(&text).unwrap_or_default()
    }

    fn get(&self, path: &str) -> Value {
        self.send("GET", path, &Value::Null, 200)
    }

    fn configure(&self, paused: bool) {
        self.send(
            "PUT",
            "",
            &json!({"url": self.receiver.url("/in"), "events": ["tenant.*"], "paused": paused}),
            200,
        );
    }

    /// Waits until nothing is pending, and returns all requests so far.
    fn drained(&self) -> Vec<Value> {
        eventually(PATIENCE, "nothing is pending", || {
            let status = self.get("/status");
            (status["pending_events"] == 0 && status["pending_replays"] == 0).then_some(())
        });
        self.receiver.received("/in")
    }

    fn rotation_overlaps(&self) {
        let old = self.get("/secret")["secret"].as_str().expect("a secret").to_owned();
        let new =
            self.send("POST", "/secret", &json!({}), 200)["secret"].as_str().expect("a secret").to_owned();
        self.receiver.try_secrets(&[&old, &new]);
        let signers_of_test = || {
            assert_eq!(self.send("POST", "/test", &Value::Null, 200)["state"], "delivered");
            self.receiver.received("/in").pop().expect("the test event")["signers"].clone()
        };
        assert_eq!(signers_of_test(), json!([old, new]));
        let newest = self.send("POST", "/secret", &json!({"overlap_s": 0}), 200)["secret"].clone();
        self.receiver.try_secrets(&[&old, &new, newest.as_str().expect("a secret")]);
        assert_eq!(signers_of_test(), json!([newest]));
        assert_eq!(self.get("").get("secret"), None);
    }

    /// Returns the ID of the skipped event.
    fn a_failing_event_holds_later_ones_until_it_is_skipped(&self) -> Value {
        let before = first_arrivals(self.drained()).len();
        self.receiver.respond_with(429);
        (1..=2).for_each(|room| touch(self.demo, 1, "hooked", room));
        let failing = |tries: u32| {
            let newest = || Some(self.get("/deliveries")["items"][0].clone());
            eventually(PATIENCE, "a try is logged", || {
                newest().filter(|one| one["state"] == "retrying" && one["tries"] == tries)
            })
        };
        let event = failing(1)["event"].clone();
        self.send("POST", "/retry", &Value::Null, 204);
        assert_eq!(failing(2)["status"], 429);
        eventually(PATIENCE, "the last error", || {
            self.get("")["last_error"].as_str()?.contains("429").then_some(())
        });
        assert_eq!(first_arrivals(self.receiver.received("/in")).len(), before + 1);
        self.receiver.respond_with(200);
        self.send("POST", "/skip", &json!({"event": event}), 204);
        let sent = first_arrivals(self.drained()).split_off(before);
        assert!(
            sent.len() == 2 && sent[0]["body"]["data"]["id"] == event && sent[1]["status"] == 200,
            "{sent:?}"
        );
        event
    }

    fn a_replay_repeats_ids(&self, event: &Value) {
        let before = self.drained();
        let [.., skipped, last] = &first_arrivals(before.clone())[..] else { panic!("{before:?}") };
        self.send("POST", "/replay", &json!({"event": event}), 204);
        self.send("POST", "/replay", &json!({"since": last["body"]["timestamp"]}), 204);
        let ids: Vec<Value> = self.drained()[before.len()..].iter().map(|one| one["id"].clone()).collect();
        assert!(ids.contains(&skipped["id"]) && ids.contains(&last["id"]), "{ids:?}");
    }

    fn a_pause_keeps_events(&self) {
        let before = first_arrivals(self.drained()).len();
        self.configure(true);
        touch(self.demo, 1, "hooked", 3);
        assert_eq!(self.get("")["pending_events"], 1);
        self.configure(false);
        assert_eq!(first_arrivals(self.drained()).len(), before + 1);
    }
}

#[test]
fn events_arrive_signed_and_in_order_and_can_be_skipped_and_replayed() {
    let demo = Demo::start();
    let (receiver, tenant) = (WebhookReceiver::start(&demo), demo.account().tenant);
    receiver.try_secrets(&[SECRET]);
    let webhook = |path: &str| json!({"name": &path[1..], "url": receiver.url(path), "events": ["call.*"], "secret": SECRET});
    demo.apply(&json!({"webhooks": [webhook("/all")], "tenants": [
        {"name": tenant, "webhooks": [webhook("/calls"), webhook("/slow")]},
        {"name": "hooked", "domain": "hooked.example", "webhooks": [webhook("/foreign")]}]}));
    let stream = demo.all_events(2);
    ConnectedCall::begin(&demo, (1, 2)).hang_up();
    let expected = eventually(PATIENCE, "the call's events", || {
        let is_of_call =
            |event: &Value| event["event"].as_str().is_some_and(|name| name.starts_with("call."));
        let events: Vec<Value> = stream.received().into_iter().filter(is_of_call).collect();
        events.last().is_some_and(|last| last["event"] == "call.ended").then_some(events)
    });
    for path in ["/calls", "/all"] {
        let arrived =
            || Some(first_arrivals(receiver.received(path))).filter(|all| all.len() == expected.len());
        for (request, event) in eventually(PATIENCE, "the call's webhooks", arrived).iter().zip(&expected) {
            assert_eq!(
                request["body"],
                json!({"type": event["event"], "timestamp": event["at"], "data": event})
            );
            assert_eq!(request["signers"], json!([SECRET]));
        }
    }
    assert!(receiver.await_requests("/slow", 1).iter().all(|one| one["body"]["data"] == expected[0]));
    assert!(receiver.received("/foreign").is_empty());

    let hooked = Hooked { demo: &demo, receiver: &receiver };
    hooked.configure(false);
    hooked.send("POST", "/replay", &json!({"event": expected[0]["id"]}), 404);
    hooked.send("PUT", "", &json!({"url": receiver.url("/in"), "events": ["calls.*"]}), 422);
    hooked.rotation_overlaps();
    let skipped = hooked.a_failing_event_holds_later_ones_until_it_is_skipped();
    hooked.a_replay_repeats_ids(&skipped);
    hooked.a_pause_keeps_events();
}
