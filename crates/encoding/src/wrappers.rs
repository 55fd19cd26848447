//! The encoding of `Option`, `Box`, `Arc` and `Result`.

use std::sync::Arc;

use crate::reader::or_absent;
use crate::{ApplyVersion, DecodeError, Reader, Record, Shape, Writer};

/// As a field, `None` is omitted and `Some` is encoded as its inner value, even a default one. Elsewhere, an option is
/// a list of zero or one elements.
impl<T: Record> Record for Option<T> {
    const SHAPE: Shape = Shape::Bytes;
    const FIELD_SHAPE: Shape = T::SHAPE;

    fn put(&self, to: &mut Writer) {
        let begun = to.begin();
        self.iter().for_each(|value| value.put(to));
        to.end(begun);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut from = from.inner()?;
        let value = if from.is_at_end() { None } else { Some(T::take(&mut from)?) };
        if from.is_at_end() {
            Ok(value)
        } else {
            Err(DecodeError::Malformed("an option has more than one value"))
        }
    }

    fn absent() -> Option<Self> {
        Some(None)
    }

    fn is_absent(&self) -> bool {
        self.is_none()
    }

    fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
        self.as_mut().map_or(Ok(()), |value| value.downgrade(version))
    }

    fn shift_times(&mut self, by_ms: i64) {
        self.iter_mut().for_each(|value| value.shift_times(by_ms));
    }

    fn conceal(&mut self, from: crate::Audience) {
        self.iter_mut().for_each(|value| value.conceal(from));
    }

    fn put_field(&self, number: u32, to: &mut Writer) {
        if let Some(value) = self {
            to.key(number, T::SHAPE);
            value.put(to);
        }
    }

    fn take_field(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        T::take(from).map(Some)
    }
}

macro_rules! pointer {
    ($pointer:ident, $to_change:expr $(, $more:ident)*) => {
        impl<T: Record $(+ $more)*> Record for $pointer<T> {
            const SHAPE: Shape = T::SHAPE;
            const FIELD_SHAPE: Shape = T::FIELD_SHAPE;

            fn put(&self, to: &mut Writer) {
                T::put(self, to);
            }

            fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                T::take(from).map($pointer::new)
            }

            fn absent() -> Option<Self> {
                T::absent().map($pointer::new)
            }

            fn is_absent(&self) -> bool {
                T::is_absent(self)
            }

            fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
                $to_change(self).downgrade(version)
            }

            fn shift_times(&mut self, by_ms: i64) {
                $to_change(self).shift_times(by_ms);
            }

            fn conceal(&mut self, from: crate::Audience) {
                $to_change(self).conceal(from);
            }

            fn put_field(&self, number: u32, to: &mut Writer) {
                T::put_field(self, number, to);
            }

            fn take_field(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                T::take_field(from).map($pointer::new)
            }
        }
    };
}

pointer!(Box, Box::as_mut);
pointer!(Arc, Arc::make_mut, Clone);

/// Variant 1 is `Ok`, 2 is `Err`.
impl<T: Record, E: Record> Record for Result<T, E> {
    const SHAPE: Shape = Shape::Variant;

    fn put(&self, to: &mut Writer) {
        let begun = to.begin_variant(if self.is_ok() { 1 } else { 2 });
        match self {
            Ok(value) => value.put_field(1, to),
            Err(error) => error.put_field(1, to),
        }
        to.end_variant(begun);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (variant, mut fields) = from.variant()?;
        match variant {
            1 => take_only_field(&mut fields).map(Ok),
            2 => take_only_field(&mut fields).map(Err),
            number => Err(DecodeError::UnknownVariant { of: "Result", number }),
        }
    }

    fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
        match self {
            Ok(value) => value.downgrade(version),
            Err(error) => error.downgrade(version),
        }
    }
}

/// Decodes the only field of a `Result` variant.
fn take_only_field<T: Record>(from: &mut Reader<'_>) -> Result<T, DecodeError> {
    let mut found = None;
    while let Some(field) = from.field()? {
        match field.number {
            1 => found = Some(from.value(field)?),
            _ => from.unknown("Result", field)?,
        }
    }
    or_absent(found, "Result", 1)
}
