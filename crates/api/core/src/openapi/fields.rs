//! Gives every field of the OpenAPI document a title, a description and an example, taken from its doc comment.

use serde_json::{Map, Value, json};

/// The depth to which an example is composed from the examples of nested fields. It also ends recursive schemas.
const EXAMPLE_DEPTH: usize = 4;

/// The parts of a doc comment.
#[derive(Debug, Default, PartialEq)]
struct Comment {
    title: Option<String>,
    description: String,
    example: Option<Value>,
}

impl Comment {
    /// Splits "Title. Description. Example: `JSON`." The title and the example are optional.
    fn parse(text: &str) -> Comment {
        let mut comment = Comment::untitled(text);
        if let Some((title, rest)) = comment.description.split_once(". ")
            && title.split(' ').count() <= 6
            && !title.contains([',', '\n'])
        {
            (comment.title, comment.description) = (Some(title.to_owned()), rest.to_owned());
        }
        comment
    }

    fn untitled(text: &str) -> Comment {
        let text = unwrap_lines(text);
        let example = text.rsplit_once("Example: `").and_then(|(before, rest)| {
            let (json, after) = rest.split_once("`.")?;
            Some((format!("{}{after}", before.trim_end()), serde_json::from_str(json).ok()?))
        });
        match example {
            Some((description, example)) => Comment { title: None, description, example: Some(example) },
            None => Comment { title: None, description: text, example: None },
        }
    }
}

/// Joins the lines that only the source's width has broken. Paragraphs and list items keep their line breaks.
pub(super) fn unwrap_lines(text: &str) -> String {
    let mut joined = String::new();
    for line in text.lines().map(str::trim) {
        let separator = match line {
            _ if joined.is_empty() => "",
            "" => "\n\n",
            _ if joined.ends_with('\n') => "",
            _ if line.starts_with("- ") => "\n",
            _ => " ",
        };
        joined.extend([separator, line]);
    }
    joined
}

pub(super) fn annotate(document: &mut Value) {
    let Some(Value::Object(schemas)) = document.pointer_mut("/components/schemas") else { return };
    for schema in schemas.values_mut() {
        if let Some(comment) = schema.get("description").and_then(Value::as_str).map(Comment::untitled) {
            store(schema, comment);
        }
        visit_fields(schema, &mut split_comment);
    }
    let known = schemas.clone();
    for schema in schemas.values_mut() {
        visit_fields(schema, &mut |name, field| inherit(name, field, &known));
    }
}

/// Calls `visit` with the name and schema of each field, also those of inline objects.
fn visit_fields(schema: &mut Value, visit: &mut impl FnMut(&str, &mut Value)) {
    let Value::Object(schema) = schema else { return };
    for (keyword, value) in schema {
        match (keyword.as_str(), value) {
            ("properties", Value::Object(fields)) => {
                for (name, field) in fields {
                    visit(name, field);
                    visit_fields(field, visit);
                }
            }
            ("oneOf" | "anyOf" | "allOf", Value::Array(parts)) => {
                parts.iter_mut().for_each(|part| visit_fields(part, visit));
            }
            ("items" | "additionalProperties", inner) => visit_fields(inner, visit),
            _ => {}
        }
    }
}

fn split_comment(_: &str, field: &mut Value) {
    // utoipa attaches the comment of an optional reference to the alternative that is not `null`.
    let take = |schema: &mut Value| schema.as_object_mut()?.shift_remove("description");
    let text = take(field).or_else(|| field.get_mut("oneOf")?.as_array_mut()?.iter_mut().find_map(take));
    if let Some(Value::String(text)) = text {
        store(field, Comment::parse(&text));
    }
}

fn store(schema: &mut Value, comment: Comment) {
    let Value::Object(schema) = schema else { return };
    schema.extend(comment.title.map(|title| ("title".to_owned(), title.into())));
    schema.insert("description".to_owned(), comment.description.into());
    schema.extend(comment.example.map(|example| ("examples".to_owned(), json!([example]))));
}

/// Fills in what a field's comment leaves out: the title from its name, the rest from its type.
fn inherit(name: &str, field: &mut Value, schemas: &Map<String, Value>) {
    let example = example(field, schemas, EXAMPLE_DEPTH);
    let of_type = referenced(field.get("items").unwrap_or(field), schemas);
    let description = match name {
        "items" => Some("The entries of this page."),
        _ => of_type.and_then(|schema| schema.get("description")?.as_str()?.split("\n\n").next()),
    };
    let Value::Object(field) = field else { return };
    field.entry("title").or_insert_with(|| title_of(name).into());
    if let Some(description) = description {
        field.entry("description").or_insert_with(|| description.into());
    }
    if let Some(example) = example {
        field.entry("examples").or_insert_with(|| json!([example]));
    }
}

fn title_of(name: &str) -> String {
    let name = name.replace("cdr", "CDR").replace("http", "HTTP");
    let mut letters = name.chars().map(|letter| if letter == '_' { ' ' } else { letter });
    letters.next().map(|first| first.to_ascii_uppercase()).into_iter().chain(letters).collect()
}

/// The named schema that this one refers to, directly or as its optional value.
fn referenced<'a>(schema: &Value, schemas: &'a Map<String, Value>) -> Option<&'a Value> {
    match schema.get("$ref").and_then(Value::as_str) {
        Some(path) => schemas.get(path.rsplit('/').next()?),
        None => schema.get("oneOf")?.as_array()?.iter().find_map(|part| referenced(part, schemas)),
    }
}

/// A schema's own example, or one that follows from its type. Strings and numbers need their own.
pub(super) fn example(schema: &Value, schemas: &Map<String, Value>, depth: usize) -> Option<Value> {
    if let Some(own) = schema.pointer("/examples/0").or_else(|| schema.pointer("/enum/0")) {
        return Some(own.clone());
    }
    if schema.get("$ref").is_some() {
        return example(referenced(schema, schemas)?, schemas, depth);
    }
    let parts = |keyword: &str| schema.get(keyword).and_then(Value::as_array);
    if let Some(parts) = parts("oneOf") {
        return parts.iter().find_map(|part| example(part, schemas, depth));
    }
    if let Some(parts) = parts("allOf") {
        let objects = parts.iter().filter_map(|part| example(part, schemas, depth)?.as_object().cloned());
        return Some(Value::Object(objects.flatten().collect()));
    }
    let kind = schema.get("type")?;
    match kind.get(0).unwrap_or(kind).as_str()? {
        "boolean" => Some(true.into()),
        "string" if schema.get("format").is_some_and(|format| format == "date-time") => {
            Some("2026-01-15T09:30:00.000Z".into())
        }
        "array" => Some(json!([example(schema.get("items")?, schemas, depth)?])),
        "object" => object_example(schema, schemas, depth.checked_sub(1)?),
        _ => None,
    }
}

/// A map with one entry, or an object with its required fields, or else with its first field.
fn object_example(schema: &Value, schemas: &Map<String, Value>, depth: usize) -> Option<Value> {
    if let Some(values) = schema.get("additionalProperties").filter(|values| values.is_object()) {
        return Some(json!({"name": example(values, schemas, depth)?}));
    }
    let fields = schema.get("properties")?.as_object()?;
    let names: Vec<&str> = match schema.get("required").and_then(Value::as_array) {
        Some(required) => required.iter().filter_map(Value::as_str).collect(),
        None => fields.keys().take(1).map(String::as_str).collect(),
    };
    let entry = |name: &str| Some((name.to_owned(), example(fields.get(name)?, schemas, depth)?));
    names.into_iter().map(entry).collect::<Option<_>>().map(Value::Object)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_comment_splits_into_title_description_and_example() {
        let comment = Comment::parse("Ring time. How long the phones\nring. Default: `20`. Example: `30`.");
        let description = "How long the phones ring. Default: `20`.".to_owned();
        assert_eq!(
            comment,
            Comment { title: Some("Ring time".into()), description, example: Some(json!(30)) }
        );
        assert_eq!(unwrap_lines("One\ntwo.\n\n- a\n  b\n- c"), "One two.\n\n- a b\n- c");
    }

    /// Whether the value has the schema's JSON type. Composite schemas are not checked.
    fn has_type(value: &Value, schema: &Value) -> bool {
        let is = |kind: &Value| match kind.as_str() {
            Some("string") => value.is_string(),
            Some("integer") => value.is_i64() || value.is_u64(),
            Some("number") => value.is_number(),
            Some("boolean") => value.is_boolean(),
            Some("array") => value.is_array(),
            Some("object") => value.is_object(),
            _ => false,
        };
        schema.get("type").is_none_or(|kind| kind.as_array().map_or(is(kind), |kinds| kinds.iter().any(is)))
    }

    #[test]
    fn every_field_has_a_title_a_description_and_an_example_of_its_type() {
        let mut schemas =
            crate::openapi::committed().pointer("/components/schemas").cloned().expect("schemas");
        let (mut count, mut incomplete) = (0, Vec::new());
        for (owner, schema) in schemas.as_object_mut().expect("an object") {
            visit_fields(schema, &mut |name, field| {
                count += 1;
                let text = |key: &str| field.get(key).and_then(Value::as_str).unwrap_or_default();
                let has_example =
                    field.pointer("/examples/0").is_some_and(|example| has_type(example, field));
                let is_split = !text("description").contains("Example:");
                if text("title").is_empty() || text("description").is_empty() || !has_example || !is_split {
                    incomplete.push(format!("{owner}.{name}: {field}"));
                }
            });
        }
        assert!(incomplete.is_empty(), "{}", incomplete.join("\n"));
        assert!(count > 500, "only {count} fields were found");
    }
}
