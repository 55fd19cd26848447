//! The fake's objects, kept as the JSON that the API returns.

use std::collections::BTreeMap;

use axum::http::StatusCode;
use serde_json::{Value, json};

use super::api::Replay;
use super::webhooks::Webhooks;

/// A refusal in Stripe's format.
#[derive(Debug, Clone)]
pub(super) struct Error(pub(super) StatusCode, pub(super) Value);

pub(super) type Answer = Result<Value, Error>;

impl Error {
    pub(super) fn invalid(code: &str, message: &str) -> Error {
        Error(
            StatusCode::BAD_REQUEST,
            json!({"type": "invalid_request_error", "code": code, "message": message}),
        )
    }

    pub(super) fn missing(what: &str) -> Error {
        Error(
            StatusCode::NOT_FOUND,
            Error::invalid("resource_missing", &format!("No such object: '{what}'")).1,
        )
    }
}

/// The string at a JSON pointer, or an empty one.
pub(super) fn text<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object.pointer(pointer).and_then(Value::as_str).unwrap_or_default()
}

/// The number at a JSON pointer, or zero.
pub(super) fn number(object: &Value, pointer: &str) -> i64 {
    object.pointer(pointer).and_then(Value::as_i64).unwrap_or_default()
}

pub(super) fn now_s() -> i64 {
    jiff::Timestamp::now().as_second()
}

/// One Stripe account.
#[derive(Default)]
pub(super) struct Account {
    pub(super) base_url: String,
    /// IDs sort in the order of creation.
    objects: BTreeMap<String, Value>,
    last_id: i64,
    pub(super) replays: BTreeMap<String, Replay>,
    pub(super) ignores_keys: bool,
    /// The number of further requests with a new key that are carried out, but answered with 500.
    pub(super) server_errors: u32,
    pub(super) webhooks: Webhooks,
}

impl Account {
    /// IDs follow the clock, so that they differ from those of an earlier sandbox.
    pub(super) fn new(base_url: String) -> Account {
        Account { base_url, last_id: jiff::Timestamp::now().as_microsecond(), ..Account::default() }
    }

    /// Stores a new object, and returns its ID.
    pub(super) fn create(&mut self, prefix: &str, kind: &str, fields: Value) -> String {
        self.last_id += 1;
        let id = format!("{prefix}_{}", self.last_id);
        let object = json!({"id": id, "object": kind, "created": now_s(), "livemode": false, "metadata": {}});
        self.objects.insert(id.clone(), object);
        self.update(&id, fields);
        id
    }

    /// Overwrites fields of an object, and returns the result.
    pub(super) fn update(&mut self, id: &str, fields: Value) -> Value {
        if let (Some(Value::Object(object)), Value::Object(fields)) = (self.objects.get_mut(id), fields) {
            object.extend(fields);
        }
        self.objects.get(id).cloned().unwrap_or_default()
    }

    pub(super) fn get(&self, kind: &str, id: &str) -> Answer {
        self.objects
            .get(id)
            .filter(|one| text(one, "/object") == kind)
            .cloned()
            .ok_or_else(|| Error::missing(id))
    }

    /// The objects of a kind, newest first. An empty `intent` selects those of all PaymentIntents.
    pub(super) fn list(&self, kind: &str, intent: &str) -> Vec<Value> {
        let all = self.objects.values().rev().filter(|one| text(one, "/object") == kind);
        all.filter(|one| intent.is_empty() || text(one, "/payment_intent") == intent).cloned().collect()
    }

    /// Sends an event with the object's present state to all endpoints.
    pub(super) fn emit(&mut self, kind: &str, id: &str) {
        let fields =
            json!({"type": kind, "api_version": "2023-08-16", "data": {"object": self.objects.get(id)}});
        let event = self.create("evt", "event", fields);
        let event = self.update(&event, Value::Null);
        self.webhooks.queue(&event);
    }
}
