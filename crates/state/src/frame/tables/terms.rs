//! The terms that each stored table declares. The trash, tenant archives and restores follow from them.

use super::{State, TABLE_NUMBERS};
use crate::shares::bound::Bound;

/// The numbers of tables that only earlier formats have.
const RETIRED: [u64; 5] = [13, 29, 31, 37, 38];

/// A stored table of a subject.
#[derive(Debug, Clone, Copy)]
pub struct TableTerms {
    /// Its number in snapshots, the trash and tenant archives.
    pub number: u64,
    /// Such as `Billing::accounts`.
    pub name: &'static str,
    pub bound: Bound,
    pub travel: Travel,
}

/// Where a tenant's rows go with it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Travel {
    /// Into its archive, and into the trash, from which they return. The table's `Owner` must lead to them, and no
    /// derived table may depend on them.
    ArchiveAndTrash(Restore),
    /// Into its archive. The text says why the trash does not keep them.
    Archive(Restore, &'static str),
    /// Nowhere, for this reason.
    Stays(&'static str),
}

/// The rows that a tenant has after it is restored from a backup of its own cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Restore {
    /// Those of the backup.
    Backup,
    /// Those from just before the restore, because the ledger has gone on.
    Current,
    /// Those of both. The current one replaces that of the backup.
    Merged,
    /// The rows outlive their tenant, so the restore neither removes nor adds any.
    Untouched,
}

impl TableTerms {
    pub fn all() -> impl Iterator<Item = &'static TableTerms> {
        State::TABLES.iter().copied().flatten()
    }

    pub(crate) fn goes_to_trash(&self) -> bool {
        matches!(self.travel, Travel::ArchiveAndTrash(_))
    }

    /// `None` if the table is in no archive.
    pub(crate) fn restore(&self) -> Option<Restore> {
        match self.travel {
            Travel::ArchiveAndTrash(restore) | Travel::Archive(restore, _) => Some(restore),
            Travel::Stays(_) => None,
        }
    }
}

/// Whether each table has a possible number that no other table has ever had.
const fn has_own_numbers(mut subjects: &[&[TableTerms]]) -> bool {
    let (mut taken, mut retired) = (0_u128, RETIRED.as_slice());
    while let [number, rest @ ..] = retired {
        (taken, retired) = (taken | 1 << *number, rest);
    }
    while let [first, others @ ..] = subjects {
        let mut tables = *first;
        while let [TableTerms { number, .. }, rest @ ..] = tables {
            if *number < *TABLE_NUMBERS.start() || *number > *TABLE_NUMBERS.end() || taken & 1 << *number != 0
            {
                return false;
            }
            (taken, tables) = (taken | 1 << *number, rest);
        }
        subjects = others;
    }
    true
}

const _: () = assert!(has_own_numbers(State::TABLES), "a table's number is in use, retired or out of range");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_that_is_in_use_retired_or_out_of_range_is_refused() {
        let table =
            |number| [TableTerms { number, name: "", bound: Bound::Provider, travel: Travel::Stays("") }];
        let with = |number| has_own_numbers(&[&table(1), &table(number)]);
        assert_eq!([2, 1, RETIRED[0], 0, 101].map(with), [true, false, false, false, false]);
    }
}
