//! The reference of the HTTP API's operations.

use std::collections::BTreeMap;

use serde_json::Value;
use tandem_api::{ErrorCode, ReasonCode};

use super::Page;
use super::api_types::in_api_types;
use super::schema::{kind, list, text};

pub(super) const ORIGIN: &str = "the OpenAPI document";

const INTRODUCTION: &str = "\
Every node serves the API on its `api.listen` address, and this reference as OpenAPI 3.1 at `/v1/openapi.json`. \
[API types](api-types.md) describes the bodies.

- **Authentication.** Send an [API token](../guide/tenants.md#api-tokens) as `Authorization: Bearer TOKEN`. Each \
operation names the lowest [role](../guide/tenants.md#users-and-roles) that may use it.
- **Errors** are RFC 9457 problem details of the type [Problem](api-types.md#problem). Each has a stable \
[code](#error-codes).
- **Retries.** Send an `Idempotency-Key` header with a change. For 24 hours, the same request with the same key is \
applied only once, at any node. A repetition gets the first response. If that was over 2 KB, a change shows the \
present state, and an action on the cluster or on a call gets 204. A new token or link is not shown again: its \
repetition gets 409. An action can run twice only if its node fails or loses its quorum meanwhile. Routes that take no \
token, and those under `/v1/session`, ignore the header.
- **Concurrent changes.** A single resource has an `ETag` for `If-Match`, and `PATCH` changes only some of its fields; \
see [Change one resource](../guide/tenants.md#change-one-resource).
- **Consistency.** A node answers reads from its own replica, which may lag. Each response gives its Raft log \
position in `X-Tandem-Applied`.
- **Warnings.** A write that leaves a [reference](../guide/tenants.md#references-between-resources) without a \
target succeeds, and its response has an `X-Tandem-Warning` header for each such reference.
- **Pages.** A list is returned as `{\"items\": [...], \"next_cursor\": ...}`. `next_cursor` is `null` on the last page. \
A page continues after the last row of the previous one, also with `sort`.

Most reads accept `at_least` and `consistent`, the writes of single resources accept the two headers, and \
lists accept the other parameters below:";

/// The parameters that the page describes once.
const COMMON: [&str; 11] = [
    "at_least",
    "consistent",
    "If-Match",
    "If-None-Match",
    "limit",
    "cursor",
    "q",
    "filter",
    "sort",
    "format",
    "columns",
];

/// The headings of tags whose name is not the usual term.
const HEADINGS: [(&str, &str); 11] = [
    ("appointments", "Scheduled calls"),
    ("cdr_feeds", "CDR feeds"),
    ("cdrs", "CDRs"),
    ("config", "Apply and export"),
    ("flows", "Call flows (IVR)"),
    ("messages", "Voicemail and received faxes"),
    ("money", "Billing"),
    ("numbers", "Numbers (DIDs)"),
    ("objects", "Prompts and other objects"),
    ("rooms", "Conferences"),
    ("stir_shaken", "STIR/SHAKEN"),
];

fn heading(tag: &str) -> String {
    let (first, rest) = tag.split_at(1);
    let known = HEADINGS.iter().find(|(known, _)| *known == tag);
    known.map_or_else(|| first.to_uppercase() + &rest.replace('_', " "), |(_, heading)| (*heading).to_owned())
}

pub(super) fn entries<'a>(
    value: &'a Value,
    pointer: &str,
) -> impl Iterator<Item = (&'a String, &'a Value)> + use<'a> {
    value.pointer(pointer).and_then(Value::as_object).into_iter().flatten()
}

pub(super) fn operations() -> Page {
    let mut by_heading: BTreeMap<String, Vec<(String, &Value)>> = BTreeMap::new();
    for (path, item) in entries(tandem_api::published_openapi(), "/paths") {
        for (verb, operation) in entries(item, "") {
            let tag =
                operation.pointer("/tags/0").and_then(Value::as_str).expect("every operation has a tag");
            by_heading
                .entry(heading(tag))
                .or_default()
                .push((format!("{} {path}", verb.to_uppercase()), operation));
        }
    }
    let mut page = Page::new("HTTP API", ORIGIN);
    page.text(INTRODUCTION);
    let parameters =
        || by_heading.values().flatten().flat_map(|(_, operation)| list(operation, "parameters"));
    let common =
        COMMON.map(|name| parameters().find(|parameter| text(parameter, "name") == name).expect(name));
    page.table(["Parameter", "Type", "Meaning"], common.map(parameter_row));
    page.heading(2, "Error codes");
    page.table(["Code", "Status", "Meaning"], ErrorCode::ALL.iter().map(code_row));
    page.text("An `invalid_value`, a `conflict` or a `payment_required` can also have a `reason`:");
    page.table(["Reason", "Meaning"], ReasonCode::ALL.iter().map(reason_row));
    for (heading, operations) in &by_heading {
        page.heading(2, heading);
        operations.iter().for_each(|(route, operation)| describe(&mut page, route, operation));
    }
    page
}

fn reason_row((code, meaning): &(ReasonCode, &str)) -> [String; 2] {
    let name = serde_json::to_value(code).expect("a string");
    [format!("`{}`", name.as_str().unwrap_or_default()), (*meaning).to_owned()]
}

fn code_row((code, status, meaning): &(ErrorCode, u16, &str)) -> [String; 3] {
    let name = serde_json::to_value(code).expect("a string");
    [format!("`{}`", name.as_str().unwrap_or_default()), status.to_string(), (*meaning).to_owned()]
}

fn describe(page: &mut Page, route: &str, operation: &Value) {
    page.heading(3, &format!("`{route}`"));
    page.text(&format!("{}. {}", text(operation, "summary"), text(operation, "description")));
    let mut facts = vec![match text(operation, "x-minimum-role") {
        "" => "- Role: none; no token is needed".to_owned(),
        role => format!("- Role: `{role}`"),
    }];
    facts.extend(bodies(operation, "/requestBody/content").map(|body| format!("- Request: {body}")));
    for (status, response) in entries(operation, "/responses").filter(|(status, _)| *status != "default") {
        let description = Some(text(response, "description").to_owned()).filter(|text| text != "Success");
        let parts: Vec<String> = description.into_iter().chain(bodies(response, "/content")).collect();
        facts.push(format!("- Response {status}: {}", parts.join("; ").replace('\n', " ")));
    }
    page.text(&facts.join("\n"));
    let is_own =
        |parameter: &&Value| text(parameter, "in") != "path" && !COMMON.contains(&text(parameter, "name"));
    page.table(
        ["Parameter", "Type", "Meaning"],
        list(operation, "parameters").iter().filter(is_own).map(parameter_row),
    );
}

/// Describes each media type of a request or response.
fn bodies<'a>(owner: &'a Value, pointer: &str) -> impl Iterator<Item = String> + use<'a> {
    entries(owner, pointer).map(|(media_type, content)| match content.get("schema") {
        Some(schema) if media_type == "application/json" => kind(schema, &in_api_types),
        Some(schema) if schema.get("$ref").is_some() => {
            format!("`{media_type}` of {}", kind(schema, &in_api_types))
        }
        _ => format!("`{media_type}`"),
    })
}

fn parameter_row(parameter: &Value) -> [String; 3] {
    let schema = parameter.get("schema").unwrap_or(&Value::Null);
    let header = if text(parameter, "in") == "header" { " header" } else { "" };
    let mut meaning = text(parameter, "description").to_owned();
    for (key, label) in [("default", "Default"), ("maximum", "Maximum")] {
        meaning.extend(schema.get(key).map(|value| format!(" {label}: `{value}`.")));
    }
    [format!("`{}`{header}", text(parameter, "name")), kind(schema, &in_api_types), meaning]
}
