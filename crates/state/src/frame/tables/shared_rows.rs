//! [`SharedRows`], the table type for large rows that change often.

use crate::tables::{Map, OrdMap};
use std::ops::RangeBounds;
use std::sync::Arc;

use imbl::ordmap::DiffItem;

/// An ordered map that keeps each row behind an [`Arc`], and lends readers plain references.
///
/// The first write after a view is published copies a whole leaf of the tree. Here that copies pointers, where an
/// [`OrdMap`] would clone every row in the leaf.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SharedRows<K: Ord, V>(pub(crate) OrdMap<K, Arc<V>>);

impl<K: Ord + Clone, V: Clone> SharedRows<K, V> {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains_key(&self, key: &K) -> bool {
        self.0.contains_key(key)
    }

    pub fn get(&self, key: &K) -> Option<&V> {
        self.0.get(key).map(Arc::as_ref)
    }

    /// A row that stays readable while the table changes.
    pub(crate) fn get_shared(&self, key: &K) -> Option<Arc<V>> {
        self.0.get(key).cloned()
    }

    /// Clones the row first if a view shares it.
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.0.get_mut(key).map(Arc::make_mut)
    }

    /// Returns the replaced row.
    pub fn insert(&mut self, key: K, row: V) -> Option<Arc<V>> {
        self.0.insert(key, Arc::new(row))
    }

    pub fn remove(&mut self, key: &K) -> Option<Arc<V>> {
        self.0.remove(key)
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> + Clone {
        self.0.iter().map(|(key, row)| (key, &**row))
    }

    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.iter().map(|(key, _)| key)
    }

    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + Clone {
        self.iter().map(|(_, row)| row)
    }

    pub fn range<R: RangeBounds<K>>(&self, range: R) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.0.range::<R, K>(range).map(|(key, row)| (key, &**row))
    }

    /// The changes that lead from this table to `newer`, in key order.
    pub fn diff<'a>(&'a self, newer: &'a Self) -> impl Iterator<Item = DiffItem<'a, 'a, K, V>>
    where
        V: PartialEq,
    {
        self.0.diff(&newer.0).map(|item| match item {
            DiffItem::Add(key, row) => DiffItem::Add(key, &**row),
            DiffItem::Remove(key, row) => DiffItem::Remove(key, &**row),
            DiffItem::Update { old: (old_key, old), new: (new_key, new) } => {
                DiffItem::Update { old: (old_key, &**old), new: (new_key, &**new) }
            }
        })
    }
}

impl<K: Ord, V> Default for SharedRows<K, V> {
    fn default() -> Self {
        SharedRows(OrdMap::new())
    }
}

impl<K: Ord + Clone, V> FromIterator<(K, V)> for SharedRows<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(rows: I) -> Self {
        SharedRows(rows.into_iter().map(|(key, row)| (key, Arc::new(row))).collect())
    }
}

impl<K: Ord, V> Map for SharedRows<K, V> {
    type Key = K;
    type Row = Arc<V>;

    fn map(&self) -> &OrdMap<Self::Key, Self::Row> {
        &self.0
    }

    fn map_mut(&mut self) -> &mut OrdMap<Self::Key, Self::Row> {
        &mut self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl<K: Ord + Clone, V: Clone> std::ops::Index<&K> for SharedRows<K, V> {
        type Output = V;

        fn index(&self, key: &K) -> &V {
            self.get(key).unwrap()
        }
    }

    #[test]
    fn a_write_leaves_a_view_unchanged_and_shares_the_other_rows() {
        let mut table: SharedRows<u8, u32> = [(1, 10), (2, 20)].into_iter().collect();
        let view = table.clone();
        *table.get_mut(&1).unwrap() = 11;
        assert!(std::ptr::eq(&view[&2], &table[&2]));
        let changes: Vec<_> = view.diff(&table).collect();
        assert_eq!(changes, [DiffItem::Update { old: (&1, &10), new: (&1, &11) }]);
    }
}
