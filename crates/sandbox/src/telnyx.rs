//! A fake of the Telnyx API v2.

mod numbers;
mod orders;
mod port_rules;
mod porting;
mod requirements;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use self::orders::Order;
use crate::sms::{SentSms, UNSUBSCRIBED};
use crate::supplier::{Block, SupplierAccount};
use crate::wire::{Call, Outcome, Reply, first_missing, random_id, text, uuid};

pub const API_KEY: &str = "KEY-sandbox";

const STOCK: [Block; 4] = [
    Block { prefix: "+4420794602", locality: "London", area: "20", monthly: "0.80" },
    Block { prefix: "+120255501", locality: "Washington", area: "202", monthly: "1.00" },
    Block { prefix: "+4930231250", locality: "Berlin", area: "30", monthly: "1.20" },
    Block { prefix: "+468465004", locality: "Stockholm", area: "8", monthly: "2.50" },
];

#[derive(Default)]
pub(crate) struct Telnyx {
    pub(crate) account: SupplierAccount,
    /// Only numbers that a search has returned can be reserved or ordered.
    searched: BTreeSet<String>,
    orders: Vec<Order>,
    /// Reservations, addresses, documents and requirement groups, by ID.
    records: BTreeMap<String, Value>,
}

impl Telnyx {
    pub(crate) fn answer(&mut self, call: &Call) -> Outcome {
        if call.bearer() != API_KEY {
            return Err(error(401, "10009", "Authentication failed", "The API key is not valid."));
        }
        self.settle_orders();
        let (method, path, body) = (call.method.as_str(), call.segments(), call.json());
        match (method, path.as_slice()) {
            ("GET", ["available_phone_numbers"]) => self.search(call),
            ("POST", ["number_reservations"]) => self.reserve(&body),
            ("GET", ["number_reservations", id])
            | ("POST", ["number_reservations", id, "actions", "extend"]) => {
                data(200, self.record("number_reservation", id).ok_or_else(not_found)?.clone())
            }
            (_, ["number_orders" | "sub_number_orders" | "number_order_phone_numbers", ..]) => {
                self.answer_orders(call, &body)
            }
            ("GET", ["requirements"]) => requirements::list(call),
            (_, ["requirement_groups", rest @ ..]) => self.answer_groups(method, rest, body),
            ("GET", ["comments"]) => page(call, Vec::new()),
            ("POST", ["messages"]) => self.send_sms(&body),
            (_, ["messaging_profiles", rest @ ..]) => self.answer_profiles(call, rest, body),
            ("POST", ["addresses"]) => self.add_address(body),
            ("POST", ["documents"]) => self.add_document(call, &body),
            ("POST", ["fqdn_connections"]) => self.add_connection(&body),
            ("GET", ["fqdn_connections"]) => self.list_connections(call),
            ("POST", ["fqdns"]) => self.add_fqdn(body),
            ("GET", ["fqdns"]) => self.list_fqdns(call),
            ("GET", ["phone_numbers"]) => self.list_numbers(call),
            (_, ["phone_numbers", id, rest @ ..]) => self.answer_number(method, id, rest, &body),
            _ => self.answer_porting(call, body),
        }
    }

    /// A profile that was not created here stands for one from Telnyx's portal.
    fn answer_profiles(&mut self, call: &Call, path: &[&str], body: Value) -> Outcome {
        match (call.method.as_str(), path) {
            ("GET", []) => {
                let all =
                    self.records.values().filter(|one| text(one, "/record_type") == "messaging_profile");
                page(
                    call,
                    all.filter(|one| call.query.allows("filter[name]", text(one, "/name")))
                        .cloned()
                        .collect(),
                )
            }
            ("GET", [id]) => {
                let older = || json!({"id": id, "name": "Tandem", "whitelisted_destinations": ["*"], "webhook_url": null});
                data(200, self.record("messaging_profile", id).cloned().unwrap_or_else(older))
            }
            ("POST", []) => {
                require(&body, &["/name", "/whitelisted_destinations/0"])?;
                data(200, self.store("messaging_profile", uuid(), body))
            }
            _ => Err(not_found()),
        }
    }

    fn send_sms(&mut self, body: &Value) -> Outcome {
        require(body, &["/from", "/to", "/text"])?;
        let [from, to, text, webhook_url] =
            ["/from", "/to", "/text", "/webhook_url"].map(|at| text(body, at).to_owned());
        if to == UNSUBSCRIBED {
            return Err(error(
                400,
                "40300",
                "Blocked due to STOP message",
                "The recipient has unsubscribed.",
            ));
        }
        if self.account.number(&from).is_some_and(|held| held.messaging.is_empty()) {
            return Err(error(
                400,
                "40305",
                "Invalid 'from' address",
                "The number has no messaging profile.",
            ));
        }
        let sms = SentSms { id: uuid(), from, to, text, webhook_url };
        let reply = json!({"id": sms.id, "record_type": "message", "to": [{"phone_number": sms.to, "status": "queued"}]});
        self.account.messages.push(sms);
        data(200, reply)
    }

    fn record(&self, record_type: &str, id: &str) -> Option<&Value> {
        self.records.get(id).filter(|record| text(record, "/record_type") == record_type)
    }

    /// Stores a record, and returns it with its ID and type.
    fn store(&mut self, record_type: &str, id: String, mut record: Value) -> Value {
        crate::wire::merge(&mut record, json!({"id": id, "record_type": record_type}));
        self.records.insert(id, record.clone());
        record
    }
}

/// Numbers, connections and addresses have decimal IDs.
pub(crate) fn decimal_id() -> String {
    (u128::from_str_radix(&random_id(), 16).unwrap_or_default() % 10_u128.pow(18) + 10_u128.pow(18))
        .to_string()
}

fn data(status: u16, data: Value) -> Outcome {
    Ok((status, json!({ "data": data })))
}

/// The requested page of a list.
fn page(call: &Call, all: Vec<Value>) -> Outcome {
    let (number, size) =
        (call.query.number("page[number]").unwrap_or(1), call.query.number("page[size]").unwrap_or(20));
    if number == 0 || !(1..=250).contains(&size) {
        return Err(invalid("page[number] starts at 1, and page[size] is 1 to 250."));
    }
    let meta = json!({
        "page_number": number, "page_size": size, "total_pages": all.len().div_ceil(size), "total_results": all.len(),
    });
    let items: Vec<Value> = all.into_iter().skip((number - 1).saturating_mul(size)).take(size).collect();
    Ok((200, json!({"data": items, "meta": meta})))
}

fn require(body: &Value, pointers: &[&str]) -> Result<(), Reply> {
    let missing =
        |pointer| error(422, "10004", "Missing required parameter", &format!("{pointer} is required."));
    first_missing(body, pointers).map(missing).map_or(Ok(()), Err)
}

fn error(status: u16, code: &str, title: &str, detail: &str) -> Reply {
    (status, json!({"errors": [{"code": code, "title": title, "detail": detail}]}))
}

fn invalid(detail: &str) -> Reply {
    error(422, "10015", "Invalid value", detail)
}

fn not_found() -> Reply {
    error(404, "10005", "Resource not found", "The requested resource or URL could not be found.")
}
