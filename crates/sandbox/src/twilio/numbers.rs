//! Search, addresses and the account's numbers. A purchase is synchronous.

use serde_json::{Value, json};

use super::{
    ACCOUNT_SID, BUNDLE_ADDRESS_SID, BUNDLE_SID, STOCK, Twilio, error, not_found, number_sid, require,
};
use crate::supplier::{AddressStatus, Block, HeldNumber, REGULATED_COUNTRY, Verdict, country_of};
use crate::wire::{Call, Outcome, Pairs, Reply};

impl Twilio {
    pub(super) fn answer_numbers(&mut self, call: &Call, path: &[&str]) -> Outcome {
        let form = call.form();
        match (call.method.as_str(), path) {
            ("GET", ["AvailablePhoneNumbers", country, kind]) => self.search(&call.query, country, kind),
            ("POST", ["Addresses.json"]) => {
                require(&form, &["CustomerName", "Street", "City", "Region", "PostalCode", "IsoCountry"])?;
                Ok((
                    201,
                    json!({"sid": self.add_record("AD"), "account_sid": ACCOUNT_SID, "validated": true}),
                ))
            }
            ("POST", ["IncomingPhoneNumbers.json"]) => self.buy(&form),
            ("GET", ["IncomingPhoneNumbers.json"]) => {
                let is_wanted = |held: &&HeldNumber| {
                    held.number.contains(call.query.get("PhoneNumber"))
                        && call.query.allows("FriendlyName", &held.reference)
                };
                let numbers: Vec<Value> = self.account.numbers.iter().filter(is_wanted).map(view).collect();
                self.account.settle_emergency_addresses();
                Ok((200, json!({"incoming_phone_numbers": numbers, "page": 0, "next_page_uri": null})))
            }
            (method, ["IncomingPhoneNumbers", file]) => {
                self.answer_number(method, file.trim_end_matches(".json"), &form)
            }
            _ => Err(not_found()),
        }
    }

    fn search(&self, query: &Pairs, country: &str, kind: &str) -> Outcome {
        let block = STOCK.iter().find(|block| block.country() == country).ok_or_else(not_found)?;
        let is_wanted = |number: &String| {
            kind == "Local.json"
                && self.account.is_free(number)
                && has_pattern(number, query.get("Contains"))
                && query.allows("AreaCode", block.area)
                && query.allows("InLocality", block.locality)
        };
        let found = block.numbers().filter(is_wanted).take(query.number("PageSize").unwrap_or(30));
        let offers: Vec<Value> = found.map(|number| offer(block, &number)).collect();
        Ok((200, json!({ "available_phone_numbers": offers })))
    }

    fn buy(&mut self, form: &Pairs) -> Outcome {
        require(form, &["PhoneNumber"])?;
        self.check_references(form)?;
        let number = form.get("PhoneNumber");
        let is_stocked = STOCK.iter().flat_map(Block::numbers).any(|own| own == number);
        if !is_stocked || self.account.verdict(number) == Verdict::Failure {
            return Err(error(400, 21422, "PhoneNumber is not available"));
        }
        if country_of(number) == REGULATED_COUNTRY && form.get("AddressSid").is_empty() {
            return Err(error(400, 21631, "Phone Number Requires an Address"));
        }
        if country_of(number) == REGULATED_COUNTRY && form.get("BundleSid").is_empty() {
            return Err(error(400, 21649, "Phone Number Requires a Bundle"));
        }
        if !form.get("BundleSid").is_empty() && !form.allows("AddressSid", BUNDLE_ADDRESS_SID) {
            return Err(error(400, 21651, "Address not contained in bundle"));
        }
        let mut held = HeldNumber { id: number_sid(), number: number.into(), ..HeldNumber::default() };
        update(&mut held, form);
        self.account.buy(held.clone());
        Ok((201, view(&held)))
    }

    fn answer_number(&mut self, method: &str, id: &str, form: &Pairs) -> Outcome {
        if method == "DELETE" {
            return self.account.release(id).map(|_| (204, Value::Null)).ok_or_else(not_found);
        }
        self.check_references(form)?;
        let held = self.account.numbers.iter_mut().find(|held| held.id == id).ok_or_else(not_found)?;
        update(held, form);
        Ok((200, view(held)))
    }

    fn check_references(&self, form: &Pairs) -> Result<(), Reply> {
        let is_address =
            |name| form.allows(name, BUNDLE_ADDRESS_SID) || self.records.contains(form.get(name));
        let checks = [
            ("TrunkSid", self.account.accepts_connection(form.get("TrunkSid"))),
            ("BundleSid", form.allows("BundleSid", BUNDLE_SID)),
            ("AddressSid", is_address("AddressSid")),
            ("EmergencyAddressSid", is_address("EmergencyAddressSid")),
        ];
        let unknown = checks.into_iter().find(|(_, is_known)| !is_known);
        unknown.map_or(Ok(()), |(name, _)| Err(error(400, 20001, &format!("{name} is not valid"))))
    }
}

/// Whether a number contains a pattern in which `*` stands for any digit.
fn has_pattern(number: &str, pattern: &str) -> bool {
    let pattern = pattern.trim_matches('%').as_bytes();
    let fits =
        |part: &[u8]| part.iter().zip(pattern).all(|(digit, wanted)| digit == wanted || *wanted == b'*');
    pattern.is_empty() || number.as_bytes().windows(pattern.len()).any(fits)
}

fn update(held: &mut HeldNumber, form: &Pairs) {
    let former_address = held.emergency_address.clone();
    let fields = [
        ("FriendlyName", &mut held.reference),
        ("TrunkSid", &mut held.connection),
        ("SmsUrl", &mut held.messaging),
        ("EmergencyAddressSid", &mut held.emergency_address),
    ];
    for (name, field) in fields.into_iter().filter(|(name, _)| form.0.iter().any(|(given, _)| given == name))
    {
        *field = form.get(name).into();
    }
    if held.emergency_address != former_address {
        held.emergency_status = AddressStatus::Pending;
    }
}

fn offer(block: &Block, number: &str) -> Value {
    json!({
        "phone_number": number, "friendly_name": number, "locality": block.locality, "iso_country": block.country(),
        "address_requirements": if block.country() == REGULATED_COUNTRY { "local" } else { "none" },
        "beta": false, "capabilities": {"voice": true, "sms": false, "mms": false, "fax": false},
    })
}

fn view(held: &HeldNumber) -> Value {
    let emergency_status = match held.emergency_status {
        AddressStatus::Unregistered => "unregistered",
        AddressStatus::Pending if held.emergency_address.is_empty() => "pending-unregistration",
        AddressStatus::Pending => "pending-registration",
        AddressStatus::Registered => "registered",
        AddressStatus::Failed => "registration-failure",
    };
    let optional = |id: &str| Some(id.to_owned()).filter(|id| !id.is_empty());
    json!({
        "sid": held.id, "account_sid": ACCOUNT_SID, "phone_number": held.number, "friendly_name": held.reference,
        "trunk_sid": optional(&held.connection), "emergency_address_sid": optional(&held.emergency_address),
        "emergency_address_status": emergency_status, "status": "in-use", "origin": "twilio",
        "sms_url": held.messaging,
    })
}
