//! Decides which fields a repeated load changes: those that have changed at the source, and not in Tandem.
//!
//! The tenant's stored report has two short hashes for each loaded field: of the source's value, and of the value that
//! the API showed after the load. The API hides secrets, so the load names each one that it replaces.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use crate::writer::hash;

/// The hash of a value that is not set.
const BLANK: &str = "-";
const SECRET_FIELDS: [&str; 3] = ["password", "password_digest", "pin"];

fn is_blank(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
        Value::Bool(true) | Value::Number(_) => false,
    }
}

pub(super) fn short(hash: &str) -> String {
    hash.chars().take(8).collect()
}

fn print(name: &str, value: Option<&Value>) -> String {
    // An empty `allow` bars all PSTN calls, and none bars no call.
    value
        .filter(|value| !is_blank(value) || (name.ends_with("/allow") && value.is_array()))
        .map_or(BLANK.to_owned(), |value| short(&hash(format!("{name}{value}"))))
}

/// The number of passwords and PINs in a field.
fn secrets(field: &str, value: &Value) -> usize {
    match value {
        _ if SECRET_FIELDS.contains(&field) => usize::from(!is_blank(value)),
        Value::Array(items) => items.iter().map(|item| secrets("", item)).sum(),
        Value::Object(fields) => fields.iter().map(|(field, value)| secrets(field, value)).sum(),
        _ => 0,
    }
}

/// `SOURCE:TANDEM` by the name of a field, such as `extensions/101/name`, or of a file.
#[derive(Default)]
pub(super) struct Fingerprints(pub(super) BTreeMap<String, String>);

/// The fields of one resource that a load sends, and those that it leaves because both sides have changed them.
#[derive(Default)]
pub(super) struct Merged {
    pub(super) send: Map<String, Value>,
    pub(super) conflicts: Vec<String>,
    /// The sent fields that replace a secret which the API hides, so that an edit of it may be lost.
    pub(super) replaced_secrets: Vec<String>,
}

impl Fingerprints {
    pub(super) fn get(&self, name: &str) -> Option<(&str, &str)> {
        self.0.get(name)?.split_once(':')
    }

    pub(super) fn set(&mut self, name: &str, source: &str, tandem: &str) {
        self.0.insert(name.to_owned(), format!("{source}:{tandem}"));
    }

    fn fields(&self, resource: &str) -> Vec<String> {
        let start = format!("{resource}/");
        self.0
            .range(start.clone()..)
            .map_while(|(name, _)| Some(name.strip_prefix(&start)?.to_owned()))
            .collect()
    }

    /// `present` is the resource in Tandem, and `is_frozen` names the fields whose source is not known. Notes the
    /// source's values, so that a conflict is reported once.
    pub(super) fn merge(
        &mut self,
        resource: &str,
        source: &Map<String, Value>,
        present: Option<&Value>,
        is_frozen: &dyn Fn(&str) -> bool,
    ) -> Merged {
        let (mut merged, known) = (Merged::default(), self.fields(resource));
        let gone = known.iter().filter(|field| !source.contains_key(*field));
        for field in source.keys().chain(gone) {
            let (name, value) = (format!("{resource}/{field}"), source.get(field));
            let (now, here) =
                (print(&name, value), print(&name, present.and_then(|present| present.get(field))));
            let (before, loaded) = self.get(&name).unwrap_or((BLANK, BLANK));
            let is_new = known.is_empty() && present.is_none();
            if !is_new && (now == before || is_frozen(field)) {
                continue;
            }
            let loaded = loaded.to_owned();
            if known.is_empty() || (present.is_some() && here == loaded) {
                merged.send.insert(field.clone(), value.cloned().unwrap_or_default());
                let count = |value: Option<&Value>| value.map_or(0, |value| secrets(field, value));
                let is_hidden = count(value) > count(present.and_then(|present| present.get(field)));
                if is_hidden && present.is_some() && !known.is_empty() {
                    merged.replaced_secrets.push(field.clone());
                }
            } else {
                merged.conflicts.push(field.clone());
            }
            self.set(&name, &now, &loaded);
        }
        // These fields are valid only together.
        if merged.conflicts.iter().any(|field| field == "steps") {
            merged.send.shift_remove("start");
        }
        if merged.send.contains_key("logins") && source.contains_key("password") {
            merged.send.extend(
                ["password", "password_digest"]
                    .map(|field| (field.to_owned(), source.get(field).cloned().unwrap_or_default())),
            );
        }
        merged
    }

    /// Notes how Tandem shows the fields that were sent.
    pub(super) fn confirm<'a>(
        &mut self,
        resource: &str,
        fields: impl Iterator<Item = &'a String>,
        present: Option<&Value>,
    ) {
        for field in fields {
            let name = format!("{resource}/{field}");
            let (source, here) = (
                self.get(&name).map_or(BLANK, |both| both.0).to_owned(),
                print(&name, present.and_then(|one| one.get(field))),
            );
            if source == BLANK && here == BLANK {
                self.0.remove(&name);
            } else {
                self.set(&name, &source, &here);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Loads the source over `tandem`, and returns the fields in conflict.
    fn load(prints: &mut Fingerprints, source: Value, tandem: &mut Option<Value>) -> Vec<String> {
        let merged = prints
            .merge("extensions/101", source.as_object().unwrap(), tandem.as_ref(), &|field| field == "music");
        for (field, value) in &merged.send {
            tandem.get_or_insert(json!({}))[field] = value.clone();
        }
        prints.confirm("extensions/101", merged.send.keys(), tandem.as_ref());
        merged.conflicts
    }

    #[test]
    fn a_hidden_secret_that_a_later_load_replaces_is_named() {
        let (mut prints, shown) = (Fingerprints::default(), json!({"number": "101"}));
        let mut replaced = |digest: &str, present: Option<&Value>| {
            let source = json!({"number": "101", "password_digest": {"md5": digest}});
            let merged = prints.merge("extensions/101", source.as_object().unwrap(), present, &|_| false);
            prints.confirm("extensions/101", merged.send.keys(), Some(&shown));
            merged.replaced_secrets
        };
        assert!(replaced("a", None).is_empty() && replaced("a", Some(&shown)).is_empty());
        assert_eq!(replaced("b", Some(&shown)), ["password_digest"]);
    }

    #[test]
    fn a_phone_that_loses_its_routes_at_the_source_loses_them_here() {
        let (prints, tandem) = (&mut Fingerprints::default(), &mut None);
        load(prints, json!({"name": "Ann", "allow": null}), tandem);
        load(prints, json!({"name": "Ann", "allow": []}), tandem);
        assert_eq!(tandem.as_ref().unwrap()["allow"], json!([]));
    }

    #[test]
    fn only_a_change_at_the_source_is_loaded_and_never_over_an_edit() {
        let (prints, tandem) = (&mut Fingerprints::default(), &mut None);
        let first = json!({"name": "Ann", "group": "a", "email": "a@b", "allow": null, "music": "jazz"});
        assert!(load(prints, first.clone(), tandem).is_empty());
        let edited =
            json!({"name": "Anne", "group": "a", "email": "a@b", "allow": ["domestic"], "music": "jazz"});
        *tandem = Some(edited.clone());
        assert_eq!((load(prints, first, tandem), &*tandem), (Vec::new(), &Some(edited)));
        let second = json!({"name": "Annie", "group": "b", "allow": null, "music": null});
        assert_eq!(load(prints, second.clone(), tandem), ["name"]);
        assert_eq!(
            *tandem,
            Some(
                json!({"name": "Anne", "group": "b", "email": null, "allow": ["domestic"], "music": "jazz"})
            )
        );
        assert!(load(prints, second.clone(), tandem).is_empty());
        *tandem = None;
        assert_eq!((load(prints, second, tandem), &*tandem), (Vec::new(), &None));
    }
}
