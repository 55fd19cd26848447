//! Renders the schemas of the OpenAPI document as Markdown.
//!
//! docs/site/api_reference.py renders the API's types in the same layout.

use serde_json::{Map, Value};

use super::{Page, code_list};

/// The named schemas of the API.
pub(super) struct Schemas(&'static Map<String, Value>);

pub(super) struct Field {
    pub(super) name: &'static str,
    pub(super) schema: &'static Value,
    is_required: bool,
}

/// The text under `key`, or an empty one.
pub(super) fn text<'a>(value: &'a Value, key: &str) -> &'a str {
    value.get(key).and_then(Value::as_str).unwrap_or_default()
}

/// The list under `key`, or an empty one.
pub(super) fn list<'a>(value: &'a Value, key: &str) -> &'a [Value] {
    value.get(key).and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

/// The name of the schema that this one refers to.
pub(super) fn target(schema: &Value) -> Option<&str> {
    schema.get("$ref")?.as_str()?.rsplit('/').next()
}

/// The alternatives of a `oneOf`, without `null`.
pub(super) fn alternatives(schema: &Value) -> impl Iterator<Item = &Value> {
    list(schema, "oneOf").iter().filter(|part| text(part, "type") != "null")
}

impl Schemas {
    pub(super) fn of_api() -> Schemas {
        let schemas = tandem_api::published_openapi().pointer("/components/schemas");
        Schemas(schemas.and_then(Value::as_object).expect("the document has schemas"))
    }

    pub(super) fn get(&self, name: &str) -> &'static Value {
        self.0.get(name).expect(name)
    }

    fn resolve(&self, schema: &'static Value) -> &'static Value {
        target(schema).map_or(schema, |name| self.get(name))
    }

    /// An object's fields, with those of flattened objects. For a choice, the fields of all alternatives.
    pub(super) fn fields(&self, schema: &'static Value) -> Vec<Field> {
        let schema = self.resolve(schema);
        let own = schema.get("properties").and_then(Value::as_object).into_iter().flatten();
        let required = list(schema, "required");
        let own = own.map(|(name, schema)| Field {
            name,
            schema,
            is_required: required.iter().any(|one| one == name),
        });
        let flattened = list(schema, "allOf").iter().flat_map(|part| self.fields(part));
        let chosen = alternatives(schema).flat_map(|part| self.fields(part));
        flattened.chain(own).chain(chosen.map(|field| Field { is_required: false, ..field })).collect()
    }

    /// The named schemas that this one uses, directly or not, in the order of their first use.
    pub(super) fn used_by(&self, schema: &'static Value, found: &mut Vec<&'static str>) {
        if let Some(name) = target(schema).filter(|name| !found.contains(name)) {
            found.push(name);
            self.used_by(self.get(name), found);
        }
        let fields = schema.get("properties").and_then(Value::as_object).into_iter().flat_map(Map::values);
        let nested = ["items", "additionalProperties"].into_iter().filter_map(|key| schema.get(key));
        for inner in list(schema, "allOf").iter().chain(fields).chain(alternatives(schema)).chain(nested) {
            self.used_by(inner, found);
        }
    }

    /// Writes a schema's description, its plain values, and its fields. `link` gives the address of a named schema.
    pub(super) fn write(&self, page: &mut Page, schema: &'static Value, link: &dyn Fn(&str) -> String) {
        page.text(text(schema, "description"));
        let values = alternatives(schema).filter(|part| part.get("enum").is_some());
        page.table(
            ["Value", "Meaning"],
            values.map(|part| [kind(part, link), text(part, "description").to_owned()]),
        );
        if let Some(example) = list(schema, "examples").first() {
            page.text(&format!("Example: `{example}`"));
        }
        self.write_fields(page, self.fields(schema), link);
    }

    pub(super) fn write_fields(&self, page: &mut Page, fields: Vec<Field>, link: &dyn Fn(&str) -> String) {
        let mut rows = Vec::new();
        fields.iter().for_each(|field| self.add_rows(&mut rows, "", field, link));
        page.table(["Field", "Type", "Meaning", "Example"], rows);
    }

    /// Adds the field's row, and rows for the fields of an object that has no named schema.
    fn add_rows(
        &self,
        rows: &mut Vec<[String; 4]>,
        prefix: &str,
        field: &Field,
        link: &dyn Fn(&str) -> String,
    ) {
        let Field { name, schema, is_required } = *field;
        let mut meaning = format!("**{}.** {}", text(schema, "title"), text(schema, "description"));
        let default =
            schema.get("default").filter(|value| value.is_number() || value.is_boolean() || is_text(value));
        if let Some(default) =
            default.filter(|_| !meaning.contains("Default") && !meaning.contains("Required"))
        {
            meaning += &format!(" Default: `{default}`.");
        }
        let mut kind = kind(schema, link);
        if schema.get("readOnly").is_some() {
            kind += ", read-only";
        } else if is_required {
            kind += ", required";
        }
        let example = list(schema, "examples").first().map(|example| format!("`{example}`"));
        let example = example.filter(|example| example.len() <= 80).unwrap_or_default();
        rows.push([format!("`{prefix}{name}`"), kind, meaning, example]);
        let inner = schema.get("items").unwrap_or(schema);
        for part in
            std::iter::once(inner).chain(alternatives(inner)).filter(|part| part.get("properties").is_some())
        {
            self.fields(part)
                .iter()
                .for_each(|inner| self.add_rows(rows, &format!("{prefix}{name}."), inner, link));
        }
    }
}

fn is_text(value: &Value) -> bool {
    value.as_str().is_some_and(|text| !text.is_empty())
}

/// Describes a schema's type in words.
pub(super) fn kind(schema: &Value, link: &dyn Fn(&str) -> String) -> String {
    if let Some(name) = target(schema) {
        return match name.strip_prefix("List_") {
            Some(item) => format!("page of [{item}]({})", link(item)),
            None => format!("[{name}]({})", link(name)),
        };
    }
    if schema.get("oneOf").is_some() {
        return alternatives(schema).map(|part| kind(part, link)).collect::<Vec<_>>().join(" or ");
    }
    if schema.get("enum").is_some() {
        return code_list(list(schema, "enum").iter().filter_map(Value::as_str));
    }
    let name = list(schema, "type").first().and_then(Value::as_str).unwrap_or(text(schema, "type"));
    let values = schema.get("additionalProperties").filter(|values| values.is_object());
    match (name, schema.get("items"), values) {
        (_, Some(items), _) => format!("list of {}", kind(items, link)),
        (_, _, Some(values)) => format!("map of {}", kind(values, link)),
        _ if text(schema, "format") == "date-time" => "RFC 3339 time".to_owned(),
        ("", ..) => "any".to_owned(),
        _ => name.to_owned(),
    }
}

/// The address of a schema on the page that is being written.
pub(super) fn on_this_page(name: &str) -> String {
    format!("#{}", name.to_lowercase())
}

/// The address of a schema among the API types. `make docs` points it at the page of the type's subject.
pub(super) fn in_api_types(name: &str) -> String {
    format!("api-types.md{}", on_this_page(name))
}
