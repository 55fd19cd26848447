//! Declares the tables of a subject.

use std::fmt::Debug;
use std::ops::Bound;

use tandem_encoding::{DecodeError, Reader, Record, encode};

use crate::ids::TenantId;
use crate::snapshot::RowWriter;
use crate::tables::OrdMap;

/// Declares a subject's type. Its tables are private to the subject's module, and others get read-only accessors. Only
/// tests can write them from elsewhere, through `edit`.
///
/// - A `stored` table is in snapshots, under its number. Numbers are unique among all subjects, and never reused.
///   It names the [`Owner`] of its rows, its [`Bound`](crate::shares::bound::Bound) and its [`Travel`](super::Travel).
///   Other code names it as `Subject::TABLE.name`, and never by its number.
/// - A `derived` table is rebuilt after a snapshot is loaded.
/// - A `head` value is in the head of a snapshot.
macro_rules! subject_tables {
    (
        $(#[$doc:meta])*
        pub struct $subject:ident {
            $(stored { $(
                $(#[$stored_doc:meta])* $number:literal $stored:ident: $stored_type:ty =>
                    $owner:expr, $bound:expr, $travel:expr;
            )* })?
            $(derived { $($(#[$derived_doc:meta])* $derived:ident: $derived_type:ty,)* })?
            $(head { $(#[$head_doc:meta])* $head:ident: $head_type:ty, })?
        }
    ) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Default, PartialEq, Eq)]
        pub struct $subject {
            $($($stored: $stored_type,)*)?
            $($($derived: $derived_type,)*)?
            $($head: $head_type,)?
        }

        impl $subject {
            $($($(#[$stored_doc])* pub fn $stored(&self) -> &$stored_type { &self.$stored })*)?
            $($($(#[$derived_doc])* pub fn $derived(&self) -> &$derived_type { &self.$derived })*)?
            $(
                $(#[$head_doc])* pub fn $head(&self) -> $head_type { self.$head }

                /// The subject before a snapshot's rows are read.
                pub(crate) fn with_head($head: $head_type) -> Self {
                    $subject { $head, ..Self::default() }
                }
            )?

            pub(crate) fn other_derived_table(&self, _other: &Self) -> Option<&'static str> {
                $($(if self.$derived != _other.$derived {
                    return Some(concat!(stringify!($subject), "::", stringify!($derived)));
                })*)?
                None
            }
        }

        #[cfg(any(test, feature = "fixtures"))]
        const _: () = {
            pub struct Edit<'a> {
                $($(pub $stored: &'a mut $stored_type,)*)?
                $($(pub $derived: &'a mut $derived_type,)*)?
                $(pub $head: &'a mut $head_type,)?
            }

            impl $subject {
                /// The tables, for a test that needs rows which no command makes easily.
                pub fn edit(&mut self) -> Edit<'_> {
                    Edit {
                        $($($stored: &mut self.$stored,)*)?
                        $($($derived: &mut self.$derived,)*)?
                        $($head: &mut self.$head,)?
                    }
                }
            }
        };

        #[allow(unused_imports, reason = "each table uses some of them")]
        const _: () = {
            use $crate::shares::{Share, bound::Bound};
            use $crate::tables::{Restore, TableTerms, Travel};

            pub struct Numbered {
                $($(pub $stored: u64,)*)?
            }

            impl $subject {
                /// The number of each stored table.
                pub const TABLE: Numbered = Numbered { $($($stored: $number,)*)? };

                pub(crate) const TABLES: &[TableTerms] = &[$($(TableTerms {
                    number: $number,
                    name: concat!(stringify!($subject), "::", stringify!($stored)),
                    bound: $bound,
                    travel: $travel,
                },)*)?];
            }
        };

        impl $crate::tables::Tables for $subject {
            fn tables(&self) -> Vec<(u64, &dyn $crate::tables::Table)> {
                vec![$($(($number, &self.$stored)),*)?]
            }

            fn table_mut(&mut self, _number: u64) -> Option<&mut dyn $crate::tables::Table> {
                $($(if _number == $number { return Some(&mut self.$stored); })*)?
                None
            }

            fn remove_rows_of(&mut self, _tenant: $crate::ids::TenantId, _is_removed: fn(u64) -> bool) {
                $($(if _is_removed($number) {
                    $crate::tables::remove_rows_of($crate::tables::Map::map_mut(&mut self.$stored), $owner, _tenant);
                })*)?
            }

            fn encode_rows_of(&self, _number: u64, _tenant: $crate::ids::TenantId) -> Vec<Vec<u8>> {
                $($(if _number == $number {
                    return $crate::tables::encode_rows_of($crate::tables::Map::map(&self.$stored), $owner, _tenant);
                })*)?
                Vec::new()
            }
        }
    };
}
pub(crate) use subject_tables;

/// The stored tables of a subject, by their numbers.
pub(crate) trait Tables {
    fn tables(&self) -> Vec<(u64, &dyn Table)>;
    fn table_mut(&mut self, number: u64) -> Option<&mut dyn Table>;
    /// Removes a tenant's rows from the tables whose numbers pass the filter.
    fn remove_rows_of(&mut self, tenant: TenantId, is_removed: fn(u64) -> bool);
    /// A tenant's rows of one table, each with its key. Empty if the table is another subject's.
    fn encode_rows_of(&self, number: u64, tenant: TenantId) -> Vec<Vec<u8>>;
}

/// A table that a snapshot holds in key order.
pub(crate) trait Table: Debug {
    fn write_rows(&self, number: u64, to: &mut RowWriter<'_>) -> std::io::Result<()>;
    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError>;
    /// Inserts a row from [`Tables::encode_rows_of`], which may be of an earlier format.
    fn insert_encoded(&mut self, row: Reader<'_>) -> Result<(), DecodeError>;
}

impl<M: Map<Key: Record + Ord + Clone, Row: Record + Clone> + Debug> Table for M {
    fn write_rows(&self, number: u64, to: &mut RowWriter<'_>) -> std::io::Result<()> {
        self.map().iter().try_for_each(|(key, value)| to.row(number, key, value))
    }

    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        let (key, value) = (M::Key::take(from)?, M::Row::take(from)?);
        if self.map().get_max().is_some_and(|(last, _)| *last >= key) {
            return Err(DecodeError::Malformed("rows are out of order"));
        }
        self.map_mut().insert(key, value);
        Ok(())
    }

    fn insert_encoded(&mut self, mut row: Reader<'_>) -> Result<(), DecodeError> {
        let (key, value) = <(M::Key, M::Row)>::take(&mut row)?;
        self.map_mut().insert(key, value);
        Ok(())
    }
}

/// An ordered map, or a type that wraps one.
pub(crate) trait Map {
    type Key;
    type Row;

    fn map(&self) -> &OrdMap<Self::Key, Self::Row>;
    fn map_mut(&mut self) -> &mut OrdMap<Self::Key, Self::Row>;
}

impl<K, V> Map for OrdMap<K, V> {
    type Key = K;
    type Row = V;

    fn map(&self) -> &Self {
        self
    }

    fn map_mut(&mut self) -> &mut Self {
        self
    }
}

/// The owner of a table's rows.
pub(crate) enum Owner<K, V> {
    /// The provider or the cluster. A row outlives any tenant that it names.
    Provider,
    /// An active call, with which the row ends. A tenant with calls cannot be removed.
    Call,
    /// The tenant with which the key begins. The function returns a tenant's smallest key.
    Key(fn(TenantId) -> K),
    /// The tenant that the row names. Finding a tenant's rows scans the table.
    Row(fn(&V) -> Option<TenantId>),
}

pub(crate) fn remove_rows_of<K: Ord + Clone, V: Clone>(
    table: &mut OrdMap<K, V>,
    owner: Owner<K, V>,
    tenant: TenantId,
) {
    keys_of(table, owner, tenant).iter().for_each(|key| drop(table.remove(key)));
}

pub(crate) fn encode_rows_of<K: Record + Ord + Clone, V: Record + Clone>(
    table: &OrdMap<K, V>,
    owner: Owner<K, V>,
    tenant: TenantId,
) -> Vec<Vec<u8>> {
    let rows = keys_of(table, owner, tenant)
        .into_iter()
        .filter_map(|key| table.get(&key).cloned().map(|row| (key, row)));
    rows.map(|row| encode(&row)).collect()
}

fn keys_of<K: Ord + Clone, V: Clone>(table: &OrdMap<K, V>, owner: Owner<K, V>, tenant: TenantId) -> Vec<K> {
    match owner {
        Owner::Provider | Owner::Call => Vec::new(),
        Owner::Key(first) => {
            let end = tenant.0.checked_add(1).map(|next| first(TenantId(next)));
            let rows =
                table.range((Bound::Included(first(tenant)), end.map_or(Bound::Unbounded, Bound::Excluded)));
            rows.map(|(key, _)| key.clone()).collect()
        }
        Owner::Row(of) => {
            table.iter().filter(|(_, row)| of(row) == Some(tenant)).map(|(key, _)| key.clone()).collect()
        }
    }
}
