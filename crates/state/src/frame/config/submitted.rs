//! A resource as a client submits it: only the fields that the client gave, to be merged over the stored version.
//!
//! Each field is deserialised with its declared type, so that an error points at the faulty position, and `0123` stays
//! a string where the type expects one.

use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;
use std::ops::Deref;

use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};

use super::packed::PackedFields;
use super::{AnyResource, DynResource, Kind, ResourceTable, Resources};
use crate::ids::TenantId;

/// Some or all fields of a resource.
#[derive(Debug, Clone, PartialEq)]
pub struct Submitted<T>(SubmittedFields, PhantomData<T>);

/// A [`Submitted`] without its type.
#[derive(Debug, Clone, PartialEq)]
pub struct SubmittedFields {
    kind: Kind,
    fields: PackedFields,
    /// Fields to reset to their default: those given as `null`, or with a value that the type does not serialise.
    cleared: BTreeSet<String>,
}

impl SubmittedFields {
    fn all(of: &DynResource) -> SubmittedFields {
        let (cleared, fields): (Map<_, _>, Map<_, _>) =
            of.fields().into_iter().partition(|(_, value)| value.is_null());
        let cleared = cleared.into_iter().map(|(name, _)| name).collect();
        SubmittedFields { kind: of.kind(), fields: PackedFields::of(&fields), cleared }
    }

    /// Every field that an export has.
    fn exported(one: &DynResource, with_secrets: bool) -> SubmittedFields {
        let mut one = one.boxed();
        if !with_secrets {
            one.conceal_from(super::Audience::Export);
        }
        one.omit_switched_state(&|_| false);
        SubmittedFields::all(&*one)
    }

    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// The resource's normalised key.
    pub fn key(&self) -> String {
        let info = self.kind.info();
        (info.normalize_key)(self.text(info.key).unwrap_or_default())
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
    pub fn merge_over(&self, former: Option<&DynResource>) -> serde_json::Result<Box<DynResource>> {
        let mut all = former.map(DynResource::fields).unwrap_or_default();
        all.retain(|field, _| !self.cleared.contains(field));
        all.extend(self.fields.unpack());
        (self.kind.info().from_fields)(all)
    }

    /// Takes a field from a resource that has only this one. `None` stands for `null`.
    fn add(&mut self, name: String, alone: Option<AnyResource>) -> Result<(), String> {
        if alone.is_none() {
            is_known(self.kind, &name)?;
        }
        match alone.and_then(|alone| alone.erased().fields().remove(&name)) {
            Some(value) => self.fields.push(&name, &value),
            None => drop(self.cleared.insert(name)),
        }
        Ok(())
    }

    fn entries(&self) -> impl Iterator<Item = (String, Value)> {
        self.fields.unpack().into_iter().chain(self.cleared.iter().map(|name| (name.clone(), Value::Null)))
    }
}

impl<T: ResourceTable> Submitted<T> {
    /// Submits every field of `of`.
    pub fn all(of: &T) -> Submitted<T> {
        Submitted(SubmittedFields::all(of), PhantomData)
    }

    /// An owner's resources, as an export has them.
    pub(super) fn exported(config: &Resources, owner: TenantId, with_secrets: bool) -> Vec<Submitted<T>> {
        let mut all = Vec::new();
        for one in config.owned_by(T::KIND, owner) {
            all.push(Submitted(SubmittedFields::exported(&**one, with_secrets), PhantomData));
        }
        all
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
        let alone = from.next_value_seed(Field::<T> { name: &name, of: PhantomData })?;
        self.0.add(name, alone).map_err(A::Error::custom)
    }

    pub(super) fn check<E: Error>(self) -> Result<Self, E> {
        if self.fields.contains_key(T::KEY) { Ok(self) } else { Err(E::missing_field(T::KEY)) }
    }
}

impl<T: ResourceTable> Default for Submitted<T> {
    fn default() -> Self {
        Submitted(
            SubmittedFields { kind: T::KIND, fields: PackedFields::default(), cleared: BTreeSet::new() },
            PhantomData,
        )
    }
}

impl<T> Deref for Submitted<T> {
    type Target = SubmittedFields;

    fn deref(&self) -> &SubmittedFields {
        &self.0
    }
}

/// Checks that the type has a field of this name. Errors about the `null` used as a probe are ignored.
fn is_known(kind: Kind, name: &str) -> Result<(), String> {
    let alone = Map::from_iter([(name.to_owned(), Value::Null)]);
    let why = (kind.info().from_fields)(alone).err().map(|error| error.to_string());
    why.filter(|why| why.starts_with("unknown field")).map_or(Ok(()), Err)
}

impl<T> Serialize for Submitted<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.entries())
    }
}

impl<'de, T: ResourceTable> Deserialize<'de> for Submitted<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Fields(PhantomData))
    }
}

struct Fields<T>(PhantomData<T>);

impl<'de, T: ResourceTable> Visitor<'de> for Fields<T> {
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

impl<'de, T: ResourceTable> DeserializeSeed<'de> for Field<'_, T> {
    type Value = Option<AnyResource>;

    fn deserialize<D: Deserializer<'de>>(self, value: D) -> Result<Option<AnyResource>, D::Error> {
        value.deserialize_option(self)
    }
}

impl<'de, T: ResourceTable> Visitor<'de> for Field<'_, T> {
    type Value = Option<AnyResource>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a value of {}", self.name)
    }

    fn visit_none<E: Error>(self) -> Result<Option<AnyResource>, E> {
        Ok(None)
    }

    fn visit_unit<E: Error>(self) -> Result<Option<AnyResource>, E> {
        Ok(None)
    }

    fn visit_some<D: Deserializer<'de>>(self, value: D) -> Result<Option<AnyResource>, D::Error> {
        let alone = SingleEntry { name: Some(self.name), value: Some(value) };
        Ok(Some(T::deserialize(MapAccessDeserializer::new(alone))?.into()))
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
        assert_eq!(*now.typed::<Extension>(), Extension { caller_id: String::new(), ..former });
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
        let now: &Trunk = now.typed();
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
