//! The encoding of integers and booleans. Signed integers use zigzag encoding: 0, -1, 1, -2.

use crate::{DecodeError, Reader, Record, Shape, Writer};

macro_rules! number {
    ($kind:ident $($more:tt)*) => {
        impl Record for $kind {
            const SHAPE: Shape = Shape::Number;

            fn put(&self, to: &mut Writer) {
                to.number(u64::from(*self));
            }

            fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                <$kind>::try_from(from.number()?).map_err(|_| DecodeError::Malformed("a number is too large"))
            }

            fn absent() -> Option<Self> {
                Some(0)
            }

            fn is_absent(&self) -> bool {
                *self == 0
            }

            $($more)*
        }
    };
}

number!(u16);
number!(u32);
number!(u64);
// A list of `u8` is encoded as raw bytes.
number!(u8
    fn put_all(list: &[Self], to: &mut Writer) {
        to.raw(list);
    }

    fn take_all(from: &mut Reader<'_>) -> Result<Vec<Self>, DecodeError> {
        Ok(from.rest().to_vec())
    }
);

impl Record for i64 {
    const SHAPE: Shape = Shape::Number;

    fn put(&self, to: &mut Writer) {
        to.number((self << 1 ^ self >> 63).cast_unsigned());
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let number = from.number()?;
        Ok((number >> 1).cast_signed() ^ -(number & 1).cast_signed())
    }

    fn absent() -> Option<Self> {
        Some(0)
    }

    fn is_absent(&self) -> bool {
        *self == 0
    }
}

impl Record for bool {
    const SHAPE: Shape = Shape::Number;

    fn put(&self, to: &mut Writer) {
        to.number(u64::from(*self));
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match from.number()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(DecodeError::Malformed("a boolean is neither 0 nor 1")),
        }
    }

    fn absent() -> Option<Self> {
        Some(false)
    }

    fn is_absent(&self) -> bool {
        !*self
    }
}

/// Random values such as IDs: always 16 bytes, because a varint would not be shorter.
impl Record for u128 {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        to.bytes(&self.to_be_bytes());
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let bytes = from.bytes()?.try_into();
        bytes.map(u128::from_be_bytes).map_err(|_| DecodeError::Malformed("an ID is not 16 bytes long"))
    }

    fn absent() -> Option<Self> {
        Some(0)
    }

    fn is_absent(&self) -> bool {
        *self == 0
    }
}
