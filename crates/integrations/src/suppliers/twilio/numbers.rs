//! Builds Twilio's requests about numbers, and reads its responses.

use serde_json::{Value, json};
use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::billing::money::Money;
use tandem_state::config::PostalAddress;

use crate::suppliers::api::{EmergencyStatus, OwnedNumber, Purchase};
use crate::suppliers::country::national_digits;
use crate::wire::{items, scalar, text, without_blanks};

/// The ID of the requirement whose answer is the SID of a regulatory bundle.
pub(super) const BUNDLE: &str = "bundle";
const RESULTS_MAX: usize = 100;

/// A type of number, as it is named in searches and in prices.
#[derive(Clone, Copy)]
pub(super) struct NumberType {
    pub(super) resource: &'static str,
    price: &'static str,
}

impl NumberType {
    /// Whether a regulation asks for anything, and is for this type. A search for local numbers includes national ones.
    pub(super) fn is_regulated_by(self, regulation: &Value) -> bool {
        let kind = text(regulation, "/number_type").replace(['-', '_'], " ");
        let has = |list: &str| {
            let is_given = |one: &Value| one.as_array().is_none_or(|choices| !choices.is_empty());
            items(regulation, list).iter().any(is_given)
        };
        (kind == self.price || (kind == "national" && self.price == "local"))
            && (has("/requirements/end_user") || has("/requirements/supporting_document"))
    }
}

pub(super) const TYPES: [NumberType; 3] = [
    NumberType { resource: "Local", price: "local" },
    NumberType { resource: "Mobile", price: "mobile" },
    NumberType { resource: "TollFree", price: "toll free" },
];

/// Twilio takes one pattern. Of a prefix and further digits it gets the longer, and the caller applies the other.
pub(super) fn search_query(NumberSearch { prefix, contains, limit }: &NumberSearch) -> Value {
    let national = national_digits(prefix);
    let pattern = match (national.len(), contains.len()) {
        (0, 0 | 1) => "",
        (start, anywhere) if anywhere > start => contains.as_str(),
        _ => prefix.as_str(),
    };
    let size = if contains.is_empty() { (*limit).clamp(1, RESULTS_MAX) } else { RESULTS_MAX };
    without_blanks(json!({"Contains": pattern, "VoiceEnabled": true, "PageSize": size}))
}

pub(super) fn offers(kind: NumberType, rows: &[Value], prices: &Value) -> Vec<NumberOffer> {
    let price =
        items(prices, "/phone_number_prices").iter().find(|one| text(one, "/number_type") == kind.price);
    let cost: Option<Money> = price.and_then(|price| scalar(price, "/current_price").parse().ok());
    let offer = |row: &Value| NumberOffer {
        number: text(row, "/phone_number").to_owned(),
        locality: text(row, "/locality").to_owned(),
        monthly_cost: cost.unwrap_or_default(),
        setup_cost: Money(0),
        currency: cost.map_or("", |_| text(prices, "/price_unit")).to_uppercase(),
    };
    rows.iter().map(offer).collect()
}

/// A bundle has the address in it. Without one, the search tells whether a number needs an address.
pub(super) fn requirements(row: &Value, needs_bundle: bool) -> Vec<Requirement> {
    let requirement = |id: &str, name: &str, description: &str, kind: &str| {
        let [id, name, description, kind] = [id, name, description, kind].map(str::to_owned);
        Requirement { id, name, description, kind, takes_file: false }
    };
    if needs_bundle {
        let description = "The ID of the approved regulatory bundle that your provider has filed for you";
        return vec![requirement(BUNDLE, "Regulatory bundle", description, "document")];
    }
    let address = match text(row, "/address_requirements") {
        "" | "none" => return Vec::new(),
        "local" => "The user's address in the area of the number",
        "foreign" => "The user's address outside the country of the number",
        _ => "The user's address",
    };
    vec![requirement("address", "Address", address, "address")]
}

pub(super) fn address_form(address: &PostalAddress, is_for_emergencies: bool) -> Value {
    without_blanks(json!({
        "CustomerName": address.name,
        "Street": address.street,
        "StreetSecondary": address.street_2,
        "City": address.city,
        "Region": region(address),
        "PostalCode": address.postcode,
        "IsoCountry": address.country,
        "EmergencyEnabled": is_for_emergencies,
    }))
}

/// Twilio requires a region even in countries whose addresses have none.
pub(super) fn region(address: &PostalAddress) -> &str {
    if address.region.is_empty() { &address.city } else { &address.region }
}

pub(super) fn sip_url(host: &str, port: u16, transport: &str) -> String {
    let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
    format!("sip:{host}:{port};transport={transport}")
}

pub(super) fn purchase(row: &Value, number: &str) -> Purchase {
    match text(row, "/phone_number") {
        "" => Purchase::Pending(""),
        delivered if delivered == number => Purchase::Bought,
        other => Purchase::Substituted(other.to_owned()),
    }
}

/// Twilio does not document the states of a number. One that the account lists works, unless its state says otherwise.
pub(super) fn owned(row: &Value) -> OwnedNumber {
    let status = text(row, "/status").to_lowercase();
    OwnedNumber {
        id: text(row, "/sid").to_owned(),
        is_active: !status.contains("pending") && !status.contains("fail"),
        reference: text(row, "/friendly_name").to_owned(),
        connection: text(row, "/trunk_sid").to_owned(),
        has_emergency_address: !text(row, "/emergency_address_sid").is_empty(),
        emergency_address: text(row, "/emergency_address_sid").to_owned(),
        emergency: match text(row, "/emergency_address_status") {
            "registered" => EmergencyStatus::Registered,
            "pending-registration" | "pending-unregistration" => EmergencyStatus::Changing,
            "registration-failure" | "unregistration-failure" => EmergencyStatus::Failed,
            _ => EmergencyStatus::Absent,
        },
    }
}
