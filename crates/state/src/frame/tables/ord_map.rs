//! [`OrdMap`], the map of which all tables are made. It counts the rows that scans visit, so that a test finds each
//! scan that grows with a table, also an unforeseen one.
#![expect(clippy::disallowed_types, reason = "this is the wrapper")]

use std::cell::Cell;
use std::fmt::{self, Debug};
use std::ops::{Deref, DerefMut, RangeBounds};

use equivalent::Comparable;
use imbl::ordmap;
use imbl::shared_ptr::DefaultSharedPtr as Ptr;
use tandem_encoding::{ApplyVersion, DecodeError, Reader, Record, Shape, Writer};

thread_local! {
    static VISITED: Cell<u64> = const { Cell::new(0) };
}

/// The rows that `work` visits in scans on this thread. A look-up by key is no scan.
pub fn count_rows_visited(work: impl FnOnce()) -> u64 {
    let before = VISITED.get();
    work();
    VISITED.get().wrapping_sub(before)
}

fn count_row() {
    VISITED.set(VISITED.get().wrapping_add(1));
}

/// An ordered map whose clones share their structure.
pub struct OrdMap<K, V>(imbl::OrdMap<K, V>);

impl<K, V> OrdMap<K, V> {
    pub fn new() -> Self {
        OrdMap(imbl::OrdMap::new())
    }

    pub fn unit(key: K, row: V) -> Self {
        OrdMap(imbl::OrdMap::unit(key, row))
    }
}

impl<K: Ord, V> OrdMap<K, V> {
    pub fn iter(&self) -> Scan<ordmap::Iter<'_, K, V, Ptr>> {
        Scan(self.0.iter())
    }

    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + ExactSizeIterator + Clone {
        self.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + ExactSizeIterator + Clone {
        self.iter().map(|(_, row)| row)
    }

    pub fn range<R, Q>(&self, range: R) -> Scan<ordmap::RangedIter<'_, K, V, Ptr>>
    where
        R: RangeBounds<Q>,
        Q: Comparable<K> + ?Sized,
    {
        Scan(self.0.range(range))
    }
}

/// An iterator that counts its rows.
#[derive(Debug, Clone)]
pub struct Scan<I>(I);

impl<I: Iterator> Iterator for Scan<I> {
    type Item = I::Item;

    fn next(&mut self) -> Option<I::Item> {
        self.0.next().inspect(|_| count_row())
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.0.size_hint()
    }
}

impl<I: DoubleEndedIterator> DoubleEndedIterator for Scan<I> {
    fn next_back(&mut self) -> Option<I::Item> {
        self.0.next_back().inspect(|_| count_row())
    }
}

impl<I: ExactSizeIterator> ExactSizeIterator for Scan<I> {}

impl<'a, K: Ord, V> IntoIterator for &'a OrdMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Scan<ordmap::Iter<'a, K, V, Ptr>>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<K: Ord + Clone, V: Clone> IntoIterator for OrdMap<K, V> {
    type Item = (K, V);
    type IntoIter = Scan<ordmap::ConsumingIter<K, V, Ptr>>;

    fn into_iter(self) -> Self::IntoIter {
        Scan(self.0.into_iter())
    }
}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for OrdMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(rows: I) -> Self {
        OrdMap(rows.into_iter().collect())
    }
}

impl<K, V> Deref for OrdMap<K, V> {
    type Target = imbl::OrdMap<K, V>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl<K, V> DerefMut for OrdMap<K, V> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.0
    }
}

impl<K, V> Default for OrdMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K, V> Clone for OrdMap<K, V> {
    fn clone(&self) -> Self {
        OrdMap(self.0.clone())
    }
}

impl<K: Ord, V: PartialEq> PartialEq for OrdMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl<K: Ord, V: Eq> Eq for OrdMap<K, V> {}

impl<K: Ord + Debug, V: Debug> Debug for OrdMap<K, V> {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(to)
    }
}

impl<K: Record + Ord + Clone, V: Record + Clone> Record for OrdMap<K, V> {
    const SHAPE: Shape = imbl::OrdMap::<K, V>::SHAPE;

    fn put(&self, to: &mut Writer) {
        self.0.put(to);
    }

    fn take(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Record::take(from).map(OrdMap)
    }

    fn absent() -> Option<Self> {
        Some(Self::new())
    }

    fn is_absent(&self) -> bool {
        self.is_empty()
    }

    fn downgrade(&mut self, version: ApplyVersion) -> Result<(), ApplyVersion> {
        self.0.downgrade(version)
    }

    fn shift_times(&mut self, by_ms: i64) {
        self.0.shift_times(by_ms);
    }

    fn conceal(&mut self, from: tandem_encoding::Audience) {
        self.0.conceal(from);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_scan_counts_its_rows_and_a_look_up_counts_none() {
        let map: OrdMap<u8, u8> = (0..100).map(|key| (key, key)).collect();
        assert_eq!(count_rows_visited(|| assert_eq!(map.get(&7), Some(&7))), 0);
        assert_eq!(count_rows_visited(|| assert_eq!(map.keys().nth(9), Some(&9))), 10);
        assert_eq!(count_rows_visited(|| assert_eq!(map.values().next_back(), Some(&99))), 1);
        assert_eq!(count_rows_visited(|| assert_eq!(map.range(95..).count(), 5)), 5);
        assert_eq!(count_rows_visited(|| assert_eq!(map.clone().into_iter().count(), 100)), 100);
    }
}
