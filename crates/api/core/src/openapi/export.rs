//! Gives the response of `GET /v1/config` schemas of its own, because it can contain fields that are otherwise
//! write-only.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

const SCHEMAS: &str = "#/components/schemas/";
/// The type of a password of which Tandem stores only a hash. No export contains one.
const NEVER_STORED: &str = "Clear";

pub(super) fn describe(document: &mut Value) {
    let Some(Value::Object(schemas)) = document.pointer_mut("/components/schemas") else { return };
    let mut with_secrets = BTreeMap::new();
    has_secret("ConfigFile", schemas, &mut with_secrets);
    with_secrets.retain(|_, has_one| *has_one);
    let with_secrets: Vec<String> = with_secrets.into_keys().collect();
    for name in &with_secrets {
        let copy = schemas.get(name).map(|schema| exported(name, schema.clone(), &with_secrets));
        schemas.extend(copy.map(|copy| (format!("Exported{name}"), copy)));
    }
    schemas.sort_keys();
    if let Some(responses) = document.pointer_mut("/paths/~1v1~1config/get/responses") {
        reveal(responses, &with_secrets);
    }
}

/// Whether a schema has a write-only field, directly or in a nested object. `known` gets the answer for each schema
/// that it reaches.
fn has_secret(name: &str, schemas: &Map<String, Value>, known: &mut BTreeMap<String, bool>) -> bool {
    if let Some(has_one) = known.get(name) {
        return *has_one;
    }
    // A schema can refer to itself.
    known.insert(name.to_owned(), false);
    let (mut has_one, mut parts) = (false, Vec::from_iter(schemas.get(name)));
    while let Some(part) = parts.pop() {
        has_one |= part.get("writeOnly").is_some();
        has_one |= target_of(part).is_some_and(|target| has_secret(target, schemas, known));
        parts.extend(part.as_array().into_iter().flatten());
        parts.extend(part.as_object().into_iter().flat_map(Map::values));
    }
    known.insert(name.to_owned(), has_one);
    has_one
}

/// The name of the schema that this one refers to.
fn target_of(schema: &Value) -> Option<&str> {
    schema.get("$ref")?.as_str()?.strip_prefix(SCHEMAS)
}

fn exported(name: &str, mut schema: Value, with_secrets: &[String]) -> Value {
    reveal(&mut schema, with_secrets);
    if let Value::Object(schema) = &mut schema {
        let description =
            format!("`{name}` in an export. With `with_secrets`, it includes the stored secrets.");
        schema.insert("description".to_owned(), description.into());
    }
    schema
}

/// Makes the stored secrets readable, and points references to the exported schemas.
fn reveal(value: &mut Value, with_secrets: &[String]) {
    let target = target_of(value);
    if target == Some(NEVER_STORED) {
        return;
    }
    let with_secret = with_secrets.iter().find(|name| Some(name.as_str()) == target);
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| reveal(item, with_secrets)),
        Value::Object(schema) => {
            if let Some(name) = with_secret {
                schema.insert("$ref".to_owned(), format!("{SCHEMAS}Exported{name}").into());
            }
            schema.shift_remove("writeOnly");
            schema.values_mut().for_each(|part| reveal(part, with_secrets));
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tandem_state::config::*;
    use utoipa::ToSchema;

    use super::{NEVER_STORED, Value, target_of};
    use crate::openapi::committed;

    const MARKER: &str = "48151623";

    /// The schema that a field refers to, also if it is optional or a list.
    fn target(field: &Value) -> Option<&str> {
        let choices = field["oneOf"].as_array().into_iter().flatten();
        [field, &field["items"]].into_iter().chain(choices).find_map(target_of)
    }

    fn fields_of(schema: &str) -> impl Iterator<Item = (&'static String, &'static Value)> + use<> {
        committed()["components"]["schemas"][schema]["properties"].as_object().into_iter().flatten()
    }

    fn is_write_only(field: &Value) -> bool {
        field.to_string().contains("writeOnly")
    }

    /// For each stored secret of a schema, an object that has only this secret.
    fn samples(schema: &str) -> Vec<Value> {
        let of_field = |(name, field): (&String, &Value)| {
            let values = match target(field) {
                Some(NEVER_STORED) => Vec::new(),
                _ if is_write_only(field) && field["type"] == "object" => vec![json!({"key": MARKER})],
                _ if is_write_only(field) => vec![json!(MARKER)],
                Some("Secret") if name == "password_hash" => Vec::new(),
                target => {
                    assert_ne!(target, Some("Secret"), "give {schema}.{name} `#[schema(write_only)]`");
                    target.map(samples).unwrap_or_default()
                }
            };
            let wrap = |value: Value| if field["type"] == "array" { json!([value]) } else { value };
            values.into_iter().map(|value| json!({name.as_str(): wrap(value)})).collect::<Vec<Value>>()
        };
        fields_of(schema).flat_map(of_field).collect()
    }

    /// Returns the number of secrets that it has checked.
    fn check_secrets<T: Resource>() -> usize {
        let schema = <T as ToSchema>::name();
        for (name, _) in fields_of(&schema).filter(|(_, field)| is_write_only(field)) {
            assert!(T::MARKED.write_only.contains(&name.as_str()), "give {schema}.{name} `#[field(secret)]`");
        }
        let samples = samples(&schema);
        for sample in &samples {
            let mut resource: T = serde_json::from_value(sample.clone()).unwrap();
            assert!(json!(resource).to_string().contains(MARKER), "{schema} does not export {sample}");
            resource.conceal(Audience::Administrator);
            assert!(
                !json!(resource).to_string().contains(MARKER),
                "give {sample} of {schema} `#[field(secret)]`"
            );
        }
        samples.len()
    }

    #[test]
    fn each_secret_of_the_apply_file_is_write_only_hidden_and_redacted() {
        let mut checked = check_secrets::<Tenant>();
        macro_rules! check {
            ($($number:tt $list:ident $type:ident since $since:tt,)*) => {
                $(checked += check_secrets::<$type>();)*
            };
        }
        tandem_state::for_each_tenant_resource!(check);
        tandem_state::for_each_provider_resource!(check);
        assert!(checked >= 25, "only {checked} secrets");
    }

    #[test]
    fn a_stored_secret_is_write_only_except_in_an_export() {
        let field =
            |schema: &str, name: &str| &committed()["components"]["schemas"][schema]["properties"][name];
        assert_eq!(field("Device", "secret")["writeOnly"], true);
        assert_eq!(field("ExportedDevice", "secret").get("writeOnly"), None);
        assert_eq!(field("ExportedUser", "password")["writeOnly"], true);
        assert_eq!(
            field("ExportedTenantFile", "devices")["items"]["$ref"],
            "#/components/schemas/ExportedDevice"
        );
        let export = &committed()["paths"]["/v1/config"]["get"]["responses"]["200"]["content"];
        assert_eq!(export["application/json"]["schema"]["$ref"], "#/components/schemas/ExportedConfigFile");
    }
}
