//! Declares the tables of a subject.

use imbl::OrdMap;
use tandem_encoding::{DecodeError, Reader, Record};

use super::SharedRows;
use crate::snapshot::RowWriter;

/// Declares a subject's type, with a read-only accessor for each of its tables.
///
/// - A `stored` table is in snapshots, under its number. Numbers are unique among all subjects, and never reused.
/// - A `derived` table is rebuilt after a snapshot is loaded.
/// - A `head` value is in the head of a snapshot.
macro_rules! subject_tables {
    (
        $(#[$doc:meta])*
        pub struct $subject:ident {
            $(stored { $($(#[$stored_doc:meta])* $number:literal $stored:ident: $stored_type:ty,)* })?
            $(derived { $($(#[$derived_doc:meta])* $derived:ident: $derived_type:ty,)* })?
            $(head { $(#[$head_doc:meta])* $head:ident: $head_type:ty, })?
        }
    ) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Default, PartialEq, Eq)]
        pub struct $subject {
            $($(pub $stored: $stored_type,)*)?
            $($(pub $derived: $derived_type,)*)?
            $(pub $head: $head_type,)?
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

        impl $crate::tables::Tables for $subject {
            fn tables(&self) -> Vec<(u64, &dyn $crate::tables::Table)> {
                vec![$($(($number, &self.$stored)),*)?]
            }

            fn table_mut(&mut self, _number: u64) -> Option<&mut dyn $crate::tables::Table> {
                $($(if _number == $number { return Some(&mut self.$stored); })*)?
                None
            }
        }
    };
}
pub(crate) use subject_tables;

/// The stored tables of a subject, by their numbers.
pub(crate) trait Tables {
    fn tables(&self) -> Vec<(u64, &dyn Table)>;
    fn table_mut(&mut self, number: u64) -> Option<&mut dyn Table>;
}

/// A table that a snapshot holds in key order.
pub(crate) trait Table {
    fn write_rows(&self, number: u64, to: &mut RowWriter<'_>) -> std::io::Result<()>;
    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError>;
}

impl<K: Record + Ord + Clone, V: Record + Clone> Table for OrdMap<K, V> {
    fn write_rows(&self, number: u64, to: &mut RowWriter<'_>) -> std::io::Result<()> {
        self.iter().try_for_each(|(key, value)| to.row(number, key, value))
    }

    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        let (key, value) = (K::take(from)?, V::take(from)?);
        if self.get_max().is_some_and(|(last, _)| *last >= key) {
            return Err(DecodeError::Malformed("rows are out of order"));
        }
        self.insert(key, value);
        Ok(())
    }
}

impl<K: Record + Ord + Clone, V: Record + Clone> Table for SharedRows<K, V> {
    fn write_rows(&self, number: u64, to: &mut RowWriter<'_>) -> std::io::Result<()> {
        self.0.write_rows(number, to)
    }

    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        self.0.read_row(from)
    }
}

impl Table for crate::emergency::RecentCalls {
    fn write_rows(&self, number: u64, to: &mut RowWriter<'_>) -> std::io::Result<()> {
        self.0.write_rows(number, to)
    }

    fn read_row(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        self.0.read_row(from)
    }
}
