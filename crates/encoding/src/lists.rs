//! The encoding of lists, arrays and tuples. Use tuples only as map keys, because a tuple cannot gain a field.

use std::sync::Arc;

use crate::{ApplyVersion, DecodeError, Reader, Record, Shape, Writer};

impl<T: Record> Record for Vec<T> {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        let begun = to.begin();
        T::put_all(self, to);
        to.end(begun);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        T::take_all(&mut from.inner()?)
    }

    fn absent() -> Option<Self> {
        Some(Vec::new())
    }

    fn is_absent(&self) -> bool {
        self.is_empty()
    }

    fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
        self.iter_mut().try_for_each(|element| element.downgrade(version))
    }

    fn shift_times(&mut self, by_ms: i64) {
        self.iter_mut().for_each(|element| element.shift_times(by_ms));
    }

    fn conceal(&mut self, from: crate::Audience) {
        self.iter_mut().for_each(|element| element.conceal(from));
    }
}

/// For hashes, keys and small sets of counters.
impl<T: Record, const N: usize> Record for [T; N] {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        let begun = to.begin();
        T::put_all(self, to);
        to.end(begun);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let wrong = |_| DecodeError::Malformed("an array has the wrong length");
        T::take_all(&mut from.inner()?)?.try_into().map_err(wrong)
    }

    fn absent() -> Option<Self> {
        (0..N).map(|_| T::absent()).collect::<Option<Vec<T>>>()?.try_into().ok()
    }

    fn is_absent(&self) -> bool {
        self.iter().all(T::is_absent)
    }

    fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
        self.iter_mut().try_for_each(|element| element.downgrade(version))
    }

    fn shift_times(&mut self, by_ms: i64) {
        self.iter_mut().for_each(|element| element.shift_times(by_ms));
    }

    fn conceal(&mut self, from: crate::Audience) {
        self.iter_mut().for_each(|element| element.conceal(from));
    }
}

impl Record for Arc<[u8]> {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        to.bytes(self);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        from.bytes().map(Arc::from)
    }

    fn absent() -> Option<Self> {
        Some(Arc::default())
    }

    fn is_absent(&self) -> bool {
        self.is_empty()
    }
}

macro_rules! tuple {
    ($($kind:ident $index:tt),*) => {
        impl<$($kind: Record),*> Record for ($($kind,)*) {
            const SHAPE: Shape = Shape::Bytes;

            fn put(&self, to: &mut Writer) {
                let begun = to.begin();
                $(self.$index.put(to);)*
                to.end(begun);
            }

            fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                let mut from = from.inner()?;
                let tuple = ($($kind::take(&mut from)?,)*);
                if from.is_at_end() { Ok(tuple) } else { Err(DecodeError::Malformed("a tuple is too long")) }
            }

            fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
                $(self.$index.downgrade(version)?;)*
                Ok(())
            }

            fn shift_times(&mut self, by_ms: i64) {
                $(self.$index.shift_times(by_ms);)*
            }

            fn conceal(&mut self, from: crate::Audience) {
                $(self.$index.conceal(from);)*
            }
        }
    };
}

tuple!(A 0, B 1);
tuple!(A 0, B 1, C 2);

impl Record for () {
    const SHAPE: Shape = Shape::Number;

    fn put(&self, to: &mut Writer) {
        to.number(0);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match from.number()? {
            0 => Ok(()),
            _ => Err(DecodeError::Malformed("a unit value is not 0")),
        }
    }

    fn absent() -> Option<Self> {
        Some(())
    }

    fn is_absent(&self) -> bool {
        true
    }
}
