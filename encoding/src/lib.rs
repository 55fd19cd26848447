//! How values become the bytes of log, snapshot, archive and RPC, and are read again.
//!
//! Every field has a number that is never used again, so a record gains a field by adding a line:
//!
//! ```
//! use tandem_encoding::{Record, decode, encode, Rules};
//!
//! #[derive(Debug, PartialEq, Record)]
//! struct Binding {
//!     #[n(1)]
//!     contact: String,
//!     /// Begins with the third rules; before they are in force it is empty.
//!     #[n(2, since = 3)]
//!     label: String,
//! }
//!
//! let bytes = encode(&Binding { contact: "sip:101@192.0.2.7".into(), label: String::new() });
//! assert_eq!(decode::<Binding>(&bytes, Rules(3)).unwrap().label, "");
//! ```
//!
//! Three properties keep replicas equal. Equal values give equal bytes: fields go in the order of their numbers, and one
//! that has its default value is not written. A reader refuses what it does not know ([`decode`]), unless it asks to skip
//! it ([`decode_skipping`], for messages between nodes). And a writer takes back to its default what begins with later
//! rules than those in force ([`Record::follow`]).
//!
//! The bytes: a field is a key (`number << 2 | shape`) and a value of that shape ([`Shape`]). All numbers are LEB128.
//!
//! It must never know: what the values mean, disks, sockets.

// The derive names this crate by its full name, here too.
extern crate self as tandem_encoding;

mod blobs;
mod lists;
mod maps;
mod net;
mod numbers;
mod reader;
mod wrappers;
mod writer;

pub use reader::{Field, Reader, Unreadable, or_absent};
pub use tandem_encoding_derive::Record;
pub use writer::Writer;

/// A version of the rules by which all replicas apply the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rules(pub u16);

/// How a reader gets over a field whose number it does not know.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    /// One number.
    Number,
    /// A length and so many bytes.
    Bytes,
    /// `variant << 1 | has_fields`; with fields, then a length and so many bytes.
    Variant,
}

/// A value that can be written and read again. Structs and enums derive it.
pub trait Record: Sized {
    /// How it is written.
    const SHAPE: Shape;
    /// How it is written as a field of a record. An `Option` is left out or written as what it holds.
    const FIELD_SHAPE: Shape = Self::SHAPE;

    /// Writes the value.
    fn put(&self, to: &mut Writer);

    /// Reads a value.
    fn take(from: &mut Reader<'_>) -> Result<Self, Unreadable>;

    /// The value of a field that is not there. `None`: the field must be there.
    fn absent() -> Option<Self> {
        None
    }

    /// Whether this is [`Record::absent`], and is not written as a field.
    fn is_absent(&self) -> bool {
        false
    }

    /// Takes back to their defaults all fields that begin with later rules than those in force. A variant can't be taken
    /// back: then it says which rules it needs.
    fn follow(&mut self, _in_force: Rules) -> Result<(), Rules> {
        Ok(())
    }

    /// Writes it as a field.
    fn put_field(&self, number: u32, to: &mut Writer) {
        if !self.is_absent() {
            to.key(number, Self::SHAPE);
            self.put(to);
        }
    }

    /// Reads it as a field.
    fn take_field(from: &mut Reader<'_>) -> Result<Self, Unreadable> {
        Self::take(from)
    }

    /// Writes the elements of a list.
    fn put_all(list: &[Self], to: &mut Writer) {
        list.iter().for_each(|element| element.put(to));
    }

    /// Reads elements up to the reader's end.
    fn take_all(from: &mut Reader<'_>) -> Result<Vec<Self>, Unreadable> {
        let mut list = Vec::new();
        while !from.is_at_end() {
            list.push(Self::take(from)?);
        }
        Ok(list)
    }
}

/// A value's bytes.
pub fn encode<T: Record>(value: &T) -> Vec<u8> {
    let mut to = Writer::default();
    value.put(&mut to);
    to.into_bytes()
}

/// The value of such bytes. What a process that follows these rules does not know is an error.
pub fn decode<T: Record>(bytes: &[u8], newest: Rules) -> Result<T, Unreadable> {
    whole(Reader::strict(bytes, newest))
}

/// The value of such bytes, without the fields that are not known.
pub fn decode_skipping<T: Record>(bytes: &[u8], newest: Rules) -> Result<T, Unreadable> {
    whole(Reader::skipping(bytes, newest))
}

fn whole<T: Record>(mut from: Reader<'_>) -> Result<T, Unreadable> {
    let value = T::take(&mut from)?;
    if from.is_at_end() { Ok(value) } else { Err(Unreadable::Malformed("bytes follow the value")) }
}

#[cfg(test)]
mod tests;
