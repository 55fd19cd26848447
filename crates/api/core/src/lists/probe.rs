//! Looks into a value through its `Serialize` implementation, without rendering it. So a search sees exactly the names
//! and values of the JSON, for any type.

use std::fmt::{Error as Stop, Write as _};

use serde::Serialize;
use serde::ser::{self, Serializer};

use super::text::Needle;

/// Where a text occurs first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Found {
    Nowhere,
    InField,
    /// In an object inside a field.
    Nested,
}

/// The names of fields that are not searched.
type Hidden = [&'static [&'static str]; 2];

/// Searches the values, never the names of fields.
pub(crate) fn find_text<T: Serialize>(value: &T, needle: &mut Needle, hidden: Hidden) -> Found {
    let mut probe = Probe::new(Goal::Text { needle, hidden });
    match value.serialize(&mut probe) {
        Ok(()) => Found::Nowhere,
        Err(Stop) => probe.found,
    }
}

/// Appends the JSON of the field at `path`, or nothing if it is missing.
pub(crate) fn write_field<T: Serialize + ?Sized>(value: &T, path: &[String], json: &mut Vec<u8>) {
    // A probe ends with `Stop` once it has its answer, and writing to memory cannot fail.
    if path.is_empty() {
        let _ = serde_json::to_writer(json, value);
    } else {
        let _ = value.serialize(&mut Probe::new(Goal::Field { path, json }));
    }
}

enum Goal<'a> {
    Text {
        needle: &'a mut Needle,
        hidden: Hidden,
    },
    Field {
        path: &'a [String],
        json: &'a mut Vec<u8>,
    },
    /// The text of a map's key.
    Key(&'a mut String),
}

struct Probe<'a> {
    goal: Goal<'a>,
    /// The number of objects around the current value.
    depth: usize,
    found: Found,
    /// The key of the current map entry.
    key: String,
}

type Step = Result<(), Stop>;

impl<'a> Probe<'a> {
    fn new(goal: Goal<'a>) -> Probe<'a> {
        Probe { goal, depth: 0, found: Found::Nowhere, key: String::new() }
    }

    fn text(&mut self, text: &str) -> Step {
        match &mut self.goal {
            Goal::Text { needle, .. } => {
                if needle.is_in(text) {
                    self.found = if self.depth > 1 { Found::Nested } else { Found::InField };
                    return Err(Stop);
                }
            }
            Goal::Key(key) => key.push_str(text),
            Goal::Field { .. } => {}
        }
        Ok(())
    }

    fn number(&mut self, number: impl std::fmt::Display) -> Step {
        if let Goal::Key(key) = &mut self.goal { write!(key, "{number}") } else { Ok(()) }
    }

    fn element<T: Serialize + ?Sized>(&mut self, value: &T) -> Step {
        if matches!(self.goal, Goal::Text { .. }) { value.serialize(self) } else { Ok(()) }
    }

    fn member<T: Serialize + ?Sized>(&mut self, name: &str, value: &T) -> Step {
        match &mut self.goal {
            Goal::Text { hidden, .. } => {
                if self.depth == 0 && hidden.iter().any(|names| names.contains(&name)) {
                    return Ok(());
                }
                self.depth += 1;
                value.serialize(&mut *self)?;
                self.depth -= 1;
                Ok(())
            }
            Goal::Field { path, json } => match path.split_first() {
                Some((first, rest)) if first == name => {
                    write_field(value, rest, json);
                    Err(Stop)
                }
                _ => Ok(()),
            },
            Goal::Key(_) => Ok(()),
        }
    }

    /// Enters the object that holds the fields of an enum's variant.
    fn enter(&mut self, variant: &str) -> Step {
        self.depth += 1;
        if let Goal::Field { path, .. } = &mut self.goal {
            let whole: &'a [String] = path;
            *path = whole.split_first().filter(|(first, _)| *first == variant).ok_or(Stop)?.1;
        }
        Ok(())
    }
}

macro_rules! numbers {
    ($($method:ident $type:ty),*) => {
        $(fn $method(self, number: $type) -> Step {
            self.number(number)
        })*
    };
}

impl Serializer for &mut Probe<'_> {
    type Ok = ();
    type Error = Stop;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    numbers!(serialize_bool bool, serialize_f32 f32, serialize_f64 f64);
    numbers!(serialize_i8 i8, serialize_i16 i16, serialize_i32 i32, serialize_i64 i64, serialize_i128 i128);
    numbers!(serialize_u8 u8, serialize_u16 u16, serialize_u32 u32, serialize_u64 u64, serialize_u128 u128);

    fn serialize_char(self, c: char) -> Step {
        self.text(c.encode_utf8(&mut [0; 4]))
    }

    fn serialize_str(self, text: &str) -> Step {
        self.text(text)
    }

    fn serialize_bytes(self, _: &[u8]) -> Step {
        Ok(())
    }

    fn serialize_none(self) -> Step {
        Ok(())
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Step {
        value.serialize(self)
    }

    fn serialize_unit(self) -> Step {
        Ok(())
    }

    fn serialize_unit_struct(self, _: &'static str) -> Step {
        Ok(())
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Step {
        self.text(variant)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Step {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Step {
        self.member(variant, value)
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Self, Stop> {
        Ok(self)
    }

    fn serialize_tuple(self, _: usize) -> Result<Self, Stop> {
        Ok(self)
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Self, Stop> {
        Ok(self)
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Self, Stop> {
        self.enter(variant)?;
        Ok(self)
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Self, Stop> {
        Ok(self)
    }

    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Self, Stop> {
        Ok(self)
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Self, Stop> {
        self.enter(variant)?;
        Ok(self)
    }
}

/// Implements the trait of a compound value. `leaves` is the number of objects that end with it.
macro_rules! compound {
    ($trait:ident, $method:ident($($name:ident)?) => $visit:ident, leaves $levels:literal) => {
        impl ser::$trait for &mut Probe<'_> {
            type Ok = ();
            type Error = Stop;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &'static str,)? value: &T) -> Step {
                self.$visit($($name,)? value)
            }

            fn end(self) -> Step {
                self.depth -= $levels;
                Ok(())
            }
        }
    };
}

compound!(SerializeSeq, serialize_element() => element, leaves 0);
compound!(SerializeTuple, serialize_element() => element, leaves 0);
compound!(SerializeTupleStruct, serialize_field() => element, leaves 0);
compound!(SerializeTupleVariant, serialize_field() => element, leaves 1);
compound!(SerializeStruct, serialize_field(name) => member, leaves 0);
compound!(SerializeStructVariant, serialize_field(name) => member, leaves 1);

impl ser::SerializeMap for &mut Probe<'_> {
    type Ok = ();
    type Error = Stop;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Step {
        self.key.clear();
        key.serialize(&mut Probe::new(Goal::Key(&mut self.key)))
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Step {
        let key = std::mem::take(&mut self.key);
        let step = self.member(&key, value);
        self.key = key;
        step
    }

    fn end(self) -> Step {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[derive(Serialize)]
    #[serde(rename_all = "snake_case")]
    enum Target {
        Voicemail,
        Extension(&'static str),
        Queue { name: &'static str },
    }

    #[derive(Serialize)]
    struct Sample {
        targets: [Target; 3],
        first: Target,
        second: Target,
        #[serde(rename = "pin")]
        secret: &'static str,
        #[serde(flatten)]
        more: BTreeMap<&'static str, BTreeMap<u8, Option<&'static str>>>,
    }

    fn sample() -> Sample {
        Sample {
            targets: [Target::Queue { name: "sales" }, Target::Extension("101"), Target::Voicemail],
            first: Target::Extension("102"),
            second: Target::Queue { name: "support" },
            secret: "4711",
            more: BTreeMap::from([("keys", BTreeMap::from([(1, None), (2, Some("park"))]))]),
        }
    }

    #[test]
    fn a_field_is_what_the_json_has_at_its_path() {
        let whole = serde_json::to_value(sample()).unwrap();
        let paths = "targets targets.queue first first.extension first.queue second second.queue.name pin secret \
                     keys.2 keys.1 keys.3 pin.x";
        for path in paths.split(' ') {
            let mut json = Vec::new();
            write_field(&sample(), &path.split('.').map(str::to_owned).collect::<Vec<_>>(), &mut json);
            let written = serde_json::from_slice::<serde_json::Value>(&json).ok();
            assert_eq!(written.as_ref(), tandem_billing::csv::at_path(&whole, path), "{path}");
        }
    }

    #[test]
    fn a_search_skips_hidden_fields_and_tells_whether_a_match_is_nested() {
        let find = |text: &str| find_text(&sample(), &mut Needle::new(text), [&["pin"], &[]]);
        assert_eq!(["sales", "101", "park"].map(find), [Found::Nested; 3]);
        assert_eq!(find("voicemail"), Found::InField);
        assert_eq!(["4711", "queue", "keys"].map(find), [Found::Nowhere; 3]);
    }
}
