//! Compact forms of the entries of an apply file, which can have hundreds of thousands. A parsed JSON object or a
//! [`ConfigChange`] takes ten times the memory of its text.

use serde_json::{Map, Value};
use tandem_encoding::{ApplyVersion, decode, encode};

use super::ConfigChange;
use crate::tables::NEWEST_APPLY_VERSION;

/// The members of a JSON object. Each name and value is preceded by its length and a colon. A string value is a quote
/// and its unescaped text, and any other value is JSON.
#[derive(Debug, Clone, Default)]
pub(super) struct PackedFields(String);

impl PackedFields {
    pub(super) fn of(fields: &Map<String, Value>) -> PackedFields {
        let mut packed = PackedFields::default();
        fields.iter().for_each(|(name, value)| packed.push(name, value));
        packed
    }

    pub(super) fn push(&mut self, name: &str, value: &Value) {
        let value = value.as_str().map_or_else(|| value.to_string(), |text| format!("\"{text}"));
        let member = format!("{}:{name}{}:{value}", name.len(), value.len());
        self.0.reserve_exact(member.len());
        self.0.push_str(&member);
    }

    pub(super) fn contains_key(&self, name: &str) -> bool {
        self.members().any(|(own, _)| own == name)
    }

    /// The value of a member that is a string.
    pub(super) fn text(&self, name: &str) -> Option<&str> {
        self.members().find(|(own, _)| *own == name)?.1.strip_prefix('"')
    }

    pub(super) fn unpack(&self) -> Map<String, Value> {
        let value = |packed: &str| match packed.strip_prefix('"') {
            Some(text) => Value::from(text),
            None => serde_json::from_str(packed).unwrap_or_default(),
        };
        self.members().map(|(name, packed)| (name.to_owned(), value(packed))).collect()
    }

    fn members(&self) -> impl Iterator<Item = (&str, &str)> {
        let mut rest = self.0.as_str();
        std::iter::from_fn(move || {
            let (name, tail) = split_part(rest)?;
            let (value, tail) = split_part(tail)?;
            rest = tail;
            Some((name, value))
        })
    }
}

fn split_part(packed: &str) -> Option<(&str, &str)> {
    let (length, rest) = packed.split_once(':')?;
    rest.split_at_checked(length.parse().ok()?)
}

impl PartialEq for PackedFields {
    fn eq(&self, other: &PackedFields) -> bool {
        self.unpack() == other.unpack()
    }
}

/// A change as the Raft log encodes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PackedChange(Box<[u8]>);

impl PackedChange {
    pub(super) fn of(change: &ConfigChange) -> PackedChange {
        PackedChange(encode(change).as_slice().into())
    }

    /// The encoded size in bytes.
    pub fn size(&self) -> usize {
        self.0.len()
    }

    /// `None` if no node could read the change from the log either.
    pub fn unpack(&self) -> Option<ConfigChange> {
        decode(&self.0, ApplyVersion(NEWEST_APPLY_VERSION)).ok()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::config::Extension;
    use crate::config::apply_file::ApplyFile;
    use crate::config::diff::plan_packed;
    use crate::config::submitted::Submitted;
    use crate::fixture::*;

    #[test]
    fn any_object_comes_back_as_it_was() {
        let object = json!({"a:1": "\"3:é\n", "": "", "list": ["x", {"y": null}], "count": 7, "on": true});
        let packed = PackedFields::of(object.as_object().unwrap());
        assert_eq!(Value::Object(packed.unpack()), object);
        assert_eq!(["a:1", "", "count"].map(|name| packed.text(name)), [Some("\"3:é\n"), Some(""), None]);
    }

    #[test]
    fn a_parsed_and_planned_file_takes_under_six_times_its_size() {
        let one = |n: u32| json!({"number": n.to_string(), "name": format!("Person {n}"), "password": "plum-kettle-4711"});
        let extensions: Value = (10_000..11_000).map(one).collect();
        let text = json!({"tenants": [{"name": "acme", "extensions": extensions}]}).to_string();
        let file: ApplyFile = serde_json::from_str(&text).unwrap();
        let plan = plan_packed(&file, &started(), false, &FakeEnv).unwrap();
        assert_eq!(plan.changes.len(), 1_000);
        let fields = PackedFields::of(one(10_000).as_object().unwrap()).0.capacity();
        let parsed = 1_000 * (size_of::<Submitted<Extension>>() + fields);
        let planned: usize = plan.changes.iter().map(|change| size_of_val(change) + change.size()).sum();
        assert!(parsed + planned < 6 * text.len(), "{parsed} + {planned} for {}", text.len());
    }
}
