//! Builds Telnyx's requests about numbers, and reads its responses.

use serde_json::{Value, json};
use tandem_billing::offers::{NumberOffer, NumberSearch, Requirement};
use tandem_state::commerce::OrderLine;
use tandem_state::config::PostalAddress;

use crate::RemoteError;
use crate::suppliers::api::{EmergencyStatus, NumberRequest, OwnedNumber, Purchase};
use crate::suppliers::country::{country_of, national_digits};
use crate::suppliers::error::{UNAVAILABLE, anonymous};
use crate::wire::{flag, items, scalar, text, without_blanks};

const IN_REVIEW: &str = "The carrier is reviewing the regulatory information.";
const INCOMPLETE: &str = "The carrier needs more regulatory information. Contact your provider.";
const RESULTS_MAX: usize = 250;
/// Toll-free prefixes other than 800 after the calling code.
const TOLL_FREE: [&str; 5] = ["+44808", "+33805", "+34900", "+3531800", "+611800"];
const OTHER_TYPES: [(&str, &str); 4] =
    [("+443", "national"), ("+447", "mobile"), ("+339", "national"), ("+614", "mobile")];
const TYPES: [&str; 5] = ["local", "national", "mobile", "toll_free", "shared_cost"];
/// The countries in which nothing can be filed after the order.
const COMPLETE_ORDERS: [&str; 6] = ["CH", "DK", "IT", "NO", "PT", "SE"];

/// The query of a search, or `None` if the prefix has no country.
pub(super) fn search_filter(search: &NumberSearch) -> Option<Vec<(&'static str, String)>> {
    let national = national_digits(&search.prefix);
    // In North America, `starts_with` applies to the digits after the area code.
    let (area, rest) =
        national.split_at_checked(3).filter(|_| search.prefix.starts_with("+1")).unwrap_or(("", national));
    let limit = search.limit.clamp(1, RESULTS_MAX).to_string();
    let filter = [
        ("filter[country_code]", country_of(&search.prefix)?),
        ("filter[national_destination_code]", area),
        ("filter[phone_number][starts_with]", rest),
        ("filter[phone_number][contains]", &search.contains),
        ("filter[limit]", &limit),
    ];
    Some(
        filter
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
            .map(|(name, value)| (name, value.to_owned()))
            .collect(),
    )
}

/// Telnyx refuses a search that matches nothing, or whose filter it cannot apply in a country.
pub(super) fn means_no_match(error: &RemoteError) -> bool {
    error.is_rejected() && matches!(error.status, Some(400 | 422))
}

/// A number without a list of features is taken to have all.
pub(super) fn has_feature(row: &Value, name: &str) -> bool {
    let features = items(row, "/features");
    features.is_empty() || features.iter().any(|one| text(one, "/name") == name)
}

/// `None` for a number that cannot take calls.
pub(super) fn offer(row: &Value) -> Option<NumberOffer> {
    let region =
        |kind: &str| items(row, "/region_information").iter().find(|one| text(one, "/region_type") == kind);
    let locality = ["location", "rate_center", "state"].into_iter().find_map(region);
    let cost = scalar(row, "/cost_information/monthly_cost").parse().ok();
    has_feature(row, "voice").then(|| NumberOffer {
        number: text(row, "/phone_number").to_owned(),
        locality: locality.map_or("", |one| text(one, "/region_name")).to_owned(),
        monthly_cost: cost.unwrap_or_default(),
        setup_cost: scalar(row, "/cost_information/upfront_cost").parse().unwrap_or_default(),
        currency: cost.map_or("", |_| text(row, "/cost_information/currency")).to_owned(),
    })
}

/// Telnyx's types, with the likeliest for a number first. In North America the area code decides.
pub(super) fn possible_types(number: &str) -> Vec<&'static str> {
    let likeliest = number_type(number);
    let others = TYPES.into_iter().filter(|kind| *kind != likeliest && !number.starts_with("+1"));
    std::iter::once(likeliest).chain(others).collect()
}

/// The type that a number's prefix suggests.
pub(super) fn number_type(number: &str) -> &'static str {
    let national = national_digits(number);
    let is_toll_free = if number.starts_with("+1") {
        ["800", "833", "844", "855", "866", "877", "888"].iter().any(|area| national.starts_with(area))
    } else {
        national.starts_with("800") || TOLL_FREE.iter().any(|prefix| number.starts_with(prefix))
    };
    let listed = OTHER_TYPES.iter().find(|(prefix, _)| number.starts_with(prefix));
    if is_toll_free { "toll_free" } else { listed.map_or("local", |(_, kind)| *kind) }
}

/// The requirements for ordering a type of number, each once.
pub(super) fn requirements(rows: &[Value], number_type: &str) -> Vec<Requirement> {
    let applies = |row: &&Value| {
        matches!(text(row, "/action"), "ordering" | "both")
            && ["", number_type].contains(&text(row, "/phone_number_type"))
    };
    let mut found: Vec<Requirement> = Vec::new();
    for one in rows.iter().filter(applies).flat_map(|row| items(row, "/requirement_types")) {
        if found.iter().all(|known| known.id != text(one, "/id")) {
            found.push(requirement(one));
        }
    }
    found
}

fn requirement(row: &Value) -> Requirement {
    let kind = Some(text(row, "/type")).filter(|kind| matches!(*kind, "address" | "document"));
    Requirement {
        id: text(row, "/id").to_owned(),
        name: anonymous(text(row, "/name")),
        description: anonymous(text(row, "/description")),
        kind: kind.unwrap_or("text").to_owned(),
        takes_file: kind == Some("document"),
    }
}

/// Whether an order leaves out an answer that cannot be given later.
pub(super) fn lacks_answers(line: &OrderLine, requirements: &[Requirement]) -> bool {
    let is_missing = |one: &Requirement| match one.kind.as_str() {
        "address" => line.emergency_address.is_none(),
        _ => line.requirements.get(&one.id).is_none_or(|answer| answer.trim().is_empty()),
    };
    country_of(&line.number).is_some_and(|country| COMPLETE_ORDERS.contains(&country))
        && requirements.iter().any(is_missing)
}

pub(super) fn address_body(address: &PostalAddress) -> Value {
    // Telnyx requires a person's name even for a business.
    let name = address.name.trim();
    let (first, last) = name.rsplit_once(' ').unwrap_or((name, name));
    without_blanks(json!({
        "business_name": name,
        "first_name": first,
        "last_name": last,
        "street_address": address.street,
        "extended_address": address.street_2,
        "postal_code": address.postcode,
        "locality": address.city,
        "administrative_area": address.region,
        "country_code": address.country,
        "address_book": false,
    }))
}

/// The requirement group with the customer's answers, or `None` if there are none. `address` is Telnyx's ID.
pub(super) fn group_body(
    request: &NumberRequest,
    kind: &str,
    requirements: &[Requirement],
    address: Option<&str>,
) -> Option<Value> {
    let NumberRequest { reference, line, .. } = request;
    let answer = |one: &Requirement| {
        let value =
            if one.kind == "address" { address } else { line.requirements.get(&one.id).map(String::as_str) };
        Some(json!({"requirement_id": one.id, "field_value": value?}))
    };
    let answers: Vec<Value> = requirements.iter().filter_map(answer).collect();
    let country = country_of(&line.number).filter(|_| !answers.is_empty())?;
    Some(json!({
        "action": "ordering",
        "country_code": country,
        "phone_number_type": kind,
        "customer_reference": reference,
        "regulatory_requirements": answers,
    }))
}

/// Reads an order for one number. The number's own state counts before the order's, and an unknown one is pending.
pub(super) fn purchase(order: &Value, number: &str) -> Purchase {
    let entries = items(order, "/phone_numbers");
    let entry = entries.iter().find(|one| text(one, "/phone_number") == number).or(entries.first());
    let entry = entry.unwrap_or(&Value::Null);
    let (delivered, review) = (text(entry, "/phone_number"), text(entry, "/requirements_status"));
    let has_ended = |state: &str| matches!(state, "failure" | "failed" | "cancelled" | "deleted");
    let (own, whole) = (text(entry, "/status"), text(order, "/status"));
    match if own.is_empty() { whole } else { own } {
        "success" if delivered == number || delivered.is_empty() => Purchase::Bought,
        "success" => Purchase::Substituted(delivered.to_owned()),
        state if has_ended(state) || has_ended(whole) || has_ended(review) => Purchase::Failed(UNAVAILABLE),
        _ if review == "requirement-info-under-review" => Purchase::Pending(IN_REVIEW),
        _ if review.starts_with("requirement-info") => Purchase::Pending(INCOMPLETE),
        _ => Purchase::Pending(""),
    }
}

/// `None` for a number that the account lists but no longer has.
pub(super) fn owned(row: &Value) -> Option<OwnedNumber> {
    let status = text(row, "/status");
    (!matches!(status, "deleted" | "purchase-failed" | "port-failed" | "ported-out")).then(|| OwnedNumber {
        id: scalar(row, "/id"),
        is_active: status == "active",
        reference: text(row, "/customer_reference").to_owned(),
        connection: scalar(row, "/connection_id"),
        has_emergency_address: flag(row, "/emergency_enabled") == Some(true),
        emergency_address: scalar(row, "/emergency_address_id"),
        emergency: match text(row, "/emergency_status") {
            "active" => EmergencyStatus::Registered,
            "provisioning" | "deprovisioning" => EmergencyStatus::Changing,
            "provisioning-failed" => EmergencyStatus::Failed,
            _ => EmergencyStatus::Absent,
        },
    })
}
