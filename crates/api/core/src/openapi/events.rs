//! Gives each event a schema of its own, with only its fields of `EventView`. `AnyEvent` is their union.

use serde_json::{Map, Value, json};

use crate::views::event_catalogue::{Event, GROUPS, schema_name};

/// The fields that every event has.
const COMMON: [&str; 4] = ["id", "event", "at", "tenant"];

pub(super) fn describe(document: &mut Value) {
    let Some(Value::Object(schemas)) = document.pointer_mut("/components/schemas") else { return };
    let all_fields =
        schemas.get("EventView").and_then(|view| view.get("properties")).cloned().unwrap_or_default();
    let mut mapping = Map::new();
    for event in GROUPS.iter().flat_map(|(_, events)| *events) {
        let Some(name) = schema_name(event.0) else { continue };
        mapping.insert(event.0.to_owned(), format!("#/components/schemas/{name}").into());
        schemas.insert(name, schema(event, &all_fields));
    }
    let alternatives: Vec<Value> = mapping.values().map(|path| json!({"$ref": path})).collect();
    let union = json!({"description": "An event, as the schema that its `event` selects. Later releases add events.",
        "x-event": "*", "oneOf": alternatives, "discriminator": {"propertyName": "event", "mapping": mapping}});
    schemas.insert("AnyEvent".to_owned(), union);
    schemas.sort_keys();
}

fn schema(&(name, meaning, own): &Event, all_fields: &Value) -> Value {
    let field = |name: &str| all_fields.get(name).cloned().unwrap_or_default();
    let mut properties: Map<String, Value> =
        COMMON.iter().map(|name| ((*name).to_owned(), field(name))).collect();
    let event = json!({"type": "string", "enum": [name], "title": "Event name", "description": "The type of event.",
        "examples": [name]});
    properties.insert("event".to_owned(), event);
    let names = own.iter().map(|name| name.trim_end_matches('?'));
    properties.extend(names.map(|name| (name.to_owned(), without_null(field(name)))));
    let required: Vec<&str> = COMMON.iter().chain(own).copied().filter(|name| !name.ends_with('?')).collect();
    json!({"type": "object", "description": without_links(meaning), "x-event": name, "required": required,
        "properties": properties})
}

/// An event omits a field that has no value.
fn without_null(mut field: Value) -> Value {
    let Value::Object(keywords) = &mut field else { return field };
    if let Some(Value::Array(alternatives)) = keywords.shift_remove("oneOf") {
        let target = alternatives.iter().find_map(|one| one.get("$ref"));
        keywords.extend(target.map(|path| ("$ref".to_owned(), path.clone())));
    }
    if let Some(kind) = keywords.get("type").and_then(|kinds| kinds.get(0)).cloned() {
        keywords.insert("type".to_owned(), kind);
    }
    field
}

/// Keeps only the text of links, because they are relative to the manual.
fn without_links(text: &str) -> String {
    let part = |part: &str| match part.split_once("](") {
        Some((label, rest)) => format!("{label}{}", rest.split_once(')').map_or("", |(_, after)| after)),
        None => part.to_owned(),
    };
    text.split('[').map(part).collect()
}

#[cfg(test)]
mod tests;
