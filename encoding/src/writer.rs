//! Where records are written to.

use crate::Shape;

/// Bytes that grow at their end.
#[derive(Debug, Default)]
pub struct Writer {
    bytes: Vec<u8>,
}

/// Where something of unknown length began.
#[derive(Debug, Clone, Copy)]
pub struct Mark(usize);

impl Writer {
    /// Goes on after what is there.
    pub fn after(bytes: Vec<u8>) -> Writer {
        Writer { bytes }
    }

    /// What was written.
    pub fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    /// Bytes so far.
    pub fn len(&self) -> usize {
        self.bytes.len()
    }

    /// Nothing was written.
    pub fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// A number: seven bits a byte, the lowest first.
    pub fn number(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.bytes.push(number as u8);
    }

    /// What comes before a field's value.
    pub fn key(&mut self, number: u32, shape: Shape) {
        let shape = match shape {
            Shape::Number => 0,
            Shape::Bytes => 1,
            Shape::Variant => 2,
        };
        self.number(u64::from(number) << 2 | shape);
    }

    /// Bytes with their length before them.
    pub fn bytes(&mut self, bytes: &[u8]) {
        self.number(bytes.len() as u64);
        self.raw(bytes);
    }

    /// Bytes as they are.
    pub fn raw(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// What follows, up to [`Writer::end`], gets its length before it.
    pub fn begin(&mut self) -> Mark {
        let mark = Mark(self.bytes.len());
        self.bytes.push(0);
        mark
    }

    /// Ends what was begun.
    pub fn end(&mut self, Mark(at): Mark) {
        let length = self.bytes.len().saturating_sub(at + 1);
        // The place that was left is for one digit: what follows makes room for more.
        let more = digits(length as u64) - 1;
        let body = at + 1..self.bytes.len();
        self.bytes.resize(self.bytes.len() + more, 0);
        self.bytes.copy_within(body, at + 1 + more);
        let (mut left, last) = (length, at + more);
        for place in self.bytes.iter_mut().take(last).skip(at) {
            *place = left as u8 | 0x80;
            left >>= 7;
        }
        if let Some(place) = self.bytes.get_mut(last) {
            *place = left as u8;
        }
    }

    /// Begins a variant with fields. [`Writer::end_variant`] ends it.
    pub fn begin_variant(&mut self, variant: u32) -> (u32, Mark) {
        let before = Mark(self.bytes.len());
        self.number(u64::from(variant) << 1 | 1);
        self.bytes.push(0);
        (variant, before)
    }

    /// Ends a variant. One whose fields all have their defaults is written as one without any, so that it may gain some.
    pub fn end_variant(&mut self, (variant, Mark(before)): (u32, Mark)) {
        let body = before + digits(u64::from(variant) << 1);
        if self.bytes.len() == body + 1 {
            self.bytes.truncate(before);
            self.number(u64::from(variant) << 1);
        } else {
            self.end(Mark(body));
        }
    }
}

/// Digits of a number.
fn digits(number: u64) -> usize {
    let bits = u64::BITS - (number | 1).leading_zeros();
    bits.div_ceil(7) as usize
}
