//! The resource tables. All have the same type of B-tree, so its code is compiled once.

use std::any::Any;
use std::cmp::Ordering;
use std::marker::PhantomData;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

use equivalent::{Comparable, Equivalent};
use imbl::ordmap::DiffItem;

use super::{DynResource, Kind, ResourceTable, Resources};
use crate::ids::TenantId;
use crate::tables::OrdMap;

/// A resource's owner and key.
type RowKey = (TenantId, String);

/// A resource table without its type.
pub type DynRows = OrdMap<RowKey, Arc<DynResource>>;

/// A [`RowKey`] for a lookup that allocates nothing.
struct Lookup<'a>(TenantId, &'a str);

impl Equivalent<RowKey> for Lookup<'_> {
    fn equivalent(&self, row: &RowKey) -> bool {
        self.compare(row).is_eq()
    }
}

impl Comparable<RowKey> for Lookup<'_> {
    fn compare(&self, (owner, key): &RowKey) -> Ordering {
        (self.0, self.1).cmp(&(*owner, key.as_str()))
    }
}

impl Resources {
    pub fn get(&self, kind: Kind, owner: TenantId, key: &str) -> Option<&DynResource> {
        self.table(kind).get(&Lookup(owner, key)).map(Arc::as_ref)
    }

    /// An owner's resources of one type, in key order.
    pub fn owned_by(&self, kind: Kind, owner: TenantId) -> impl Iterator<Item = &Arc<DynResource>> {
        let rows = self.table(kind).range((owner, String::new())..);
        rows.take_while(move |((of, _), _)| *of == owner).map(|(_, one)| one)
    }

    /// The total number of resources.
    pub fn len(&self) -> usize {
        Kind::ALL.iter().map(|kind| self.table(*kind).len()).sum()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// The table of one resource type. Cloning it is O(1).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Rows<T>(pub(super) DynRows, PhantomData<T>);

impl<T: ResourceTable> Rows<T> {
    /// A table with one row.
    pub fn unit(row: RowKey, one: Arc<T>) -> Self {
        Rows(DynRows::unit(row, one), PhantomData)
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether one table is an unchanged clone of the other.
    pub fn ptr_eq(&self, other: &Self) -> bool {
        self.0.ptr_eq(&other.0)
    }

    pub fn contains_key(&self, row: &RowKey) -> bool {
        self.0.contains_key(row)
    }

    pub fn get(&self, row: &RowKey) -> Option<&T> {
        Some(self.0.get(row)?.typed())
    }

    /// A resource that outlives the view.
    pub fn get_shared(&self, row: &RowKey) -> Option<Arc<T>> {
        (Arc::clone(self.0.get(row)?) as Arc<dyn Any + Send + Sync>).downcast().ok()
    }

    pub fn insert(&mut self, row: RowKey, one: Arc<T>) {
        self.0.insert(row, one);
    }

    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&RowKey, &T)> + Clone {
        self.0.iter().map(|(row, one)| (row, one.typed()))
    }

    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &RowKey> {
        self.0.keys()
    }

    pub fn values(&self) -> impl DoubleEndedIterator<Item = &T> + Clone {
        self.0.iter().map(|(_, one)| one.typed())
    }

    pub fn range(&self, range: impl RangeBounds<RowKey>) -> impl DoubleEndedIterator<Item = (&RowKey, &T)> {
        let bounds: (Bound<&RowKey>, Bound<&RowKey>) = (range.start_bound(), range.end_bound());
        self.0.range::<_, RowKey>(bounds).map(|(row, one)| (row, one.typed()))
    }

    /// The changes that lead from this table to `newer`, in key order.
    pub fn diff<'a, 'b>(&'a self, newer: &'b Self) -> impl Iterator<Item = DiffItem<'a, 'b, RowKey, T>> {
        self.0.diff(&newer.0).map(|item| match item {
            DiffItem::Add(row, one) => DiffItem::Add(row, one.typed()),
            DiffItem::Remove(row, one) => DiffItem::Remove(row, one.typed()),
            DiffItem::Update { old, new } => {
                DiffItem::Update { old: (old.0, old.1.typed()), new: (new.0, new.1.typed()) }
            }
        })
    }
}
