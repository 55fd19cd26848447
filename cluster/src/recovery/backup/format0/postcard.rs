//! A reader for postcard's wire format. Integers are LEB128, and an enum starts with the index of its variant. A
//! string, list or map starts with its length. Struct fields follow each other without names or numbers.

use std::net::{IpAddr, SocketAddr};

/// Why data of format 0 cannot be decoded.
#[derive(Debug, thiserror::Error)]
#[error("format 0: {0}")]
pub(crate) struct Malformed(pub(super) &'static str);

impl Malformed {
    pub(super) const UNKNOWN_VARIANT: Malformed = Malformed("an enum has an unknown variant");
    const TOO_LARGE: Malformed = Malformed("an integer is too large");
    const TRUNCATED: Malformed = Malformed("a value is truncated");
}

/// A value that format 0 stores.
pub(super) trait Decode: Sized {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed>;
}

/// The bytes that remain to be read.
pub(super) struct Input<'a>(&'a [u8]);

impl<'a> Input<'a> {
    pub(super) fn new(bytes: &'a [u8]) -> Self {
        Input(bytes)
    }

    pub(super) fn read<T: Decode>(&mut self) -> Result<T, Malformed> {
        T::decode(self)
    }

    /// Reads past a value that is not migrated.
    pub(super) fn skip<T: Decode>(&mut self) -> Result<(), Malformed> {
        T::decode(self).map(drop)
    }

    pub(super) fn variant(&mut self) -> Result<u32, Malformed> {
        self.read()
    }

    /// Returns `value` if no bytes remain.
    pub(super) fn finish<T>(self, value: T) -> Result<T, Malformed> {
        if self.0.is_empty() { Ok(value) } else { Err(Malformed("bytes follow a value")) }
    }

    fn varint(&mut self) -> Result<u128, Malformed> {
        let mut number = 0;
        for shift in (0..u128::BITS).step_by(7) {
            let byte: u8 = self.read()?;
            number |= u128::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(number);
            }
        }
        Err(Malformed::TOO_LARGE)
    }
}

impl<const N: usize> Decode for [u8; N] {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        let (bytes, rest) = from.0.split_first_chunk().ok_or(Malformed::TRUNCATED)?;
        from.0 = rest;
        Ok(*bytes)
    }
}

impl Decode for u8 {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        from.read().map(|[byte]: [u8; 1]| byte)
    }
}

macro_rules! varints {
    ($($type:ty),*) => {$(
        impl Decode for $type {
            fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
                from.varint()?.try_into().map_err(|_| Malformed::TOO_LARGE)
            }
        }
    )*};
}

varints!(u16, u32, u64, usize);

impl Decode for u128 {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        from.varint()
    }
}

/// Zigzag encoded.
impl Decode for i64 {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        let zigzag: u64 = from.read()?;
        Ok((zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed())
    }
}

impl Decode for bool {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        match from.read::<u8>()? {
            0 => Ok(false),
            1 => Ok(true),
            _ => Err(Malformed::UNKNOWN_VARIANT),
        }
    }
}

impl Decode for String {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        String::from_utf8(from.read()?).map_err(|_| Malformed("a string is not UTF-8"))
    }
}

impl<T: Decode> Decode for Option<T> {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        from.read::<bool>()?.then(|| from.read()).transpose()
    }
}

impl<T: Decode> Decode for Box<T> {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        from.read().map(Box::new)
    }
}

/// Also a set, or a map as a list of pairs. Memory grows with the elements read, not with the declared length.
impl<T: Decode> Decode for Vec<T> {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        (0..from.read::<usize>()?).map(|_| from.read()).collect()
    }
}

impl Decode for SocketAddr {
    fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
        let ip = match from.variant()? {
            0 => IpAddr::from(from.read::<[u8; 4]>()?),
            1 => IpAddr::from(from.read::<[u8; 16]>()?),
            _ => return Err(Malformed::UNKNOWN_VARIANT),
        };
        Ok(SocketAddr::new(ip, from.read()?))
    }
}

macro_rules! tuples {
    ($(($($element:ident),*))*) => {$(
        impl<$($element: Decode),*> Decode for ($($element,)*) {
            fn decode(from: &mut Input<'_>) -> Result<Self, Malformed> {
                Ok(($(from.read::<$element>()?,)*))
            }
        }
    )*};
}

tuples!((A, B)(A, B, C)(A, B, C, D));
