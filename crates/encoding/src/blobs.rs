//! The encoding of strings and byte buffers.

use bytes::Bytes;

use crate::{DecodeError, Reader, Record, Shape, Writer};

impl Record for String {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        to.bytes(self.as_bytes());
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let text = std::str::from_utf8(from.bytes()?);
        text.map(str::to_owned).map_err(|_| DecodeError::Malformed("a string is not valid UTF-8"))
    }

    fn absent() -> Option<Self> {
        Some(String::new())
    }

    fn is_absent(&self) -> bool {
        self.is_empty()
    }
}

impl Record for Bytes {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        to.bytes(self);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        from.bytes().map(Bytes::copy_from_slice)
    }

    fn absent() -> Option<Self> {
        Some(Bytes::new())
    }

    fn is_absent(&self) -> bool {
        self.is_empty()
    }
}
