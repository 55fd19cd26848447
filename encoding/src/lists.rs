//! The encoding of lists, arrays and tuples. Use tuples only as map keys, because a tuple cannot gain a field.

use std::sync::Arc;

use crate::{Reader, Record, Rules, Shape, Unreadable, Writer};

impl<T: Record> Record for Vec<T> {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        let begun = to.begin();
        T::put_all(self, to);
        to.end(begun);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, Unreadable> {
        T::take_all(&mut from.inner()?)
    }

    fn absent() -> Option<Self> {
        Some(Vec::new())
    }

    fn is_absent(&self) -> bool {
        self.is_empty()
    }

    fn follow(&mut self, in_force: Rules) -> Result<(), Rules> {
        self.iter_mut().try_for_each(|element| element.follow(in_force))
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

    fn take(from: &mut Reader<'_>) -> Result<Self, Unreadable> {
        let wrong = |_| Unreadable::Malformed("an array has the wrong length");
        T::take_all(&mut from.inner()?)?.try_into().map_err(wrong)
    }

    fn absent() -> Option<Self> {
        (0..N).map(|_| T::absent()).collect::<Option<Vec<T>>>()?.try_into().ok()
    }

    fn is_absent(&self) -> bool {
        self.iter().all(T::is_absent)
    }

    fn follow(&mut self, in_force: Rules) -> Result<(), Rules> {
        self.iter_mut().try_for_each(|element| element.follow(in_force))
    }
}

impl Record for Arc<[u8]> {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        to.bytes(self);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, Unreadable> {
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
    ($($kind:ident $place:tt),*) => {
        impl<$($kind: Record),*> Record for ($($kind,)*) {
            const SHAPE: Shape = Shape::Bytes;

            fn put(&self, to: &mut Writer) {
                let begun = to.begin();
                $(self.$place.put(to);)*
                to.end(begun);
            }

            fn take(from: &mut Reader<'_>) -> Result<Self, Unreadable> {
                let mut from = from.inner()?;
                let tuple = ($($kind::take(&mut from)?,)*);
                if from.is_at_end() { Ok(tuple) } else { Err(Unreadable::Malformed("a tuple is too long")) }
            }

            fn follow(&mut self, in_force: Rules) -> Result<(), Rules> {
                $(self.$place.follow(in_force)?;)*
                Ok(())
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

    fn take(from: &mut Reader<'_>) -> Result<Self, Unreadable> {
        match from.number()? {
            0 => Ok(()),
            _ => Err(Unreadable::Malformed("a unit value is not 0")),
        }
    }

    fn absent() -> Option<Self> {
        Some(())
    }

    fn is_absent(&self) -> bool {
        true
    }
}
