//! The sections of an archive's rows.

use tandem_encoding::Record;

use crate::tables::TABLE_NUMBERS;

/// Says what a [`Row`](super::Row) is: a row of a subject's table, or a resource. Its numbers are not those of the
/// tables, so the only way from one to the other is through this type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Section(u64);

impl Section {
    pub(super) const FIRST: Section = Section(0);
    /// Resources, each with its owner.
    pub const RESOURCES: Section = Section(TABLES);
    /// Like [`Section::RESOURCES`], for call recordings and older messages. There can be too many for one log entry, so
    /// they follow their tenant.
    pub(super) const RECORDINGS: Section = Section(TABLES + 1);
    /// The pending rows that keep a file on the nodes. No archive has this section.
    pub(super) const FILES: Section = Section(TABLES + 2);

    /// The last table takes the section 0, which no table has as its number.
    pub(super) const fn of_table(table: u64) -> Section {
        Section(table % TABLES)
    }

    /// Whether the rows are stored with their tenant, and so can prevent its import.
    pub fn is_installed_at_once(self) -> bool {
        self <= Section::RESOURCES
    }

    pub(super) fn table(self) -> Option<u64> {
        match self.0 {
            0 => Some(TABLES),
            number => (number < TABLES).then_some(number),
        }
    }
}

/// The number of sections for tables. Archives depend on it, so further tables need sections after the others.
const TABLES: u64 = 100;
const _: () = assert!(*TABLE_NUMBERS.start() == 1 && *TABLE_NUMBERS.end() == TABLES);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_possible_table_has_a_section_of_its_own() {
        for table in TABLE_NUMBERS {
            let section = Section::of_table(table);
            assert!(section < Section::RESOURCES && section.table() == Some(table), "table {table}");
        }
        assert_eq!([Section::RESOURCES, Section::RECORDINGS, Section::FILES].map(Section::table), [None; 3]);
    }
}
