//! The part of a load that can collide with other tenants: hosts, logins, DIDs, MAC addresses and trunks.
//!
//! A dry run cannot apply the whole tenant, because its call flows name prompts that are not uploaded.

use serde_json::{Map, Value, json};

use super::Changes;

const TENANT_FIELDS: [&str; 4] = ["domain", "currency", "domain_aliases", "shared_hosts"];
const EXTENSION_FIELDS: [&str; 4] = ["number", "password", "password_digest", "logins"];
const DEVICE_FIELDS: [&str; 4] = ["mac", "vendor", "model", "extension"];

fn only(fields: &Map<String, Value>, names: &[&str]) -> Map<String, Value> {
    let kept = fields.iter().filter(|(name, _)| names.contains(&name.as_str()));
    kept.map(|(name, value)| (name.clone(), value.clone())).collect()
}

/// An apply file with those of the changes. Each DID leads to `extension`, which the tenant has or gets.
pub(super) fn file(name: &str, changes: &Changes, extension: Option<&Value>) -> Value {
    let of = |list: &str| -> Vec<&Map<String, Value>> {
        changes.iter().filter(|((own, _), _)| *own == list).map(|(_, fields)| fields).collect()
    };
    let reduced = |list: &str, names: &[&str]| -> Value {
        of(list).into_iter().map(|fields| Value::Object(only(fields, names))).collect()
    };
    let did = |fields: &Map<String, Value>| {
        let (number, extension) = (fields.get("number")?, extension?);
        number.as_str()?.starts_with('+').then(|| json!({"number": number, "to": {"extension": extension}}))
    };
    let mut tenant = of("").first().map(|fields| only(fields, &TENANT_FIELDS)).unwrap_or_default();
    tenant.insert("name".to_owned(), json!(name));
    tenant.insert("extensions".to_owned(), reduced("extensions", &EXTENSION_FIELDS));
    tenant.insert("devices".to_owned(), reduced("devices", &DEVICE_FIELDS));
    tenant.insert("numbers".to_owned(), of("numbers").into_iter().filter_map(did).collect());
    json!({"tenants": [tenant], "trunks": of("trunks")})
}
