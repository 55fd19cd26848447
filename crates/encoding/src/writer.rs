//! The encoder.

use crate::Shape;

/// An output buffer for encoded values.
#[derive(Debug, Default)]
pub struct Writer {
    bytes: Vec<u8>,
}

/// The offset at which a value of yet unknown length starts.
#[derive(Debug, Clone, Copy)]
pub struct Mark(usize);

impl Writer {
    /// Appends to an existing buffer.
    pub fn appending_to(bytes: Vec<u8>) -> Writer {
        Writer { bytes }
    }

    pub fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    pub fn len(&self) -> usize {
        self.bytes.len()
    }

    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Writes a varint (LEB128): seven bits per byte, least significant first.
    #[inline]
    pub fn number(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }

    /// Writes a field's key: its number and wire type.
    #[inline]
    pub fn key(&mut self, number: u32, shape: Shape) {
        let shape = match shape {
            Shape::Number => 0,
            Shape::Bytes => 1,
            Shape::Variant => 2,
        };
        self.number(u64::from(number) << 2 | shape);
    }

    /// Writes length-prefixed bytes.
    pub fn bytes(&mut self, bytes: &[u8]) {
        self.number(bytes.len() as u64);
        self.raw(bytes);
    }

    /// Writes bytes without a length prefix.
    #[inline]
    pub fn raw(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Starts a length-prefixed value, which [`Writer::end`] completes.
    #[inline]
    pub fn begin(&mut self) -> Mark {
        let mark = Mark(self.bytes.len());
        self.bytes.push(0);
        mark
    }

    /// Fills in the length prefix of the value that started at the mark.
    #[inline]
    pub fn end(&mut self, Mark(at): Mark) {
        let length = self.bytes.len().saturating_sub(at + 1);
        match self.bytes.get_mut(at) {
            Some(slot) if length < 0x80 => *slot = length as u8,
            _ => self.end_long(at, length),
        }
    }

    /// One byte was reserved for the length, so a longer varint shifts the body.
    fn end_long(&mut self, at: usize, length: usize) {
        let more = varint_len(length as u64) - 1;
        if more > 0 {
            let body = at + 1..self.bytes.len();
            self.bytes.resize(self.bytes.len() + more, 0);
            self.bytes.copy_within(body, at + 1 + more);
        }
        let (mut left, last) = (length, at + more);
        for slot in self.bytes.iter_mut().take(last).skip(at) {
            *slot = left as u8 | 0x80;
            left >>= 7;
        }
        if let Some(slot) = self.bytes.get_mut(last) {
            *slot = left as u8;
        }
    }

    /// Starts a variant, which [`Writer::end_variant`] completes.
    pub fn begin_variant(&mut self, variant: u32) -> (u32, Mark) {
        let before = Mark(self.bytes.len());
        self.number(u64::from(variant) << 1 | 1);
        self.bytes.push(0);
        (variant, before)
    }

    /// Completes a variant. If all fields have their defaults, it is encoded like a unit variant, so that a unit
    /// variant can gain fields compatibly.
    pub fn end_variant(&mut self, (variant, Mark(before)): (u32, Mark)) {
        let body = before + varint_len(u64::from(variant) << 1);
        if self.bytes.len() == body + 1 {
            self.bytes.truncate(before);
            self.number(u64::from(variant) << 1);
        } else {
            self.end(Mark(body));
        }
    }
}

/// The number of bytes in a varint.
fn varint_len(number: u64) -> usize {
    let bits = u64::BITS - (number | 1).leading_zeros();
    bits.div_ceil(7) as usize
}
