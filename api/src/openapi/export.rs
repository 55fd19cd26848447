//! Gives the response of `GET /v1/config` schemas of its own, because it can contain fields that are otherwise
//! write-only.

use serde_json::Value;

const SCHEMAS: &str = "#/components/schemas/";
/// The schemas of an export that contain a secret, directly or in a nested object.
const WITH_SECRETS: &[&str] = &[
    "Calendar",
    "CdrFeed",
    "ConfigFile",
    "Crm",
    "Device",
    "Extension",
    "HepCollector",
    "Login",
    "MailOauth",
    "MailRelay",
    "NumberSupplier",
    "ObjectStore",
    "PaymentGateway",
    "PushService",
    "MicrosoftApp",
    "RedirectService",
    "SmsGateway",
    "SpeechService",
    "StirShaken",
    "StreamToken",
    "TenantFile",
    "Trunk",
    "IdentityProvider",
    "Webhook",
    "User",
];
/// The type of a password of which Tandem stores only a hash. No export contains one.
const NEVER_STORED: &str = "Clear";

pub(super) fn describe(document: &mut Value) {
    if let Some(Value::Object(schemas)) = document.pointer_mut("/components/schemas") {
        for &name in WITH_SECRETS {
            let copy = schemas.get(name).map(|schema| exported(name, schema.clone()));
            schemas.extend(copy.map(|copy| (format!("Exported{name}"), copy)));
        }
        schemas.sort_keys();
    }
    if let Some(responses) = document.pointer_mut("/paths/~1v1~1config/get/responses") {
        reveal(responses);
    }
}

fn exported(name: &str, mut schema: Value) -> Value {
    reveal(&mut schema);
    if let Value::Object(schema) = &mut schema {
        let description =
            format!("`{name}` in an export. With `with_secrets`, it includes the stored secrets.");
        schema.insert("description".to_owned(), description.into());
    }
    schema
}

/// Makes the stored secrets readable, and points references to the exported schemas.
fn reveal(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(reveal),
        Value::Object(schema) => {
            let target = schema.get("$ref").and_then(|path| path.as_str()?.strip_prefix(SCHEMAS));
            if target == Some(NEVER_STORED) {
                return;
            }
            if let Some(name) = WITH_SECRETS.iter().copied().find(|name| Some(*name) == target) {
                schema.insert("$ref".to_owned(), format!("{SCHEMAS}Exported{name}").into());
            }
            schema.shift_remove("writeOnly");
            schema.values_mut().for_each(reveal);
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use crate::openapi::committed;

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
