//! The sandbox's Stripe as a cluster's gateway for one currency, so that tests can share a cluster.

use serde_json::{Value, json};
use tandem_sandbox::stripe::{SECRET_KEY, WEBHOOK_SECRET, signature};
use tandem_sandbox::{Fault, LoggedRequest, Sandbox};

use super::http::send;
use super::payer::{PATIENCE, node_url, request};
use crate::support::demo::Demo;
use crate::support::eventually;

/// Configures the gateway of a currency. It is named after the currency.
pub(crate) fn configure(demo: &Demo, currency: &str, url: &str) {
    let gateway = json!({"name": currency.to_lowercase(), "kind": "stripe", "url": url, "currency": currency,
        "secret_key": SECRET_KEY, "webhook_secret": WEBHOOK_SECRET});
    request(demo, 1, "POST", "/v1/config", &json!({"payment_gateways": [gateway]}).to_string()).ok();
}

pub(crate) fn webhook_url(demo: &Demo, node: u8, currency: &str) -> String {
    node_url(demo, node, &format!("/v1/payment-gateways/{}/webhook", currency.to_lowercase()))
}

/// Sends an event that is signed with this secret, and returns the status.
pub(crate) fn send_event(url: &str, secret: &str, event: &Value) -> u16 {
    let body = event.to_string();
    send("POST", url, &[("Stripe-Signature", &signature(secret, &body))], &body).status
}

/// Calls Stripe's API at `url`.
#[track_caller]
pub(crate) fn call_api(method: &str, url: &str, form: &str) -> Value {
    send(method, url, &[("Authorization", &format!("Bearer {SECRET_KEY}"))], form).ok()
}

pub(crate) struct Gateway {
    pub(crate) sandbox: Sandbox,
}

impl Gateway {
    /// A gateway that sends no events, so Tandem must poll it.
    pub(crate) fn without_webhooks(demo: &Demo, currency: &str) -> Gateway {
        let sandbox = Sandbox::start(([127, 0, 0, 1], 0).into()).expect("a sandbox");
        configure(demo, currency, &sandbox.url("/stripe"));
        Gateway { sandbox }
    }

    pub(crate) fn start(demo: &Demo, currency: &str) -> Gateway {
        let gateway = Gateway::without_webhooks(demo, currency);
        let urls = [1, 2, 3].map(|node| webhook_url(demo, node, currency));
        gateway.control("endpoints", &json!({"urls": urls, "secret": WEBHOOK_SECRET}));
        gateway
    }

    #[track_caller]
    pub(crate) fn control(&self, action: &str, body: &Value) -> Value {
        send("POST", &self.sandbox.url(&format!("/stripe/control/{action}")), &[], &body.to_string()).ok()
    }

    pub(crate) fn hold_events(&self) {
        self.control("hold-events", &json!({}));
    }

    /// Delivers the held events newest first, each to all three nodes, and waits until all are accepted.
    pub(crate) fn repeat_and_reorder_events(&self) {
        self.control("release-events", &json!({"times": 3, "reversed": true}));
        let count = || send("GET", &self.sandbox.url("/stripe/control/events"), &[], "").ok();
        eventually(PATIENCE, "all events are accepted", || (count()["undelivered"] == 0).then_some(()));
    }

    /// Lets the dead leader's request arrive after all others, if the gateway has not carried it out yet.
    pub(crate) fn release_last(&self, hold: &Fault) {
        let is_like =
            |request: &&LoggedRequest| request.method == hold.method && request.path.ends_with(&hold.path);
        let count = || self.sandbox.requests().iter().filter(is_like).count();
        let before = count();
        self.sandbox.release();
        eventually(PATIENCE, "the late request", || (hold.after || count() > before).then_some(()));
    }

    /// The objects of a kind such as `charges`, newest first.
    pub(crate) fn objects(&self, kind: &str) -> Vec<Value> {
        let list = call_api("GET", &self.sandbox.url(&format!("/stripe/v1/{kind}")), "");
        list["data"].as_array().expect("a list").clone()
    }

    /// The amounts of all `charges` or `refunds` in Stripe's unit, oldest first.
    pub(crate) fn amounts(&self, kind: &str) -> Vec<i64> {
        self.objects(kind).iter().rev().map(|one| one["amount"].as_i64().expect("an amount")).collect()
    }
}
