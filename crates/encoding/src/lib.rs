//! The binary serialisation format of the Raft log, snapshots, the archive and RPC.
//!
//! Every field has a number that is never reused, so adding a field is backward compatible. Here `label` is empty until
//! the cluster runs state machine version 3:
//!
//! ```
//! use tandem_encoding::{ApplyVersion, Record, decode, encode};
//!
//! #[derive(Debug, PartialEq, Record)]
//! struct Binding { #[n(1)] contact: String, #[n(2, since = 3)] label: String }
//!
//! let bytes = encode(&Binding { contact: "sip:101@192.0.2.7".into(), label: String::new() });
//! assert_eq!(decode::<Binding>(&bytes, ApplyVersion(3)).unwrap().label, "");
//! ```
//!
//! Three properties keep replicas identical:
//!
//! - Equal values give equal bytes: fields are written in order of their numbers, and default values are omitted.
//! - [`decode`] rejects unknown fields. Only [`decode_skipping`], for messages between nodes, skips them.
//! - [`Record::downgrade`] resets fields that are newer than the cluster's state machine version to their defaults.
//!
//! A field is encoded as a key (`number << 2 | shape`) and a value of that [`Shape`]. All integers are LEB128.
//!
//! This crate never knows disks, sockets or the meaning of the values.

// The derive macro refers to `::tandem_encoding`, also within this crate.
extern crate self as tandem_encoding;

mod blobs;
mod lists;
mod maps;
mod marks;
mod net;
mod numbers;
mod reader;
mod wrappers;
mod writer;

pub use marks::{Audience, Dialled, FileHashes, MarkedFields, NumberVisitor, Numbers, is_set};
pub use reader::{DecodeError, Field, Reader, or_absent};
pub use tandem_encoding_derive::Record;
pub use writer::Writer;

/// The state machine version: it selects how all replicas apply the Raft log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ApplyVersion(pub u16);

/// The wire type of a value. It lets a reader skip an unknown field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// One varint.
    Number,
    /// Length-prefixed bytes.
    Bytes,
    /// `variant << 1 | has_fields`, followed by length-prefixed fields if there are any.
    Variant,
}

/// A value that can be encoded and decoded. Structs and enums derive it.
pub trait Record: Sized {
    const SHAPE: Shape;
    /// The wire type as a field of a record. An `Option` field is omitted, or encoded as its inner value.
    const FIELD_SHAPE: Shape = Self::SHAPE;
    /// A struct's fields with `#[field(…)]`.
    const MARKED: MarkedFields = MarkedFields::NONE;

    /// Encodes the value.
    fn put(&self, to: &mut Writer);

    /// Decodes a value.
    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError>;

    /// The value of an omitted field, or `None` if the field is required.
    fn absent() -> Option<Self> {
        None
    }

    /// Whether this value equals [`Record::absent`], and is therefore omitted as a field.
    fn is_absent(&self) -> bool {
        false
    }

    /// Downgrades the value to a state machine version: resets all newer fields to their defaults. A newer variant
    /// cannot be reset, so the error is the version that it requires.
    fn downgrade(&mut self, _version: ApplyVersion) -> Result<(), ApplyVersion> {
        Ok(())
    }

    /// Moves every point in time that the value contains, so that durations and deadlines survive a step of the clock.
    /// The type for times overrides it. Keys of maps, and fields marked `#[calendar_date]`, stay as they are.
    #[inline]
    fn shift_times(&mut self, _by_ms: i64) {}

    /// Resets each field that this audience must not see, at any depth.
    #[inline]
    fn conceal(&mut self, _from: Audience) {}

    /// Gives each omitted field that is `kept` its former value, and removes those that are given empty.
    fn keep_omitted(&mut self, _former: Option<&Self>) {}

    /// Resets each `personal` field.
    fn erase_personal(&mut self) {}

    /// The first field `for_operators` that is given, and differs from its former value.
    fn operators_change(&self, _former: Option<&Self>) -> Option<&'static str> {
        None
    }

    /// The hashes in the `file` fields.
    fn marked_files(&self) -> Vec<[u8; 32]> {
        Vec::new()
    }

    /// Moves each `deadline`.
    fn shift_deadlines(&mut self, _by_ms: i64) {}

    /// Visits the numbers in the `dialled` fields, each with its field's path after `prefix`.
    fn visit_numbers<'a>(&'a self, _prefix: &str, _visit: NumberVisitor<'a, '_>) {}

    /// Encodes the value as a field, with its key.
    fn put_field(&self, number: u32, to: &mut Writer) {
        if !self.is_absent() {
            to.key(number, Self::SHAPE);
            self.put(to);
        }
    }

    /// Decodes the value of a field.
    fn take_field(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Self::take(from)
    }

    /// Encodes the elements of a list.
    fn put_all(list: &[Self], to: &mut Writer) {
        list.iter().for_each(|element| element.put(to));
    }

    /// Decodes list elements until the reader is exhausted.
    fn take_all(from: &mut Reader<'_>) -> Result<Vec<Self>, DecodeError> {
        let mut list = Vec::with_capacity(from.count_values(Self::SHAPE, RESERVED_ELEMENTS_MAX));
        while !from.is_at_end() {
            list.push(Self::take(from)?);
        }
        Ok(list)
    }
}

/// The most list elements that are allocated before they are decoded. The limit keeps malformed input from reserving
/// much memory.
const RESERVED_ELEMENTS_MAX: usize = 16;

/// The initial size of the output buffer. Most events and messages fit, so it rarely has to grow.
const INITIAL_CAPACITY: usize = 256;

/// Encodes a value.
pub fn encode<T: Record>(value: &T) -> Vec<u8> {
    encode_with_capacity(value, INITIAL_CAPACITY)
}

/// Encodes a value whose approximate size is known, so that the buffer need not grow.
pub fn encode_with_capacity<T: Record>(value: &T, capacity: usize) -> Vec<u8> {
    let mut to = Writer::appending_to(Vec::with_capacity(capacity));
    value.put(&mut to);
    to.into_bytes()
}

/// Decodes a value. A field or variant that is unknown in version `newest` is an error.
pub fn decode<T: Record>(bytes: &[u8], newest: ApplyVersion) -> Result<T, DecodeError> {
    decode_exact(Reader::strict(bytes, newest))
}

/// Decodes a value, and skips fields that are unknown in version `newest`.
pub fn decode_skipping<T: Record>(bytes: &[u8], newest: ApplyVersion) -> Result<T, DecodeError> {
    decode_exact(Reader::skipping(bytes, newest))
}

fn decode_exact<T: Record>(mut from: Reader<'_>) -> Result<T, DecodeError> {
    let value = T::take(&mut from)?;
    if from.is_at_end() { Ok(value) } else { Err(DecodeError::Malformed("trailing bytes after the value")) }
}

#[cfg(test)]
mod tests;
