//! The decoder. It treats its input as untrusted: it checks each length against the remaining bytes before anything is
//! allocated.

use std::collections::BTreeMap;

use crate::{ApplyVersion, Record, Shape};

/// A cursor over encoded bytes.
#[derive(Debug, Clone)]
pub struct Reader<'a> {
    bytes: &'a [u8],
    newest: ApplyVersion,
    skips_unknown: bool,
    /// The number of the previous field. Field numbers must strictly increase.
    last_field: u32,
    renumbering: Option<&'a BTreeMap<u32, u32>>,
}

/// A field's key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Field {
    pub number: u32,
    pub shape: Shape,
}

/// A decoding error.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The input ends in the middle of a value.
    #[error("unexpected end of data")]
    Short,
    /// No encoder produces this input.
    #[error("{0}")]
    Malformed(&'static str),
    /// A newer release wrote the input.
    #[error("{of} has a field {number}, which this release does not know: install a newer one")]
    UnknownField {
        /// The record's name.
        of: &'static str,
        number: u32,
    },
    /// A newer release wrote the input.
    #[error("{of} has a variant {number}, which this release does not know: install a newer one")]
    UnknownVariant {
        /// The enum's name.
        of: &'static str,
        number: u32,
    },
    /// A field without a default is missing.
    #[error("{of} lacks its required field {number}")]
    Missing {
        /// The record's name.
        of: &'static str,
        number: u32,
    },
}

impl<'a> Reader<'a> {
    /// A reader that rejects unknown fields.
    pub fn strict(bytes: &'a [u8], newest: ApplyVersion) -> Reader<'a> {
        Reader { bytes, newest, skips_unknown: false, last_field: 0, renumbering: None }
    }

    /// A reader that skips unknown fields.
    pub fn skipping(bytes: &'a [u8], newest: ApplyVersion) -> Reader<'a> {
        Reader { skips_unknown: true, ..Reader::strict(bytes, newest) }
    }

    /// A reader of another cluster's data. The type of an ID looks up its new value in [`Reader::renumbering`].
    #[must_use]
    pub fn renumbered(self, renumbering: Option<&'a BTreeMap<u32, u32>>) -> Reader<'a> {
        Reader { renumbering, ..self }
    }

    pub fn renumbering(&self) -> Option<&'a BTreeMap<u32, u32>> {
        self.renumbering
    }

    pub fn is_at_end(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Whether the reader knows the fields that version `since` introduced. A test build lowers `newest` to act as an
    /// older release.
    pub fn knows(&self, since: u16) -> bool {
        since <= self.newest.0
    }

    /// Reads a varint, which must be in its shortest form.
    #[inline]
    pub fn number(&mut self) -> Result<u64, DecodeError> {
        // Fast path: nearly all varints are one byte.
        if let Some((digit @ 0..0x80, rest)) = self.bytes.split_first() {
            self.bytes = rest;
            return Ok(u64::from(*digit));
        }
        self.long_number()
    }

    fn long_number(&mut self) -> Result<u64, DecodeError> {
        let mut number = 0_u64;
        for (at, byte) in self.bytes.iter().enumerate().take(10) {
            let low = u64::from(byte & 0x7f);
            let shift = 7 * at;
            if low << shift >> shift != low || (*byte == 0 && at > 0) {
                return Err(DecodeError::Malformed("a number is not in its shortest form"));
            }
            number |= low << shift;
            if byte & 0x80 == 0 {
                self.bytes = self.bytes.get(at + 1..).unwrap_or_default();
                return Ok(number);
            }
        }
        Err(if self.bytes.len() < 10 {
            DecodeError::Short
        } else {
            DecodeError::Malformed("a number is too long")
        })
    }

    /// Reads length-prefixed bytes.
    #[inline]
    pub fn bytes(&mut self) -> Result<&'a [u8], DecodeError> {
        let length = usize::try_from(self.number()?).map_err(|_| DecodeError::Short)?;
        let (found, rest) = self.bytes.split_at_checked(length).ok_or(DecodeError::Short)?;
        self.bytes = rest;
        Ok(found)
    }

    /// Consumes all remaining bytes.
    pub fn rest(&mut self) -> &'a [u8] {
        std::mem::take(&mut self.bytes)
    }

    /// Returns a reader for the next length-prefixed value.
    #[inline]
    pub fn inner(&mut self) -> Result<Reader<'a>, DecodeError> {
        Ok(Reader { bytes: self.bytes()?, last_field: 0, ..*self })
    }

    /// Reads a variant's number, and returns it with a reader for the variant's fields.
    pub fn variant(&mut self) -> Result<(u32, Reader<'a>), DecodeError> {
        let number = self.number()?;
        let fields =
            if number & 1 == 1 { self.inner()? } else { Reader { bytes: &[], last_field: 0, ..*self } };
        if number & 1 == 1 && fields.is_at_end() {
            return Err(DecodeError::Malformed("a variant is marked as having fields but has none"));
        }
        let number = u32::try_from(number >> 1);
        Ok((number.map_err(|_| DecodeError::Malformed("a variant's number is too large"))?, fields))
    }

    /// Reads the next field's key. Returns `None` at the end of the record.
    #[inline]
    pub fn field(&mut self) -> Result<Option<Field>, DecodeError> {
        if self.is_at_end() {
            return Ok(None);
        }
        let key = self.number()?;
        let shape = match key & 3 {
            0 => Shape::Number,
            1 => Shape::Bytes,
            2 => Shape::Variant,
            _ => return Err(DecodeError::Malformed("a field has an unknown wire type")),
        };
        let number = u32::try_from(key >> 2);
        let number = number.map_err(|_| DecodeError::Malformed("a field's number is too large"))?;
        if number <= self.last_field {
            return Err(DecodeError::Malformed("fields are out of order"));
        }
        self.last_field = number;
        Ok(Some(Field { number, shape }))
    }

    /// Reads a field's value, after checking its wire type.
    pub fn value<T: Record>(&mut self, field: Field) -> Result<T, DecodeError> {
        if field.shape != T::FIELD_SHAPE {
            return Err(DecodeError::Malformed("a field has the wrong wire type"));
        }
        T::take_field(self)
    }

    /// Skips an unknown field, or fails if the reader is strict.
    pub fn unknown(&mut self, of: &'static str, field: Field) -> Result<(), DecodeError> {
        if !self.skips_unknown {
            return Err(DecodeError::UnknownField { of, number: field.number });
        }
        self.skip(field.shape)
    }

    /// The number of values of this shape that follow, up to `max`. Counting stops at malformed input.
    pub(crate) fn count_values(&self, shape: Shape, max: usize) -> usize {
        let mut ahead = self.clone();
        (0..max).take_while(|_| !ahead.is_at_end() && ahead.skip(shape).is_ok()).count()
    }

    fn skip(&mut self, shape: Shape) -> Result<(), DecodeError> {
        match shape {
            Shape::Number => self.number().map(drop),
            Shape::Bytes => self.bytes().map(drop),
            Shape::Variant => self.variant().map(drop),
        }
    }
}

/// The decoded value of a field, or its default if it was omitted.
pub fn or_absent<T: Record>(found: Option<T>, of: &'static str, number: u32) -> Result<T, DecodeError> {
    found.or_else(T::absent).ok_or(DecodeError::Missing { of, number })
}
