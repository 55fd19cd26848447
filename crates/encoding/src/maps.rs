//! The encoding of maps and sets: entries in key order, without duplicates.

use std::collections::{BTreeMap, BTreeSet};

use imbl::OrdMap;

use crate::{ApplyVersion, DecodeError, Reader, Record, Shape, Writer};

/// Decodes an entry, and checks that its key is greater than the previous one.
fn next<K: Record + Ord, V: Record>(from: &mut Reader<'_>, last: Option<&K>) -> Result<(K, V), DecodeError> {
    let (key, value) = (K::take(from)?, V::take(from)?);
    if last.is_some_and(|last| *last >= key) {
        return Err(DecodeError::Malformed("rows are out of order"));
    }
    Ok((key, value))
}

macro_rules! map {
    ($map:ident, $last:ident, $downgrade:ident $(, $more:ident)*) => {
        impl<K: Record + Ord $(+ $more)*, V: Record $(+ $more)*> Record for $map<K, V> {
            const SHAPE: Shape = Shape::Bytes;

            fn put(&self, to: &mut Writer) {
                let begun = to.begin();
                for (key, value) in self {
                    key.put(to);
                    value.put(to);
                }
                to.end(begun);
            }

            fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                let (mut from, mut map) = (from.inner()?, $map::new());
                while !from.is_at_end() {
                    let (key, value) = next(&mut from, map.$last().map(|(key, _)| key))?;
                    map.insert(key, value);
                }
                Ok(map)
            }

            fn absent() -> Option<Self> {
                Some($map::new())
            }

            fn is_absent(&self) -> bool {
                self.is_empty()
            }

            fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
                $downgrade(self, version)
            }

            fn shift_times(&mut self, by_ms: i64) {
                let shifted = std::mem::take(self).into_iter().map(|(key, mut value)| {
                    value.shift_times(by_ms);
                    (key, value)
                });
                *self = shifted.collect();
            }

            fn conceal(&mut self, from: crate::Audience) {
                let concealed = std::mem::take(self).into_iter().map(|(key, mut value)| {
                    value.conceal(from);
                    (key, value)
                });
                *self = concealed.collect();
            }
        }
    };
}

map!(BTreeMap, last_key_value, downgrade_each);
map!(OrdMap, get_max, downgrade_shared, Clone);

fn downgrade_each<K, V: Record>(map: &mut BTreeMap<K, V>, version: ApplyVersion) -> Result<(), ApplyVersion> {
    map.values_mut().try_for_each(|value| value.downgrade(version))
}

fn downgrade_shared<K: Ord + Clone, V: Record + Clone>(
    map: &mut OrdMap<K, V>,
    version: ApplyVersion,
) -> Result<(), ApplyVersion> {
    for (key, mut value) in map.clone() {
        value.downgrade(version)?;
        map.insert(key, value);
    }
    Ok(())
}

impl<K: Record + Ord> Record for BTreeSet<K> {
    const SHAPE: Shape = Shape::Bytes;

    fn put(&self, to: &mut Writer) {
        let begun = to.begin();
        self.iter().for_each(|key| key.put(to));
        to.end(begun);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let (mut from, mut set) = (from.inner()?, BTreeSet::new());
        while !from.is_at_end() {
            let key = K::take(&mut from)?;
            if set.last().is_some_and(|last| *last >= key) {
                return Err(DecodeError::Malformed("rows are out of order"));
            }
            set.insert(key);
        }
        Ok(set)
    }

    fn absent() -> Option<Self> {
        Some(BTreeSet::new())
    }

    fn is_absent(&self) -> bool {
        self.is_empty()
    }
}
