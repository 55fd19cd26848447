//! Reads the CDRs of the parts of a report's period that no rollup covers.

use std::ops::Range;

use tandem_state::{Cdr, ClusterTime, TenantId};

use super::index::{CdrRange, Index};
use super::sled_index::SledIndex;
use super::{Archive, ArchiveError};

/// The CDRs that are taken from the index at once.
const CHUNK: usize = 2_000;

impl Archive {
    /// Visits the CDRs of a scope that started in the period.
    pub(super) fn each_cdr(
        &self,
        index: &SledIndex,
        scope: TenantId,
        period: Range<u64>,
        visit: &mut dyn FnMut(&Cdr),
    ) -> Result<(), ArchiveError> {
        let tenant = Some(scope).filter(|scope| *scope != TenantId::PROVIDER);
        let (since, until) = (Some(ClusterTime(period.start)), Some(ClusterTime(period.end)));
        let mut range = CdrRange { tenant, since, until, before: None };
        loop {
            let found = index.cdrs(&range, CHUNK)?;
            for (_, seq) in &found {
                visit(&self.cdr(*seq)?);
            }
            if found.len() < CHUNK {
                return Ok(());
            }
            range.before = found.last().copied();
        }
    }
}
