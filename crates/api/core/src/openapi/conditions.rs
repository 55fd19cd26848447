//! Describes `ETag`, `If-Match` and `If-None-Match` on the paths of single resources, which are those with a PATCH.

use serde_json::{Value, json};

const EXAMPLE: &str = "\"5f0c1d2e3a4b49c8a7d6e5f403122130\"";

pub(super) fn describe(document: &mut Value) {
    let Some(Value::Object(paths)) = document.get_mut("paths") else { return };
    let resources =
        paths.values_mut().filter_map(Value::as_object_mut).filter(|item| item.contains_key("patch"));
    for (verb, operation) in resources.flatten() {
        if let Some(Value::Object(response)) = operation.pointer_mut("/responses/200") {
            let etag = json!({"description": "The resource's version, for `If-Match`.", "schema": {"type": "string"}});
            response.insert("headers".to_owned(), json!({"ETag": etag}));
        }
        let Some(Value::Array(parameters)) = operation.get_mut("parameters") else { continue };
        if verb != "get" {
            let meaning = "The `ETag` that the resource must still have. Otherwise the response is 412.";
            parameters.push(header("If-Match", meaning, EXAMPLE));
        }
        if verb == "put" {
            let meaning = "With `*`, the request only creates. If the resource exists, the response is 412.";
            parameters.push(header("If-None-Match", meaning, "*"));
        }
    }
}

fn header(name: &str, description: &str, example: &str) -> Value {
    json!({"name": name, "in": "header", "required": false, "description": description, "schema": {"type": "string"},
        "example": example})
}
