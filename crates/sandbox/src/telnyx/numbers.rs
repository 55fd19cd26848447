//! Search, reservations, the account's numbers and their connections.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::requirements::number_type;
use super::{STOCK, Telnyx, data, decimal_id, invalid, not_found, page, require};
use crate::supplier::{AddressStatus, Block, HeldNumber, SipConnection, country_of};
use crate::wire::{Call, Outcome, Pairs, Reply, items, text, uuid};

impl Telnyx {
    pub(super) fn search(&mut self, call: &Call) -> Outcome {
        let country = call.query.get("filter[country_code]");
        if country.is_empty() {
            return Err(invalid("filter[country_code] is required."));
        }
        let blocks = STOCK.iter().filter(|block| block.country() == country);
        let all = blocks.flat_map(|block| block.numbers().map(move |number| (block, number)));
        let found =
            all.filter(|(block, number)| self.is_on_sale(number) && matches(&call.query, block, number));
        let found: Vec<(&Block, String)> =
            found.take(call.query.number("filter[limit]").unwrap_or(10)).collect();
        let offers: Vec<Value> = found.iter().map(|(block, number)| offer(block, number)).collect();
        self.searched.extend(found.into_iter().map(|(_, number)| number));
        Ok((200, json!({"meta": {"total_results": offers.len(), "best_effort_results": 0}, "data": offers})))
    }

    fn is_on_sale(&self, number: &str) -> bool {
        self.account.is_free(number) && !self.is_being_ordered(number)
    }

    /// Refuses a request for numbers that cannot be reserved or ordered.
    pub(super) fn check_on_sale(&self, wanted: &[Value]) -> Result<(), Reply> {
        let mut numbers = wanted.iter().map(|one| text(one, "/phone_number"));
        match numbers.find(|number| !self.searched.contains(*number) || !self.is_on_sale(number)) {
            Some(number) => Err(super::error(
                422,
                "85001",
                "Number not available",
                &format!("{number} is not available."),
            )),
            None if wanted.is_empty() => Err(invalid("phone_numbers is required.")),
            None => Ok(()),
        }
    }

    pub(super) fn reserve(&mut self, body: &Value) -> Outcome {
        let wanted = items(body, "/phone_numbers");
        self.check_on_sale(wanted)?;
        let until = Timestamp::now() + SignedDuration::from_mins(30);
        let reserved = |one: &Value| {
            let number = text(one, "/phone_number");
            json!({"id": uuid(), "phone_number": number, "status": "success", "expired_at": until.to_string()})
        };
        let numbers: Vec<Value> = wanted.iter().map(reserved).collect();
        let reference = text(body, "/customer_reference");
        let reservation =
            json!({"status": "success", "customer_reference": reference, "phone_numbers": numbers});
        data(200, self.store("number_reservation", uuid(), reservation))
    }

    pub(super) fn list_numbers(&mut self, call: &Call) -> Outcome {
        let digits = call.query.get("filter[phone_number]").trim_start_matches(['+', ' ']);
        let is_wanted = |held: &&HeldNumber| {
            held.number.contains(digits)
                && call.query.allows("filter[customer_reference]", &held.reference)
                && call.query.allows("filter[status]", "active")
        };
        let listed =
            self.account.numbers.iter().filter(is_wanted).map(|held| number(held, "active")).collect();
        self.account.settle_emergency_addresses();
        page(call, listed)
    }

    pub(super) fn answer_number(&mut self, method: &str, id: &str, rest: &[&str], body: &Value) -> Outcome {
        let (connection, address) = (text(body, "/connection_id"), text(body, "/emergency_address_id"));
        self.check_connection(connection)?;
        let has_address = self.record("address", address).is_some();
        let held = self.account.numbers.iter_mut().find(|held| held.id == id).ok_or_else(not_found)?;
        match (method, rest) {
            ("GET", []) => {}
            ("PATCH", []) if connection.is_empty() => {}
            ("PATCH", []) => held.connection = connection.into(),
            ("POST", ["actions", "enable_emergency"]) if has_address => {
                held.emergency_address = address.into();
                held.emergency_status = AddressStatus::Pending;
            }
            ("POST", ["actions", "enable_emergency"]) => {
                return Err(invalid("emergency_address_id is unknown."));
            }
            ("DELETE", []) => {
                return data(200, number(&self.account.release(id).ok_or_else(not_found)?, "deleted"));
            }
            _ => return Err(not_found()),
        }
        data(200, number(held, "active"))
    }

    pub(super) fn check_connection(&self, id: &str) -> Result<(), Reply> {
        if self.account.accepts_connection(id) { Ok(()) } else { Err(invalid("connection_id is unknown.")) }
    }

    pub(super) fn add_connection(&mut self, body: &Value) -> Outcome {
        require(body, &["/connection_name"])?;
        let name = text(body, "/connection_name");
        if self.account.connections.iter().any(|known| known.name == name) {
            return Err(invalid("connection_name is already in use."));
        }
        let added = SipConnection { id: decimal_id(), name: name.into(), targets: Vec::new() };
        self.account.connections.push(added.clone());
        data(201, connection(&added))
    }

    pub(super) fn list_connections(&self, call: &Call) -> Outcome {
        let part = call.query.get("filter[connection_name][contains]");
        page(
            call,
            self.account.connections.iter().filter(|one| one.name.contains(part)).map(connection).collect(),
        )
    }

    pub(super) fn add_fqdn(&mut self, body: Value) -> Outcome {
        require(&body, &["/connection_id", "/fqdn", "/dns_record_type"])?;
        let known = self.account.connections.iter_mut().find(|one| one.id == text(&body, "/connection_id"));
        let port = body.get("port").and_then(Value::as_u64).unwrap_or(5060);
        let target = format!("{}:{port}", text(&body, "/fqdn"));
        known.ok_or_else(|| invalid("connection_id is unknown."))?.targets.push(target);
        data(201, self.store("fqdn", decimal_id(), body))
    }

    pub(super) fn list_fqdns(&self, call: &Call) -> Outcome {
        let all = self.records.values().filter(|record| text(record, "/record_type") == "fqdn");
        let own =
            all.filter(|record| call.query.allows("filter[connection_id]", text(record, "/connection_id")));
        page(call, own.cloned().collect())
    }
}

/// The patterns apply to the national number; `starts_with` may leave out the area code.
fn matches(filter: &Pairs, block: &Block, number: &str) -> bool {
    let national = number.get(if block.country() == "US" { 2 } else { 3 }..).unwrap_or_default();
    let subscriber = national.strip_prefix(block.area).unwrap_or_default();
    let start = filter.get("filter[phone_number][starts_with]");
    (national.starts_with(start) || subscriber.starts_with(start))
        && national.contains(filter.get("filter[phone_number][contains]"))
        && national.ends_with(filter.get("filter[phone_number][ends_with]"))
        && filter.allows("filter[national_destination_code]", block.area)
        && filter.allows("filter[locality]", block.locality)
        && filter.allows("filter[phone_number_type]", number_type(block.country()))
}

fn offer(block: &Block, number: &str) -> Value {
    let mut features = vec![json!({"name": "voice"}), json!({"name": "emergency"})];
    features.extend((block.country() == "US").then(|| json!({"name": "sms"})));
    json!({
        "record_type": "available_phone_number", "phone_number": number, "best_effort": false, "reservable": true,
        "features": features,
        "cost_information": {"currency": "USD", "monthly_cost": block.monthly, "upfront_cost": "1.00"},
        "region_information": [
            {"region_type": "country_code", "region_name": block.country()},
            {"region_type": "location", "region_name": block.locality},
        ],
    })
}

fn number(held: &HeldNumber, status: &str) -> Value {
    let emergency_status = match held.emergency_status {
        AddressStatus::Unregistered => "disabled",
        AddressStatus::Pending => "provisioning",
        AddressStatus::Registered => "active",
        AddressStatus::Failed => "provisioning-failed",
    };
    json!({
        "record_type": "phone_number", "id": held.id, "phone_number": held.number, "status": status,
        "phone_number_type": number_type(country_of(&held.number)), "country_iso_alpha2": country_of(&held.number),
        "messaging_profile_id": held.messaging, "tags": [],
        "connection_id": held.connection, "customer_reference": held.reference,
        "emergency_enabled": !held.emergency_address.is_empty(), "emergency_address_id": held.emergency_address,
        "emergency_status": emergency_status,
        "source_type": if held.is_ported { "port_request" } else { "number_order" },
    })
}

fn connection(known: &SipConnection) -> Value {
    json!({"record_type": "fqdn_connection", "id": known.id, "connection_name": known.name, "active": true})
}
