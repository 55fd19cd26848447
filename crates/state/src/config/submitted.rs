//! A resource as a client submits it: only the fields that the client gave, to be merged over the stored version.
//!
//! Each field is deserialised with its declared type, so that an error points at the faulty position, and `0123` stays
//! a string where the type expects one.

use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;

use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};

use super::Resource;
use super::packed::PackedFields;

/// Some or all fields of a resource.
#[derive(Debug, Clone, PartialEq)]
pub struct Submitted<T> {
    fields: PackedFields,
    /// Fields to reset to their default: those given as `null`, or with a value that the type does not serialise.
    cleared: BTreeSet<String>,
    of: PhantomData<T>,
}

impl<T: Resource> Submitted<T> {
    /// Submits every field of `of`.
    pub fn all(of: &T) -> Submitted<T> {
        let (cleared, fields): (Map<_, _>, Map<_, _>) =
            fields(of).into_iter().partition(|(_, value)| value.is_null());
        let fields = PackedFields::of(&fields);
        Submitted { fields, cleared: cleared.into_iter().map(|(name, _)| name).collect(), of: PhantomData }
    }

    /// The resource's normalised key.
    pub fn key(&self) -> String {
        T::normalize_key(self.text(T::KEY).unwrap_or_default())
    }

    /// Whether the field was submitted, with a value or as `null`.
    pub fn has(&self, field: &str) -> bool {
        self.fields.contains_key(field) || self.cleared.contains(field)
    }

    /// The value of a string field.
    pub fn text(&self, field: &str) -> Option<&str> {
        self.fields.text(field)
    }

    /// Merges the submitted fields over the stored version. Omitted fields keep their values.
    pub fn merge_over(&self, former: Option<&T>) -> Result<T, serde_json::Error> {
        let mut all = former.map(fields).unwrap_or_default();
        all.retain(|field, _| !self.cleared.contains(field));
        all.extend(self.fields.unpack());
        serde_json::from_value(Value::Object(all))
    }

    /// Deserialises the value of one field.
    pub(super) fn read<'de, A: MapAccess<'de>>(
        &mut self,
        name: String,
        from: &mut A,
    ) -> Result<(), A::Error> {
        if self.has(&name) {
            return Err(A::Error::custom(format!("{name} is given twice")));
        }
        let alone: Option<T> = from.next_value_seed(Field { name: &name, of: PhantomData })?;
        if alone.is_none() {
            is_known::<T>(&name).map_err(A::Error::custom)?;
        }
        match alone.and_then(|alone| fields(&alone).remove(&name)) {
            Some(value) => self.fields.push(&name, &value),
            None => drop(self.cleared.insert(name)),
        }
        Ok(())
    }

    pub(super) fn check<E: Error>(self) -> Result<Self, E> {
        if self.fields.contains_key(T::KEY) { Ok(self) } else { Err(E::missing_field(T::KEY)) }
    }
}

impl<T> Default for Submitted<T> {
    fn default() -> Self {
        Submitted { fields: PackedFields::default(), cleared: BTreeSet::new(), of: PhantomData }
    }
}

/// Checks that `T` has a field of this name. Errors about the `null` used as a probe are ignored.
fn is_known<T: Resource>(name: &str) -> Result<(), String> {
    let alone = Value::Object(Map::from_iter([(name.to_owned(), Value::Null)]));
    let why = serde_json::from_value::<T>(alone).err().map(|error| error.to_string());
    why.filter(|why| why.starts_with("unknown field")).map_or(Ok(()), Err)
}

fn fields<T: Resource>(of: &T) -> Map<String, Value> {
    match serde_json::to_value(of) {
        Ok(Value::Object(fields)) => fields,
        Ok(_) | Err(_) => Map::new(),
    }
}

impl<T> Serialize for Submitted<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let cleared = self.cleared.iter().map(|name| (name.clone(), Value::Null));
        serializer.collect_map(self.fields.unpack().into_iter().chain(cleared))
    }
}

impl<'de, T: Resource> Deserialize<'de> for Submitted<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Fields(PhantomData))
    }
}

struct Fields<T>(PhantomData<T>);

impl<'de, T: Resource> Visitor<'de> for Fields<T> {
    type Value = Submitted<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the fields of a {}", T::NOUN)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Submitted<T>, A::Error> {
        let mut given = Submitted::default();
        while let Some(name) = map.next_key()? {
            given.read(name, &mut map)?;
        }
        given.check()
    }
}

/// Deserialises a value as a resource that has only this field. Gives `None` for `null`.
struct Field<'a, T> {
    name: &'a str,
    of: PhantomData<T>,
}

impl<'de, T: Resource> DeserializeSeed<'de> for Field<'_, T> {
    type Value = Option<T>;

    fn deserialize<D: Deserializer<'de>>(self, value: D) -> Result<Option<T>, D::Error> {
        value.deserialize_option(self)
    }
}

impl<'de, T: Resource> Visitor<'de> for Field<'_, T> {
    type Value = Option<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a value of {}", self.name)
    }

    fn visit_none<E: Error>(self) -> Result<Option<T>, E> {
        Ok(None)
    }

    fn visit_unit<E: Error>(self) -> Result<Option<T>, E> {
        Ok(None)
    }

    fn visit_some<D: Deserializer<'de>>(self, value: D) -> Result<Option<T>, D::Error> {
        let alone = SingleEntry { name: Some(self.name), value: Some(value) };
        T::deserialize(MapAccessDeserializer::new(alone)).map(Some)
    }
}

/// A map with one entry.
struct SingleEntry<'a, D> {
    name: Option<&'a str>,
    value: Option<D>,
}

impl<'de, D: Deserializer<'de>> MapAccess<'de> for SingleEntry<'_, D> {
    type Error = D::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, D::Error> {
        self.name.take().map(|name| seed.deserialize(name.into_deserializer())).transpose()
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, D::Error> {
        let value = self.value.take().ok_or_else(|| D::Error::custom("a field has no value"))?;
        seed.deserialize(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Device, Extension, Trunk};
    use crate::fixture::extension;

    #[test]
    fn omitted_fields_keep_their_values() {
        let former = Extension { name: "Ann".into(), caller_id: "+44".into(), ..extension("101") };
        let given: Submitted<Extension> =
            serde_json::from_str(r#"{"number": "101", "caller_id": ""}"#).unwrap();
        let now = given.merge_over(Some(&former)).unwrap();
        assert_eq!(now, Extension { caller_id: String::new(), ..former });
        assert_eq!(serde_json::to_string(&given).unwrap(), r#"{"number":"101","caller_id":""}"#);
    }

    #[test]
    fn a_null_field_is_reset_to_its_default() {
        let text =
            r#"{"name": "a", "proxy": "sips:a.example", "srtp": true, "codecs": ["PCMA"], "channels": 3}"#;
        let former: Trunk = serde_json::from_str(text).unwrap();
        let text = r#"{"name":"a","channels":null,"codecs":null,"srtp":false}"#;
        let given: Submitted<Trunk> = serde_json::from_str(text).unwrap();
        let now = given.merge_over(Some(&former)).unwrap();
        assert_eq!(
            (now.srtp, now.codecs.len(), now.channels, &*now.proxy),
            (false, 0, None, "sips:a.example")
        );
        // The CLI serialises it again to send it to the API.
        let again = serde_json::to_string(&given).unwrap();
        assert_eq!(serde_json::from_str::<Submitted<Trunk>>(&again).unwrap(), given);
        assert!(serde_json::from_str::<Submitted<Trunk>>(r#"{"name":"a","nmae":null}"#).is_err());
    }

    #[test]
    fn a_key_is_normalized() {
        let given: Submitted<Device> = serde_json::from_str(r#"{"mac": "00:15:65:AA:BB:CC"}"#).unwrap();
        assert_eq!(given.key(), "001565aabbcc");
    }

    #[test]
    fn errors_name_the_field() {
        let why = |text: &str| serde_json::from_str::<Submitted<Extension>>(text).unwrap_err().to_string();
        assert!(why(r#"{"number": "1", "nmae": ""}"#).starts_with("unknown field `nmae`"));
        assert!(why(r#"{"name": "x"}"#).starts_with("missing field `number`"));
        assert!(why(r#"{"number": "1", "number": "2"}"#).starts_with("number is given twice"));
        assert!(why(r#"{"number": 1}"#).contains("expected a string"));
    }
}
