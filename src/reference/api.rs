//! The introduction to the HTTP API: its conventions, common parameters and error codes.

use serde_json::Value;
use tandem_api::{ErrorCode, ReasonCode};

use super::Page;
use super::schema::{in_api_types, kind, list, text};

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
target succeeds, and its response has an `X-Tandem-Warning` header for each such reference. \
`X-Tandem-Warning-Messages` has the same warnings as a JSON array of messages, as far as 3,000 bytes of headers allow.
- **Messages.** The wording of a sentence may change. A program reads the `message` or `messages` beside it, each with \
a `code` and its `params`. Later releases add codes, so show the `text` of an unknown one.
- **Pages.** A list is returned as `{\"items\": [...], \"next_cursor\": ...}`. `next_cursor` is `null` on the last page. \
A page continues after the last row of the previous one, also with `sort`.

Most reads accept `at_least` and `consistent`, the writes of single resources accept the two headers, and \
lists accept the other parameters below:";

/// The parameters that the page describes once, and not with each route.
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

/// docs/site/api_reference.py looks for the first line.
const ROUTES: &str = "\
<!-- `make docs` replaces the rest of this page. -->

The routes follow here in the manual's site, which `make docs` builds and every node serves at `/manual/`.";

fn members(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_object().into_iter().flat_map(|object| object.values())
}

pub(super) fn page() -> Page {
    let mut page = Page::new("HTTP API", "the OpenAPI document");
    page.text(INTRODUCTION);
    let paths = tandem_api::published_openapi().get("paths").expect("the document has paths");
    let parameters = || members(paths).flat_map(members).flat_map(|operation| list(operation, "parameters"));
    let common =
        COMMON.map(|name| parameters().find(|parameter| text(parameter, "name") == name).expect(name));
    page.table(["Parameter", "Type", "Meaning"], common.map(parameter_row));
    page.heading(2, "Error codes");
    page.table(["Code", "Status", "Meaning"], ErrorCode::ALL.iter().map(code_row));
    page.text("An `invalid_value`, a `conflict` or a `payment_required` can also have a `reason`:");
    page.table(["Reason", "Meaning"], ReasonCode::ALL.iter().map(reason_row));
    page.text(ROUTES);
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

fn parameter_row(parameter: &Value) -> [String; 3] {
    let schema = parameter.get("schema").unwrap_or(&Value::Null);
    let header = if text(parameter, "in") == "header" { " header" } else { "" };
    let mut meaning = text(parameter, "description").to_owned();
    for (key, label) in [("default", "Default"), ("maximum", "Maximum")] {
        meaning.extend(schema.get(key).map(|value| format!(" {label}: `{value}`.")));
    }
    [format!("`{}`{header}", text(parameter, "name")), kind(schema, &in_api_types), meaning]
}
