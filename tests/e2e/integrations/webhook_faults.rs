//! Webhooks when the leader dies, or their receiver refuses an event.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use serde_json::{Value, json};

use crate::integrations::event_webhooks::{SECRET, touch};
use crate::support::demo::Demo;
use crate::support::webhook_receiver::{PATIENCE, WebhookReceiver};
use crate::support::{eventually, web};

const EVENTS: usize = 300;

/// The IDs of the accepted requests, without repeats, in the order of their first arrival.
fn accepted(receiver: &WebhookReceiver) -> Vec<Value> {
    let mut ids = Vec::new();
    for request in receiver.received("/in").iter().filter(|request| request["status"] == 200) {
        assert_eq!(request["signers"], json!([SECRET]));
        if !ids.contains(&request["body"]["data"]["id"]) {
            ids.push(request["body"]["data"]["id"].clone());
        }
    }
    ids
}

#[test]
fn a_new_leader_delivers_the_rest_of_a_backlog_in_order() {
    let demo = Demo::start();
    let receiver = WebhookReceiver::start(&demo);
    receiver.try_secrets(&[SECRET]);
    receiver.respond_with(429);
    let webhook = json!({"name": "crm", "url": receiver.url("/in"), "secret": SECRET});
    demo.apply(&json!({"tenants": [{"name": "hooked", "domain": "hooked.example", "webhooks": [webhook]}]}));
    let leader = eventually(PATIENCE, "a leader", || demo.leader(1));
    let other = leader % 3 + 1;
    demo.await_applied();
    let stream = demo.all_events(other);
    (0..EVENTS).for_each(|room| touch(&demo, other, "hooked", room));
    let expected = eventually(PATIENCE, "the tenant's events", || {
        let own = stream.received().into_iter().filter(|event| event["tenant"] == "hooked");
        Some(own.map(|event| event["id"].clone()).collect::<Vec<_>>()).filter(|ids| ids.len() == EVENTS + 1)
    });
    eventually(PATIENCE, "the first failure", || {
        demo.items(other, "/v1/tenants/hooked/webhooks/crm/deliveries").pop()
    });
    receiver.respond_with(200);
    assert_eq!(demo.request(other, "POST", "/v1/tenants/hooked/webhooks/crm/retry", "").unwrap().0, 204);
    receiver.await_requests("/in", 20);
    demo.kill(leader);
    assert_eq!(
        eventually(PATIENCE, "all events", || Some(accepted(&receiver)).filter(|ids| ids.len() > EVENTS)),
        expected
    );
    eventually(PATIENCE, "an empty backlog", || {
        demo.items(other, "/v1/tenants/hooked/webhooks")
            .pop()
            .filter(|webhook| webhook["pending_events"] == 0)
    });
}

#[test]
fn an_event_that_the_receiver_refuses_is_skipped_once_it_takes_a_later_one() {
    let (demo, first) = (Demo::start(), OnceLock::new());
    let is_repaired = Arc::new(AtomicBool::new(false));
    let repaired = Arc::clone(&is_repaired);
    let (at, requests) = web::serve(move |request| {
        let id = request.header("webhook-id").unwrap_or_default();
        let is_first = first.get_or_init(|| id.to_owned()).as_str() == id;
        (if is_first && !repaired.load(Ordering::SeqCst) { 422 } else { 200 }, "{}".to_owned())
    });
    let webhook = json!({"name": "crm", "url": format!("http://{at}/in"), "secret": SECRET});
    demo.apply(&json!({"inner_networks": [{"network": "127.0.0.1/32"}],
        "tenants": [{"name": "hooked", "domain": "hooked.example", "webhooks": [webhook]}]}));
    demo.await_applied();
    (0..2).for_each(|room| touch(&demo, 1, "hooked", room));
    let states = eventually(PATIENCE, "three finished deliveries", || {
        let deliveries = demo.items(1, "/v1/tenants/hooked/webhooks/crm/deliveries");
        let states: Vec<Value> = deliveries.iter().map(|delivery| delivery["state"].clone()).collect();
        (states.len() == 3).then_some(states)
    });
    assert_eq!(states, ["delivered", "delivered", "skipped"]);

    let list = "/v1/tenants/hooked/skipped-deliveries";
    let skipped = demo.items(1, list).pop().expect("the skipped event");
    let refused = requests.try_iter().next().expect("the first request");
    let body = json!({"ids": [skipped["id"]]}).to_string();
    is_repaired.store(true, Ordering::SeqCst);
    assert_eq!(demo.request(1, "POST", &format!("{list}/retry"), &body).unwrap().0, 204);
    eventually(PATIENCE, "an empty list", || demo.items(1, list).is_empty().then_some(()));
    let last = requests.try_iter().last().expect("the retry");
    assert_eq!((last.header("webhook-id"), &last.body), (refused.header("webhook-id"), &refused.body));
}
