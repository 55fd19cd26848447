//! Where records are read from. Nothing that stands in the bytes is believed: no length is given memory before so many
//! bytes are there.

use crate::{Record, Rules, Shape};

/// Bytes that are read from the front.
#[derive(Debug, Clone)]
pub struct Reader<'a> {
    bytes: &'a [u8],
    newest: Rules,
    skips: bool,
    /// The last field's number: fields come in the order of their numbers, each once.
    last: u32,
}

/// A field's key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Field {
    /// Which.
    pub number: u32,
    /// How its value is written.
    pub shape: Shape,
}

/// Why bytes are not the value that was asked for.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unreadable {
    /// They end within a value.
    #[error("it ends early")]
    Short,
    /// They are none that a writer makes.
    #[error("{0}")]
    Malformed(&'static str),
    /// A later release wrote them.
    #[error("{of} has a field {number}, which this release does not know: install a newer one")]
    UnknownField {
        /// The record.
        of: &'static str,
        /// The field's number.
        number: u32,
    },
    /// A later release wrote them.
    #[error("{of} has a variant {number}, which this release does not know: install a newer one")]
    UnknownVariant {
        /// The enum.
        of: &'static str,
        /// The variant's number.
        number: u32,
    },
    /// A field that has no default is not there.
    #[error("{of} has no field {number}")]
    Missing {
        /// The record.
        of: &'static str,
        /// The field's number.
        number: u32,
    },
}

impl<'a> Reader<'a> {
    /// Refuses what is not known.
    pub fn strict(bytes: &'a [u8], newest: Rules) -> Reader<'a> {
        Reader { bytes, newest, skips: false, last: 0 }
    }

    /// Skips fields that are not known.
    pub fn skipping(bytes: &'a [u8], newest: Rules) -> Reader<'a> {
        Reader { skips: true, ..Reader::strict(bytes, newest) }
    }

    /// Everything was read.
    pub fn is_at_end(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Whether what begins with these rules is known. A test build passes for an older release by knowing less.
    pub fn knows(&self, since: u16) -> bool {
        since <= self.newest.0
    }

    /// A number in its shortest form.
    pub fn number(&mut self) -> Result<u64, Unreadable> {
        // Nearly all are of one digit.
        if let Some((digit @ 0..0x80, rest)) = self.bytes.split_first() {
            self.bytes = rest;
            return Ok(u64::from(*digit));
        }
        self.long_number()
    }

    fn long_number(&mut self) -> Result<u64, Unreadable> {
        let mut number = 0_u64;
        for (at, byte) in self.bytes.iter().enumerate().take(10) {
            let low = u64::from(byte & 0x7f);
            let place = 7 * at;
            if low << place >> place != low || (*byte == 0 && at > 0) {
                return Err(Unreadable::Malformed("a number is not in its shortest form"));
            }
            number |= low << place;
            if byte & 0x80 == 0 {
                self.bytes = self.bytes.get(at + 1..).unwrap_or_default();
                return Ok(number);
            }
        }
        Err(if self.bytes.len() < 10 {
            Unreadable::Short
        } else {
            Unreadable::Malformed("a number is too long")
        })
    }

    /// Bytes with their length before them.
    pub fn bytes(&mut self) -> Result<&'a [u8], Unreadable> {
        let length = usize::try_from(self.number()?).map_err(|_| Unreadable::Short)?;
        let (found, rest) = self.bytes.split_at_checked(length).ok_or(Unreadable::Short)?;
        self.bytes = rest;
        Ok(found)
    }

    /// Everything that is left.
    pub fn rest(&mut self) -> &'a [u8] {
        std::mem::take(&mut self.bytes)
    }

    /// A reader of what stands under the next length.
    pub fn inner(&mut self) -> Result<Reader<'a>, Unreadable> {
        Ok(Reader { bytes: self.bytes()?, last: 0, ..*self })
    }

    /// The next variant's number, and a reader of its fields.
    pub fn variant(&mut self) -> Result<(u32, Reader<'a>), Unreadable> {
        let number = self.number()?;
        let fields = if number & 1 == 1 { self.inner()? } else { Reader { bytes: &[], last: 0, ..*self } };
        if number & 1 == 1 && fields.is_at_end() {
            return Err(Unreadable::Malformed("a variant has fields, and none of them"));
        }
        let number = u32::try_from(number >> 1);
        Ok((number.map_err(|_| Unreadable::Malformed("a variant's number is too large"))?, fields))
    }

    /// The next field's key.
    pub fn field(&mut self) -> Result<Option<Field>, Unreadable> {
        if self.is_at_end() {
            return Ok(None);
        }
        let key = self.number()?;
        let shape = match key & 3 {
            0 => Shape::Number,
            1 => Shape::Bytes,
            2 => Shape::Variant,
            _ => return Err(Unreadable::Malformed("a field is of no known shape")),
        };
        let number = u32::try_from(key >> 2);
        let number = number.map_err(|_| Unreadable::Malformed("a field's number is too large"))?;
        if number <= self.last {
            return Err(Unreadable::Malformed("fields are out of order"));
        }
        self.last = number;
        Ok(Some(Field { number, shape }))
    }

    /// The value of a field.
    pub fn value<T: Record>(&mut self, field: Field) -> Result<T, Unreadable> {
        if field.shape != T::FIELD_SHAPE {
            return Err(Unreadable::Malformed("a field is of another shape"));
        }
        T::take_field(self)
    }

    /// Gets over a field whose number is not known, if it may.
    pub fn unknown(&mut self, of: &'static str, field: Field) -> Result<(), Unreadable> {
        if !self.skips {
            return Err(Unreadable::UnknownField { of, number: field.number });
        }
        match field.shape {
            Shape::Number => self.number().map(drop),
            Shape::Bytes => self.bytes().map(drop),
            Shape::Variant => self.variant().map(drop),
        }
    }
}

/// A field's value, or the one of a field that is not there.
pub fn or_absent<T: Record>(found: Option<T>, of: &'static str, number: u32) -> Result<T, Unreadable> {
    found.or_else(T::absent).ok_or(Unreadable::Missing { of, number })
}
