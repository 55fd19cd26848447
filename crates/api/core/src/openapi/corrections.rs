//! Corrects the parts of the generated document that client generators and validators cannot use.

use serde_json::{Map, Value, json};

use crate::resources::{self, ResourceSchema};
use crate::route_table::{Route, RouteTable};

/// The media type that generators map to a file. The upload routes detect a file's format from its content.
const ANY_FILE: &str = "application/octet-stream";
/// The media types of responses that are not text.
const BINARY: [&str; 6] =
    [ANY_FILE, "application/pdf", "application/zip", "audio/wav", "image/jpeg", "image/png"];

pub(super) fn apply(document: &mut Value) {
    // A generated client sends defaults, and an empty key differs from the path.
    for ResourceSchema { name: schema, key, .. } in resources::schemas() {
        remove(document, &format!("{schema}/properties/{key}"), "default");
    }
    if let Some(Value::Object(schemas)) = document.pointer_mut("/components/schemas") {
        schemas.values_mut().for_each(remove_defaults_of_times);
        flatten_tenant_file(schemas);
        name_setting(schemas, "forward", "SettingForward");
        name_setting(schemas, "speed_dial", "SettingSpeedDial");
    }
    // `GET /v1/config` returns these.
    remove(document, "Extension/properties/password_digest", "writeOnly");
    remove(document, "User/properties/password_hash", "writeOnly");
    let Some(Value::Object(paths)) = document.get_mut("paths") else { return };
    paths.values_mut().filter_map(Value::as_object_mut).flat_map(Map::values_mut).for_each(describe_files);
    RouteTable::get().routes().iter().for_each(|route| add_further_media_types(document, route));
}

fn add_further_media_types(document: &mut Value, route: &Route) {
    let content = document.pointer_mut(&format!("{}/responses/200/content", route.pointer()));
    let Some(Value::Object(content)) = content else { return };
    for media_type in route.handler.further_media_types {
        let body = if BINARY.contains(media_type) { binary() } else { json!({"schema": {"type": "string"}}) };
        content.insert((*media_type).to_owned(), body);
    }
}

fn remove(document: &mut Value, schema: &str, keyword: &str) {
    if let Some(Value::Object(schema)) = document.pointer_mut(&format!("/components/schemas/{schema}")) {
        schema.shift_remove(keyword);
    }
}

/// The derived default of a time is its stored zero. A generator drops such a schema, and all that contain it.
fn remove_defaults_of_times(schema: &mut Value) {
    let Some(Value::Object(fields)) = schema.get_mut("properties") else { return };
    for field in fields.values_mut().filter_map(Value::as_object_mut) {
        let is_time = field.get("format").is_some_and(|format| format == "date-time");
        if is_time && field.get("default").is_some_and(Value::is_number) {
            field.shift_remove("default");
        }
    }
}

/// Merges `TenantFile` into one object. As an `allOf`, its part `Tenant` would forbid the resource lists.
fn flatten_tenant_file(schemas: &mut Map<String, Value>) {
    let parts = [("Tenant", "/properties"), ("TenantFile", "/allOf/1/properties")];
    let fields =
        parts.into_iter().filter_map(|(name, pointer)| schemas.get(name)?.pointer(pointer)?.as_object());
    let fields: Map<String, Value> =
        fields.flatten().map(|(name, field)| (name.clone(), field.clone())).collect();
    let Some(Value::Object(file)) = schemas.get_mut("TenantFile") else { return };
    file.shift_remove("allOf");
    file.insert("type".to_owned(), "object".into());
    file.insert("properties".to_owned(), fields.into());
}

/// Gives the value of a `Setting` a schema of its own. The Python generator fails on an unnamed object that is nested
/// in an alternative.
fn name_setting(schemas: &mut Map<String, Value>, key: &str, name: &str) {
    let alternatives =
        schemas.get_mut("Setting").and_then(|setting| setting.get_mut("oneOf")?.as_array_mut());
    let mut fields = alternatives.into_iter().flatten().filter_map(|one| one.get_mut("properties"));
    let Some(Value::Object(field)) = fields.find_map(|fields| fields.get_mut(key)) else { return };
    let mut named = field.clone();
    named.shift_remove("title");
    field.retain(|keyword, _| matches!(keyword.as_str(), "title" | "description" | "examples"));
    field.insert("$ref".to_owned(), format!("#/components/schemas/{name}").into());
    schemas.insert(name.to_owned(), named.into());
    schemas.sort_keys();
}

/// Declares an operation's uploads and downloads as binary files.
fn describe_files(operation: &mut Value) {
    if let Some(Value::Object(content)) = operation.pointer_mut("/requestBody/content")
        && !content.keys().any(|media_type| media_type.ends_with("json"))
    {
        *content = Map::from_iter([(ANY_FILE.to_owned(), binary())]);
    }
    if let Some(Value::Object(content)) = operation.pointer_mut("/responses/200/content")
        && content
            .keys()
            .all(|media_type| BINARY.contains(&media_type.as_str()) || media_type == "application/xml")
    {
        content.values_mut().for_each(|file| *file = binary());
        content.insert(ANY_FILE.to_owned(), binary());
    }
}

fn binary() -> Value {
    json!({"schema": {"type": "string", "format": "binary"}})
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::openapi::committed;

    #[test]
    fn uploads_and_downloads_are_binary_files() {
        let object = &committed()["paths"]["/v1/tenants/{tenant}/objects/{name}"];
        assert_eq!(object["put"]["requestBody"]["content"], json!({ANY_FILE: binary()}));
        assert_eq!(object["get"]["responses"]["200"]["content"]["audio/wav"], binary());
    }

    #[test]
    fn no_key_has_a_default() {
        for ResourceSchema { name: schema, key, .. } in resources::schemas() {
            let field = &committed()["components"]["schemas"][&schema]["properties"][key];
            assert!(field.is_object() && field.get("default").is_none(), "{schema}.{key}");
        }
    }

    #[test]
    fn the_schemas_allow_what_an_export_contains() {
        let schemas = &committed()["components"]["schemas"];
        for field in ["domain", "extensions"] {
            assert!(schemas["TenantFile"]["properties"][field].is_object(), "{field}");
        }
        for (schema, field) in [("Extension", "password_digest"), ("User", "password_hash")] {
            assert!(!schemas[schema]["properties"][field].to_string().contains("writeOnly"), "{field}");
        }
    }

    #[test]
    fn the_schemas_avoid_what_the_python_generator_rejects() {
        let schemas = &committed()["components"]["schemas"];
        for (name, schema) in schemas.as_object().unwrap() {
            for (key, field) in schema["properties"].as_object().into_iter().flatten() {
                let is_text = field["type"].to_string().contains("string");
                assert!(!(is_text && field["default"].is_number()), "{name}.{key}");
            }
        }
        assert_eq!(schemas["SettingForward"]["required"], json!(["when", "to"]));
        assert_eq!(schemas["SettingSpeedDial"]["required"], json!(["key", "to"]));
    }
}
