//! Regulatory requirements, and the addresses, documents and requirement groups that meet them.

use std::collections::BTreeMap;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::{Telnyx, data, decimal_id, invalid, not_found, page, require};
use crate::supplier::{REGULATED_COUNTRY, STRICT_COUNTRY};
use crate::wire::{Call, Outcome, Reply, items, merge, text, uuid};

/// Values by requirement ID.
pub(super) type Answers = BTreeMap<String, String>;

struct Requirement {
    id: &'static str,
    kind: &'static str,
    name: &'static str,
    description: &'static str,
    example: &'static str,
}

static REQUIREMENTS: [Requirement; 3] = [
    Requirement {
        id: "5a0db0c5-0000-4000-8000-000000000001",
        kind: "address",
        name: "Local address",
        description: "An address in the number's area",
        example: "Musterstraße 1, 10115 Berlin",
    },
    Requirement {
        id: "5a0db0c5-0000-4000-8000-000000000002",
        kind: "textual",
        name: "Company registration number",
        description: "The number in the commercial register",
        example: "HRB 12345",
    },
    Requirement {
        id: "5a0db0c5-0000-4000-8000-000000000003",
        kind: "document",
        name: "Proof of address",
        description: "A utility bill of the last three months",
        example: "An electricity bill",
    },
];

fn of(country: &str) -> &'static [Requirement] {
    match country {
        REGULATED_COUNTRY => REQUIREMENTS.get(..2).unwrap_or_default(),
        STRICT_COUNTRY => &REQUIREMENTS,
        _ => &[],
    }
}

pub(super) fn number_type(country: &str) -> &'static str {
    if country == STRICT_COUNTRY { "national" } else { "local" }
}

pub(super) fn are_met(country: &str, answers: &Answers) -> bool {
    of(country).iter().all(|one| answers.get(one.id).is_some_and(|value| !value.is_empty()))
}

pub(super) fn with_values(country: &str, answers: &Answers) -> Vec<Value> {
    let view = |one: &Requirement| {
        let value = answers.get(one.id);
        json!({"requirement_id": one.id, "field_type": one.kind, "field_value": value})
    };
    of(country).iter().map(view).collect()
}

pub(super) fn list(call: &Call) -> Outcome {
    let view = |one: &Requirement| {
        let Requirement { id, kind, name, description, example } = one;
        json!({"id": id, "type": kind, "name": name, "description": description, "example": example})
    };
    let of_country = |country: &str| {
        let filters =
            [("country_code", country), ("action", "ordering"), ("phone_number_type", number_type(country))];
        let mut requirement = json!({"requirement_types": of(country).iter().map(view).collect::<Vec<_>>()});
        for (name, value) in filters {
            merge(&mut requirement, json!({ name: value }));
        }
        let is_wanted =
            filters.iter().all(|(name, value)| call.query.allows(&format!("filter[{name}]"), value));
        is_wanted.then_some(requirement)
    };
    page(call, [REGULATED_COUNTRY, STRICT_COUNTRY].into_iter().filter_map(of_country).collect())
}

impl Telnyx {
    /// The `regulatory_requirements` of a request. An address or a document is given by its ID.
    pub(super) fn checked_answers(&self, body: &Value) -> Result<Answers, Reply> {
        let check = |answer: &Value| {
            let (id, value) = (text(answer, "/requirement_id"), text(answer, "/field_value"));
            match REQUIREMENTS.iter().find(|one| one.id == id) {
                None => Err(invalid("requirement_id is unknown.")),
                Some(one) if one.kind != "textual" && self.record(one.kind, value).is_none() => {
                    Err(invalid(&format!("field_value is not the ID of any {}.", one.kind)))
                }
                Some(_) => Ok((id.to_owned(), value.to_owned())),
            }
        };
        items(body, "/regulatory_requirements").iter().map(check).collect()
    }

    pub(super) fn answers_of_group(&self, id: &str, country: &str) -> Result<Answers, Reply> {
        let fits = |group: &&Value| {
            (text(group, "/country_code"), text(group, "/phone_number_type"))
                == (country, number_type(country))
        };
        let answers = match self.record("requirement_group", id).filter(fits) {
            Some(group) => self.checked_answers(group)?,
            None if id.is_empty() => Answers::new(),
            None => return Err(invalid("requirement_group_id is unknown, or is for other numbers.")),
        };
        if country == STRICT_COUNTRY && !are_met(country, &answers) {
            return Err(invalid("An order in this country needs a fulfilled requirement group."));
        }
        Ok(answers)
    }

    /// A requirement group is not wrapped in `data`.
    pub(super) fn answer_groups(&mut self, method: &str, path: &[&str], mut body: Value) -> Outcome {
        self.checked_answers(&body)?;
        let (id, change) = match (method, path) {
            ("POST", []) => {
                require(&body, &["/action", "/country_code", "/phone_number_type"])?;
                merge(&mut body, json!({"status": "unapproved"}));
                return Ok((200, self.store("requirement_group", uuid(), body)));
            }
            ("GET", [id]) => (*id, json!({})),
            ("PATCH", [id]) => (*id, body),
            ("POST", [id, "submit_for_approval"]) => (*id, json!({"status": "approved"})),
            _ => return Err(not_found()),
        };
        let mut group = self.record("requirement_group", id).ok_or_else(not_found)?.clone();
        merge(&mut group, change);
        Ok((200, self.store("requirement_group", id.into(), group)))
    }

    pub(super) fn add_address(&mut self, body: Value) -> Outcome {
        require(&body, &["/business_name", "/street_address", "/locality", "/country_code"])?;
        if let Some(name) = ["first_name", "last_name"].into_iter().find(|name| body.get(name).is_none()) {
            return Err(invalid(&format!("{name} is required.")));
        }
        data(200, self.store("address", decimal_id(), body))
    }

    /// Takes a file as Base64 in JSON, or as a multipart form.
    pub(super) fn add_document(&mut self, call: &Call, body: &Value) -> Outcome {
        let size = BASE64_STANDARD.decode(text(body, "/file")).map_or(0, |file| file.len());
        if size == 0 && call.multipart().get("file").is_empty() {
            return Err(invalid("file is required."));
        }
        let document =
            json!({"filename": text(body, "/filename"), "status": "pending", "av_scan_status": "scanned"});
        data(200, self.store("document", uuid(), document))
    }
}
