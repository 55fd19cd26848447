//! One period of a stream, as a query sees it.

use std::ops::Range;
use std::sync::Arc;

use tandem_state::ClusterTime;

use crate::archive::ArchiveError;
use crate::archive::periods::Period;
use crate::archive::sled_index::SledIndex;

/// A key and its value.
pub(crate) type Row = (sled::IVec, sled::IVec);
pub(crate) type RowIter = Box<dyn Iterator<Item = Result<Row, ArchiveError>>>;

pub(crate) const ALWAYS: Range<ClusterTime> = ClusterTime(0)..ClusterTime(u64::MAX);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    Ascending,
    Descending,
}

pub(super) enum Part<'a> {
    Open(&'a SledIndex),
    Closed(Arc<Period>),
    /// Records that no period has yet. All are from before `until`. A query that needs them fails.
    Missing {
        until: ClusterTime,
        percent: u8,
    },
}

impl Part<'_> {
    /// The times of its records lie in this range. A CDR's time is its start.
    pub(super) fn times(&self) -> Range<ClusterTime> {
        match self {
            Part::Open(_) => ALWAYS,
            Part::Closed(period) => period.times.clone(),
            Part::Missing { until, .. } => ClusterTime(0)..*until,
        }
    }

    pub(super) fn overlaps(&self, times: &Range<ClusterTime>) -> bool {
        let own = self.times();
        own.start < times.end && times.start < own.end
    }

    pub(super) fn rows(&self, keys: Range<Vec<u8>>, order: Order) -> RowIter {
        match self {
            _ if keys.is_empty() => Box::new(std::iter::empty()),
            Part::Open(index) if order == Order::Ascending => Box::new(index.rows(keys)),
            Part::Open(index) => Box::new(index.rows(keys).rev()),
            Part::Closed(period) => period.rows(keys, order),
            Part::Missing { percent, .. } => {
                Box::new(std::iter::once(Err(ArchiveError::Rebuilding { percent: *percent })))
            }
        }
    }
}
