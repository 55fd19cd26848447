//! A tenant that pays, through one node's API.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use serde_json::{Value, json};

use super::http::{Reply, send};
use crate::support::demo::Demo;
use crate::support::eventually;

/// Enough for an election and several back-offs on a busy machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

pub(crate) fn node_url(demo: &Demo, node: u8, path: &str) -> String {
    format!("http://127.0.{}.{node}:8080{path}", demo.net)
}

/// Sends an operator's request as a careful client does: after a 503, it repeats it with the same idempotency key.
pub(crate) fn request(demo: &Demo, node: u8, method: &str, path: &str, body: &str) -> Reply {
    static NEXT_KEY: AtomicU32 = AtomicU32::new(0);
    let (token, key) =
        (format!("Bearer {}", demo.token()), NEXT_KEY.fetch_add(1, Ordering::Relaxed).to_string());
    let headers = [("Authorization", token.as_str()), ("Idempotency-Key", key.as_str())];
    let attempt = || send(method, &node_url(demo, node, path), &headers, body);
    eventually(PATIENCE, "the cluster has a leader", || Some(attempt()).filter(|reply| reply.status != 503))
}

/// A string field.
#[track_caller]
pub(crate) fn text<'a>(object: &'a Value, name: &str) -> &'a str {
    object[name].as_str().unwrap_or_else(|| panic!("no {name} in {object}"))
}

pub(crate) struct Payer<'a> {
    pub(crate) demo: &'a Demo,
    pub(crate) node: u8,
    pub(crate) name: &'a str,
}

impl<'a> Payer<'a> {
    /// Creates a tenant with an empty account.
    pub(crate) fn create(demo: &'a Demo, node: u8, name: &'a str, currency: &str) -> Payer<'a> {
        let config = json!({
            "rate_decks": [{"name": name, "currency": currency, "rates": []}],
            "tenants": [{"name": name, "domain": format!("{name}.example"), "currency": currency,
                "account": {"rate_deck": name}}],
        });
        request(demo, node, "POST", "/v1/config", &config.to_string()).ok();
        Payer { demo, node, name }
    }

    /// `path` is relative to the tenant.
    pub(crate) fn send(&self, method: &str, path: &str, body: &Value) -> Reply {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        request(self.demo, self.node, method, &format!("/v1/tenants/{}/{path}", self.name), &body)
    }

    #[track_caller]
    pub(crate) fn post(&self, path: &str, body: &Value) -> Value {
        self.send("POST", path, body).ok()
    }

    #[track_caller]
    pub(crate) fn get(&self, path: &str) -> Value {
        self.send("GET", &format!("{path}?consistent=true"), &Value::Null).ok()
    }

    pub(crate) fn list(&self, path: &str) -> Vec<Value> {
        self.get(path)["items"].as_array().expect("a list").clone()
    }

    /// Waits until a resource meets a condition, and returns it.
    #[track_caller]
    pub(crate) fn await_at(&self, path: &str, what: &str, is_met: impl Fn(&Value) -> bool) -> Value {
        eventually(PATIENCE, &format!("{what} at {}/{path}", self.name), || {
            Some(self.get(path)).filter(&is_met)
        })
    }

    #[track_caller]
    pub(crate) fn await_field(&self, payment: &Value, field: &str, value: &str) -> Value {
        let path = format!("payments/{}", text(payment, "id"));
        self.await_at(&path, &format!("{field} {value}"), |now| now[field] == value)
    }

    /// Waits until a payment has its page, and returns the URL.
    #[track_caller]
    pub(crate) fn page_of(&self, payment: &Value) -> String {
        let path = format!("payments/{}", text(payment, "id"));
        text(&self.await_at(&path, "a page", |now| now["checkout_url"].is_string()), "checkout_url")
            .to_owned()
    }

    /// Presses "Pay" with a card that has this behaviour in later charges. Returns where the browser is sent.
    #[track_caller]
    pub(crate) fn press_pay(&self, payment: &Value, card: &str) -> String {
        let reply = send("POST", &format!("{}/pay", self.page_of(payment)), &[], &format!("card={card}"));
        assert_eq!(reply.status, 303, "{}", reply.text);
        reply.location
    }

    /// Starts a payment, pays it on its page, and waits until it has succeeded.
    #[track_caller]
    pub(crate) fn pay(&self, body: &Value) -> Value {
        let payment = self.post("payments", body);
        self.press_pay(&payment, "pays");
        self.await_field(&payment, "state", "succeeded")
    }

    /// Saves a card without a payment, and returns its ID.
    pub(crate) fn save_card(&self, behaviour: &str) -> String {
        let setup = self.post("cards", &json!({}));
        self.press_pay(&setup, behaviour);
        text(&self.await_field(&setup, "state", "succeeded")["card"], "id").to_owned()
    }

    #[track_caller]
    pub(crate) fn refund(&self, payment: &Value, amount: &str) {
        let path = format!("payments/{}/refunds", text(payment, "id"));
        self.post(&path, &json!({"amount": amount, "reason": "goodwill"}));
    }

    /// Checks the balance, and the amounts of the ledger's entries from the oldest.
    #[track_caller]
    pub(crate) fn assert_books(&self, balance: &str, amounts: &[&str]) {
        assert_eq!(self.get("account")["balance"], balance);
        let entries = eventually(PATIENCE, "the ledger reaches the balance", || {
            let mut entries = self.list("ledger");
            entries.retain(|entry| entry["kind"] != "opening");
            Some(entries).filter(|entries| entries.len() >= amounts.len())
        });
        assert_eq!(entries.iter().rev().map(|entry| text(entry, "amount")).collect::<Vec<_>>(), amounts);
    }
}
