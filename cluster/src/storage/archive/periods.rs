//! Splits a report's period into the whole days and hours that rollups cover, and the rest, which CDRs cover.

use std::ops::Range;

use tandem_state::{Cdr, ClusterTime, TenantId};

use super::index::{CdrRange, Index};
use super::sled_index::SledIndex;
use super::{Archive, ArchiveError};

pub(super) const HOUR_MS: u64 = 3_600_000;
pub(super) const DAY_MS: u64 = 24 * HOUR_MS;
/// The CDRs that are taken from the index at once.
const CHUNK: usize = 2_000;

/// Covers the period with the first grain, and both of its ends with the following, shorter ones. A piece without a
/// grain must be read from the CDRs.
pub(super) fn pieces(period: Range<u64>, grains: &[u64]) -> Vec<(Option<u64>, Range<u64>)> {
    if period.is_empty() {
        return Vec::new();
    }
    let Some((grain, shorter)) = grains.split_first() else { return vec![(None, period)] };
    let whole = period.start.div_ceil(*grain).saturating_mul(*grain)..period.end / grain * grain;
    if whole.is_empty() {
        return pieces(period, shorter);
    }
    let ends = [period.start..whole.start, whole.end..period.end];
    ends.into_iter().flat_map(|end| pieces(end, shorter)).chain([(Some(*grain), whole)]).collect()
}

/// The start of the keys of one period's rollup rows. The provider's ID stands for all tenants.
pub(super) fn period_key([table, dimension]: [u8; 2], grain: u64, scope: TenantId, start: u64) -> Vec<u8> {
    let grain = if grain == DAY_MS { b'd' } else { b'h' };
    [&[table, grain, dimension][..], &scope.0.to_be_bytes(), &start.to_be_bytes()].concat()
}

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
